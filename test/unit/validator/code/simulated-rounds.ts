/** Real loops of rounds, with the real guard and frames, on a simulated clock. Only the code and the network are made up. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { VirtualClock } from '../../../../bench/learning/clock.ts';
import { completeSpec, TrainingSpec, WrittenSpec } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/index.ts';
import type { NamedTensor, Snapshot } from '../../../../src/ml/learning/index.ts';
import { createCodeEngine } from '../../../../src/ml/learning/thread/code/code-engine.ts';
import type { CallCode } from '../../../../src/ml/learning/thread/code/remote-code.ts';
import type { RoundReport } from '../../../../src/validator/learn/loops/code-rounds/patience.ts';
import { differenceOf, restoreFrame } from '../../../../src/validator/learn/loops/code-rounds/round-difference.ts';
import { RoundLoop, type RoundLoopOptions } from '../../../../src/validator/learn/loops/code-rounds/round-loop.ts';
import type { Message } from '../../../../src/validator/learn/loops/code-rounds/round-mail.ts';

const REPORT_MS = 2_000;
/** Timers may be late. Most of a simulation is polls, so it has fewer. */
const MIN_SLEEP_MS = 400;
/** A round moves the weight of a member this far towards 1. */
const STEP = 0.5;
const IN_MEMORY = { collect: async (_: number, pieces: Iterable<Uint8Array>) => Buffer.concat([...pieces]) };

export interface Member {
  /** How long its code needs for a round. */
  readonly roundMs: (round: number) => number;
  /** It is stopped this long after it has begun a round, and started again after `downMs`. Without its volume it begins anew. */
  readonly crash?: {
    readonly round: number;
    readonly afterMs: number;
    readonly downMs: number;
    readonly keepsVolume: boolean;
  };
  /** What it sends in place of a message; undefined for nothing. */
  readonly lie?: (message: Message & { readonly bytes: Uint8Array }) => Message | undefined;
}

export interface SimulatedTask {
  readonly start: Float32Array;
  trained(weights: Float32Array, member: number): Float32Array;
  loss(weights: Float32Array): number;
}

export interface Schedule {
  readonly seed: number;
  readonly members: readonly Member[];
  readonly rounds: number;
  /** Fields of `spec.code`. */
  readonly code?: object;
  readonly fanout?: number;
  readonly bits?: 8 | 32;
  /** The code names no number of rounds, and says so when it has ended. */
  readonly isOpenEnded?: boolean;
  /** Default: each member learns the weight with its index. */
  readonly task?: SimulatedTask;
  readonly maxDelayMs?: number;
  /** The share of attempts to send that fail. */
  readonly loss?: number;
}

/** A member as the simulation has left it. */
export interface Simulated {
  /** Absent while it is down. */
  loop?: RoundLoop | undefined;
  settled?: Snapshot;
  report?: RoundReport | undefined;
  /** The rounds that its code has begun. */
  readonly trained: number[];
  /** The rounds that it has sent with 8 bits. */
  readonly rounded: number[];
  evaluations: number;
  /** When it has settled the last round. */
  endedAt?: number;
  /** Its weights after each round that it has settled. */
  readonly weights: Map<number, readonly number[]>;
}

/** Each member can learn only the weight with its index, so all weights approach 1 only if all work is merged. Rejects if a loop does. */
export async function simulate(schedule: Schedule, limitMs = 1_200_000): Promise<readonly Simulated[]> {
  const { members, rounds, fanout = 7, maxDelayMs = 20, loss = 0, bits = 8, isOpenEnded } = schedule;
  const [clock, random] = [new VirtualClock(), seeded(schedule.seed)];
  const written = { code: { runtime: 'local', ...schedule.code }, learning: { fanout, compression: { bits } } };
  const spec = TrainingSpec.parse(completeSpec(WrittenSpec.parse(written)));
  const model = { uid: `seed-${schedule.seed}`, name: 'model', generation: 1, probeSeed: 1, spec };
  const ids = members.map((_, at) => String(at));
  const states: Simulated[] = members.map(() => ({ trained: [], rounded: [], evaluations: 0, weights: new Map() }));
  const stops = new Set<AbortController>();
  const errors: unknown[] = [];
  const crashed = new Set<number>();

  const start = (at: number, resume?: Snapshot): void => {
    const [{ roundMs, crash, lie }, state, stop] = [members[at]!, states[at]!, new AbortController()];
    stops.add(stop);
    const engine = createCodeEngine(codeOf(at, schedule, state), {
      ...{ model, partition: { index: at, of: members.length } },
      ...(resume && { resume }),
    });
    const goDown = ({ downMs, keepsVolume }: NonNullable<Member['crash']>): void => {
      stop.abort();
      state.loop = undefined;
      if (Number.isFinite(downMs))
        clock.at(clock.now + downMs, () => start(at, keepsVolume ? state.settled : undefined));
    };
    const copyOf = (frame: unknown): Uint8Array => new Uint8Array(frame as Uint8Array);
    const learner: RoundLoopOptions['learner'] = {
      async update(leased) {
        if (leased === 0) return engine.update(0);
        engine.beginRound();
        const round = state.trained.at(-1)!;
        if (crash !== undefined && round >= crash.round && !crashed.has(at)) {
          crashed.add(at);
          clock.at(clock.now + crash.afterMs, () => goDown(crash));
        }
        await clock.sleep(roundMs(round), stop.signal);
        return engine.update(1);
      },
      async message(base) {
        const bytes = engine.message()!;
        if (base === undefined) return { bytes };
        state.rounded.push(state.trained.at(-1)!);
        const difference = await differenceOf(bytes, base, IN_MEMORY, state.rounded.length * members.length + at);
        return { bytes: await restoreFrame(difference, base, IN_MEMORY, bytes.length) };
      },
      change: async () => engine.change(),
      merge: async (frame, sender) => engine.merge(copyOf(frame), sender),
      mergeAgain: async (frame, share) => engine.mergeAgain(copyOf(frame), share),
    };
    state.loop = new RoundLoop({
      ...{
        model,
        learner,
        self: ids[at]!,
        members: () => ids,
        joint: () => undefined,
        plannedRounds: isOpenEnded ? undefined : rounds,
      },
      ...{ firstAge: () => 0, provenAge: () => 0, trust: () => 1, waitMilliseconds: 10, monotonic: () => clock.now },
      sleep: (milliseconds, signal) => clock.sleep(Math.max(milliseconds, MIN_SLEEP_MS), signal),
      reportOf: (peer) => states[Number(peer)]!.report,
      ages: () => states.flatMap(({ report }, other) => (other === at ? [] : (report?.age ?? []))),
      async send(peer, message, signal) {
        await clock.sleep(random() * maxDelayMs, signal);
        const { loop } = states[Number(peer)]!;
        if (loop === undefined || random() < loss) throw new Error('the connection was closed');
        const sent = lie === undefined ? message : lie({ ...message, bytes: copyOf(message.bytes) });
        if (sent !== undefined) loop.receive(ids[at]!, sent);
        return 0;
      },
      onSettled({ age }) {
        state.settled = engine.snapshot();
        state.weights.set(age, [...state.settled.tensors[0]!.data]);
        if (age === rounds) state.endedAt ??= clock.now;
      },
      on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
    });
    state.loop.run(stop.signal).catch((error: unknown) => stop.signal.aborted || errors.push(error));
  };

  for (const at of members.keys()) start(at);
  await nextTurn();
  const isGone = (at: number): boolean => crashed.has(at) && members[at]!.crash?.downMs === Number.POSITIVE_INFINITY;
  const hasEnded = () => states.every(({ loop }, at) => loop?.isOver || isGone(at) || members[at]!.lie !== undefined);
  // What is still under way at the end arrives during one more period.
  for (let periodsAfterEnd = 0; periodsAfterEnd < 2 && clock.now < limitMs && errors.length === 0; ) {
    for (const state of states) state.report = state.loop && { age: state.settled?.age ?? 0, rounds };
    await clock.runUntil(clock.now + REPORT_MS);
    periodsAfterEnd = hasEnded() ? periodsAfterEnd + 1 : 0;
  }
  for (const stop of stops) stop.abort();
  if (errors.length > 0) throw errors[0];
  return states;
}

const oneWeightEach = (members: number): SimulatedTask => ({
  start: new Float32Array(members),
  trained: (weights, at) => weights.with(at, weights[at]! + STEP * (1 - weights[at]!)),
  loss: (weights) => weights.reduce((sum, weight) => sum + (1 - weight) ** 2, 0),
});

function codeOf(at: number, schedule: Schedule, state: Simulated): CallCode {
  const { members, rounds, isOpenEnded = false, task = oneWeightEach(members.length) } = schedule;
  let trained: readonly NamedTensor[] = [];
  const tensorsOf = (data: Float32Array): NamedTensor[] => [{ name: 'w', shape: [data.length], data }];
  const code = {
    start: () => ({ tensors: tensorsOf(task.start.slice()), ...(!isOpenEnded && { rounds }) }),
    check: () => undefined,
    begin([{ data }]: [NamedTensor], round: number) {
      state.trained.push(round);
      trained = tensorsOf(task.trained(data, at));
    },
    trained: () => ({ tensors: trained, loss: 0, isFinished: isOpenEnded && state.trained.at(-1) === rounds }),
    evaluate([{ data }]: [NamedTensor]) {
      state.evaluations++;
      return { loss: task.loss(data), metrics: {}, otherMetrics: {} };
    },
  };
  return ((method: keyof typeof code, ...given: unknown[]) => Reflect.apply(code[method], code, given)) as CallCode;
}

/** The weight of each member after so many rounds of FedAvg. */
export const weightOfFedAvg = (members: number, rounds: number): number => 1 - (1 - STEP / members) ** rounds;
