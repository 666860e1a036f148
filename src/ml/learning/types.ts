import type { KeyObject } from 'node:crypto';
import type {
  Architecture,
  EpochsStart,
  Metrics,
  ModelEvaluation,
  OwnReading,
  PinnedFile,
  TrainedRows,
} from '../../api/index.ts';
import type { NamedTensor, Weights } from '../../lib/codec/index.ts';
import type {
  DataFile,
  DataLimits,
  Encoding,
  InputScaling,
  Labels,
  OnDataProgress,
  PartitionSlot,
  SafeText,
  SplitBasis,
  SplitSummary,
  TableSchema,
} from '../data/index.ts';
import type { Pipeline } from '../pipeline/index.ts';
import type { Auditability, Claimant } from './audit/types.ts';
import type { CodeFacts, TrainingCode } from './code-types.ts';
import type { Relation } from './exchange/strategy.ts';
import type { EmbeddingKeeper } from './head/embedding-keeper.ts';
import type { LearnableModelSpec } from './spec.ts';
import type { TargetScaling } from './task/task-options.ts';
import type { CodeVersion, PulledModel } from './version-types.ts';

export type { CodeVersion, NamedTensor, PulledModel, TargetScaling };

/** A model's weights and their age. All learners of one model have tensors of the same names, shapes and order. */
export interface Snapshot extends Weights {
  /** Number of updates (mini-batches) that the model has seen. */
  readonly age: number;
}

/** Mean loss of the task, and accuracy, 0..1; NaN for regression. */
export interface Evaluation {
  readonly loss: number;
  readonly accuracy: number;
  /** All metrics of the task. Only evaluations on the test rows have them. */
  readonly metrics?: Metrics;
  /** With `learning.baseline`: the same of the copy that is trained alone. Only for the weights in training. */
  readonly alone?: Metrics;
  /** With `code`: its metrics with other names than the known ones. */
  readonly otherMetrics?: Readonly<Record<string, number>>;
}

export type ErrorAnalysis = Omit<ModelEvaluation, 'version' | 'isOwn'>;

/** How the finished copy of `learning.baseline` does on the test rows of the model. */
export type AloneResult = Pick<ErrorAnalysis, 'rows' | 'metrics' | 'intervals'>;

/** Weights and their loss on the validation rows. */
export interface ValidatedSnapshot extends Snapshot {
  readonly validationLoss: number;
  /** With `data.probe: own`: restored weights that the spec pins. They are returned whatever the limit. */
  readonly isPinned?: true;
}

/** The outcome of a received message. A refused message changes nothing. */
export interface MergeOutcome {
  /** The local age after the merge. */
  readonly age: number;
  readonly accepted: boolean;
  /** Whether the message had a higher age than the local model. */
  readonly isNews: boolean;
  /** Why the message was refused, as a sentence; absent when accepted. */
  readonly reason?: string;
  /** ||w_k - w_r|| / ||w_k||; NaN when the message could not be read. */
  readonly distance: number;
  /**
   * The fraction by which a merge reduces the local loss on the reference set; below 0 if it increases it, NaN if the message could not be
   * read or was not evaluated. See Judgement.gain.
   */
  readonly gain: number;
  /** The validation loss of the weights in training, if `Sender.isMeasured` and the message was merged. */
  readonly losses?: { readonly before: number; readonly after: number };
}

/** The outcome of an update. */
export interface Updated {
  readonly age: number;
  /** NaN with `learning.privacy`, since it would reveal the rows. */
  readonly loss: number;
  /** It has taken the steps that it was given, which may be none. */
  readonly isLeased?: true;
  /** With `learning.audit`: no claim was made, so the update earns nothing. */
  readonly isUnclaimed?: true;
  /** With `learning.epochs` or the rounds of `code`: they are over, and the weights have settled with this update or an earlier one. */
  readonly end?: 'now' | 'earlier';
  /** With `learning.weighByRows`: the number of training rows. */
  readonly rows?: number;
  /** With `code`: the TensorTypes of the trained weights. */
  readonly types?: string;
  /** With `code`: the number of rounds of the run, if it is known. */
  readonly rounds?: number;
  /** With `code` in common rounds: the code had nothing left to train, so there are no weights to offer. */
  readonly isEmpty?: true;
}

/** The sender of a message. */
export interface Sender {
  readonly relation: Relation;
  /** Its peer id. */
  readonly peer?: string;
  /** 0..1: how far to move towards its model. */
  readonly trust: number;
  /** Ages of the model that the other validators report; without any, every age is believed. See believable-age.ts. */
  readonly ages?: readonly number[];
  /** Present if it is a seat of another owner. Then `ages` does not count, but the highest age that is proven. */
  readonly foreign?: { readonly provenAge: number };
  /** Whether it is paid by what its models do to the validation loss. Without validation rows, the reference set is used. */
  readonly isMeasured?: boolean;
}

/** The input of a model: rows of `columns` numbers, each scaled as `(x - offset) * factor` before the first layer. */
export interface ModelInput {
  /** Names and kinds of the table's columns, and names of the classes; absent if all are numbers without names. */
  readonly schema?: TableSchema | undefined;
  /** What was assumed when the shared data were read, because the file does not say it. Each is a sentence for the user. */
  readonly notes?: readonly SafeText[] | undefined;
  /** The same for the validator's own data. */
  readonly ownNotes?: readonly string[] | undefined;
  readonly columns: number;
  /** Shape of a record, if it is not a flat row: [28, 28, 1]. */
  readonly shape?: readonly number[] | undefined;
  /** The layers, if the spec's architecture is `from`. */
  readonly layers?: Architecture['layers'];
  /** Instead of `layers`, if that is a pulled version of a preset or a Keras model. */
  readonly architecture?: Architecture | undefined;
  readonly scaling: InputScaling;
  /** For preset tabular. */
  readonly encoding?: Encoding | undefined;
  /** Number of classes; 0 for regression. Releases up to 0.2.0 leave it out, since their specs state it. */
  readonly classes?: number | undefined;
  readonly targetScaling?: TargetScaling | undefined;
  /** Present if the input would be another one with `LearnerInit.isPublic`. */
  readonly isVetted?: true | undefined;
  /** See ModelDescription. */
  readonly tokenization?: 3 | undefined;
}

/** Additional rows to train on, such as those of users. Not scaled, as in the data file. */
export interface LentRows {
  /** Row-major, with the model's number of columns. */
  readonly features: Float32Array;
  /** An Int32Array of classes or, for regression, a Float32Array of quantities. */
  readonly labels: Labels;
}

/** How the model of a user is merged. Users are trusted less than validators. */
export interface BlendTerms {
  /** Its largest share of the merged model, 0..1. The local age does not change, and other models are not compared with its loss. */
  readonly maxShare: number;
}

export type LearnerLog = (
  level: 'debug' | 'info' | 'warn' | 'error',
  message: string,
  fields?: Readonly<Record<string, unknown>>,
) => void;

/** 'tensorflow-gpu' | 'tensorflow' | 'wasm' | 'cpu', in order of preference. */
export type BackendName = 'tensorflow-gpu' | 'tensorflow' | 'wasm' | 'cpu';

/** What trains a model: a backend of TensorFlow.js, or one of onnxruntime for LoRA. */
export type TrainingBackend = BackendName | 'onnxruntime' | 'webgpu' | 'webgpu-software';

export interface ModelInit {
  /** The Model's uid. It seeds the first weights, so that all validators start with the same ones, and messages carry it. */
  readonly uid: string;
  /** Name of the Model, for error messages. */
  readonly name: string;
  readonly spec: LearnableModelSpec;
  /** Seed of the reference set. */
  readonly probeSeed: number;
}

/** A layers model of TensorFlow.js: model.json, and the content of all files with weights, in order. */
export interface StartModel {
  readonly json: Uint8Array;
  readonly weights: Uint8Array;
}

/** The files of a pretrained model on this machine. They were checked against the pinned hashes. */
export interface BaseModel {
  /** CID of the version that has them. */
  readonly cid: string;
  readonly folder: string;
  /** Scratch folder for converted weights. */
  readonly cache: string;
  /** The key for the checksums of converted weights. All who use the folder need the same. */
  readonly cacheKey?: KeyObject | undefined;
  /** If they are given, exact arithmetic checks them again whenever it has loaded the weights. */
  readonly files?: readonly PinnedFile[];
  /** The files of `architecture.pretrained.adapter`. `cid` does not cover them. */
  readonly adapter?: { readonly folder: string; readonly files: readonly PinnedFile[] };
}

export interface LearnerInit {
  readonly model: ModelInit;
  readonly partition: TrainingSlot;
  /** The raw data file, as `loadData` returns it. Bytes in memory are copied to the worker. */
  readonly data: DataFile;
  /** Name of `data`, for messages. Default: the file of the spec's source. */
  readonly dataName?: string | undefined;
  /** For partition `own`: the validator's own data file to train on; `data` is then for testing only. */
  readonly ownData?: DataFile | undefined;
  /** How the validator's own file is written. */
  readonly ownReading?: OwnReading | undefined;
  /** If the architecture is `from`: the files of that model, as `loadStart` returns them. */
  readonly start?: StartModel | PulledModel | undefined;
  /** The same with `spec.code`, as `loadCodeStart` returns it. It takes the place of the first weights. */
  readonly codeStart?: CodeVersion | undefined;
  /** Whether the Model has neither a checkpoint nor a certified version, so that refusing its `start` loses nothing. */
  readonly isUntrained?: boolean | undefined;
  /** If the architecture is `pretrained`. */
  readonly base?: BaseModel | undefined;
  /** For a pretrained model without adapter: keeps and exchanges its embeddings. Absent: they are computed at each start. */
  readonly embeddings?: EmbeddingKeeper | undefined;
  /** With `spec.pipeline`: what runs the layers. */
  readonly pipeline?: Pick<Pipeline, 'train'> | undefined;
  /** With `spec.code`: what trains and evaluates. Then `data` is not read, and the learner has no thread. */
  readonly code?: TrainingCode | undefined;
  /** How features are scaled, if not computed from `data`: for a model that others train on other rows. */
  readonly scaling?: ModelInput['scaling'] | undefined;
  readonly encoding?: Encoding | undefined;
  /** The same for the labels of a regression. */
  readonly targetScaling?: TargetScaling | undefined;
  /** Columns and classes of the model's table, if `data` is a different table. */
  readonly schema?: TableSchema | undefined;
  /** Whether the model may be described with values of few people, as validators of release 0.6.0 do. */
  readonly isPublic?: boolean | undefined;
  /** Folder for tables that are too large for memory. Default: the system's temporary folder. */
  readonly scratch?: string | undefined;
  /** Default: DEFAULT_DATA_LIMITS. */
  readonly limits?: DataLimits | undefined;
  /** For the model of a job: the most weights to train. Its batches must be small too. */
  readonly maxWeights?: number | undefined;
  /** Weights to start from, usually from `CheckpointStore.load()`. They are moved to the worker, and cannot be used afterwards. */
  readonly resume?: Snapshot | undefined;
  /** The split that the weights were trained with so far. Default: `position`. */
  readonly split?: SplitBasis | undefined;
  /** With `learning.audit`: in whose name updates are claimed. Absent: none are claimed or repeated. */
  readonly audit?: Claimant | undefined;
  /** The only backend to use; the validator passes MURMURATION_BACKEND. Default: the best that loads. */
  readonly backend?: BackendName | undefined;
  /** Milliseconds that one call may take before the worker is stopped as hung. Default 60 000; 15 times that if pretrained. */
  readonly deadlineMilliseconds?: number | undefined;
  /** Milliseconds without progress after which a starting worker is stopped as hung. Default 180 000; 15 times that if pretrained. */
  readonly startStallMilliseconds?: number | undefined;
  /** Called about once a second while the data are read. */
  readonly onProgress?: OnDataProgress | undefined;
  readonly log: LearnerLog;
  /** Called after each call with the name of the method and the CPU time that it took in the worker. */
  readonly spent?: ((operation: string, cpuSeconds: number) => void) | undefined;
}

/** What is known of a model in training once it is ready. They are fields of its Learner, and do not change afterwards. */
export interface LearnerFacts {
  /** The backend in use; 'cpu' before `ready` has resolved. */
  readonly backend: TrainingBackend;
  /** Size of the largest message that `merge` can accept: nothing longer needs to be read. 0 before `ready` has resolved. */
  readonly maxMessageBytes: number;
  /** The input of `predict`; undefined before `ready` has resolved. */
  readonly input: ModelInput | undefined;
  /** Warnings of own data that do not fit the model, once `ready` has resolved. They describe private rows. */
  readonly misfits?: readonly string[];
  /** Undefined without `learning.audit` or `LearnerInit.audit`, and before `ready` has resolved. */
  readonly audit: Auditability | undefined;
  /** Which rows are held out; undefined before `ready` has resolved. */
  readonly split?: SplitSummary | undefined;
  /** Size of the start state of an update: nothing longer needs to be read. 0 unless `audit` has terms. */
  readonly maxStateBytes: number;
  /** Present with `LearnerInit.code`. Such a learner has no `input`. */
  readonly code?: CodeFacts | undefined;
}

/** A validator's part of the rows, and with `learning.epochs` what was trained before it got that part. */
export interface TrainingSlot extends PartitionSlot {
  readonly trained?: TrainedRows;
  /** Absent: the epochs count from the first step. */
  readonly epochsFrom?: EpochsStart;
}
