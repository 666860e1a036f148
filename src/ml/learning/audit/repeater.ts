import { allFinite } from '../../../lib/codec/index.ts';
import type { Claim } from '../../../network/audit/index.ts';
import { encodeFrame, MAX_AGE } from '../exchange/frame.ts';
import { packingOf } from '../exchange/strategies.ts';
import { rangeOf } from '../exchange/strategy.ts';
import type { Layout } from '../model/weight-layout.ts';
import type { LearnableModelSpec } from '../spec.ts';
import type { AuditedRows } from './audited-rows.ts';
import { fastDigest, readState, type Start, stateBytesOf } from './start-state.ts';
import type { Stepper, Trial } from './stepper.ts';
import type { ClaimedUpdate } from './types.ts';

export interface RepeaterOptions {
  readonly uid: string;
  readonly learning: LearnableModelSpec['learning'];
  readonly layout: Layout;
  readonly rows: AuditedRows;
  readonly stepper: Stepper;
}

/** What repeating has shown. `damaged`: the fault is in this process. */
export type Finding =
  | { readonly is: 'right'; readonly start: Start; readonly end: Float32Array }
  | { readonly is: 'wrong' | 'incomparable'; readonly because: string }
  | { readonly is: 'damaged' };

const wrong = (because: string): Finding => ({ is: 'wrong', because });

/** Compares a claim with what its start state gives. The caller has compared the terms. */
export class Repeater {
  readonly stateBytes: number;
  /** The result of `Stepper.selfTest` at the start. */
  readonly selfTest: string;
  readonly #options: RepeaterOptions;

  constructor(options: RepeaterOptions) {
    this.#options = options;
    this.stateBytes = stateBytesOf(options.layout.size, options.stepper.optimizerBytes);
    this.selfTest = this.#runSelfTest();
  }

  /** Whether this process still computes as it did at its start. */
  isSound(): boolean {
    return this.#runSelfTest() === this.selfTest;
  }

  check({ validator, run, claim, state }: ClaimedUpdate, proceeds?: Trial['proceeds']): Finding {
    const { layout, stepper } = this.#options;
    // Anybody can attach other bytes to a signed claim, so these say nothing about the claimant.
    if (state.length !== this.stateBytes) {
      return { is: 'incomparable', because: `the start state has ${state.length} bytes instead of ${this.stateBytes}` };
    }
    if (fastDigest([state]) !== claim.start) {
      return { is: 'incomparable', because: 'the start state does not have the digest in the claim' };
    }
    const fault = this.#faultOf(claim);
    if (fault !== undefined) return wrong(fault);
    const start = readState(state, layout.size);
    if (!allFinite(start.weights)) return wrong('a start weight is not a finite number');
    const { counter, partition, age, steps, frame } = claim;
    const end = stepper.try({ start, draw: { validator, run, counter, partition }, age, steps, proceeds });
    if (end === 'damaged') return { is: 'damaged' };
    if (end === 'ended')
      return { is: 'incomparable', because: 'its steps take far longer than those of this validator' };
    if (end === 'impossible') return wrong('the optimizer cannot have this start state');
    if (end === 'diverged') return wrong('the update diverges');
    if (fastDigest([end]) !== claim.end) return wrong('the update gives other weights');
    if (frame !== undefined && fastDigest([this.#frameOf(end, frame)]) !== frame.digest) {
      return wrong('the weights after the update give another message');
    }
    return { is: 'right', start, end };
  }

  /** What no update with this spec can have. It is checked first, and so limits the work. */
  #faultOf({ counter, age, steps, partition, frame }: Claim): string | undefined {
    const { learning, rows } = this.#options;
    if (steps !== learning.localSteps) return `it has ${steps} steps, but an update has ${learning.localSteps}`;
    if (!isUpTo(counter, MAX_AGE)) return `no update has the counter ${counter}`;
    if (!isUpTo(age, Number.MAX_SAFE_INTEGER - steps)) return `no model has the age ${age}`;
    if (!rows.has(partition)) return `the rows have no part ${partition.index} of ${partition.of}`;
    if (frame === undefined) return undefined;
    const { index, of } = frame.part ?? { index: 0, of: undefined };
    const isPart = of === learning.compression.partitions && isUpTo(index, (of ?? 1) - 1);
    const isAge = of === undefined ? frame.age === age + steps : isUpTo(frame.age, age + steps);
    return learning.strategy === 'gossip' && isPart && isAge ? undefined : 'the update cannot give such a message';
  }

  #frameOf(end: Float32Array, { age, part }: Omit<NonNullable<Claim['frame']>, 'digest'>): Uint8Array {
    const { uid, layout, learning } = this.#options;
    const weights = part === undefined ? end : end.subarray(...rangeOf(part, end.length));
    return encodeFrame(uid, { way: 'peer', age, part, weights }, layout, packingOf(learning.compression));
  }

  #runSelfTest(): string {
    const { stepper, learning } = this.#options;
    const of = learning.compression.partitions;
    return stepper.selfTest((end) => this.#frameOf(end, { age: 1, ...(of && { part: { index: 0, of } }) }));
  }
}

const isUpTo = (value: number, most: number): boolean => Number.isInteger(value) && value >= 0 && value <= most;
