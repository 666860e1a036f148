import { type Learning, TrainingSpec } from '../../src/api/index.ts';
import { oneAtATime } from '../../src/lib/base/index.ts';
import { type Random, seeded } from '../../src/lib/base/random.ts';
import { Guard } from '../../src/ml/learning/exchange/guard.ts';
import { Participant } from '../../src/ml/learning/exchange/participant.ts';
import {
  createRouting,
  createStrategy,
  guardOptionsOf,
  isDrifting,
  outliersOf,
  packingOf,
} from '../../src/ml/learning/exchange/strategies.ts';
import type { Trainee } from '../../src/ml/learning/exchange/trainee.ts';
import type { Learner } from '../../src/ml/learning/index.ts';
import { STEADY, TokenAccount } from '../../src/ml/learning/index.ts';
import type { Layout } from '../../src/ml/learning/model/weight-layout.ts';
import { ReputationBook, trustInModels } from '../../src/network/trust/index.ts';
import { ExchangeLoop } from '../../src/validator/learn/loops/gossip/exchange-loop.ts';
import { VirtualClock } from './clock.ts';
import type { Partition } from './tables.ts';

/** Network conditions. The unit of time is the wait between two exchanges. */
export interface NetworkConditions {
  /** Share of lost messages. */
  readonly drop: number;
  /** Range of the random delay of messages. */
  readonly delay: readonly [min: number, max: number];
  /** Share of time that a validator is online. */
  readonly online: number;
  /** Mean time that it is offline. */
  readonly away: number;
}
export const RELIABLE: NetworkConditions = { drop: 0, delay: [0.01, 0.1], online: 1, away: 10 };
/** The extreme failures of Ormandi, Hegedus and Jelasity 2013. */
export const UNRELIABLE: NetworkConditions = { drop: 0.5, delay: [1, 10], online: 0.9, away: 10 };

/** How a validator is slow. */
export interface Straggler {
  /** Duration of an update, relative to that of the others. */
  readonly slower?: number;
  /** Additional delay of messages to and from it. */
  readonly delay?: number;
}

/** The functions that the exchange loop calls. */
export type SimulatedLearner = Pick<Learner, 'message' | 'merge' | 'update'>;

export interface Peer {
  readonly id: string;
  readonly participant: Participant;
  readonly layout: Layout;
  readonly trainee: Trainee;
  readonly isHonest: boolean;
}

export interface FleetOptions {
  /** `spec.learning`, completed with defaults. */
  readonly learning: object;
  /** How the data are partitioned. */
  readonly partition?: Partition;
  /** The local trainer of each validator. */
  readonly trainees: readonly Trainee[];
  readonly start: Float32Array;
  readonly seed: number;
  readonly conditions?: NetworkConditions;
  /** Duration of an update. Default: 0. */
  readonly work?: number;
  /** Slow validators by index. */
  readonly stragglers?: Readonly<Record<number, Straggler>>;
  /** Number of malicious validators, which are the last ones. */
  readonly attackers?: number;
  readonly attack?: (self: Peer, fleet: readonly Peer[], random: Random) => SimulatedLearner;
  /** Checks before merging. Default: those of validators. */
  readonly guard?: (trainee: Trainee) => Pick<Guard, 'judge'>;
  /** Whether the sender's reputation affects merging. Default: true. */
  readonly reputation?: boolean;
  /** How far to move towards a sender's model. Default: as validators do. */
  readonly trust?: typeof trustInModels;
}

export const learningOf = (learning: object, partition: Partition = 'iid'): Learning =>
  TrainingSpec.parse({ data: { source: { builtin: 'digits' }, classes: 10, partition }, learning }).learning;

/**
 * Simulates a fleet in one process: the code of the validators with a simulated clock and network. Equal seeds give
 * equal results.
 */
export class Fleet {
  readonly peers: readonly Peer[];
  readonly waitMilliseconds: number;
  messages = 0;
  bytes = 0;
  refused = 0;
  /** Number of training steps by validator. */
  readonly steps: number[];
  readonly #clock = new VirtualClock();
  readonly #random: Random;
  readonly #conditions: NetworkConditions;
  readonly #loops: ExchangeLoop[] = [];
  readonly #numbers = new Map<string, number>();
  readonly #isOnline: boolean[];
  readonly #isCutOff: boolean[];
  readonly #stragglers: Readonly<Record<number, Straggler>>;
  readonly #failures: unknown[] = [];
  /** One controller per validator, since a signal with thousands of listeners is slow. */
  readonly #stops: AbortController[] = [];

  constructor(options: FleetOptions) {
    const { trainees, start, seed, conditions = RELIABLE, attackers = 0, partition = 'iid' } = options;
    const learning = learningOf(options.learning, partition);
    const spec = { data: { partition }, learning };
    this.waitMilliseconds = learning.waitMilliseconds;
    this.#random = seeded(seed);
    this.#conditions = conditions;
    this.#isOnline = trainees.map(() => true);
    this.#isCutOff = trainees.map(() => false);
    this.#stragglers = options.stragglers ?? {};
    this.steps = trainees.map(() => 0);
    this.peers = trainees.map((trainee, i) => ({
      id: `v${i}`,
      layout: trainee.layout,
      trainee,
      isHonest: i < trainees.length - attackers,
      participant: new Participant({
        uid: 'simulated',
        trainee: this.#counted(trainee, i),
        start,
        strategy: createStrategy(learning, start.length),
        packing: packingOf(learning.compression),
        guard: options.guard?.(trainee) ?? new Guard(trainee, guardOptionsOf(spec)),
        outliers: options.guard === undefined ? outliersOf(spec, trainee) : undefined,
        isDrifting: () => isDrifting(partition, trainees.length),
      }),
    }));
    const members = this.peers.map(({ id }) => id);
    members.forEach((id, i) => void this.#numbers.set(id, i));
    this.peers.forEach((peer, i) => void this.#loops.push(this.#loopOf(peer, i, members, learning, options)));
  }

  get honest(): readonly Peer[] {
    return this.peers.filter(({ isHonest }) => isHonest);
  }

  /** Advances the simulated time. @throws errors of validators */
  async run(waits: number): Promise<void> {
    if (this.#clock.now === 0) this.#begin();
    await this.#clock.runUntil(this.#clock.now + waits * this.waitMilliseconds);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Stops all validators. */
  stop(): void {
    for (const stop of this.#stops) stop.abort();
  }

  /** Sets whether a validator is online. */
  setOnline(id: string, isOnline: boolean): void {
    this.#isOnline[this.#numbers.get(id) ?? -1] = isOnline;
  }

  /** Sets whether all messages to and from a validator are lost. It keeps training. */
  cutOff(id: string, isCutOff: boolean): void {
    this.#isCutOff[this.#numbers.get(id) ?? -1] = isCutOff;
  }

  #counted(trainee: Trainee, i: number): Trainee {
    return {
      layout: trainee.layout,
      baselineLoss: trainee.baselineLoss,
      referenceLoss: (weights) => trainee.referenceLoss(weights),
      followMerge: (...merge) => trainee.followMerge?.(...merge),
      train: (weights, age) => {
        const trained = trainee.train(weights, age);
        this.steps[i] = (this.steps[i] ?? 0) + trained.steps;
        return trained;
      },
    };
  }

  #begin(): void {
    this.#loops.forEach((loop, i) => {
      if (this.#conditions.online < 1) this.#churn(i);
      const stop = new AbortController();
      this.#stops.push(stop);
      loop.run(stop.signal).catch((error: unknown) => void this.#failures.push(error));
    });
  }

  #churn(i: number): void {
    const { online, away } = this.#conditions;
    this.#isOnline[i] = this.#random() < online;
    const turn = (): void => {
      const mean = this.#isOnline[i] ? (away * online) / (1 - online) : away;
      const lasts = -Math.log(1 - this.#random()) * mean * this.waitMilliseconds;
      this.#clock.at(this.#clock.now + lasts, () => {
        this.#isOnline[i] = !this.#isOnline[i];
        turn();
      });
    };
    turn();
  }

  #loopOf(
    peer: Peer,
    i: number,
    members: readonly string[],
    learning: Learning,
    { attack, reputation = true, trust = trustInModels, work = 0 }: FleetOptions,
  ): ExchangeLoop {
    const random = seeded(Math.floor(this.#random() * 2 ** 32));
    const { waitMilliseconds, tokens } = learning;
    const book = new ReputationBook({ now: () => this.#clock.now });
    const all = this.peers.length;
    // All other validators, without copying the list.
    const neighbours = all > 500 ? members : members.filter((id) => id !== peer.id);
    // In a large fleet two validators rarely meet twice, and scanning all others would be slow.
    const compared = (from: string): readonly string[] =>
      all > 500 ? [from] : neighbours.filter((id) => this.#isOnline[this.#numbers.get(id) ?? -1]);
    const { participant } = peer;
    const learner: SimulatedLearner =
      peer.isHonest || attack === undefined ? learnerOf(participant) : attack(peer, this.peers, random);
    const takes = work * (this.#stragglers[i]?.slower ?? 1) * waitMilliseconds;
    const inTurn = oneAtATime();
    /** Runs the calls one after another, as the training worker does. */
    const slow: SimulatedLearner = {
      message: (way) => inTurn(() => learner.message(way)),
      merge: (message, sender) => inTurn(() => learner.merge(message, sender)),
      update: () => inTurn(() => this.#after(takes).then(() => learner.update())),
    };
    return new ExchangeLoop({
      learner: takes === 0 ? learner : slow,
      routing: createRouting(learning, { self: peer.id, uid: 'simulated', random, waitMilliseconds }),
      sendPolicy: tokens === undefined ? STEADY : new TokenAccount(tokens, random),
      waitMilliseconds,
      members: () => members,
      neighbours: () => neighbours,
      trust: (from) => (reputation ? trust(book, from, compared(from)) : 1),
      random,
      monotonic: () => this.#clock.now,
      now: () => this.#clock.now,
      sleep: (milliseconds, signal) => this.#sleep(i, milliseconds, signal),
      send: (to, message) => this.#send(peer.id, to, message),
      on: {
        sent: () => undefined,
        merged: (from, _bytes, { accepted, gain }) => {
          if (!accepted) this.refused++;
          if (reputation && !Number.isNaN(gain)) book.mergeEffect(from, gain);
        },
        updated: () => undefined,
      },
    });
  }

  /** Pauses while the validator is offline. */
  async #sleep(i: number, milliseconds: number, signal: AbortSignal): Promise<void> {
    do await this.#clock.sleep(milliseconds, signal);
    while (this.#isOnline[i] === false);
  }

  async #send(from: string, to: string, message: Uint8Array): Promise<void> {
    this.messages++;
    this.bytes += message.byteLength;
    const { drop, delay } = this.#conditions;
    const [min, max] = delay;
    const [sender, number] = [this.#numbers.get(from) ?? -1, this.#numbers.get(to) ?? -1];
    const more = (this.#stragglers[sender]?.delay ?? 0) + (this.#stragglers[number]?.delay ?? 0);
    const takes = (min + this.#random() * (max - min) + more) * this.waitMilliseconds;
    if (this.#random() < drop) return;
    if (this.#isCutOff[sender] === true || this.#isCutOff[number] === true) return;
    this.#clock.at(this.#clock.now + takes, () => {
      if (this.#isOnline[number] === true) this.#loops[number]?.receive(from, message);
    });
    // Deliver the answer after the delay.
    if (more > 0) await this.#after(2 * takes);
  }

  #after(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.#clock.at(this.#clock.now + milliseconds, resolve));
  }
}

/** Adapts a participant for the exchange loop. */
export function learnerOf(participant: Participant): SimulatedLearner {
  return {
    message: async (way) => participant.message(way),
    merge: async (bytes, sender) => participant.merge(bytes, sender),
    update: async () => participant.update(),
  };
}
