/** Real loops and participants on a virtual clock. Each update adds 1 to the weight that belongs to its validator. */
import { VirtualClock } from '../../../../../../bench/learning/clock.ts';
import { learningOf } from '../../../../../../bench/learning/simulator.ts';
import { oneAtATime, seeded } from '../../../../../../src/lib/base/index.ts';
import { Participant, type ParticipantOptions } from '../../../../../../src/ml/learning/exchange/participant.ts';
import { createRouting, createStrategy, packingOf } from '../../../../../../src/ml/learning/exchange/strategies.ts';
import { STEADY } from '../../../../../../src/ml/learning/index.ts';
import { layoutOf } from '../../../../../../src/ml/learning/model/weight-layout.ts';
import {
  DeadlineLoop,
  type DeadlineLoopOptions,
  type GossipReason,
} from '../../../../../../src/validator/learn/loops/deadline-rounds/deadline-loop.ts';
import { ExchangeLoop } from '../../../../../../src/validator/learn/loops/gossip/exchange-loop.ts';

export const UPDATE_MS = 100;
export const TIMEOUT_MS = 2500;

export interface TestMember {
  readonly id: string;
  readonly participant: Participant;
  readonly loop: DeadlineLoop | ExchangeLoop;
  readonly stop: AbortController;
  /** The weights from which each update has started. */
  readonly starts: (readonly number[])[];
  /** The newest that it has sent. */
  round?: number | undefined;
  gossips?: GossipReason | undefined;
}

/** Tests change these while the fleet runs. Validators are named by their index. */
export interface Faults {
  updateMs(member: number): number;
  /** Undefined loses the message. */
  delayMs(from: number, to: number): number | undefined;
  claimedRound(from: number, round: number): number;
  isPaused(member: number): boolean;
  /** How far all others trust it. */
  trustIn(member: number): number;
  /** Whether the guard of a validator refuses all weights. */
  refuses(member: number): boolean;
}

export class TestFleet {
  readonly clock = new VirtualClock();
  readonly members: TestMember[] = [];
  readonly faults: Faults = {
    updateMs: () => UPDATE_MS,
    delayMs: () => 1,
    claimedRound: (_, round) => round,
    isPaused: () => false,
    trustIn: () => 1,
    refuses: () => false,
  };
  readonly #ids: readonly string[];
  readonly #older: readonly number[];
  readonly #replaced: (member: number) => Partial<ParticipantOptions>;
  readonly #failures: unknown[] = [];

  /** @param older those that do not know rounds, as validators of release 0.4.0 @param replaced gives them another task */
  constructor(
    size: number,
    older: readonly number[] = [],
    replaced = (_member: number): Partial<ParticipantOptions> => ({}),
  ) {
    this.#replaced = replaced;
    this.#ids = Array.from({ length: size }, (_, index) => String(index));
    this.#older = older;
    for (let index = 0; index < size; index++) this.restart(index);
  }

  /** It starts again from the first weights. */
  restart(index: number): void {
    this.members[index]?.stop.abort();
    const member = this.#create(index);
    this.members[index] = member;
    member.loop.run(member.stop.signal).catch((error: unknown) => void this.#failures.push(error));
  }

  async run(milliseconds: number): Promise<void> {
    await this.clock.runUntil(this.clock.now + milliseconds);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** The number of updates that each takes in this time. */
  async updatesIn(milliseconds: number): Promise<readonly number[]> {
    const before = this.members.map(({ starts }) => starts.length);
    await this.run(milliseconds);
    return this.members.map(({ starts }, index) => starts.length - (before[index] ?? 0));
  }

  /** How far the latest start of the first is from the nearest of the last two starts of each other one, at most. */
  distance(among = this.members): number {
    const reference = among[0]?.starts.at(-2) ?? [];
    const apart = (start: readonly number[]): number => Math.hypot(...start.map((w, i) => w - (reference[i] ?? 0)));
    return Math.max(...among.map(({ starts }) => Math.min(...starts.slice(-3).map(apart))));
  }

  #create(index: number): TestMember {
    const { clock, faults } = this;
    const [ids, id, isOlder] = [this.#ids, String(index), this.#older.includes(index)];
    const learning = learningOf({ inRounds: !isOlder, fanout: 3, merge: 'pooled', compression: { bits: 32 } });
    const starts: (readonly number[])[] = [];
    const participant = new Participant({
      uid: 'model',
      start: new Float32Array(ids.length),
      strategy: createStrategy(learning, ids.length),
      packing: packingOf(learning.compression),
      guard: {
        judge: () => ({ distance: 0, gain: 0, strength: 1, ...(faults.refuses(index) && { reason: 'no budget' }) }),
      },
      isDrifting: () => false,
      trainee: {
        layout: layoutOf([{ name: 'w', shape: [ids.length] }]),
        baselineLoss: 1,
        referenceLoss: () => 1,
        train(weights) {
          starts.push([...weights]);
          weights[index] = (weights[index] ?? 0) + 1;
          return { steps: 1, loss: 1 };
        },
      },
      ...this.#replaced(index),
    });
    const [inTurn, random] = [oneAtATime(), seeded(index + 1)];
    const after = (milliseconds: number) => new Promise<void>((resolve) => clock.at(clock.now + milliseconds, resolve));
    const options: DeadlineLoopOptions = {
      learner: {
        update: () =>
          inTurn(async () => [participant.update(), await after(faults.updateMs(index))] as const).then(
            ([updated]) => updated,
          ),
        message: (way) => inTurn(async () => participant.message(way)),
        merge: (bytes, sender) => inTurn(async () => participant.merge(bytes, sender)),
      },
      routing: createRouting(learning, { self: id, uid: 'model', random, waitMilliseconds: 10 }),
      sendPolicy: STEADY,
      waitMilliseconds: 10,
      fanout: learning.fanout,
      members: () => ids,
      neighbours: () => ids.filter((other) => other !== id),
      trust: (peer) => faults.trustIn(Number(peer)),
      isPaused: () => faults.isPaused(index),
      random,
      sleep: clock.sleep,
      monotonic: () => clock.now,
      now: () => clock.now,
      send: async (peer, message, signal, round) => {
        member.round = round;
        const delayMs = faults.delayMs(index, Number(peer));
        if (delayMs === undefined || signal.aborted) throw new Error('The message is lost.');
        await after(Math.min(delayMs, TIMEOUT_MS));
        if (delayMs > TIMEOUT_MS || !Number.isSafeInteger(round ?? 0)) throw new Error('The message is not taken.');
        const claimed = round === undefined ? undefined : faults.claimedRound(index, round);
        this.members[Number(peer)]?.loop.receive(id, message, undefined, claimed);
        await after(delayMs);
      },
      onGossip(reason) {
        member.gossips = reason;
      },
      on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
    };
    const loop = isOlder ? new ExchangeLoop(options) : new DeadlineLoop(options);
    const member: TestMember = { id, participant, loop, starts, stop: new AbortController() };
    return member;
  }
}
