import { describe, expect, it } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { createRouting, OwnerTurns, STEADY } from '../../../../src/ml/learning/index.ts';
import { ExchangeLoop } from '../../../../src/validator/learn/loops/gossip/exchange-loop.ts';
import { RowWeights } from '../../../../src/validator/learn/loops/row-weights.ts';
import { digits } from '../flock.ts';

interface Fleet {
  readonly validators: number;
  readonly seats: number;
  /** Whether its seats send each model to all seats. */
  readonly floods?: boolean;
  /** What each of its validators says that it has. */
  readonly rows?: number;
}

const { learning } = digits().spec;
const never = new AbortController().signal;

/**
 * Simulates the exchange. A model has one number for each owner, and an update adds 1 to that of the validator's owner.
 * @returns the share of each owner in what the last owner's seat has learned, and how many of its models that seat has merged
 */
async function simulate(fleets: readonly Fleet[], rounds: number) {
  const random = seeded(1);
  const ids = fleets.map(({ validators }, owner) => Array.from({ length: validators }, (_, i) => `${owner}.${i}`));
  const seats = ids.map((all, owner) => all.slice(0, fleets[owner]!.seats));
  const models = new Map(ids.flat().map((id) => [id, new Float64Array(fleets.length)]));
  const watched = seats.at(-1)![0]!;
  const merges = fleets.map(() => 0);
  const loops = new Map<string, ExchangeLoop>();
  let round = 0;
  for (const [owner, members] of ids.entries()) {
    for (const self of members) {
      const own = models.get(self)!;
      const neighbours = members.filter((id) => id !== self);
      const view = {
        owners: new Map(seats.flatMap((theirs, other) => (other === owner ? [] : [[String(other), theirs] as const]))),
        ownSeats: seats[owner]!.filter((id) => id !== self),
        validators: members.length,
      };
      const isSeat = seats[owner]!.includes(self);
      const { rows } = fleets[owner]!;
      const rowWeights = new RowWeights({ members: () => members, isForeign: (peer) => !members.includes(peer) });
      const loop = new ExchangeLoop({
        rowWeights,
        learner: {
          message: async () => new Uint8Array(own.slice().buffer),
          async merge(bytes, sender) {
            for (const [i, x] of new Float64Array(bytes.buffer).entries())
              own[i]! += (sender!.trust * (x - own[i]!)) / 2;
            if (self === watched) merges[Number.parseInt(sender!.peer!, 10)]! += 1;
            return { age: 0, accepted: true, isNews: false, distance: 0, gain: 0 };
          },
          async update() {
            own[owner]! += 1;
            return { age: 0, loss: 0, ...(rows && { rows }) };
          },
        },
        routing: createRouting(learning, { self, uid: 'uid', random, waitMilliseconds: 1 }),
        seat: {
          turns: new OwnerTurns(() => (isSeat ? view : undefined), 1, random),
          ownerOf: (peer) => (members.includes(peer) ? undefined : peer.split('.')[0]),
          provenAge: () => 0,
        },
        async send(peer, message) {
          const floods = isSeat && fleets[owner]!.floods === true;
          for (const to of floods ? seats.flat() : [peer])
            if (to !== self) loops.get(to)!.receive(self, message, rowWeights.claimTo(to));
        },
        sendPolicy: STEADY,
        waitMilliseconds: 1,
        members: () => members,
        neighbours: () => neighbours,
        trust: () => 1,
        random,
        sleep: async () => undefined,
        monotonic: () => round,
        now: () => round,
        on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
      });
      loops.set(self, loop);
    }
  }
  let half = new Float64Array();
  for (; round < rounds; round++) {
    if (round === rounds / 2) half = models.get(watched)!.slice();
    for (const loop of loops.values()) await loop.round(never);
  }
  const learned = [...models.get(watched)!].map((x, i) => x - half[i]!);
  return { shares: learned.map((x) => x / learned.reduce((sum, y) => sum + y)), merges };
}

const ONE = { validators: 1, seats: 1 };

describe('the share of an owner in what another one learns', () => {
  it('is the same with three seats as with one', async () => {
    const { shares } = await simulate([{ validators: 3, seats: 3 }, ONE, ONE], 400);
    for (const share of shares) expect(Math.abs(share - 1 / 3)).toBeLessThan(0.07);
  });

  it('is less than twice as large with 100 validators as with one', async () => {
    const { shares } = await simulate([{ validators: 100, seats: 3 }, ONE, ONE], 400);
    expect(shares[0]! / shares[1]!).toBeLessThan(2);
  });

  it('does not grow if its seats send to all others in every round', async () => {
    const { merges } = await simulate([{ validators: 3, seats: 3, floods: true }, ONE, ONE], 200);
    expect(merges[0]).toBeLessThanOrEqual(101);
    expect(merges[1]).toBeGreaterThan(90);
  });
});

describe('with learning.weighByRows, the share of an owner', () => {
  it('is that of its rows', async () => {
    const { shares } = await simulate(
      [7000, 2000, 1000].map((rows) => ({ ...ONE, rows })),
      200,
    );
    expect(shares).toEqual([0.7, 0.2, 0.1].map((share) => expect.closeTo(share, 1)));
  });

  it('counts the rows of all its validators', async () => {
    const { shares } = await simulate(
      [
        { validators: 3, seats: 3, rows: 1000 },
        { ...ONE, rows: 3000 },
      ],
      200,
    );
    expect(Math.abs(shares[0]! - 0.5)).toBeLessThan(0.15);
  });
});
