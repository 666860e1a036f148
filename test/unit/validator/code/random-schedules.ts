/** Seeded schedules in which a minority of the members is lost, late, lying or restarted, and what must hold at their end. */
import { expect } from 'vitest';
import { seeded } from '../../../../src/lib/base/index.ts';
import { numbersOfFrame } from '../../../../src/ml/learning/index.ts';
import { type Member, type Schedule, type Simulated, simulate, weightOfFedAvg } from './simulated-rounds.ts';

const ROUND_MS = 3_000;

function scheduleOf(seed: number): Schedule {
  const random = seeded(seed);
  const upTo = (most: number): number => 1 + Math.floor(random() * most);
  const oneOf = <T>(choices: readonly T[]): T => choices[upTo(choices.length) - 1]!;
  const [size, rounds] = [oneOf([3, 4, 4, 5]), 7 + upTo(4)];
  const roundMs = (): number => ROUND_MS * (0.9 + 0.2 * random());
  const crash = (downMs: number) => ({
    round: upTo(rounds),
    afterMs: upTo(1.5 * ROUND_MS),
    downMs,
    keepsVolume: random() < 0.7,
  });
  const scaled =
    (factor: () => number): Member['lie'] =>
    (message) => {
      const numbers = numbersOfFrame(message.bytes);
      numbers.set(numbers.map((number) => number * factor()));
      return message;
    };
  const lies: readonly Member['lie'][] = [
    scaled(() => 100 * (random() - 0.5)),
    // Each receiver gets other weights, which are near enough to pass.
    scaled(() => 0.95 + 0.1 * random()),
    (message) => ({ ...message, age: message.age + oneOf([0, 1, 2, 1000]) }),
    (message) => ({ ...message, isChange: random() < 0.5 }),
    (message) => ({ ...message, bytes: message.bytes.subarray(1) }),
    (message) => (random() < 0.5 ? message : undefined),
  ];
  const faults: readonly (() => Member)[] = [
    () => ({ roundMs, crash: crash(Number.POSITIVE_INFINITY) }),
    () => ({ roundMs, crash: crash(upTo(30_000)) }),
    (factor = oneOf([1.3, 2, 4, 6])) => ({ roundMs: () => factor * roundMs() }),
    () => ({ roundMs: () => oneOf([1, 1, 5]) * roundMs() }),
    () => ({ roundMs: () => 4 * roundMs(), crash: crash(upTo(10_000)) }),
    () => ({ roundMs, lie: oneOf(lies)! }),
  ];
  const members: Member[] = Array.from({ length: size }, () => ({ roundMs }));
  const faulty = Math.floor((size - 1) / 2);
  for (let count = 0; count < faulty; count++) members[upTo(size) - 1] = oneOf(faults)();
  const network = { maxDelayMs: oneOf([20, 1000]), loss: oneOf([0, 0, 0.2]), fanout: oneOf([7, 7, 7, 2]) };
  return { seed, members, rounds, code: { timeoutSeconds: 20 }, ...network };
}

/**
 * All honest members that are still there must end the run. If nobody lies and all are there for the last two rounds, they must have
 * the same bits. Otherwise some have merged a frame of the last round that others have not, so they may differ by about one round. So may
 * members whose partners change, after a restart: they can be so far apart that they clip each other, or give each other up.
 * @returns whether they have the same bits
 */
export async function checkSchedule(seed: number): Promise<boolean> {
  const schedule = scheduleOf(seed);
  const { members, rounds, fanout } = schedule;
  const states = await simulate(schedule);
  const honest = states.filter(({ loop }, at) => loop !== undefined && members[at]!.lie === undefined);
  const about = `seed ${seed}`;
  expect(
    honest.map(({ loop, settled }) => [loop!.isOver, settled!.age]),
    about,
  ).toEqual(honest.map(() => [true, rounds]));

  const weights = honest.map((state) => state.weights.get(rounds)!);
  const spreads = members.map(
    (_, at) => Math.max(...weights.map((own) => own[at]!)) - Math.min(...weights.map((own) => own[at]!)),
  );
  const hearsAll = fanout! >= members.length - 1;
  const hasSettledEarly = (round: number, { trained, loop }: Simulated): boolean =>
    round < rounds - 2 && trained.filter((one) => one >= rounds - 1).join() === (loop ? `${rounds - 1},${rounds}` : '');
  const isUndisturbed = members.every(
    ({ lie, crash }, at) =>
      lie === undefined && (crash === undefined || (hearsAll && hasSettledEarly(crash.round, states[at]!))),
  );
  expect(Math.max(...spreads), about).toBeLessThanOrEqual(isUndisturbed ? 0 : 0.15);

  for (const [at, { lie, crash }] of members.entries())
    if ((lie ?? crash) === undefined)
      expect(weights[0]![at], `${about}, the work of member ${at}`).toBeGreaterThan(
        0.6 * weightOfFedAvg(members.length, rounds),
      );
  return Math.max(...spreads) === 0;
}
