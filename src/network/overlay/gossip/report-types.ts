import type {
  AwaitedVoter,
  BackupReport,
  BaseVersion,
  ClassSummary,
  CommonRoundsStatus,
  HeldOutReport,
  JoinedCode,
  LayerRange,
  Metrics,
  PretrainedPin,
  SiteReport,
  SizeEstimate,
  SplitRecord,
  Unaudited,
} from '../../../api/index.ts';
import type { Credit } from '../../audit/index.ts';
import type { ForgeryReport, VerdictsReport, WorkersReport } from '../workers/report.ts';
import type { AuditReport } from './audit-reports.ts';
import type { ConvictionReport } from './convictions.ts';
import type { DisputeReport, RefusedPeer } from './refusal-reports.ts';
import type { HeldBackReport, StoredVersionReport } from './version-reports.ts';

/** The newest certified version of a model on one validator. */
export interface CertifiedReport {
  readonly cid: string;
  readonly age: number;
  readonly bytes: number;
  readonly chunks: number;
  readonly voters: number;
  /** Unix milliseconds. */
  readonly at: number;
}

/** A certified version that has a role, such as the best or the served one. */
export interface VersionReport {
  readonly cid: string;
  /** The height at which it was certified. */
  readonly age: number;
  /** Number of training updates in its weights. */
  readonly updates: number;
  /** On the test rows. Absent until they are measured, and if the version was trained on other data. */
  readonly metrics?: Metrics;
  /** For the final result of common rounds: the number of test rows, and the ends of the 95 % intervals of OWNER_METRICS. */
  readonly certainty?: { readonly rows: number; readonly low: Metrics; readonly high: Metrics };
}

/** A problem to show to users. `reason` is in CamelCase and stable, `message` says how to fix it. */
export interface ProblemReport {
  readonly reason: string;
  readonly message: string;
}

/** How far a validator has got with the pretrained base of a model. */
export interface PretrainedReport {
  /** The files that it has found on the hub or in the claim. Sent only while the charter has no pin. */
  readonly pin?: PretrainedPin;
  /** Present while it gets the files. */
  readonly download?: { readonly from: 'hub' | 'claim' | 'peers'; readonly bytes: number; readonly of: number };
  /** The version with the pinned files, once it has checked all of them against their hashes. */
  readonly base?: BaseVersion;
  /** Present if those files have a chat template. */
  readonly chat?: true;
}

/** A stage of a pipeline that the sender has loaded. */
export interface StageReport extends LayerRange {
  readonly sessions: number;
  /** The time that it computes for one token, as a moving average. Absent before the first request. */
  readonly milliseconds?: number;
}

/** The steps of `learning.privacy` that a validator has. */
export interface LeaseReport {
  /** Random, and new after each start. */
  readonly holder: string;
  /** Steps that it may still take. */
  readonly left: number;
  /** The highest number of spent steps in any charter that it has seen. */
  readonly seen: number;
  /** Steps that it had left when it was restarted, in all. Absent if there were none. */
  readonly lost?: number;
}

/** State of one model on one validator. Numbers that are not known yet are null, because DAG-CBOR has no NaN. */
export interface ModelReport {
  readonly uid: string;
  /** Generation of the spec that the validator runs. Releases up to 0.2.0 do not send it. */
  readonly generation?: number;
  readonly age: number;
  readonly loss: number | null;
  /** 0..1 */
  readonly accuracy: number | null;
  /** >= 0 */
  readonly divergence: number | null;
  /** All metrics of the weights in training, on the test rows. */
  readonly metrics?: Metrics;
  /** With `learning.baseline`: the same metrics of a copy that is trained without the other validators. */
  readonly alone?: Metrics;
  /**
   * Where validators take turns with evaluations: the age of the weights that `loss`, `accuracy` and `metrics` are about, how long that
   * evaluation took, and whether another validator has made it.
   */
  readonly evaluation?: { readonly age: number; readonly milliseconds: number; readonly isBorrowed?: true };
  readonly certified?: CertifiedReport;
  /** With `data.probe: own`: losses of the best and the newest versions on the sender's validation rows. */
  readonly losses?: readonly { readonly cid: string; readonly loss: number }[];
  /** Only in reports to other owners: the age up to which heights are open on the sender. */
  readonly votingAge?: number;
  /** While doppelganger protection makes the sender skip heights: the first one that it votes on again. It is only shown. */
  readonly votesFrom?: number;
  /** The voters that skip heights, if no version can be certified without them. */
  readonly awaitedVoters?: readonly AwaitedVoter[];
  /** Only from seats, with `code`: the owners without working code, if no version can be certified without them. */
  readonly awaitedOwners?: readonly string[];
  /** Whose weights or versions it refuses. Other owners are not told of those within its fleet. */
  readonly refuses?: readonly RefusedPeer[];
  readonly dispute?: DisputeReport;
  /** Only to other owners: the sender's best version, once it is measured. It is only shown, and has no part in their choice. */
  readonly result?: VersionReport;
  /** Only from seats: their owner has spent the budget of `learning.privacy`, would stop early, or has finished a job. */
  readonly isDone?: true;
  /** With `code`: the number of rounds of the run, if it is known. */
  readonly rounds?: number;
  /** With `code`, while it has joined: the age from which these rounds count. */
  readonly firstAge?: number;
  /** With `code`, until the operator has recorded the end of the run. */
  readonly site?: SiteReport;
  /** With `code`, once that of the present spec has joined. */
  readonly joinedCode?: JoinedCode;
  /** With `code`: why its serving pod cannot take the version that is to answer. */
  readonly servingProblem?: string;
  /** With `learning.commonRounds`, while the model is loaded. */
  readonly commonRounds?: CommonRoundsStatus;
  /** The steps of `learning.epochs` or the rounds of `code` are taken, and a version was certified after them. */
  readonly hasEnded?: true;
  /** The model of a job is not trained now, since the work would not be paid. */
  readonly isPaused?: true;
  /** No more training is wanted here for the present spec and data. */
  readonly isAtRest?: true;
  /** That is because of `learning.stopAtTarget`. */
  readonly isAtTarget?: true;
  /** With that field: whether the weights that answer meet the target on the sender's test rows. Absent until they are measured, and before 0.6.0. */
  readonly meetsTarget?: boolean;
  /** The model has had a version, and no update since the sender began to load it. Its age rises by the loading alone. */
  readonly isResuming?: true;
  /** Its files can change while the spec stays the same, and only a validator that runs notices that. */
  readonly watchesData?: true;
  /** The best version, as the newest certified one names it, or as the owner's validators have chosen it by `losses`. */
  readonly best?: VersionReport;
  /** The version that the spec pins, if it is known to be certified. */
  readonly pinned?: VersionReport;
  /** The versions that are kept here, newest first. Models take turns if their lists do not fit into one report. */
  readonly versions?: readonly StoredVersionReport[];
  /** The numbers of the earlier versions for which the sender's volume has no room. */
  readonly givenUp?: readonly number[];
  /** The sender still expects the certificate of the version that the charter names. Drains wait for that. */
  readonly awaitsCertificate?: true;
  /** From training validators: how far they are with the upload that the spec names. */
  readonly upload?: { readonly cid: string; readonly state: 'whole' | 'incomplete' | 'noRoom' };
  /** `data.ownFiles` names a file for the sender, and nothing of it has arrived. */
  readonly lacksOwnFile?: true;
  /**
   * The end of the CID of every version of which the sender has anything. So it has nothing of any other. Absent until it has checked its
   * volume, and before release 0.5.0.
   */
  readonly inventory?: readonly string[];
  /** From trainers of a model with `serving.gate`: the number of the version that the sender would let answer. */
  readonly approves?: number;
  readonly heldBack?: HeldBackReport;
  /** From the same trainers: `data` while the sender reads them, and then `version` while the best version is still one of other data. */
  readonly awaits?: 'data' | 'version';
  /** CID of the version that answers requests here, or `training` for the weights in training. Absent if none can, or it has never been loaded. */
  readonly serves?: string;
  /** Requests wait here for the served version, which is being looked for or loaded. */
  readonly isServingPending?: true;
  /** For routing the requests of a pretrained model. Absent before 0.4.0. */
  readonly load?: {
    /** The model was asked so lately that it has not been unloaded for being idle. */
    readonly isLoaded: boolean;
    /** Completions of all models that run or wait. 0 for an encoder, which has another queue. */
    readonly open: number;
    /** A further completion would be refused. */
    readonly isFull: boolean;
  };
  readonly pretrained?: PretrainedReport;
  /** Present once it has read the headers of a pretrained model. The stages are those for validators of its own size. */
  readonly estimate?: SizeEstimate;
  /** Present for a model with a pipeline. */
  readonly stages?: readonly StageReport[];
  /** Present while it can train a model with `learning.privacy`. */
  readonly privacy?: LeaseReport;
  /** With `learning.audit`: the sender's newest signed commitment, encoded. */
  readonly commitment?: Uint8Array;
  /** Only from a seat to its own owner: its work, as the seats of other owners have seen it. */
  readonly credit?: Credit;
  /** With `learning.audit`: why the sender makes no claims. */
  readonly unaudited?: Unaudited;
  /** With `backup`, unless the sender leaves it to another validator. */
  readonly backup?: BackupReport;
  /** With `learning.workers`. */
  readonly workers?: WorkersReport;
  /** Absent if there is nothing to say. */
  readonly verdicts?: VerdictsReport;
  readonly problem?: ProblemReport;
  /** How far its data are read, while it is being loaded: `reading train.csv, 40 %`. */
  readonly loading?: string;
  /** What was assumed of the shared data, in sentences that are the same on all validators. Absent until the data are read. */
  readonly notes?: readonly string[];
  /** For a classification, once the data are read. Absent before 0.5.0, and not sent to other owners. */
  readonly classes?: ClassSummary;
  /** The shared rows that the sender has never trained on. */
  readonly split?: SplitRecord;
  /** Absent until the data are read. */
  readonly heldOut?: HeldOutReport;
  /** The age at which the sender first read its present own data. Patience counts from there. Not sent to other owners. */
  readonly ownDataAge?: number;
  /** Which shared data were read last, where they can change: a digest, and the generation of the spec that names them. */
  readonly data?: { readonly generation: number; readonly digest: string };
}

/** Reputation of a peer with the sender. Each part is between 0 and 1. */
export interface ReputationReport {
  readonly peerId: string;
  readonly storage: number;
  readonly learning: number;
  readonly interactions: number;
}

/** The chunks of one version that the sender holds. */
export interface HeldReport {
  /** uid of the model. */
  readonly model: string;
  /** CID of the version's manifest. */
  readonly cid: string;
  /** Number of chunks of the version. */
  readonly chunks: number;
  /** ceil(chunks / 8) bytes. Chunk i is bit i % 8 (lowest first) of byte floor(i / 8). */
  readonly bitmap: Uint8Array;
  /** The maps of earlier versions take turns if they are many. Such a map counts until the next one arrives. */
  readonly inTurn?: true;
}

/** Heights of a model at which the sender no longer votes with the voting set that it has used so far. */
export interface ClosedReport {
  readonly uid: string;
  /** The first of these heights. Those above it are closed too, until a charter names their voting set. */
  readonly from: number;
}

/** What another owner says of one model. Nobody can check it, since the rows stay with that owner. */
export interface OwnerModelReport {
  readonly uid: string;
  /** On that owner's test rows. */
  readonly metrics?: Metrics;
  /** What it reaches with its own rows only. */
  readonly alone?: Metrics;
  /** See ModelReport.result. */
  readonly result?: VersionReport;
}

/** What a seat of a joint network knows of another owner. */
export interface OwnerReport {
  readonly name: string;
  /** Number of its seats that are connected to the sender. */
  readonly connected: number;
  /** Unix milliseconds on the sender's clock. Relayed messages count too. */
  readonly lastContact?: number;
  /** Why none of its seats is connected. */
  readonly problem?: string;
  readonly models: readonly OwnerModelReport[];
}

/** A stake key's signature of `Deposit(identity, owner)` for the chain and contract of the charter. */
export interface ConsentReport {
  /** The withdrawal address, in lower case. */
  readonly owner: `0x${string}`;
  /** 64 bytes, without the recovery bit. The identity that it covers is `depositIdentity` of the sender's peer id. */
  readonly signature: Uint8Array;
}

/** The regular report of a validator about itself. */
export interface Report {
  readonly v: 1;
  /** Name of the ValidatorNode. */
  readonly node: string;
  /** Unix milliseconds on the sender's clock, which may be wrong. Compare it only with other times of the same report. */
  readonly at: number;
  /** Which report of its sender this is: `number` counts up, `run` is another random number after each start. Release 0.1.0 does not send it. */
  readonly sent?: { readonly run: number; readonly number: number };
  readonly charterSeq: number;
  /** The `requestTag` of each model that clients have asked for here in the last seconds. Releases before 0.5.0 send no list. */
  readonly requested?: readonly string[];
  readonly peers: number;
  /** What trains its first model, such as `wasm`, `tensorflow` or `onnxruntime`. All releases accept any name. */
  readonly backend: string;
  /** Bytes that chunks use, bytes that are still free for them, and since release 0.4.0 those of all files on the volume. */
  readonly disk: { readonly usedBytes: number; readonly freeBytes: number; readonly volumeBytes?: number };
  readonly models: readonly ModelReport[];
  readonly reputation: readonly ReputationReport[];
  /** The sender's tallies of the validators that it audits, in turn if they do not fit. */
  readonly audits?: readonly AuditReport[];
  readonly held: readonly HeldReport[];
  readonly problems: readonly ProblemReport[];
  /** The newest version of votes that the sender understands. Absent: 1. */
  readonly votes?: number;
  /** Whether the sender counts the factors of the charter in votes. */
  readonly countsFactors?: boolean;
  /** The sender does not wait a whole turn for the proposal of a validator that is absent. */
  readonly shortensTurns?: true;
  /** The newest format of manifests that the sender can read. Absent: 1. */
  readonly manifests?: number;
  /** The newest way to split rows that the sender knows. Towards its own fleet, a seat speaks for the other owners too. Absent: 1. */
  readonly splits?: number;
  /** Whether the sender can leave the values of few people out of versions. A seat speaks for the other owners here too. */
  readonly vetsRows?: boolean;
  /** Present if the sender replicates earlier versions, and reports on uploads. */
  readonly keepsHistory?: true;
  readonly closed?: readonly ClosedReport[];
  /** Encoded evidence of double votes by members. Receivers verify it; it may be different in each report. */
  readonly evidence?: readonly Uint8Array[];
  readonly convictions?: readonly ConvictionReport[];
  readonly forgeries?: readonly ForgeryReport[];
  /** Present if the charter names a withdrawal address. Receivers verify it: it may be for an earlier charter. */
  readonly consent?: ConsentReport;
  /** The gap in its history for which the sender's signer has stopped. */
  readonly gap?: { readonly id: string; readonly cause: string };
  /** The other owners of a joint network. Only seats send it, and only to their own owner's members. */
  readonly owners?: readonly OwnerReport[];
  /** Changes whenever the agreements in the mailbox of a seat change, so that the operator knows when to exchange them. */
  readonly mail?: string;
  /** The newest certified statement that the sender has. */
  readonly statement?: { readonly period: number };
  /** The version of the rules of pay that the sender follows. */
  readonly payRules?: number;
}
