import { MalformedError } from '../../lib/codec/index.ts';
import { type ChunkFetcher, FetchStalledError, type Holdings, MANIFEST_FORMAT } from '../../network/chunks/index.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { agreedEpochsStart, storedRunOf } from '../learn/run/plan-run.ts';
import { isComparable } from '../learn/run/training-run.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import type { VoterContext } from './judge-version.ts';

export interface VersionContextOptions {
  readonly stored: Pick<StoredVersions, 'list' | 'newest' | 'best' | 'isLost'>;
  readonly fetcher: Pick<ChunkFetcher, 'manifest'>;
  readonly holdings: Pick<Holdings, 'follow'>;
  readonly peers: () => readonly string[];
  readonly task: (uid: string) => (Pick<ModelTask, 'run'> & Partial<Pick<ModelTask, 'runs' | 'loop'>>) | undefined;
  readonly manifestFormat: () => number;
}

export interface JointVersions {
  /**
   * Whether the present seats have certified a version. Until then none is the best, since a new seat may not have the certificates of
   * earlier agreements, and all must agree on it.
   */
  readonly hasCertificate: boolean;
}

/**
 * What is needed to propose or judge the next version of a model; undefined while the model is being loaded. The manifest of the
 * newest certified version is fetched first, since it names the best.
 */
export async function versionContext(
  uid: string,
  options: VersionContextOptions,
  signal: AbortSignal,
  joint?: JointVersions,
): Promise<VoterContext | undefined> {
  const { stored, fetcher, holdings, peers: sources, task, manifestFormat } = options;
  const [latest] = stored.list(uid);
  if (latest !== undefined && stored.newest(uid)?.cid.equals(latest.cid) !== true) {
    try {
      holdings.follow(latest.cid, await fetcher.manifest(latest.cid, { sources, signal }));
    } catch (error) {
      // A version that is lost or unreadable must not stop all later ones.
      if (!(error instanceof FetchStalledError || error instanceof MalformedError)) throw error;
    }
  }
  const { run, runs, loop } = task(uid) ?? {};
  if (run === undefined) return undefined;
  const newest = stored.newest(uid)?.manifest;
  const named =
    newest?.v === 2 && isComparable(newest, run) && joint?.hasCertificate !== false ? stored.best(uid) : undefined;
  // A version that was chosen on the owner's own rows is not named in manifests.
  const best =
    named?.validationLoss === undefined
      ? undefined
      : { ...named, updates: Math.min(named.updates, named.age), validationLoss: named.validationLoss };
  // The best version of a run that was given up counts as lost, or it would be the one to beat, and patience would count from it.
  const isLost = best !== undefined && (stored.isLost(best.cid) || runs?.hasGivenUp(newest) === true);
  const newestRun = storedRunOf(stored.newest(uid), stored);
  const own = runs?.epochsFrom;
  return {
    run,
    epochsFrom: loop?.common === undefined ? own && agreedEpochsStart(own, run.sha256, newestRun) : own,
    rounds: loop?.common,
    newest,
    newestRun,
    incumbent: isLost ? undefined : best,
    lostBest: isLost ? best : undefined,
    certifiedAge: latest?.age ?? 0,
    hasFormat2: newest?.v === 2 || joint !== undefined,
    needsFormat1: manifestFormat() < MANIFEST_FORMAT,
  };
}
