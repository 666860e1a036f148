import type { Logger } from 'pino';
import { everyAgeOf, hasCommonRounds, hasOwnProbe } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import { ModelError } from '../../ml/data/index.ts';
import { maxLossOf, type Snapshot } from '../../ml/learning/index.ts';
import { type BestVersion, FetchStalledError, type Manifest, WrongBytesError } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Proposal, Verdict } from '../../network/trust/index.ts';
import type { Judged, WeightsCheck } from '../hooks.ts';
import { agreedEpochsStart, type CertifiedRun } from '../learn/run/plan-run.ts';
import { hasSameBase, heldOutOf } from '../learn/run/training-run.ts';
import { canDescribe } from './propose-version.ts';
import { checkRound, type RoundsContext } from './round-versions.ts';

/** Backends round differently, so a claimed validation loss may differ from the measured one by this share. */
const LOSS_TOLERANCE = 0.001;
/** The same with a pretrained model, whose embeddings differ between processors and executors, and more so with 8-bit weights. */
const PRETRAINED_TOLERANCE = { float32: 0.005, int8: 0.05, int4: 0.05 } as const;
const MIN_LOSS_TOLERANCE = 1e-6;

/** How long fetching a small proposal may take; after that it is judged later. */
export const JUDGE_MS = 10_000;

/** What a voter knows besides the weights. */
export interface VoterContext extends RoundsContext {
  /** The best version if it is lost. Proposers that have not noticed still name it. */
  readonly lostBest?: BestVersion | undefined;
  readonly newestRun?: CertifiedRun | undefined;
  /** Age of the newest certified version that is known here. */
  readonly certifiedAge: number;
  /** Whether the newest certified version has format 2. */
  readonly hasFormat2: boolean;
}

export interface JudgeOptions {
  readonly checks?: readonly WeightsCheck[];
  /** An honest voter has evaluated the weights. A claim to beat the best version is then believed, and all else is checked. */
  readonly isVouchedFor?: boolean;
  readonly model: (uid: string) => CharterModel | undefined;
  readonly learner: (uid: string) => Judged | undefined;
  /** Undefined while the model is being loaded. */
  readonly context: (uid: string) => Promise<VoterContext | undefined>;
  /** Fetches a proposed version; undefined where the volume has no space for it. */
  readonly open: (proposal: Proposal) => Promise<OpenedVersion | undefined>;
  readonly log: Logger;
}

/** A version's manifest, and its weights when they are asked for. */
export interface OpenedVersion {
  readonly manifest: Manifest;
  /** Whether its chunks were cut from the weights of a common round that it names. */
  readonly isOwnResult?: boolean;
  snapshot(): Promise<Snapshot>;
}

/** Why a proposal is rejected, and the numbers for the log. */
interface Objection {
  readonly why: string;
  readonly theirs?: number | undefined;
  readonly ours?: number | undefined;
}

/**
 * Judges a proposal: whether its manifest tells the truth about model, data and the best version, and whether its weights are about
 * as good as the local ones. `later`: not possible yet.
 */
export async function judge(proposal: Proposal, options: JudgeOptions): Promise<Verdict> {
  const { log } = options;
  const model = options.model(proposal.model);
  const learner = options.learner(proposal.model);
  if (model === undefined || learner === undefined) return 'later';
  try {
    const opened = await options.open(proposal);
    const context = opened && (await options.context(proposal.model));
    if (opened === undefined || context === undefined) return 'later';
    const { manifest } = opened;
    if (!describes(manifest, proposal)) return 'reject';
    // The certificate of the version that it names as the best has not arrived yet.
    if (manifest.v === 2 && (manifest.best?.age ?? 0) > context.certifiedAge) return 'later';
    if (hasCommonRounds(model.spec) && context.rounds === undefined) return 'later';
    const objection = context.rounds
      ? (checkManifest(manifest, context) ?? (await checkResult(opened, context)))
      : (checkClaims(manifest, model.spec) ??
        checkManifest(manifest, context) ??
        checkEpochsStart(manifest, context, model.spec) ??
        (await checkWeights(opened, learner, context, model.spec, options)));
    if (objection === undefined) return 'accept';
    const { why, ...numbers } = objection;
    const { age, proposer } = proposal;
    log.warn({ model: model.name, age, proposer, ...numbers }, `rejected a version: ${why}`);
    return 'reject';
  } catch (error) {
    // The proposed bytes are not a version of this model.
    if (error instanceof MalformedError || error instanceof WrongBytesError || error instanceof ModelError)
      return 'reject';
    if (!(error instanceof FetchStalledError)) log.debug({ err: error }, 'a proposal cannot be judged yet');
    return 'later';
  }
}

const describes = (manifest: Manifest, { model, network, age }: Proposal): boolean =>
  manifest.model === model && manifest.network === network && manifest.age === age;

/** With `data.probe: own`, nobody can check a validation loss of another validator. */
function checkClaims(manifest: Manifest, { data }: CharterModel['spec']): Objection | undefined {
  if (!hasOwnProbe(data) || manifest.v === 1) return undefined;
  const isPlain = (manifest.validationLoss ?? manifest.best) === undefined && manifest.updates === manifest.age;
  return isPlain ? undefined : { why: 'it says which version is the best, which each owner decides on its own rows' };
}

function checkManifest(manifest: Manifest, context: VoterContext): Objection | undefined {
  const { run, incumbent, lostBest, needsFormat1, hasFormat2 } = context;
  if (manifest.v === 1) {
    if (run.base !== undefined) return { why: 'its manifest has format 1, which cannot name the pretrained base' };
    const isAllowed = needsFormat1 || !hasFormat2 || !canDescribe(run);
    return isAllowed ? undefined : { why: 'its manifest has format 1, but all validators can read format 2' };
  }
  if (manifest.sha256.data !== run.sha256.data) return { why: 'it was trained on other data' };
  if (manifest.rollbacks !== run.rollbacks) return { why: 'it names another number of rollbacks' };
  if (!deepEqual(manifest.sha256, run.sha256)) return { why: 'it was trained with another spec' };
  const [theirs, ours] = [heldOutOf(manifest)?.split, heldOutOf(run)?.split];
  // Releases up to 0.3.0 split by position, and do not say so.
  if (!deepEqual(theirs, ours) && (theirs !== undefined || ours?.position === undefined))
    return { why: 'it names other held-out rows' };
  if (!hasSameBase(manifest, run)) return { why: 'it has another pretrained base' };
  if (!deepEqual(manifest.description, run.description))
    return { why: 'it describes another architecture, schema or scaling' };
  const { best, validationLoss } = manifest;
  if (validationLoss === undefined) {
    const isRight = isSame(best, incumbent) || (lostBest !== undefined && isSame(best, lostBest));
    return isRight ? undefined : { why: 'it does not name the best version' };
  }
  // Common rounds measure the best weights again, since members and rows change.
  if (incumbent === undefined || context.rounds !== undefined || validationLoss <= incumbent.validationLoss)
    return undefined;
  return { why: 'it is not better than the best version', theirs: validationLoss, ours: incumbent.validationLoss };
}

async function checkResult(
  { manifest, snapshot, isOwnResult }: OpenedVersion,
  context: VoterContext,
): Promise<Objection | undefined> {
  const why = await checkRound(manifest, isOwnResult ? undefined : snapshot, context);
  return why === undefined ? undefined : { why };
}

/** A wrong start would end the epochs early, or prolong them. Only certified facts count, since voters may have begun at different ages. */
function checkEpochsStart(
  manifest: Manifest,
  { run, newestRun }: VoterContext,
  spec: CharterModel['spec'],
): Objection | undefined {
  const claimed = manifest.v === 2 ? manifest.epochsFrom : undefined;
  if (claimed === undefined) return undefined;
  const isPossible = claimed.age <= manifest.age + everyAgeOf(spec);
  const isAgreed = deepEqual(claimed, agreedEpochsStart(claimed, run.sha256, newestRun));
  return isPossible && isAgreed ? undefined : { why: 'it counts the epochs from another step' };
}

const isSame = (a: BestVersion | undefined, b: BestVersion | undefined): boolean =>
  deepEqual(a && { ...a, cid: a.cid.toString() }, b && { ...b, cid: b.cid.toString() });

function toleranceOf({ architecture: { pretrained } }: CharterModel['spec']): number {
  if (pretrained === undefined) return LOSS_TOLERANCE;
  const isFloat32 = pretrained.lora !== undefined && !pretrained.lora.quantizedBase;
  return PRETRAINED_TOLERANCE[isFloat32 ? 'float32' : (pretrained.quantize ?? 'float32')];
}

/** Each comparison is written so that NaN fails it. */
async function checkWeights(
  { manifest, snapshot }: OpenedVersion,
  learner: Judged,
  { incumbent }: VoterContext,
  spec: CharterModel['spec'],
  { checks = [], isVouchedFor = false }: JudgeOptions,
): Promise<Objection | undefined> {
  const proposed = await snapshot();
  for (const check of checks) {
    const why = await check(spec, proposed, learner);
    if (why !== undefined) return { why };
  }
  const nearLocal = (theirs: number, ours: number): Objection | undefined =>
    theirs <= maxLossOf(spec, ours)
      ? undefined
      : { why: 'its loss is far above that of the local model', theirs, ours };
  const claimed = manifest.v === 2 ? manifest.validationLoss : undefined;
  if (claimed === undefined) return nearLocal((await learner.score(proposed)).loss, (await learner.score()).loss);
  // Only this loss is the same for all. A voter that is behind would also find weak weights near its own.
  if (isVouchedFor && incumbent !== undefined) return undefined;
  const measured = (await learner.validate(proposed)) ?? Number.NaN;
  if (!(Math.abs(measured - claimed) <= Math.max(MIN_LOSS_TOLERANCE, claimed * toleranceOf(spec))))
    return { why: 'its validation loss is not what it claims', theirs: claimed, ours: measured };
  // Not on the reference set: a model that overfits has memorized those rows, and would reject better weights from earlier.
  return incumbent === undefined ? nearLocal(measured, (await learner.validate()) ?? Number.NaN) : undefined;
}
