import type { Manifest } from '../chunks/index.ts';
import type { NamedTensor } from '../codec/index.ts';
import type { Instance } from '../data/index.ts';
import type { Learner, ModelDescription } from '../learning/index.ts';
import type { CharterModel } from '../membership/index.ts';

/** A certified version. */
export interface VersionId {
  readonly cid: string;
  readonly age: number;
}

/** The certified versions that a validator knows. */
export interface VersionStore {
  /** The kept, best and pinned versions of a model. */
  list(uid: string): readonly VersionId[];
  /** The version that the model's policy selects; undefined if there is none, or none is known. */
  served(model: CharterModel): VersionId | undefined;
  /** Fetches missing chunks from neighbours. */
  read(
    cid: string,
    signal: AbortSignal,
  ): Promise<{ readonly manifest: Manifest; readonly tensors: readonly NamedTensor[] }>;
}

/** The training of a model on this validator. */
export interface Training {
  readonly age: number;
  /** The spec that the learner was started with. It can be older than the charter's. */
  readonly spec: CharterModel['spec'];
  /** Absent while the model is not loaded. */
  readonly learner: Pick<Learner, 'input' | 'maxMessageBytes' | 'predict' | 'snapshot'> | undefined;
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
export interface Servable {
  readonly version: VersionName;
  readonly description: ModelDescription;
  predict(instances: readonly Instance[]): Promise<number[][]>;
}

/** A request about a model. */
export interface Call {
  readonly verb: 'predict' | 'metadata' | 'status';
  /** The text after `/versions/`. */
  readonly version?: string | undefined;
  /** For forwarded requests: only this version may answer. */
  readonly cid?: string | undefined;
  /** JSON that is not parsed yet; empty without a body. */
  readonly body: string;
}

/** The HTTP response to a call. */
export interface Answer {
  readonly status: number;
  /** JSON. */
  readonly body: string;
  /** CID of the version that answered, or `training`. */
  readonly served?: string | undefined;
}
