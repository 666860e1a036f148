import { pino } from 'pino';
import { expect, test } from 'vitest';
import { packUpload } from '../../../src/client/upload/pack.ts';
import { transfer } from '../../../src/client/upload/transfer.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, validatorOf } from './sources.ts';

const { signal } = new AbortController();
const FILE = 'samples/own-data/ward-a.csv';
const DATA = { partition: 'own', label: 'outcome', missing: 'fill' };
const schema = { columns: [{ name: 'age', offset: '50', factor: '0.05' }], classes: ['home', 'admitted'] };

test.runIf(hasHistory())('after a rollback, 0.5.0 trains on a file only if it was sent without a mapping', async () => {
  const previous = await validatorOf('0.5.0', await folder());
  await using flock = await Flock.make();
  const bird = await flock.hatch('west');
  const model = async () => (await flock.status('west')).models[0];
  const name = (cid: string, more: object = {}) =>
    flock.charter([bird.member], [digits({ data: { ...DATA, schema, ownFiles: [{ node: 'west', cid, ...more }] } })]);
  const salt = new Uint8Array(32);
  const [mapped, plain] = [
    await packUpload(FILE, { salt, needsMapping: true, signal }),
    await packUpload(FILE, { salt, signal }),
  ];
  const train = (upload: typeof plain, origin: string) =>
    eventually('it to train', 60, async () => {
      // It refuses the upload until it has read the charter.
      await transfer(upload, { origin, parallel: 1, onSent: () => undefined, signal }).catch(() => undefined);
      const { age, problem } = (await model()) ?? {};
      return age > 0 && problem === undefined ? age : undefined;
    });

  await name(mapped.source.cid, { mapping: { columns: [{ name: 'age', factor: '2' }] } });
  await train(mapped, (await flock.start(bird)).running.blocksUrl);
  await flock.stop('west');

  await name(mapped.source.cid);
  let lines = '';
  const log = pino({}, { write: (line) => (lines += line) });
  const { running } = await flock.start(bird, {}, (options) => previous({ ...options, log }));
  const problem = await eventually('a refusal', 30, async () => (await model())?.problem);
  expect([problem.reason, lines]).toEqual(['TrainerCrashed', expect.stringContaining('needsMapping')]);

  await name(plain.source.cid);
  await train(plain, running.blocksUrl);
});
