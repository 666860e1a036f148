import { ModelError } from '../../data/errors.ts';
import { mergeInto } from '../model/weight-layout.ts';
import type { BlendTerms, MergeOutcome, Sender } from '../types.ts';
import { ageAmongOwners, believableAge } from './believable-age.ts';
import { ErrorFeedback } from './compression.ts';
import {
  decodeFrame,
  encodeFrame,
  type FramePacking,
  MAX_LEARN_BYTES,
  maxFrameBytes,
  slotsOf,
  withFloats,
} from './frame.ts';
import { growthLimit } from './growth-limit.ts';
import { FAR, type Judge } from './guard.ts';
import { mergeShare } from './merge.ts';
import type { Outliers } from './outliers.ts';
import { isTooCoarse, RoundingError } from './rounding.ts';
import { RunningAverage } from './running-average.ts';
import { type LocalModel, type Payload, type Relation, rangeOf, type Strategy, type Way } from './strategy.ts';
import { lossAfterMerge, type Trainee } from './trainee.ts';

/** From this share on, a merge replaces the local model, and its running average starts again. */
const TAKEOVER_SHARE = 0.9;
const TOO_COARSE =
  'Some weights are too small for 8 bits beside the others of their tensor, and a message has no room for 32. What they learn is not shared.';
const EQUAL: Sender = { relation: 'peer', trust: 1 };

export interface ParticipantOptions {
  /** uid of the Model; messages carry it. */
  readonly uid: string;
  readonly trainee: Trainee;
  /** First weights; equal on all validators. */
  readonly start: Float32Array;
  readonly strategy: Strategy;
  readonly packing: FramePacking;
  /** Set where weights are loaded before each update, so that there is nothing to average. */
  readonly isLoadedEachTime?: boolean;
  /** Judges received models. */
  readonly guard: Judge;
  /** Set with audits; see growth-limit.ts. */
  readonly limitsGrowth?: boolean;
  /** Absent where distant models count fully. */
  readonly outliers?: Outliers | undefined;
  /**
   * Whether training pulls the weights away from those of the others; see `isDrifting` in strategies.ts.
   * @param isJoint whether models of other owners have been merged
   */
  readonly isDrifting: (isJoint: boolean) => boolean;
  /** Called with each message that holds the weights, or a part of them, exactly as the last update has left them, and in the form of `packing`. */
  readonly sentTrained?: ((payload: Payload, frame: Uint8Array) => void) | undefined;
  /** Gets each warning once. */
  readonly warn?: (message: string) => void;
}

/**
 * One validator's part in training a model together with others: trains it, makes messages, and merges those of others. The `own` weights
 * are trained, sent and merged; their running average is evaluated, served and saved (see running-average.ts). Every method is
 * synchronous. The kind of model and the network do not matter here.
 */
export class Participant {
  readonly own: LocalModel;
  readonly #options: Omit<ParticipantOptions, 'start'>;
  readonly #errorFeedback = new ErrorFeedback();
  readonly #average: RunningAverage;
  /** It stays the same for all merges after an update or a message. Only then do the merges of a round keep the mean of the fleet. */
  #roundingError: RoundingError | undefined;
  readonly #advised = new Set<string>();
  #loss = Number.NaN;
  /** When the local weights were last merged with another model; `just`: since they were trained. Loaded weights count as merged earlier. */
  #merged: 'never' | 'just' | 'earlier' = 'never';
  #isJoint = false;
  /** Whether nothing has changed the weights since they were trained. */
  #isAsTrained = false;

  constructor({ start, ...options }: ParticipantOptions) {
    this.#options = options;
    this.#average = new RunningAverage(start, false);
    this.own = { flat: start.slice(), age: 0 };
    options.strategy.reset(this.own);
    options.outliers?.reset(start);
  }

  /** The weights to be evaluated, served and saved. */
  get average(): Float32Array {
    return this.#average.flat;
  }

  get maxMessageBytes(): number {
    return maxFrameBytes(this.#options.trainee.layout, this.#options.strategy.models);
  }

  /** Replaces the weights. */
  load(flat: Float32Array, age: number): void {
    if (this.own.flat !== this.average) this.own.flat.set(flat);
    this.own.age = age;
    this.#average.reset(flat, age > 0);
    this.#merged = age > 0 ? 'earlier' : 'never';
    this.#isAsTrained = false;
    this.#errorFeedback.clear();
    this.#roundingError = undefined;
    this.#options.strategy.reset(this.own);
    this.#options.outliers?.reset(flat);
  }

  /** See Learner.update. @throws TrainingDivergedError; weights and age are then as before */
  update(): { readonly age: number; readonly loss: number } {
    const { strategy, trainee } = this.#options;
    this.#roundingError = undefined;
    if (strategy.prepare(this.own)) {
      if (this.own.age > 0 && !this.#options.isLoadedEachTime) this.#observe();
      if (this.#merged === 'just') this.#merged = 'earlier';
      const { steps, loss } = trainee.train(this.own.flat, this.own.age);
      this.own.age += steps;
      this.#loss = loss;
      strategy.trained(this.own, steps);
      this.#isAsTrained = steps > 0;
    }
    return { age: this.own.age, loss: this.#loss };
  }

  /** Continues from weights that workers have improved. @param steps are added to the age */
  advance(flat: Float32Array, steps: number): void {
    this.own.flat.set(flat);
    this.own.age += steps;
    if (steps > 0) this.#options.strategy.trained(this.own, steps);
    this.#isAsTrained = false;
    this.#roundingError = undefined;
  }

  /** See Learner.message. */
  message(way: Way = 'peer'): Uint8Array | undefined {
    const { strategy } = this.#options;
    const payload = strategy.outgoing(this.own, way);
    if (payload === undefined) return undefined;
    this.#roundingError = undefined;
    const { change } = payload;
    const isExact = this.#needsFloats(payload);
    if (change === undefined) {
      const frame = this.#encode(payload, isExact);
      if (this.#isAsTrained && !isExact && payload.weights?.buffer === this.own.flat.buffer)
        this.#options.sentTrained?.(payload, frame);
      return frame;
    }
    const wanted = this.#errorFeedback.add(change);
    const bytes = this.#encode({ ...payload, change: wanted }, isExact);
    const sent = this.#decode(bytes);
    if (typeof sent !== 'string' && sent.change !== undefined) this.#errorFeedback.keep(wanted, sent.change);
    return bytes;
  }

  /** See Learner.merge. */
  merge(bytes: Uint8Array, { relation, trust, ages = [], peer, foreign }: Sender = EQUAL): MergeOutcome {
    const decoded = this.#decode(bytes);
    if (typeof decoded === 'string') return this.#refused(decoded);
    // Between an aggregator and its members the age identifies the round, and is not limited.
    const believed = decoded.way === 'peer' ? Math.min(decoded.age, believableAge(this.own.age, ages)) : decoded.age;
    const age = foreign === undefined ? believed : ageAmongOwners(this.own.age, decoded.age, foreign.provenAge);
    const payload = { ...decoded, age };
    const { strategy, guard, outliers, trainee } = this.#options;
    this.#addRoundingError(payload, relation);
    const candidate = strategy.interpret(this.own, payload, relation);
    if (typeof candidate === 'string') return this.#refused(`Message refused: ${candidate}.`);
    if (foreign !== undefined) guard.metOtherOwner?.();
    const isWhole = candidate.isWhole === true;
    const {
      strength: allowed,
      reason,
      ...measured
    } = guard.judge(this.own.flat, candidate.flat, candidate.share, isWhole, trust, true, peer);
    const isNews = payload.age > this.own.age;
    if (reason !== undefined) {
      return { ...measured, age: this.own.age, accepted: false, isNews, reason: `Message refused: ${reason}.` };
    }
    const arrival = { received: candidate.flat, own: this.own.flat, sender: peer };
    const weighed = allowed * (outliers?.weigh(measured.distance, arrival, this.average) ?? 1);
    const isLimited = this.#options.limitsGrowth === true && !isWhole;
    const strength = Math.min(weighed, isLimited ? growthLimit(this.own, candidate, measured.distance) : 1);
    const share = candidate.share * strength;
    const isTakeover = share >= TAKEOVER_SHARE;
    // Momentum would make a harmful model that passed the guard more harmful.
    const isHarmless = measured.gain >= 0 && measured.distance < FAR;
    if (candidate.isFollowed === true && isHarmless && !isTakeover) {
      trainee.followMerge?.(this.own.flat, candidate.flat, share, this.own.age);
    }
    strategy.merge(this.own, candidate, strength);
    this.#merged = 'just';
    this.#isAsTrained = false;
    if (foreign !== undefined) this.#isJoint = true;
    if (isTakeover) {
      outliers?.reset(this.own.flat);
      this.#average.restart(this.own.flat);
    }
    return { ...measured, age: this.own.age, accepted: true, isNews };
  }

  /** See Learner.frame. */
  frame(maxBytes = 0): Uint8Array {
    const { flat, age } = this.own;
    const { layout } = this.#options.trainee;
    const fits = maxFrameBytes(layout) <= maxBytes;
    if (!fits && this.#hasEightBits && isTooCoarse(flat, layout.slots))
      this.#warn('Let users share their data instead of models.');
    return this.#encode({ way: 'peer', age, weights: flat }, fits);
  }

  /** See Learner.blend. */
  blend(bytes: Uint8Array, { maxShare }: BlendTerms): MergeOutcome {
    const given = this.#decodeWhole(bytes);
    if (typeof given === 'string') return this.#refused(given);
    const { flat, age } = this.own;
    const share = Math.min(maxShare, mergeShare({ kind: 'ageWeighted' }, age, given.age));
    const { strength, reason, ...measured } = this.#options.guard.judge(flat, given.flat, share, false, 1, false);
    const outcome = { ...measured, age, isNews: given.age > age };
    if (reason !== undefined) return { ...outcome, accepted: false, reason: `Message refused: ${reason}.` };
    mergeInto(flat, given.flat, share * strength);
    this.#isAsTrained = false;
    return { ...outcome, accepted: true };
  }

  /** See Learner.adopt. @throws ModelError if the bytes are no frame of this model */
  adopt(bytes: Uint8Array): void {
    const given = this.#decodeWhole(bytes);
    if (typeof given === 'string') throw new ModelError(given);
    this.load(given.flat, given.age);
  }

  #observe(): void {
    const { trainee, isDrifting } = this.#options;
    const { flat } = this.own;
    // A validator that has never learned from others has nothing of theirs to forget.
    if (this.#merged === 'never' || !isDrifting(this.#isJoint)) this.#average.observe(flat);
    else this.#average.observeUnlessHarmful(flat, this.#merged === 'just', (...of) => lossAfterMerge(trainee, ...of));
  }

  /** Decodes a message of `frame`: all weights and their age. */
  #decodeWhole(bytes: Uint8Array): Readonly<LocalModel> | string {
    const payload = this.#decode(bytes);
    if (typeof payload === 'string') return payload;
    const { way, age, weights, change, part, scales } = payload;
    if (way !== 'peer' || weights === undefined || change !== undefined || part !== undefined) {
      return 'the frame does not hold all weights and nothing else';
    }
    if (scales !== undefined)
      new RoundingError(this.own.flat, this.#options.trainee.layout.slots).addTo(weights, scales);
    return { flat: weights, age };
  }

  /** Changes the weights of a received payload in place, if they were rounded. */
  #addRoundingError({ weights, scales, part }: Payload, from: Relation): void {
    if (weights === undefined || scales === undefined) return;
    const { strategy, trainee } = this.#options;
    const slots = slotsOf(trainee.layout, part);
    if (part === undefined) {
      this.#roundingError ??= new RoundingError(strategy.counterpart?.(this.own, from) ?? this.own.flat, slots);
      this.#roundingError.addTo(weights, scales);
    } else {
      new RoundingError(this.own.flat.subarray(...rangeOf(part, trainee.layout.size)), slots).addTo(weights, scales);
    }
  }

  /** Whether 8 bits are too few for the weights, and a message has room for 32. */
  #needsFloats({ weights = this.own.flat, part }: Payload): boolean {
    const { trainee, strategy } = this.#options;
    const slots = slotsOf(trainee.layout, part);
    if (!this.#hasEightBits || !isTooCoarse(weights, slots)) return false;
    const fits = maxFrameBytes({ slots, size: weights.length }, strategy.models) <= MAX_LEARN_BYTES;
    if (!fits) this.#warn('Use strategy: gossip, with more learning.compression.partitions.');
    return fits;
  }

  get #hasEightBits(): boolean {
    return this.#options.packing.weights.codec === 'int8';
  }

  #warn(advice: string): void {
    if (!this.#advised.has(advice)) this.#options.warn?.(`${TOO_COARSE} ${advice}`);
    this.#advised.add(advice);
  }

  #encode(payload: Payload, isExact: boolean): Uint8Array {
    const { uid, trainee, packing } = this.#options;
    return encodeFrame(uid, payload, trainee.layout, isExact ? withFloats(packing) : packing);
  }

  #decode(bytes: Uint8Array): Payload | string {
    const { uid, trainee, strategy } = this.#options;
    const decoded = decodeFrame(bytes, uid, trainee.layout, strategy.models);
    return decoded.isValid ? decoded.payload : decoded.reason;
  }

  #refused(reason: string): MergeOutcome {
    const { age } = this.own;
    return { distance: Number.NaN, gain: Number.NaN, age, accepted: false, isNews: false, reason };
  }
}
