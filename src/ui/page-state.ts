/** What the page shows, as JSON between server and browser. Types only, so that the page can import them. */
import type {
  ClassSummary,
  Confusion,
  DepositStatus,
  Headline,
  JobStatus,
  ListedVersion,
  MetricName,
  Metrics,
  ModelEvaluation,
  ModelState,
  Residuals,
  TaskName,
  VersionFigures,
  VersionsOfModel,
  WorkersStatus,
  WorkStatus,
} from '../api/index.ts';
import type { TableSchema } from '../ml/data/index.ts';

export type {
  ClassSummary,
  Confusion,
  ListedVersion,
  MetricName,
  Metrics,
  ModelEvaluation,
  Residuals,
  VersionFigures,
  VersionsOfModel,
  WorkStatus,
};
export type SourceColumn = TableSchema['columns'][number];

/** What the page can ask of a model. */
export type ModelRoute = 'evaluation' | 'metadata' | 'predict' | 'embeddings' | 'completions' | 'chat';

/** What the served version takes, from a validator's route `metadata`. */
export interface ModelMetadata {
  readonly task: TaskName;
  /** Number of features, unless it is pretrained. */
  readonly columns?: number;
  readonly schema?: TableSchema;
  readonly modality?: 'text' | 'image';
  /** The columns of `data.text`. */
  readonly text?: readonly string[];
  readonly contextLength?: number;
}

/** ready: works. waiting: starts, is paused or leaves. stopped: its fleet wants no pods. troubled: needs attention. */
export type Health = 'ready' | 'waiting' | 'stopped' | 'troubled';

/** One ValidatorNode. Measurements that are not known yet are absent. */
export interface ShownValidator {
  readonly name: string;
  readonly health: Health;
  /** A validator can be ready and have a problem, such as a checkpoint that fails. */
  readonly isReady: boolean;
  /** Reason and message of condition Ready, or of the problem, unless all is well. */
  readonly reason?: string;
  readonly message?: string;
  /** Kubernetes node that its pod runs on. */
  readonly machine?: string;
  readonly backend?: string;
  readonly release?: string;
  /** Number of our validators that it is connected to, and of seats of other owners. */
  readonly peers?: number;
  readonly foreignPeers?: number;
  readonly chunks?: { readonly held: number; readonly assigned: number; readonly bytes: number };
  /** 0 to 1, as other validators rate it. */
  readonly reputation?: number;
  readonly stake?: number;
  /** 0.25 to 1: how much its reputation lets its stake count. */
  readonly factor?: number;
  /** Its stake in the voting set times its factor. */
  readonly votingWeight?: number;
  readonly ratings?: { readonly storage?: number; readonly learning?: number; readonly interactions?: number };
  /** Training steps of the last day, for each model with audits. */
  readonly work?: readonly WorkStatus[];
  /** By name. */
  readonly models: readonly Progress[];
}

/** A validator's training progress on a model. */
export interface Progress {
  readonly name: string;
  readonly updates: number;
  readonly accuracy?: number;
  readonly loss?: number;
}

/** A validator's copy of a shard. */
export interface ShownCopy {
  readonly validator: string;
  /** Assigned, Fetching, Verified, Stale, Draining, Lost or Corrupt. */
  readonly state: string;
  readonly chunks: number;
}

export interface ShownShard {
  readonly index: number;
  readonly wanted: number;
  readonly complete: number;
  readonly chunks: number;
  /** Size of one copy. */
  readonly bytes: number;
  readonly isRepairing: boolean;
  /** Set while no copies are to be expected: there is no version yet, or all validators are stopped. */
  readonly whyUncounted?: string;
  /** With a pipeline, such as `layers 0-12, 9 ms per token`. */
  readonly stage?: string;
  readonly copies: readonly ShownCopy[];
}

export interface ShownModel extends VersionsOfModel {
  readonly name: string;
  readonly uid: string;
  readonly health: Health;
  readonly state: ModelState;
  readonly isConverged: boolean;
  readonly task: TaskName;
  readonly classes?: ClassSummary;
  readonly pretrained?: {
    /** The repository, or the claim with the path in it. */
    readonly source: string;
    readonly commit?: string;
    readonly license?: string;
    /** CID of the version with its files. Absent until they are stored. */
    readonly base?: string;
    /** Such as `40 % of 90 MB`. */
    readonly download?: string;
  };
  /** Set if it has no data, so that it is only stored and served. */
  readonly isServingOnly?: true;
  /** Set if it trains with its own code. Its updates are rounds then, and the page has no form to ask it. */
  readonly code?: {
    readonly isCompleted: boolean;
    /** Absent while there is no version to pull. */
    readonly pullCommand?: string;
    /** The finished rounds of the present run, and all that it has. */
    readonly round?: number;
    readonly rounds?: number;
    /** By the number of a version: the round of its run after which it was certified, if that is known. */
    readonly roundsOfVersions: Readonly<Record<number, number>>;
    /** The metrics are there once the run has ended. */
    readonly sites: readonly {
      readonly name: string;
      readonly rows?: number;
      readonly metrics?: Readonly<Record<string, number>>;
    }[];
  };
  /** What validators are doing with data before they train, such as `embedding train.csv, 40 %`. */
  readonly loading?: string;
  /** The metric that is shown first. */
  readonly mainMetric: MetricName;
  /** Of the weights in training: the mean loss, and the worst value of all validators for the others. */
  readonly metrics: Metrics;
  readonly headline: Headline;
  /** Set if training no longer finds better versions. */
  readonly plateau?: { readonly isStopped: boolean; readonly message: string };
  readonly workers?: WorkersStatus;
  readonly commonRounds?: {
    readonly summary: string;
    readonly members: readonly Readonly<Record<'name' | 'rounds' | 'share' | 'remarks', string>>[];
    /** What secure sums have told. Then there are no members. */
    readonly notes?: readonly string[];
  };
  readonly hasSecureSum?: true;
  /** Which weights answer: best, latest or pinned. */
  readonly policy?: string;
  readonly isTrainingServed?: true;
  /** How many of the validators and servers that are to answer have loaded the served version. */
  readonly loaded?: { readonly ready: number; readonly total: number };
  /** Set if it answers, and its only problem is a version that is held back. */
  readonly isOnlyHeldBack?: true;
  /** The command that goes back to the last version that answered before. Absent if none is stored. */
  readonly rollbackCommand?: string;
  /** URL for predictions inside the cluster. */
  readonly url?: string;
  readonly needsApiKey?: true;
  readonly warnings: readonly string[];
  readonly updates: number;
  readonly target?: { readonly metric: MetricName; readonly value: number };
  /** Time that the target took, or will probably take from now. ms */
  readonly taken?: number;
  readonly left?: number;
  readonly version?: {
    readonly short: string;
    readonly cid: string;
    readonly updates: number;
    /** Unix ms. */
    readonly at: number;
    /** Such as `4 of 4`. */
    readonly by?: string;
    readonly bytes: number;
  };
  readonly shards: readonly ShownShard[];
}

export interface ShownFleet {
  readonly name: string;
  readonly wanted: number;
  readonly ready: number;
  readonly updated: number;
  readonly image?: string;
  readonly isPaused: boolean;
  readonly upgrade?: {
    /** Canary, Rolling, Watching, Done, Paused or RolledBack. */
    readonly phase: string;
    /** Unix ms. */
    readonly since: number;
    readonly from?: string;
    readonly to?: string;
    readonly regression?: string;
  };
}

/** An owner of a joint network. What other owners report is not checked. */
export interface ShownOwner {
  readonly name: string;
  readonly weight: number;
  readonly seats: number;
  /** Number of its seats that ours are connected to. For us: seats that report. */
  readonly connected: number;
  readonly isBlocked: boolean;
  /** Unix ms, rounded down. */
  readonly lastContact?: number;
  /** Why it cannot be reached. */
  readonly problem?: string;
  readonly results: readonly {
    readonly model: string;
    readonly together: Metrics;
    readonly weights: string;
    readonly alone: Metrics;
  }[];
}

/** An agreement that lacks signatures. */
export interface ShownPending {
  readonly digest: string;
  readonly number: number;
  readonly signedBy: readonly string[];
  readonly missing: readonly string[];
  /** Whether another one competes with it. */
  readonly isContested: boolean;
  /** Why our operator does not sign it. */
  readonly refusal?: string;
}

/** One Network. */
export interface ShownJoint {
  /** Our name. */
  readonly owner: string;
  /** Number of the agreement in force. */
  readonly agreement?: number;
  /** Why none is in force. */
  readonly waiting?: string;
  readonly owners: readonly ShownOwner[];
  readonly pending: readonly ShownPending[];
}

/** The chain of a Network. Amounts are whole tokens. */
export interface ShownMarket {
  readonly symbol: string;
  readonly period: number;
  readonly settledPeriod?: number;
  /** Balance of the gas account, in ether. */
  readonly gas?: string;
  readonly earned: string;
  readonly deposits: readonly (DepositStatus & { readonly name: string })[];
  readonly jobs: readonly JobStatus[];
}

/** Validators that learn together, and what they learn. */
export interface ShownNetwork {
  readonly name: string;
  readonly validators: readonly ShownValidator[];
  readonly models: readonly ShownModel[];
  readonly fleets: readonly ShownFleet[];
  /** Set if the network has several owners. */
  readonly joint?: ShownJoint;
  readonly market?: ShownMarket;
}

/** Objects that have the same problem. */
export interface ShownProblem {
  readonly kind: string;
  readonly names: readonly string[];
  readonly reason: string;
  readonly message: string;
  /** Unix ms. */
  readonly since: number;
}

export interface ShownEvent {
  readonly id: string;
  /** Unix ms, of the last occurrence. */
  readonly at: number;
  readonly isWarning: boolean;
  readonly kind: string;
  readonly name: string;
  readonly reason: string;
  readonly note: string;
  readonly count: number;
}

/** Why the page cannot show the present state. */
export interface Trouble {
  readonly title: string;
  readonly text: string;
  /** Commands that help. */
  readonly commands?: readonly string[];
}

/** The overall status in one sentence, and a second one with figures. */
export interface Verdict {
  readonly mood: 'good' | 'busy' | 'bad' | 'empty';
  readonly title: string;
  readonly text: string;
  /** Set while the operator is away, so that all figures are old. */
  readonly isOld?: true;
  /** What to do next, if there is nothing to see. */
  readonly commands?: readonly string[];
}

export interface PageState {
  readonly cluster: string;
  readonly namespace: string;
  /** Set: the cluster cannot be read. What else is in the state is from before that. */
  readonly trouble?: Trouble;
  /** Absent until everything has been read once. */
  readonly verdict?: Verdict;
  readonly problems: readonly ShownProblem[];
  readonly networks: readonly ShownNetwork[];
  readonly events: readonly ShownEvent[];
  /** Why there are no events, if they cannot be read. */
  readonly eventsTrouble?: string;
}

/** Time in unix ms, accuracy, loss, the other metrics, the number of updates, and the metrics that code names itself. null: not measured. */
export type CurvePoint = readonly [
  at: number,
  accuracy: number | null,
  loss: number | null,
  others?: Metrics,
  updates?: number,
  ofCode?: Readonly<Record<string, number>>,
];

/** How a model learned, sent apart from the state since it is large and changes slowly. */
export interface ModelCurves {
  readonly model: string;
  readonly uid: string;
  readonly target?: ShownModel['target'];
  /** One for each validator that was asked, oldest point first. */
  readonly lines: readonly { readonly validator: string; readonly points: readonly CurvePoint[] }[];
  /** true: validators could not be asked. The only line has what the Model's status has said since the page was started. */
  readonly isFromStatus: boolean;
  /** Set if the reason is that the permission for the pod proxy is missing. */
  readonly isForbidden?: true;
}
