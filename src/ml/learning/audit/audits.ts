import { type AuditTerms, type Claim, differingTerm } from '../../../network/audit/index.ts';
import type { Examples, PartitionSlot } from '../../data/index.ts';
import { LearnerStoppedError } from '../errors.ts';
import type { Payload } from '../exchange/strategy.ts';
import { normOf } from '../model/weight-layout.ts';
import type { Compiled } from '../runtime/compiled-model.ts';
import type { LearnerLog } from '../types.ts';
import type { AuditedRows } from './audited-rows.ts';
import { isChangedByRows } from './effort.ts';
import { KeptStates, type KeptStatesOptions } from './kept-states.ts';
import type { Repeater } from './repeater.ts';
import { beginState, fastDigest } from './start-state.ts';
import type { Stepper } from './stepper.ts';
import { OTHER_TERMS } from './terms.ts';
import type { Claimant, ClaimedUpdate, Committed, Repeated } from './types.ts';

/** Denormal numbers make steps up to a hundred times slower. A peer's update ends when it has taken this many times the usual time. */
const MAX_SLOWDOWN = 10;
/** For compiling and collecting garbage. */
const SLACK_MS = 100;
/** Rows differ in length, so the usual time is a maximum, which falls by this factor with each update. */
const USUAL_DECAY = 0.99;

export interface AuditsOptions extends Pick<KeptStatesOptions, 'budget' | 'now'> {
  readonly name: string;
  readonly claimant: Claimant;
  readonly terms: AuditTerms;
  readonly localSteps: number;
  readonly compiled: Compiled;
  readonly rows: AuditedRows;
  readonly stepper: Stepper;
  readonly repeater: Repeater;
  /** How long an update takes at most, until one is measured. */
  readonly updateMilliseconds: number;
  /** CPU time of this thread. */
  readonly cpuMilliseconds: () => number;
  readonly log: LearnerLog;
}

/** Trains weights in place on these mini-batches. @throws TrainingDivergedError */
export type TrainOn<T> = (batchAt: (step: number) => Examples) => T;

/** The validator that repeats an update. */
export interface Auditor {
  readonly weights: Float32Array;
  /** The size of the fleet. */
  readonly validators: number;
}

/**
 * Claims the updates of one learner, opens its claims and repeats those of others. See Learner for the methods.
 *
 * Guarantee: a state leaves only after it has given the claim again, on rows that are unchanged since their digest, in a process that
 * still passes its self-test. An update is called wrong only by such a process.
 */
export class Audits {
  readonly terms: AuditTerms;
  readonly stateBytes: number;
  readonly #options: AuditsOptions;
  readonly #kept: KeptStates;
  #untaken: Claim[] = [];
  #counter = 0;
  /** Number of updates without a claim. */
  #unclaimed = 0;
  /** Whether the last of `#untaken` is the last update, and has no frame. */
  #awaitsFrame = false;
  #usualMilliseconds: number;
  #reports = 0;
  #hasWarned = false;
  #isDamaged = false;

  constructor(options: AuditsOptions) {
    this.#options = options;
    this.terms = options.terms;
    this.stateBytes = options.repeater.stateBytes;
    this.#kept = new KeptStates({
      reports: () => this.#reports,
      budget: options.budget,
      now: options.now,
      stateBytes: this.stateBytes,
    });
    this.#usualMilliseconds = options.updateMilliseconds;
  }

  /**
   * Makes an update and claims it. An update that diverges is not claimed.
   * @param partition undefined if the update cannot be claimed, because it has other rows too
   * @returns undefined if the caller has to train without a claim
   * @throws LearnerStoppedError if damage was found
   */
  train<T>(weights: Float32Array, age: number, partition: PartitionSlot | undefined, train: TrainOn<T>): T | undefined {
    const { name, claimant, compiled, rows, localSteps: steps, now } = this.#options;
    if (this.#isDamaged) {
      throw new LearnerStoppedError(
        `The rows or constants of model ${name} have changed in memory, so it is loaded again. If this repeats, replace the machine.`,
      );
    }
    this.#awaitsFrame = false;
    const state = partition && this.#allocate();
    if (partition === undefined || state === undefined) {
      // Otherwise the seed of the last repeated update would stay.
      compiled.reseed(rows.seedOf({ ...claimant, counter: -++this.#unclaimed, partition: { index: 0, of: 1 } }));
      return undefined;
    }
    const update = { counter: this.#counter, partition: { index: partition.index, of: partition.of } };
    const draw = { ...claimant, ...update };
    rows.cache(partition);
    const began = now();
    compiled.state(beginState(weights, state));
    const start = fastDigest([state]);
    compiled.reseed(rows.seedOf(draw));
    const result = train(rows.batchesOf(draw));
    this.#untaken.push({ ...update, age, steps, start, end: fastDigest([weights]) });
    this.#kept.keep(this.#counter++, state);
    this.#awaitsFrame = true;
    this.#usualMilliseconds = Math.max(USUAL_DECAY * this.#usualMilliseconds, now() - began);
    return result;
  }

  /** Adds a message with the weights of the last update to its claim, unless that has one or was taken. */
  sent({ age, part }: Payload, frame: Uint8Array): void {
    const claim = this.#awaitsFrame ? this.#untaken.pop() : undefined;
    this.#awaitsFrame = false;
    if (claim) this.#untaken.push({ ...claim, frame: { digest: fastDigest([frame]), age, ...(part && { part }) } });
  }

  takeClaims(): Claim[] {
    const claims = this.#untaken;
    this.#untaken = [];
    this.#reports += 1;
    for (const { counter } of claims) this.#kept.markTaken(counter);
    return claims;
  }

  openClaim(claim: Claim, committed?: Committed): Uint8Array | undefined {
    const { name, claimant, repeater, log } = this.#options;
    const { validator, run, terms } = committed ?? { ...claimant, terms: this.terms };
    const state = this.#kept.get(claim.counter)?.slice();
    if (state === undefined || differingTerm(terms, this.terms) !== undefined) return undefined;
    const finding = repeater.check({ validator, run, terms, claim, state });
    if (!this.#isSound(finding.is)) return undefined;
    if (finding.is === 'right') return state;
    log('warn', 'an own claim is not opened, because repeating it gives another result', {
      ...{ model: name, counter: claim.counter },
      why: 'because' in finding ? finding.because : undefined,
    });
    return undefined;
  }

  repeat(update: ClaimedUpdate, auditor: Auditor): Repeated {
    const { rows, stepper, repeater, cpuMilliseconds } = this.#options;
    const { validator, run, terms, claim } = update;
    const other = differingTerm(terms, this.terms);
    if (other !== undefined) return { verdict: 'incomparable', why: OTHER_TERMS[other] };
    const limit = cpuMilliseconds() + MAX_SLOWDOWN * this.#usualMilliseconds + SLACK_MS;
    const finding = repeater.check(update, () => cpuMilliseconds() < limit);
    if (finding.is === 'incomparable') return { verdict: 'incomparable', why: finding.because };
    if (finding.is !== 'right') {
      const isSound = this.#isSound(finding.is);
      if (isSound && finding.is === 'wrong') return { verdict: 'wrong', what: finding.because };
      return { verdict: 'incomparable', why: 'the rows or constants of this validator have changed in memory' };
    }
    const { counter, partition, age } = claim;
    // A claimant names its part. With a tiny one, steps would be cheap.
    if (rows.leastBatchSize(partition.of) < rows.leastBatchSize(auditor.validators)) {
      return { verdict: 'incomparable', why: `its steps have fewer rows than in a fleet of ${auditor.validators}` };
    }
    const effort = { ...finding, draw: { validator, run, counter, partition }, age, own: auditor.weights };
    return { verdict: 'right', isChanged: isChangedByRows(stepper, effort), norm: normOf(finding.start.weights) };
  }

  #isSound(finding: string): boolean {
    this.#isDamaged ||= finding === 'damaged' || !this.#options.repeater.isSound();
    return !this.#isDamaged;
  }

  #allocate(): Uint8Array | undefined {
    const state = this.#kept.allocate();
    if (state !== undefined || this.#hasWarned) return state;
    this.#hasWarned = true;
    this.#options.log(
      'warn',
      'some updates are not claimed, because their start states do not fit into memory; raise the memory request and limit, or raise ' +
        'learning.localSteps and learning.waitMilliseconds',
      { model: this.#options.name, stateBytes: this.stateBytes, budgetBytes: Math.floor(this.#options.budget()) },
    );
    return undefined;
  }
}
