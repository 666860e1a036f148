/** Chooses the stored version from which a run goes on, and loads it. See ADR 101. */
import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { REASONS } from '../../../api/index.ts';
import { errorMessage } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { VolumeFullError } from '../../../lib/disk/index.ts';
import { ModelError } from '../../../ml/data/index.ts';
import type { Learner } from '../../../ml/learning/index.ts';
import { FetchStalledError, type Manifest, parseBlockCid } from '../../../network/chunks/index.ts';
import type { RestorePoint, TrainingModel } from '../../../network/membership/index.ts';
import type { KnownVersion, StoredVersions } from '../../replicas/stored-versions.ts';
import type { Origin } from '../learner/start-learner.ts';
import { type LoadVersionOptions, loadVersion } from './load-version.ts';

/** The version that training must go on from cannot be used. Nothing is trained until it can, or the spec changes. */
export class ResumeError extends Error {
  override readonly name = 'ResumeError';
  readonly reason: typeof REASONS.VersionNotFound | typeof REASONS.ArchitectureInvalid;

  constructor(reason: ResumeError['reason'], message: string) {
    super(message);
    this.reason = reason;
  }
}

export interface FirstWeightsOptions extends LoadVersionOptions {
  readonly learner: Pick<Learner, 'input' | 'load'>;
  readonly uid: string;
  readonly stored: Pick<StoredVersions, 'read' | 'best' | 'isLost'>;
  readonly signal: AbortSignal;
  readonly log: Pick<Logger, 'info' | 'warn'>;
}

export interface FirstWeights {
  /** The version that was loaded; absent if the learner keeps its weights. */
  readonly manifest?: Manifest;
  /** Whether the weights of the last run were given up. */
  readonly hasGoneBack?: true;
  /** For the user, if they should have been given up and were not. */
  readonly note?: string;
}

/** Audited and private training account for each step, so they never go back. */
export const canGoBack = ({ spec: { learning } }: Pick<TrainingModel, 'spec'>): boolean =>
  learning.audit === undefined && learning.privacy === undefined;

/** The version of `learning.resumeFrom`. @throws ResumeError, VolumeFullError */
export async function fromNamed(name: string, options: FirstWeightsOptions): Promise<FirstWeights> {
  const fix = 'Set it to a version that murmur versions lists, or remove it to go on from the last weights.';
  const notFound = (): ResumeError =>
    new ResumeError(
      REASONS.VersionNotFound,
      `Nothing is trained, since no validator has sent version ${name} of learning.resumeFrom. ${fix}`,
    );
  const cid = parseBlockCid(name);
  if (cid === undefined) throw notFound();
  const outcome = await attempt(cid, 'the version of learning.resumeFrom', options);
  if (!(outcome instanceof Error)) return { manifest: outcome, hasGoneBack: true };
  if (outcome instanceof VolumeFullError) throw outcome;
  if (outcome instanceof FetchStalledError) throw notFound();
  throw new ResumeError(
    REASONS.ArchitectureInvalid,
    `Nothing is trained, since the version of learning.resumeFrom does not fit the Model. ${fix} ${outcome.message}`,
  );
}

/** The version that answers, after a run that was held back or rolled back. @throws ResumeError, VolumeFullError */
export async function fromApproved(
  { cid, age }: { readonly cid: CID; readonly age: number },
  options: FirstWeightsOptions,
): Promise<FirstWeights> {
  const outcome = await attempt(cid, 'the approved version', options);
  if (!(outcome instanceof Error)) return { manifest: outcome, hasGoneBack: true };
  throwIfTemporary(outcome, { cid, age }, options);
  const why = outcome instanceof FetchStalledError ? 'is lost' : 'does not fit the present spec and data';
  return {
    note: `Version ${age}, which answered before the last change, ${why}. Training goes on from later weights.`,
  };
}

/**
 * The first restore point that can be used. If there is none, the learner keeps its untrained weights.
 * @throws ResumeError, VolumeFullError
 */
export async function fromRestored(
  points: readonly RestorePoint[],
  options: FirstWeightsOptions,
): Promise<FirstWeights> {
  const insteadOfFirst = (age: number): Pick<FirstWeights, 'note'> => {
    const [wanted, used] = [points[0]?.age, age === 0 ? 'the first weights' : `version ${age}`];
    const note = `Version ${wanted} is lost or does not fit the present spec and data, so training went back to ${used}.`;
    return age === wanted ? {} : { note };
  };
  for (const { version = '', age } of points) {
    const cid = parseBlockCid(version);
    if (cid === undefined) break;
    const outcome = await attempt(cid, 'the version from before a convicted worker', options);
    if (!(outcome instanceof Error)) return { manifest: outcome, hasGoneBack: true, ...insteadOfFirst(age) };
    throwIfTemporary(outcome, { cid, age }, options);
  }
  return { hasGoneBack: true, ...insteadOfFirst(0) };
}

/**
 * With new data, a Model that stops early goes on from its best version. Its last weights have overfitted for a whole patience, and more
 * training on much the same rows would not undo that.
 */
export async function fromBest(options: FirstWeightsOptions): Promise<FirstWeights> {
  const best = options.stored.best(options.uid);
  const outcome = best && (await attempt(best.cid, 'the best version', options));
  return outcome === undefined || outcome instanceof Error ? {} : { manifest: outcome };
}

/**
 * The newest version, for a validator that has missed the start of the run and may have weights that the others have given up.
 * @throws ResumeError, VolumeFullError
 */
export async function fromNewest(
  { cid, manifest: { age } }: KnownVersion,
  origin: Origin,
  options: FirstWeightsOptions,
): Promise<FirstWeights> {
  if (origin.from === 'certified' && origin.age === age) return {};
  const outcome = await attempt(cid, 'the newest version', { ...options, age: Math.min(age, options.age) });
  if (!(outcome instanceof Error)) return { manifest: outcome };
  if (origin.from === 'checkpoint') throwIfTemporary(outcome, { cid, age }, options);
  return {};
}

function throwIfTemporary(
  error: Error,
  { cid, age }: { readonly cid: CID; readonly age: number },
  { stored }: FirstWeightsOptions,
): void {
  if (error instanceof VolumeFullError) throw error;
  if (!(error instanceof FetchStalledError) || stored.isLost(cid)) return;
  throw new ResumeError(
    REASONS.VersionNotFound,
    `Training goes on from version ${age}, which no validator has sent yet. Repair those that are not ready: see kubectl get vn.`,
  );
}

/** @returns the manifest of the version once it is loaded, or why it cannot be */
async function attempt(cid: CID, what: string, options: FirstWeightsOptions): Promise<Manifest | Error> {
  const { learner, stored, uid, signal, age, log } = options;
  try {
    const version = await stored.read(cid, signal);
    if (version.manifest.model !== uid) throw new ModelError('It belongs to another Model.');
    await loadVersion(learner, version, options);
    log.info({ age, version: version.manifest.age }, `goes on from ${what}`);
    return version.manifest;
  } catch (error) {
    const expected = [ModelError, MalformedError, FetchStalledError, VolumeFullError];
    if (!(error instanceof Error) || !expected.some((kind) => error instanceof kind)) throw error;
    log.warn({ why: errorMessage(error) }, `${what} cannot be used`);
    return error;
  }
}
