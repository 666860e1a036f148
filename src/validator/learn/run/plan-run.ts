/** Decides whether a learner begins a run, and from which age its epochs count. Pure. See ADR 101. */
import type { EpochsStart, TrainedRows } from '../../../api/index.ts';
import type { Manifest } from '../../../network/chunks/index.ts';
import type { KnownVersion, StoredVersions } from '../../replicas/stored-versions.ts';
import type { Origin } from '../learner/start-learner.ts';
import type { RunRecord } from './run-record.ts';

/** What tells runs apart. */
export type RunDigests = Pick<RunRecord, 'spec' | 'data'>;

/** What the manifest of a version says about its run. */
export interface CertifiedRun extends RunDigests {
  readonly age: number;
  readonly epochsFrom: EpochsStart | undefined;
}

/** What is known when a learner has its first weights. */
export interface RunWorld {
  /** The run that it is going to train. */
  readonly run: RunDigests;
  readonly origin: Origin;
  readonly record: RunRecord | undefined;
  readonly newest: CertifiedRun | undefined;
}

/** Manifests of format 1 say nothing about their run. */
export function certifiedRunOf(manifest: Manifest | undefined): CertifiedRun | undefined {
  if (manifest?.v !== 2) return undefined;
  const { age, sha256, epochsFrom } = manifest;
  return { spec: sha256.spec, data: sha256.data, age, epochsFrom };
}

/** The run of a version, unless that is lost. Its epochs say nothing about the weights that replace it. */
export const storedRunOf = (
  version: KnownVersion | undefined,
  stored: Pick<StoredVersions, 'isLost'>,
): CertifiedRun | undefined =>
  version === undefined || stored.isLost(version.cid) ? undefined : certifiedRunOf(version.manifest);

export const isSameRun = (a: RunDigests | undefined, b: RunDigests): boolean => a?.spec === b.spec && a.data === b.data;

/** Names a run in the messages that carry its weights. */
export const runTagOf = ({ spec, data }: RunDigests): string => `${spec.slice(0, 8)}${data.slice(0, 8)}`;

/**
 * - `continues`: the checkpoint belongs to the run, as after a restart.
 * - `joins`: it does not, but the fleet has certified a version of the run already.
 * - `begins`: data or spec have changed, and the run has no version yet.
 */
export function entryOf({ run, origin, record, newest }: RunWorld): 'continues' | 'joins' | 'begins' {
  // Releases up to 0.4.0 keep no record.
  if (origin.from === 'checkpoint' && isSameRun(record ?? newest ?? run, run)) return 'continues';
  return isSameRun(newest, run) ? 'joins' : 'begins';
}

/** Whether the epochs count anew: with other data, and with weights that have not had the steps so far. */
export function beginsEpochs(world: RunWorld, hasGoneBack: boolean): boolean {
  if (entryOf(world) !== 'begins') return false;
  const { run, origin, record, newest } = world;
  const before = origin.from === 'checkpoint' ? (record ?? newest) : (newest ?? record);
  return hasGoneBack || origin.from === 'scratch' || (before ?? run).data !== run.data;
}

/** Where the epochs of the present data began, if they do not count anew. */
export function earlierEpochsStart({ run, record, newest }: RunWorld): RunRecord['epochsFrom'] {
  const starts = [newest, record].flatMap((one) => (one?.data === run.data ? (one.epochsFrom ?? []) : []));
  return starts.toSorted((a, b) => b.age - a.age)[0] ?? { age: 0 };
}

/** How many steps of the present epochs a version has had. */
export function stepsInEpochs(manifest: Manifest | undefined, run: RunDigests): number {
  if (manifest?.v !== 2 || manifest.sha256.data !== run.data) return 0;
  return Math.max(0, manifest.updates - (manifest.epochsFrom?.age ?? 0));
}

/** Adds the rows that the charter counts up to the start, unless they are known. */
export function withRows({ age, rows }: RunRecord['epochsFrom'], trained: TrainedRows | undefined): EpochsStart {
  if (age === 0) return { age, rows: 0 };
  const counted = trained === undefined ? 0 : trained.rows + (age - trained.age) * trained.rowsPerStep;
  return { age, rows: rows ?? Math.min(Number.MAX_SAFE_INTEGER, Math.max(0, counted)) };
}

/**
 * The start that all validators agree on. It is never before the last version of other data, and the first version of the run that names
 * one decides. Until then, validators that were stopped in the middle of a run differ by the few steps that their ages did.
 */
export function agreedEpochsStart(own: EpochsStart, run: RunDigests, newest: CertifiedRun | undefined): EpochsStart {
  if (newest === undefined) return own;
  if (isSameRun(newest, run)) return newest.epochsFrom ?? own;
  return newest.data !== run.data && own.age < newest.age ? { ...own, age: newest.age } : own;
}
