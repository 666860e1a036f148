import { LearnerStoppedError } from '../../ml/learning/index.ts';
import {
  type Claim,
  type CommitmentHead,
  type Committed,
  commitTo,
  encodeCommitment,
  MAX_COMMITTED_CLAIMS,
} from '../../network/audit/index.ts';
import type { Identity } from '../../network/membership/index.ts';
import type { AuditedTask } from './audited-task.ts';
import { type Drawn, OPENING_TIMEOUT_MS, type Opened } from './protocol.ts';

const second = 1000;
/**
 * A commitment covers all claims of this time, so commitments overlap, and a lost report costs nothing. It leaves time for the draw before the
 * learner drops the start states.
 */
export const WINDOW_MS = 7 * second;
/** On a busy machine, reports can be further apart than that. A claim is still in this many, */
const MIN_REPORTS = 2;
/** unless it has become so old that its state may be gone before the draw. */
const MAX_WINDOW_MS = 30 * second;
/** Reports can follow each other quickly. They then carry the same commitment. */
const MIN_INTERVAL_MS = 1 * second;
/** How long claims of a commitment can be asked for, after it was made or last asked about. An auditor asks again after a timeout. */
const KEPT_MS = OPENING_TIMEOUT_MS + MAX_WINDOW_MS;

export interface OwnClaimsOptions {
  readonly task: AuditedTask;
  readonly run: number;
  readonly identity: Identity;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
  /** Called with the number of new claims. */
  readonly onClaims: (count: number) => void;
}

/** The recent claims of one learner, and the commitments to them. */
export class OwnClaims {
  readonly #options: OwnClaimsOptions;
  /** With consecutive counters. */
  #window: { readonly claim: Claim; readonly at: number; reports: number }[] = [];
  /** Oldest first. */
  #signed: { readonly committed: Committed; readonly bytes: Uint8Array; at: number }[] = [];
  /** By counter. All auditors draw from the first claims at once, and would time out if a slow update were repeated for each. */
  readonly #opening = new Map<number, Promise<Uint8Array | undefined>>();
  #isTaking = false;
  #takenAt = Number.NEGATIVE_INFINITY;

  constructor(options: OwnClaimsOptions) {
    this.#options = options;
  }

  /** Gets the new claims from the learner, unless that is under way or has just been done. */
  async take(): Promise<void> {
    const { task, monotonic, onClaims } = this.#options;
    if (this.#isTaking || monotonic() - this.#takenAt < MIN_INTERVAL_MS) return;
    this.#isTaking = true;
    try {
      const claims = await task.learner.takeClaims();
      const at = monotonic();
      this.#takenAt = at;
      for (const claim of claims) {
        if (claim.counter - 1 !== this.#window.at(-1)?.claim.counter) this.#window = [];
        this.#window.push({ claim, at, reports: 0 });
      }
      onClaims(claims.length);
    } catch (error) {
      if (!(error instanceof LearnerStoppedError)) throw error;
    } finally {
      this.#isTaking = false;
    }
  }

  /**
   * The encoded commitment to the claims of the last seconds; undefined without any. Call it once for each report.
   * @param generation the present one. A learner outlasts changes of the spec that training does not read
   */
  commit(
    signer: Pick<CommitmentHead, 'network' | 'stakeKey'>,
    generation = this.#options.task.model.generation,
  ): Uint8Array | undefined {
    const { task, run, identity, monotonic } = this.#options;
    const now = monotonic();
    this.#window = this.#window
      .filter(({ at, reports }) => now - at <= (reports < MIN_REPORTS ? MAX_WINDOW_MS : WINDOW_MS))
      .slice(-MAX_COMMITTED_CLAIMS);
    for (const entry of this.#window) entry.reports += 1;
    this.#signed = this.#signed.filter(({ at }) => now - at <= KEPT_MS);
    const claims = this.#window.map(({ claim }) => claim);
    if (claims.length === 0) return undefined;
    const last = this.#signed.at(-1);
    const { first, count, generation: signedUnder } = last?.committed.signed.commitment ?? {};
    if (first === claims[0]?.counter && count === claims.length && signedUnder === generation) return last?.bytes;
    const model = task.model.uid;
    const committed = commitTo(claims, { ...signer, model, generation, run, terms: task.terms }, identity);
    const bytes = encodeCommitment(committed.signed);
    this.#signed.push({ committed, bytes, at: now });
    return bytes;
  }

  /** Whether a claim was committed to, and is not forgotten. */
  has(drawn: Drawn): boolean {
    return this.#find(drawn) !== undefined;
  }

  /** Repeats the update. Undefined if its state is gone, or if the result differs: a fault of the hardware must not become evidence. */
  async open(drawn: Drawn): Promise<Opened | undefined> {
    const found = this.#find(drawn);
    if (found === undefined) return undefined;
    const { signed, claim, proof } = found;
    const { validator, run, terms } = signed.commitment;
    for (const kept of this.#signed) if (kept.committed.signed === signed) kept.at = this.#options.monotonic();
    try {
      const opening =
        this.#opening.get(claim.counter) ?? this.#options.task.learner.openClaim(claim, { validator, run, terms });
      this.#opening.set(claim.counter, opening);
      const state = await opening;
      return state && { claim, proof, state };
    } catch (error) {
      if (error instanceof LearnerStoppedError) return undefined;
      throw error;
    } finally {
      this.#opening.delete(claim.counter);
    }
  }

  #find({ root, counter }: Drawn): ReturnType<Committed['open']> {
    return this.#signed.find(({ committed }) => committed.signed.commitment.root === root)?.committed.open(counter);
  }
}
