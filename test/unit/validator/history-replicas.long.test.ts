import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import type { Member } from '../../../src/network/membership/index.ts';
import { coinRows, coinsCsv } from '../ml/learning/coins.ts';
import { type Bird, digits, eventually, Flock } from './flock.ts';

const ROWS = coinRows(1200);
const MODEL = digits({
  data: { source: { configMap: { name: 'rows' } } },
  learning: { waitMilliseconds: 100 },
  versions: { everyAge: 100, minimumVoters: 2, keep: 1 },
  serving: { version: 'best' },
});

interface Held {
  readonly cid: string;
  readonly age: number;
  readonly have: number;
  readonly chunks: number;
}

test('an earlier version moves to a new holder, and leaves the history when no volume has room for it', async () => {
  await using flock = await Flock.make();
  const [first, second, added] = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  const founders = [first!, second!];
  const placedOn = (holders: readonly Member[]) => [
    { model: MODEL.uid, index: 0, of: 1, holders: holders.map(({ peerId }) => peerId) },
  ];
  const start = async (bird: Parameters<Flock['start']>[0], rows: readonly string[]): Promise<Bird> => {
    await mkdir(path.join(bird.folder, 'mounts/configmap/rows'), { recursive: true });
    await writeFile(path.join(bird.folder, 'mounts/configmap/rows/data.csv'), coinsCsv(rows));
    return flock.start(bird);
  };
  const heldBy = async (name: string): Promise<readonly Held[]> => (await flock.status(name)).held;
  const metric = async (name: string, series: string): Promise<number> => {
    const text = await (await fetch(`${flock.birds.get(name)?.running.url}/metrics`)).text();
    return Number(
      text
        .split('\n')
        .find((line) => line.startsWith(series))
        ?.split(' ')
        .at(-1) ?? 0,
    );
  };

  const members = founders.map(({ member }) => member);
  await flock.charter(members, [MODEL], placedOn(members));
  await Promise.all(founders.map((bird) => start(bird, ROWS)));
  await eventually('a served version', 90, async () => (await flock.status('flock-0')).models[0]?.best?.metrics);
  await Promise.all(founders.map(({ name }) => flock.stop(name)));
  await Promise.all(founders.map((bird) => start(bird, ROWS.slice(0, 600))));
  await eventually(
    'an earlier version',
    90,
    async () => (await metric('flock-0', 'murmuration_history_bytes')) || undefined,
  );
  const earlier = (await heldBy('flock-0')).toSorted((a, b) => a.age - b.age)[0]!;
  const chunksOn = async (name: string) => (await heldBy(name)).find(({ cid }) => cid === earlier.cid)?.have;

  const all = [...members, added!.member];
  const model = { ...MODEL, history: { earlier: [{ version: earlier.cid, age: earlier.age }] } };
  await flock.charter(all, [model], placedOn([added!.member]));
  await start(added!, ROWS.slice(0, 600));
  await eventually('the move', 60, async () => {
    const have = await Promise.all(all.map(({ name }) => chunksOn(name)));
    return have.join() === `0,0,${earlier.chunks}` || undefined;
  });

  await flock.charter([...members, { ...added!.member, storage: 4096 }], [model], placedOn([added!.member]));
  await eventually('the loss', 60, async () => ((await chunksOn('flock-0')) === undefined ? true : undefined));
  expect(await metric('flock-2', 'murmuration_versions_given_up_total')).toBe(1);
});
