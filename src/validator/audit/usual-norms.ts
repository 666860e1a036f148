import type { NamedTensor } from '../../lib/codec/index.ts';
import type { Snapshot } from '../../ml/learning/index.ts';
import type { WeightsCheck } from '../hooks.ts';
import type { AuditedTask } from './audited-task.ts';

const second = 1000;
/** Start weights may have up to this many times the norm of the reference, */
const MAX_RATIO = 2;
/** and must have this share of it. */
const MIN_RATIO = 1 / 4;
/** The greatest norm of a version, relative to a voter's weights. Honest weights then still have more than MIN_RATIO of it. */
const MAX_PROPOSED_RATIO = 3;
/** A claim may be this much older than the auditor's own weights, */
const LAG_MS = 15 * second;
/** and its weights may be this many updates ahead or behind. */
const LEAD_UPDATES = 20;
/** Reading a version fetches all its chunks, so its norm is used for this long, unless a claim does not fit it. */
const REUSE_MS = 300 * second;
const READ_AGAIN_MS = 10 * second;

/** Weights to compare with. */
export interface Reference {
  readonly age: number;
  readonly norm: number;
  /** Number of weights. */
  readonly size: number;
  /** Whether they are the auditor's own. They give no lower limit: next to inflated ones, all honest weights would seem to vanish. */
  readonly isOwn?: boolean;
}

/**
 * Whether honest training can start from weights of this norm. Updates of saturated or of vanishing weights are right without being computed.
 * The norm of a young model still changes quickly, so the limits are wider then.
 */
export function isUsualNorm(norm: number, reference: Reference, task: Pick<AuditedTask, 'model' | 'age' | 'steps'>) {
  const { model, age, steps } = task;
  const lead = LEAD_UPDATES * steps;
  const lag = lead + (LAG_MS / model.spec.learning.waitMilliseconds) * steps;
  // After one update, the running average still has the first weights, which are zero in a head.
  if (reference.age <= steps) return true;
  const most = MAX_RATIO * reference.norm * Math.max(1, (age + lead) / reference.age);
  const least = MIN_RATIO * reference.norm * Math.max(0, 1 - lag / Math.max(1, age));
  return (reference.isOwn === true || least <= norm) && norm <= most;
}

/**
 * Rejects a version with a far greater norm than the voter's own weights. If it were certified, it would be the reference: saturated
 * weights would count as usual, and honest ones would not.
 */
export const checkNorm: WeightsCheck = async ({ learning }, proposed, learner) => {
  if (learning.audit === undefined) return undefined;
  const own = await learner.snapshot();
  const most = MAX_PROPOSED_RATIO * referenceOf(own).norm * Math.max(1, proposed.age / own.age);
  return referenceOf(proposed).norm > most ? 'its norm is far above that of the local model' : undefined;
};

export interface UsualNormsOptions {
  /** The newest certified version; undefined if there is none, or it cannot be fetched. */
  readonly certified: (uid: string, signal: AbortSignal) => Promise<Snapshot | undefined>;
  /** Monotonic clock, in milliseconds. */
  readonly monotonic: () => number;
}

/** Compares start weights with the certified version. Without a recent one of the same architecture, the auditor's own weights stand in. */
export class UsualNorms {
  readonly #options: UsualNormsOptions;
  readonly #references = new WeakMap<object, { readonly reference: Promise<Reference>; readonly at: number }>();

  constructor(options: UsualNormsOptions) {
    this.#options = options;
  }

  /** @throws LearnerStoppedError */
  async isUsual(norm: number, task: AuditedTask, signal: AbortSignal): Promise<boolean> {
    const earlier = await this.#reference(task, REUSE_MS, signal);
    if (isRecent(earlier, task) && isUsualNorm(norm, earlier, task)) return true;
    return isUsualNorm(norm, await this.#reference(task, isRecent(earlier, task) ? READ_AGAIN_MS : 0, signal), task);
  }

  #reference(task: AuditedTask, maxAgeMs: number, signal: AbortSignal): Promise<Reference> {
    const at = this.#options.monotonic();
    const known = this.#references.get(task.learner);
    if (known !== undefined && at - known.at < maxAgeMs) return known.reference;
    const reference = this.#read(task, signal);
    this.#references.set(task.learner, { reference, at });
    return reference;
  }

  async #read(task: AuditedTask, signal: AbortSignal): Promise<Reference> {
    const own = referenceOf(await task.learner.snapshot());
    const version = await this.#options.certified(task.model.uid, signal);
    const certified = version && referenceOf(version);
    return certified?.size === own.size && isRecent(certified, task) ? certified : { ...own, isOwn: true };
  }
}

const isRecent = (reference: Reference, { age }: AuditedTask): boolean => 2 * reference.age >= age;

function referenceOf({ age, tensors }: { readonly age: number; readonly tensors: readonly NamedTensor[] }): Reference {
  let [squares, size] = [0, 0];
  for (const { data } of tensors) {
    size += data.length;
    for (const value of data) squares += value * value;
  }
  return { age, norm: Math.sqrt(squares), size };
}
