import { describe, expect, it } from 'vitest';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../src/api/index.ts';
import type { Sender } from '../../../../src/ml/learning/index.ts';
import {
  RoundMerger,
  type RoundMergerOptions,
} from '../../../../src/validator/learn/loops/code-rounds/round-merger.ts';
import { RowWeights } from '../../../../src/validator/learn/loops/row-weights.ts';
import { digits } from '../flock.ts';

const LAST_AGE = 9;
const spec = TrainingSpec.parse(
  completeSpec(WrittenSpec.parse({ code: { runtime: 'local' }, learning: { strategy: 'gossip' } })),
);

/** A seat with 100 rows in a round of this age. The first letter of a peer is its owner. */
function seatAt(age: number, provenAge = 0) {
  /** How much of the merged weights comes from each owner. */
  const parts: Record<string, number> = { own: 1 };
  const ages: number[] = [];
  const merge = async (_: unknown, { peer = '', share = 0, foreign }: Sender) => {
    for (const owner of Object.keys(parts)) parts[owner]! *= 1 - share;
    parts[peer] = (parts[peer] ?? 0) + share;
    ages.push(foreign!.provenAge);
    return { accepted: true };
  };
  const rowWeights = new RowWeights({ members: () => ['own'], isForeign: () => true });
  rowWeights.trained(100);
  const merger = new RoundMerger({
    model: { ...digits(), spec },
    learner: { merge },
    circles: { of: () => 'owners', partyOf: (peer: string) => peer[0], others: () => [] },
    rowWeights,
    trust: () => 1,
    provenAge: () => provenAge,
    lastAge: () => LAST_AGE,
    on: { merged: () => undefined },
  } as unknown as RoundMergerOptions);
  merger.begin(age);
  const hear = async (rows: Record<string, number>, claimed = age) => {
    for (const [peer, count] of Object.entries(rows)) rowWeights.heard(peer, count);
    const message = { age: claimed, bytes: new Uint8Array() };
    await merger.merge(
      Object.keys(rows).map((peer) => ({ peer, message })),
      age,
    );
    return Object.values(parts).map((part) => Number(part.toFixed(3)));
  };
  return { merger, hear, ages };
}

/** The age that a validator of one owner believes, if weights claim one and the others report another. */
async function believedAge(ownAge: number, reported: number, claimed: number): Promise<number | undefined> {
  let believed: number | undefined;
  const merge = async (_: unknown, { ages = [] }: Sender) => {
    believed = ages[0];
    return { accepted: true };
  };
  const merger = new RoundMerger({
    model: { ...digits(), spec },
    learner: { merge },
    circles: { of: () => 'fleet', partyOf: (peer: string) => peer, others: () => [] },
    ages: () => [reported, reported],
    trust: () => 1,
    lastAge: () => LAST_AGE,
    on: { merged: () => undefined },
  } as unknown as RoundMergerOptions);
  merger.begin(ownAge);
  await merger.merge([{ peer: 'a', message: { age: claimed, bytes: new Uint8Array() } }], ownAge);
  return believed;
}

describe('the average of a round', () => {
  it.each([
    ['the round that the others are in, when it catches up', 2, 6, 7, 7],
    ['no later round', 2, 6, 1000, 7],
    ['no round beyond the last', 2, LAST_AGE, 1000, LAST_AGE],
    ['no later round than its own while nobody is ahead', 6, 6, 1000, 6],
  ])('believes %s', async (_, ownAge, reported, claimed, expected) => {
    expect(await believedAge(ownAge, reported, claimed)).toBe(expected);
  });

  it.each([
    [
      'counts an owner once, however many seats it has',
      3,
      { a1: 100, a2: 100, a3: 100, b: 100 },
      [0.333, 0.333, 0.333],
    ],
    ['weighs by rows', 3, { a: 25 }, [0.8, 0.2]],
    ['believes no more rows than another owner has', 3, { a: 1e12, b: 200 }, [0.2, 0.4, 0.4]],
    ['gives the only other owner at most a half', 3, { a: 1e12 }, [0.5, 0.5]],
    ['limits the own rows too in the last round', LAST_AGE, { a: 25 }, [0.5, 0.5]],
  ])('%s', async (_, age, rows, expected) => {
    expect(await seatAt(age).hear(rows)).toEqual(expected);
  });

  it('takes neither a second turn nor an age from an owner that overstates its own', async () => {
    const { merger, hear, ages } = seatAt(3);
    expect(merger.isDue('owners', 1000, 3)).toBe(false);
    await hear({ a: 100 }, 1000);
    expect(await hear({ a: 100 }, 1001)).toEqual([0.5, 0.5]);
    expect(ages).toEqual([3]);
  });

  it('takes a proven age, but none beyond the rounds, and then counts the own weights less', async () => {
    const { hear, ages } = seatAt(1, 10);
    expect(await hear({ a: 100 }, 10)).toEqual([0.1, 0.9]);
    expect(ages).toEqual([LAST_AGE]);
  });
});
