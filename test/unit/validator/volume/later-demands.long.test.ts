import { cp, mkdir, readdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { keyOf } from '../../../../src/validator/pretrained/pretrained-model.ts';
import { ticketsCsv } from '../../ml/learning/head/tickets.ts';
import { digits, eventually, Flock } from '../flock.ts';
import { BERT, baseOf, embedder, type ModelStatus, pinOf } from '../pretrained/stage.ts';

test('a validator refuses a second conversion and embeddings before the work, until its volume grows', async () => {
  await using flock = await Flock.make();
  const bird = await flock.hatch('flock-0');
  const { name, member, folder } = bird;
  await cp(BERT, path.join(folder, 'mounts/claim/models'), { recursive: true });
  await mkdir(path.join(folder, 'mounts/claim/data'));
  await writeFile(path.join(folder, 'mounts/claim/data/tickets.csv'), ticketsCsv(100));
  const claim = { claimName: 'models' };
  const first = embedder({ claim });
  await flock.charter([member], [first]);
  await flock.start(bird);
  const pin = await pinOf(flock, name);
  await flock.charter([member], [{ ...first, pin }]);
  const base = await baseOf(flock, name);
  await expect.poll(() => readdir(path.join(folder, 'state/bases', keyOf(pin)))).toContain('uses.bin');

  const head = digits({
    architecture: { pretrained: { claim } },
    data: { source: { claim: { claimName: 'data', path: 'tickets.csv' } }, text: ['text'] },
  });
  const models = [first, embedder({ claim, quantize: 'int8' }, 2), head].map((model) => ({ ...model, pin, base }));
  const problems = async (): Promise<string[]> =>
    (await flock.status(name)).models
      .flatMap(({ problem }: ModelStatus) => (problem ? `${problem.reason}: ${problem.message}` : []))
      .sort();
  const until = (count: number) =>
    eventually(`${count} problems`, 60, () => problems().then((all) => (all.length === count ? all : undefined)));
  await flock.charter([{ ...member, storage: 1024 }], models);
  expect(await until(2)).toEqual([
    expect.stringMatching(/^VolumeFull: .*\(embeddings 1Mi\).* at least 64Mi/),
    expect.stringMatching(/^VolumeFull: .*\(converted 1Mi\).* at least 64Mi/),
  ]);
  expect(await readdir(path.join(folder, 'state/embeddings'))).toEqual([`${head.uid}.model`]);
  await flock.charter([{ ...member, storage: 64 * 2 ** 20 }], models);
  await until(0);
});
