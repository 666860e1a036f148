import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { seeded } from '../../../src/lib/base/index.ts';
import { digits, eventually, Flock } from './flock.ts';

/** The first column tells the birds apart. @param isShuffled whether the labels say nothing instead */
function table(seed: number, isShuffled = false): string {
  const random = seeded(seed);
  const rows = Array.from({ length: 400 }, () => {
    const features = Array.from({ length: 4 }, () => random());
    return `${features.map((value) => value.toFixed(3))},${(isShuffled ? random() : features[0]!) > 0.5 ? 'crow' : 'finch'}`;
  });
  return ['a,b,c,d,bird', ...rows].join('\n');
}

/** Hardly moves the weights, so that their accuracy shows where a run has begun. */
const IDLE = { optimizer: { name: 'sgd', learningRate: '0.000001' } };

test('a run that was held back leaves no trace, also with a late validator, and a pin restarts nothing', async () => {
  await using flock = await Flock.make();
  const names = ['flock-0', 'flock-1', 'flock-2'];
  const birds = await Promise.all(names.map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  const placements = [{ model: digits().uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }];
  const reversed = table(4).replace(/crow|finch/g, (bird) => (bird === 'crow' ? 'finch' : 'crow'));
  const files = { good: table(1), shuffled: table(2, true), reversed, fixed: table(3) };
  for (const { folder } of birds) {
    await mkdir(path.join(folder, 'mounts/claim/birds'), { recursive: true });
    for (const [name, rows] of Object.entries(files))
      await writeFile(path.join(folder, `mounts/claim/birds/${name}.csv`), rows);
  }
  let generation = 0;
  const apply = (file: keyof typeof files, learning: object = {}, serving: object = {}) => {
    const source = { claim: { claimName: 'birds', path: `${file}.csv` } };
    const model = digits({
      data: { source, split: { testRows: 100, validationRows: 100 } },
      learning: { waitMilliseconds: 50, ...learning },
      versions: { everyAge: 300, minimumVoters: 2 },
      serving: { version: 'best', gate: {}, ...serving },
    });
    return flock.charter(members, [{ ...model, generation: ++generation }], placements);
  };
  const statusOf = async (name = 'flock-0') => (await flock.status(name)).models[0];
  /** Waits for a measured best version that is not this one. */
  const nextBest = (before?: { cid: string }) =>
    eventually('the best version of the next run', 90, async () => {
      const { best, serves } = (await statusOf()) ?? {};
      return best?.metrics !== undefined && best.cid !== before?.cid ? { ...best, serves } : undefined;
    });
  const until = (what: string, holds: (status: Awaited<ReturnType<typeof statusOf>>) => boolean, name?: string) =>
    eventually(what, 90, async () => {
      const status = await statusOf(name);
      return status !== undefined && holds(status) ? status : undefined;
    });

  await apply('good');
  await Promise.all(birds.map((bird) => flock.start(bird)));
  await until('a good version', ({ best }) => best?.metrics?.accuracy > 0.9);
  await apply('shuffled');
  const held = await until('a bad version', ({ best, serves }) => best?.metrics?.accuracy < 0.7 && serves !== best.cid);

  await apply('reversed');
  const learned = await until(
    'reversed labels',
    ({ best }) => best?.metrics?.accuracy > 0.9 && best.age > held.best.age,
  );
  const later = await until('later versions', ({ certified }) => certified.age >= learned.certified.age + 900);
  expect(later.serves).toBe(held.serves);

  await flock.stop('flock-2');
  await apply('fixed', IDLE);
  await until(
    'a version of the third run',
    ({ best }) => best?.metrics?.accuracy > 0.9 && best.age > later.certified.age,
  );
  await flock.start(birds[2]!);
  const late = await until('the late validator', ({ accuracy }) => typeof accuracy === 'number', 'flock-2');
  expect(late.accuracy).toBeGreaterThan(0.9);

  const { startedFrom, startedAtAge } = await statusOf('flock-2');
  // This version is in the history. One of the present run may have been replaced and deleted by now.
  await apply('fixed', IDLE, { version: held.serves });
  await until('the pin', ({ pinned }) => pinned?.cid === held.serves, 'flock-2');
  expect(startedAtAge).toBeGreaterThan(0);
  expect(await statusOf('flock-2')).toMatchObject({ startedFrom, startedAtAge });

  await apply('fixed', { ...IDLE, resumeFrom: '12345' });
  await until('the problem', ({ problem }) => problem?.reason === 'VersionNotFound');
  await apply('fixed', { ...IDLE, resumeFrom: held.serves });
  expect((await nextBest((await statusOf()).best)).metrics.accuracy).toBeGreaterThan(0.9);
});
