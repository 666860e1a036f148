import { MalformedError } from '../../lib/codec/index.ts';
import type { PartitionSlot } from '../../ml/data/index.ts';
import { LearnerStoppedError, type Repeated } from '../../ml/learning/index.ts';
import {
  type AuditOutcome,
  type FalseClaim,
  type Finding,
  type Opening,
  type SignedCommitment,
  verifyOpening,
} from '../../network/audit/index.ts';
import { type Overlay, RequestError } from '../../network/overlay/index.ts';
import { ask } from '../../network/protocol/index.ts';
import type { World } from '../world.ts';
import type { AuditedTask } from './audited-task.ts';
import { AUDIT_PROTOCOL, maxOpenedBytes, type Opened } from './protocol.ts';

/** The pauses before further attempts. On a busy machine, an answer can wait for minutes behind steps and evaluations. */
const RETRY_MS: readonly number[] = [500, 2000, 8000];
/** A validator also refuses when a charter has ended its training. That charter reaches the auditor within this time. */
const CHARTER_LAG_MS = 2000;

export interface ExamineOptions extends Pick<World, 'sleep' | 'monotonic'> {
  readonly request: Overlay['request'];
  readonly mayTrainOn: (peer: string, partition: PartitionSlot) => boolean;
  readonly isUsualNorm: (norm: number, task: AuditedTask, signal: AbortSignal) => Promise<boolean>;
  readonly accuse: (accusation: FalseClaim) => Promise<void>;
}

/** A claim that was drawn. */
export interface Sample {
  readonly task: AuditedTask;
  readonly signed: SignedCommitment;
  readonly counter: number;
}

export interface Examined {
  readonly outcome: AuditOutcome;
  /** Why it did not pass. */
  readonly why?: string;
  /** How long the own learner took, if the update was repeated. */
  readonly milliseconds?: number;
}

/**
 * Asks for a drawn claim, repeats its update, and accuses the validator if it is wrong.
 * @throws LearnerStoppedError, or the signal's reason. Nothing was found out then
 */
export async function examine(sample: Sample, options: ExamineOptions, signal: AbortSignal): Promise<Examined> {
  const { task, signed, counter } = sample;
  const { monotonic, mayTrainOn, isUsualNorm, accuse } = options;
  const opening = await fetchOpening(sample, options, signal);
  if ('outcome' in opening) return opening;
  const { claim } = opening;
  if (claim.counter !== counter || !verifyOpening(opening))
    return { outcome: 'invalid', why: 'it is not the claim that was drawn' };
  if (claim.steps !== task.steps) return { outcome: 'invalid', why: `it has ${claim.steps} steps, not ${task.steps}` };
  if (!mayTrainOn(signed.commitment.validator, claim.partition))
    return { outcome: 'invalid', why: 'the validator does not have the partition that it names' };

  const began = monotonic();
  const repeated = await repeatUntilSure(task, opening);
  const milliseconds = monotonic() - began;
  if (repeated.verdict === 'incomparable') return { outcome: 'invalid', why: repeated.why, milliseconds };
  if (repeated.verdict === 'wrong') {
    const { name, spec, probeSeed } = task.model;
    await accuse({ v: 1, reason: 'FalseClaim', opening, model: { name, spec, probeSeed } });
    return { outcome: 'wrong', why: repeated.what, milliseconds };
  }
  if (!repeated.isChanged) return { outcome: 'worthless', why: 'the update has changed no weight', milliseconds };
  if (await isUsualNorm(repeated.norm, task, signal)) return { outcome: 'passed', milliseconds };
  return { outcome: 'worthless', why: `its start weights have the unusual norm ${repeated.norm}`, milliseconds };
}

/** Checks the evidence of another validator. Its partition does not matter: a claim that is false is so on any rows. */
export async function checkFalseClaim(task: AuditedTask | undefined, { opening }: FalseClaim): Promise<Finding> {
  if (task === undefined || opening.state.byteLength > task.learner.maxStateBytes) return 'undecided';
  try {
    const { verdict } = await repeatUntilSure(task, opening);
    return ({ wrong: 'proven', right: 'refuted', incomparable: 'undecided' } as const)[verdict];
  } catch (error) {
    if (error instanceof LearnerStoppedError) return 'undecided';
    throw error;
  }
}

/** A claim is wrong only if it is found so twice. A fault of the own hardware can make a right one look wrong, but not the reverse. */
async function repeatUntilSure({ learner }: AuditedTask, { signed, claim, state }: Opening): Promise<Repeated> {
  const { validator, run, terms } = signed.commitment;
  const update = { validator, run, terms, claim, state };
  const first = await learner.repeat(update);
  return first.verdict === 'wrong' ? learner.repeat(update) : first;
}

async function fetchOpening(
  { task, signed, counter }: Sample,
  { request, sleep }: ExamineOptions,
  signal: AbortSignal,
): Promise<Opening | Examined> {
  const { validator, model, root } = signed.commitment;
  const { maxStateBytes } = task.learner;
  const options = { maxReplyBytes: maxOpenedBytes(maxStateBytes), signal };
  const attempt = ([pauseMs, ...later]: readonly number[]): Promise<Opened> =>
    ask({ request }, validator, AUDIT_PROTOCOL, { model, root, counter }, options).catch(async (error: unknown) => {
      const isSilent = error instanceof RequestError && (error.kind === 'unreachable' || error.kind === 'timeout');
      if (!isSilent || pauseMs === undefined) throw error;
      await sleep(pauseMs, signal);
      return attempt(later);
    });
  try {
    return { signed, ...(await attempt(RETRY_MS)) };
  } catch (error) {
    signal.throwIfAborted();
    if (error instanceof RequestError && error.kind === 'refused') await sleep(CHARTER_LAG_MS, signal);
    if (error instanceof RequestError) return { outcome: 'unanswered', why: error.message };
    if (error instanceof MalformedError) return { outcome: 'invalid', why: error.message };
    throw error;
  }
}
