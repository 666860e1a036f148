import type { Gate, Score } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { ModelReport, StoredVersionReport } from '../../network/overlay/index.ts';

/** The version that would answer without a gate: the best one, or else the newest. */
export interface Candidate {
  readonly version: StoredVersionReport;
  /** Of its data and its spec. */
  readonly runDigest: string;
  readonly validationLoss: number | undefined;
  /** Undefined until this validator has measured it. Only trainers can. */
  readonly score: Score | undefined;
}

/** What another trainer of the same owner reports about the present generation of the spec. */
export interface Opinion extends Pick<ModelReport, 'approves' | 'heldBack'> {
  readonly weight: number;
}

/** All that the next history of one model follows from, besides the present one. */
export interface HistoryWorld {
  readonly gate: Gate | undefined;
  /** Maximum number of earlier versions. */
  readonly length: number;
  readonly candidate: Candidate | undefined;
  /** A version of an earlier run on the test rows of the candidate. Undefined until it is measured, and `none` if it cannot be. */
  readonly presentScoreOf: (cid: string) => Score | 'none' | undefined;
  /** Whether this validator has read the data of the present spec, and the candidate was trained on them. */
  readonly isOfPresentData: boolean;
  readonly isPinned: boolean;
  /** The version that the spec pins, once its manifest is here. */
  readonly pinned: StoredVersionReport | undefined;
  /** The number of the newest version whose manifest is here. */
  readonly newestAge: number;
  /** The age at which this validator first read its present own data. */
  readonly ownDataAge: number | undefined;
  /** The same, as the other trainers report it. */
  readonly otherOwnDataAges: readonly number[];
  /** Whether each trainer measures versions on rows of its own. */
  readonly hasOwnProbe: boolean;
  /** Whether the rows can change unnoticed, as those of code do. */
  readonly hasUnseenRows?: boolean;
  readonly opinions: readonly Opinion[];
  /** Of this validator among the trainers; 0 if it does not train the model. */
  readonly ownWeight: bigint;
  /** Of all trainers of the owner, also of those that are silent. */
  readonly totalWeight: bigint;
  /** Whether the process has just started or the spec has just changed, and most other trainers have not reported since. */
  readonly isListening: boolean;
  readonly chartered: CharterModel['history'];
  /** After a restart: some manifests on the volume have not been read yet. */
  readonly isReadingManifests?: boolean;
  /** The digest of a version's data and spec; undefined if its manifest is not here. */
  readonly runDigestOf: (cid: string) => string | undefined;
  readonly isLost: (cid: string) => boolean;
  /** Present once training has gone back behind a convicted worker. */
  readonly rollback?:
    | {
        readonly isWithdrawn: (version: StoredVersionReport) => boolean;
        /** See StoredVersions.restored. */
        readonly restored: StoredVersionReport | undefined;
      }
    | undefined;
  /** Unix milliseconds. */
  readonly now: number;
}
