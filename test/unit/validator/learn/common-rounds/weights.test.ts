/** Weights of several parts, which live in files. */
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { realDisk } from '../../../../../src/lib/disk/index.ts';
import type { Stepped } from '../../../../../src/validator/learn/loops/common-rounds/rules/state.ts';
import { addChanges, distanceOf } from '../../../../../src/validator/learn/loops/common-rounds/weights/arithmetic.ts';
import {
  type DownloadsOptions,
  obtain,
} from '../../../../../src/validator/learn/loops/common-rounds/weights/downloads.ts';
import { serverStep } from '../../../../../src/validator/learn/loops/common-rounds/weights/server-step.ts';
import { partOf, WeightStore } from '../../../../../src/validator/learn/loops/common-rounds/weights/store.ts';
import { numbersOf } from '../../../../../src/validator/learn/loops/common-rounds/weights/tensors.ts';
import { ROUND_PART_BYTES } from '../../../../../src/validator/member-protocols.ts';

const SIZE = ROUND_PART_BYTES / 4 + 3;
/** Only the first and the last number are not 0. */
const ends = (first: number, last: number): Uint8Array[] => [
  new Uint8Array(new Float32Array(SIZE).with(0, first).with(-1, last).buffer),
];

async function newStore(): Promise<{ readonly store: WeightStore; readonly folder: string }> {
  const folder = await mkdtemp(path.join(tmpdir(), 'round-weights-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return { store: new WeightStore(folder, realDisk, 4 * SIZE), folder };
}

describe('large weights', () => {
  it('are measured and added in all their parts', async () => {
    const { store } = await newStore();
    const [base, other] = [await store.put(ends(1, 1)), await store.put(ends(4, 5))];
    expect(await distanceOf(store, base, other)).toBe(5);
    const sum = numbersOf(await store.read(await addChanges(store, base, [{ digest: other, factor: 0.5 }])));
    expect([sum[0], sum.at(-1), sum.length]).toEqual([2.5, 3, SIZE]);
  });

  it('keep the change of a small number beside a large one', async () => {
    const { store } = await newStore();
    const put = (...first: number[]) =>
      store.put([new Uint8Array(Object.assign(new Float32Array(SIZE), first).buffer)]);
    const digest = await addChanges(store, await put(5e9, 1e-9), [{ digest: await put(7e9, 3e-9), factor: 0.5 }]);
    expect(numbersOf(await store.read(digest))[1]).toBeCloseTo(2e-9, 15);
  });

  it('stay while they are in use, and after a restart only if the record names them', async () => {
    const { store, folder } = await newStore();
    const [a, b, c] = [await store.put(ends(1, 0)), await store.put(ends(2, 0)), await store.put(ends(3, 0))];
    await store.persist([a]);
    await store.holding([b], () => store.keepOnly([a]));
    expect([a, b, c].map((one) => store.has(one))).toEqual([true, true, false]);
    const next = new WeightStore(folder, realDisk, store.bytes);
    await next.restore([a]);
    expect(numbersOf(await next.read(a))[0]).toBe(1);
    expect(await readdir(folder)).toHaveLength(1);
  });

  it('come from another peer if the first sends others, and go on after a failed part', async () => {
    const [{ store: theirs }, { store }] = [await newStore(), await newStore()];
    const digests = { liar: await theirs.put(ends(1, 2)), honest: await theirs.put(ends(1, 1)) };
    const asked: string[] = [];
    const options: DownloadsOptions = {
      ...{ store, peers: () => ['honest'], isConnected: () => true, sleep: async () => undefined },
      async fetchPart(peer, _digest, offset) {
        if (asked.push(`${peer} ${offset / ROUND_PART_BYTES}`) === 4) throw new Error('timeout');
        using file = theirs.open(digests[peer as 'liar']);
        return partOf(file, offset);
      },
    };
    await obtain(digests.honest, 'liar', options, new AbortController().signal);
    expect(asked).toEqual(['liar 0', 'liar 1', 'honest 0', 'honest 1', 'honest 1']);
    expect([store.has(digests.honest), store.has(digests.liar)]).toEqual([true, false]);
  });
});

describe('a server optimizer', () => {
  // What FedAvgM, FedAdam, FedYogi and FedAdagrad of Flower 1.42 give after the changes 1 and 3, from 0.
  it.each([
    [{ kind: 'momentum', rate: 0.5, beta1: 0.9 }, 2.45],
    [{ kind: 'adam', rate: 0.1, beta1: 0.9, beta2: 0.99, tau: 0.001 }, 0.1517324],
    [{ kind: 'yogi', rate: 0.1, beta1: 0.9, beta2: 0.99, tau: 0.001 }, 0.22195],
    [{ kind: 'adagrad', rate: 0.1, beta1: 0, tau: 0.001 }, 0.1947384],
  ] as const)(
    '%j takes the steps of Flower, and leaves a weight that nobody has changed',
    async (optimizer, expected) => {
      const { store } = await newStore();
      let last: Stepped = { digest: await store.put(ends(0, 0)) };
      const weights = async () => numbersOf(await store.read(last.digest));
      for (const change of [1, 3]) {
        const average = await store.put(ends(0, (await weights()).at(-1)! + change));
        last = await serverStep(store, optimizer, { base: last.digest, average, moments: last.moments });
      }
      expect([(await weights())[0], (await weights()).at(-1)]).toEqual([0, expect.closeTo(expected, 5)]);
    },
  );
});
