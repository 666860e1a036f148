import { join } from 'node:path';
import { expect, test } from 'vitest';
import { packUpload } from '../../../src/client/upload/pack.ts';
import { transfer } from '../../../src/client/upload/transfer.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually, Flock } from '../validator/flock.ts';
import { hasHistory, PREVIOUS, previousValidator } from './sources.ts';

const { signal } = new AbortController();

test.runIf(hasHistory()).each([
  { sender: PREVIOUS, receiver: 'this checkout' },
  { sender: 'this checkout', receiver: PREVIOUS },
])('a validator of $receiver fetches an upload from one of $sender', async ({ sender, receiver }) => {
  const previous = await previousValidator(await folder());
  const upload = await packUpload(join(import.meta.dirname, '../../../data/digits.csv.gz'), { signal });
  await using flock = await Flock.make();
  const [first, late] = [await flock.hatch('first'), await flock.hatch('late')];
  await flock.charter(
    [first.member, late.member],
    [digits({ data: { source: { upload: upload.source }, scale: '16' } })],
  );

  const { running } = await flock.start(first, {}, sender === PREVIOUS ? previous : undefined);
  await eventually('a charter that names the upload', 30, async () => (await flock.status('first')).models[0]);
  await transfer(upload, { origin: running.blocksUrl, parallel: 1, onSent: () => undefined, signal });
  await flock.start(late, {}, receiver === PREVIOUS ? previous : undefined);
  const age = await eventually('it to train', 60, async () => (await flock.status('late')).models[0]?.age || undefined);
  expect(age).toBeGreaterThan(0);
});
