import { describe, expect, it } from 'vitest';
import { VirtualClock } from '../../../../../../bench/learning/clock.ts';
import { TrainingSpec } from '../../../../../../src/api/index.ts';
import { createRouting, STEADY } from '../../../../../../src/ml/learning/index.ts';
import { MAX_REQUESTS_PER_SECOND } from '../../../../../../src/network/overlay/joint/stream-messaging.ts';
import { type SignedAges, withVote } from '../../../../../../src/network/trust/signer/signed-ages.ts';
import { ExchangeLoop } from '../../../../../../src/validator/learn/loops/gossip/exchange-loop.ts';
import {
  AdaptivePace,
  type AdaptivePaceOptions,
} from '../../../../../../src/validator/learn/loops/pace/adaptive-pace.ts';

const SECONDS = 4;
const specOf = (localSteps = 10, everyAge = 500) =>
  TrainingSpec.parse({ data: { source: { builtin: 'digits' } }, learning: { localSteps }, versions: { everyAge } });

interface Setting extends Partial<AdaptivePaceOptions> {
  /** CPU time of an update, for each validator. */
  readonly workMs?: readonly number[];
  /** In one direction. */
  readonly delayMs?: number;
}

/** Rounds a second of the first validator, in simulated time. The fixed pace would give 5. */
async function rateOf({ workMs = [1, 1], delayMs = 0, spec = specOf(), ...more }: Setting = {}): Promise<number> {
  const clock = new VirtualClock();
  const { signal } = new AbortController();
  const world = { monotonic: () => clock.now, now: () => clock.now, sleep: clock.sleep, random: () => 0.5 };
  const members = workMs.map((_, index) => String(index));
  const rounds = workMs.map(() => 0);
  const loops: ExchangeLoop[] = workMs.map((work, index) => {
    const self = String(index);
    const pace = new AdaptivePace({
      ...{ ...world, spec, cores: Number.POSITIVE_INFINITY, cpuMs: () => work * rounds[index]! },
      ...{
        isFullSpeed: () => true,
        hasPeers: () => members.length > 1,
        follows: () => true,
        otherModels: () => [],
        ...more,
      },
    });
    return new ExchangeLoop({
      ...{ ...world, pace, waitMilliseconds: 200, sendPolicy: STEADY, trust: () => 1 },
      learner: {
        message: async () => new Uint8Array(),
        merge: async () => ({ age: 0, accepted: true, isNews: true, distance: 0, gain: 0 }),
        update: () => clock.sleep(work, signal).then(() => ({ age: ++rounds[index]!, loss: 0 })),
      },
      routing: createRouting(spec.learning, { ...world, self, uid: 'uid', waitMilliseconds: 200 }),
      members: () => members,
      neighbours: () => members.filter((peer) => peer !== self),
      async send(peer, message) {
        await clock.sleep(delayMs, signal);
        loops[Number(peer)]!.receive(self, message);
        await clock.sleep(delayMs, signal);
      },
      on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
    });
  });
  for (const loop of loops) void loop.run(signal);
  await new Promise(setImmediate);
  await clock.runUntil(SECONDS * 1000);
  return Math.round(rounds[0]! / SECONDS);
}

describe('an adaptive pace', () => {
  it.each([[[40]], [[40, 40]]])('leaves no time between updates that take %j ms', async (workMs) => {
    expect(await rateOf({ workMs })).toBe(25);
  });

  it('is the fixed one when full speed is over', async () => {
    expect(await rateOf({ isFullSpeed: () => false })).toBe(5);
  });

  it('takes three rounds for each model of a slow peer', async () => {
    expect(await rateOf({ workMs: [1, 100] })).toBe(30);
  });

  it('follows the round trips of a slow link', async () => {
    const rate = await rateOf({ delayMs: 50 });
    expect(rate).toBeGreaterThanOrEqual(20);
    expect(rate).toBeLessThanOrEqual(30);
  });

  it('falls back to the fixed one if no model arrives', async () => {
    expect(await rateOf({ delayMs: 60_000 })).toBe(5);
  });

  it('is not hurried by peers that it does not follow', async () => {
    expect(await rateOf({ follows: () => false })).toBeLessThan(7);
  });

  it('leaves a fifth of the CPU limit unused', async () => {
    expect(await rateOf({ workMs: [10, 10], cores: 0.25 })).toBe(20);
  });

  it.each([
    [1, 0],
    [4, 0],
    [1, 10],
  ])('keeps %i fast and %i other models below the rate that seats accept', async (fast, slow) => {
    const others = Array.from({ length: fast + slow - 1 }, (_, at) => ({
      isFullSpeed: at >= slow,
      waitMilliseconds: 200,
    }));
    const rate = 5 * slow + fast * (await rateOf({ otherModels: () => others, spec: specOf(1) }));
    expect(rate).toBeGreaterThan(MAX_REQUESTS_PER_SECOND / 2);
    expect(rate).toBeLessThan(MAX_REQUESTS_PER_SECOND);
  });

  it('reaches two heights a second at most', async () => {
    expect(await rateOf({ spec: specOf(10, 100) })).toBe(20);
  });

  it('ages no faster than signers believe', async () => {
    const [localSteps, everyAge] = [200, 100_000];
    const seconds = everyAge / localSteps / (await rateOf({ spec: specOf(localSteps, everyAge) }));
    let signed: SignedAges | undefined = [];
    for (let height = 1; height <= 30; height++)
      signed = signed && withVote(signed, { age: height * everyAge, version: 'v' }, seconds);
    expect(signed).toBeDefined();
  });
});
