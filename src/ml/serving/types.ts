import type { Tokenization } from '../../lib/base/index.ts';
import type { Weights } from '../../lib/codec/index.ts';
import type { SignedReceipt } from '../../network/audit/index.ts';
import type { Manifest } from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Instance } from '../data/index.ts';
import type { BaseInfo, PretrainedPredictor, Repeatable, TrainedWeights } from '../inference/index.ts';
import type { Learner, ModelDescription } from '../learning/index.ts';
import type { CodeInputs, Tensor } from './code/tensors.ts';
import type { Verb } from './verbs.ts';

/** A certified version. */
export interface VersionId {
  readonly cid: string;
  readonly age: number;
}

/** The certified versions that a validator knows. */
export interface VersionStore {
  /** The kept, best and pinned versions of a model. */
  list(uid: string): readonly VersionId[];
  /** Earlier versions that are kept to check receipts. Only validators can ask for them, by their CID. */
  retired?(uid: string): readonly VersionId[];
  /** The version that the model's policy selects; undefined if there is none, or none is known. */
  served(model: CharterModel): VersionId | undefined;
  /** Whether the model has had a version, even one that is lost; undefined while a validator that has just started cannot know. */
  hasHadVersion(model: CharterModel): boolean | undefined;
  /** Whether a version may have results of a convicted worker. */
  isWithdrawn?(uid: string, version: VersionId): boolean;
  /** Whether a version was replaced while this validator was away, and must not answer while it catches up. */
  isOutdated?(model: CharterModel, version: VersionId): boolean;
  /** Fetches missing chunks from neighbours. */
  read(cid: string, signal: AbortSignal): Promise<Weights & { readonly manifest: Manifest }>;
}

/** The weights of a learner that was stopped for a change of spec or data. */
export interface LastWeights extends TrainedWeights {
  readonly age: number;
}

/** The training of a model on this validator. */
export interface Training {
  readonly age: number;
  /** The spec that the learner was started with. It can be older than the charter's. */
  readonly spec: CharterModel['spec'];
  /** Absent while the model is not loaded. */
  readonly learner: Pick<Learner, 'input' | 'maxMessageBytes' | 'predict' | 'snapshot' | 'best'> | undefined;
  /** They answer until the next learner is loaded. */
  readonly last?: LastWeights | undefined;
  /** Why the model cannot be trained. */
  readonly problem?: string | undefined;
  /** How far its data are read: `40 % of train.csv`. */
  readonly progress?: string | undefined;
}

/** The field `version` of answers. */
export type VersionName =
  | (VersionId & { readonly updates: number })
  | { readonly training: true; readonly age: number };

/** Weights that can answer now. */
export type Servable = SingleServable | TwinServable | CodeServable;
export type SingleServable = LayersServable | PretrainedServable;

/** Two copies of a certified version that compute with exact arithmetic. Their answers get receipts. */
export interface TwinServable {
  readonly version: VersionName;
  readonly copies: readonly [SingleServable, SingleServable];
  /** Reports that they gave different answers. */
  onMismatch(): void;
}

/** The weights of a model that is not pretrained. */
export interface LayersServable {
  readonly version: VersionName;
  readonly description: ModelDescription;
  predict(instances: readonly Instance[]): Promise<number[][]>;
}

/** A version in the serving pod of own code. */
export interface CodeServable {
  readonly version: VersionName;
  /** @throws BadInputError if the code fails for these inputs, InferenceUnavailableError if the pod has gone */
  compute(inputs: CodeInputs, signal?: AbortSignal): Promise<readonly Tensor[]>;
}

/** The pretrained weights that answer a call. */
export interface Opened {
  readonly version: VersionName;
  /** Absent for the base alone. */
  readonly description?: ModelDescription | undefined;
  readonly predictor: PretrainedPredictor;
}

/** A base, with or without trained weights, that can answer once it is loaded. */
export interface PretrainedServable {
  /** `open` may give newer weights in training. */
  readonly version: VersionName;
  /** @throws what the predictor or the learner throws */
  open(): Promise<Opened & { readonly info: BaseInfo }>;
  /** Reports that the base could not be used. */
  onUnusable(): void;
}

/** A request about a model. */
export interface Call {
  readonly verb: Verb;
  /** A number, a CID or `base`. A number with `@` before it must be that of a stored version; see version-names.ts. */
  readonly version?: string | undefined;
  /** Only this version may answer. */
  readonly cid?: string | undefined;
  /** JSON that is not parsed yet; empty without a body. */
  readonly body: string;
  /** For own code, instead of `body`. They are written as JSON only if the call is forwarded. */
  readonly tensors?: readonly Tensor[] | undefined;
  readonly needsReceipt?: boolean | undefined;
  /** To repeat a signed answer. Neither clients nor peers can set it. Default: the current one. */
  readonly tokenization?: Tokenization | undefined;
  /** False to repeat a signed answer for which the cells went to the model as they were sent. Only this validator can set it. */
  readonly readsCells?: boolean | undefined;
  /** Whether the body has a mapping, which a neighbour must not overlook. */
  readonly isMapped?: boolean | undefined;
  /** Aborted when nobody waits for the answer any more. */
  readonly signal?: AbortSignal | undefined;
}

/** The HTTP response to a call. */
export interface Answer extends Repeatable {
  readonly status: number;
  /** JSON. */
  readonly body: string;
  /** The outputs, if the call had `tensors` and was answered here. `body` then has only the version. */
  readonly tensors?: readonly Tensor[] | undefined;
  /** For a stream: its events, instead of `body`. */
  readonly events?: AsyncIterable<object> | Iterable<object> | undefined;
  /** CID of the version that answered, or `training`. */
  readonly served?: string | undefined;
  readonly receipt?: SignedReceipt | undefined;
  /** Set if other weights have answered than those that the path names. */
  readonly warning?: string | undefined;
  /** How many texts were cut, if any were. It is not in the body, which earlier releases compute again to check a receipt. */
  readonly truncated?: number | undefined;
  /** Set if cells were mapped, respelled or named in the body, so that a receipt needs the arithmetic that does so. */
  readonly hasReadCells?: boolean | undefined;
  /** Set if it is from a neighbour that is not upgraded yet, and takes every row in the terms of the Model. */
  readonly ignoresMappings?: boolean | undefined;
}
