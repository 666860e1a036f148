import type { Architecture, TaskName } from '../../api/index.ts';
import type { NamedTensor, TensorStream } from '../../lib/codec/index.ts';
import type { Encoding, InputScaling, TableSchema } from '../data/index.ts';
import type { TargetScaling } from './task/task-options.ts';

/** What the weights of a version mean. With them, it is all that is needed to predict. It is part of the version's manifest. */
export interface ModelDescription {
  readonly task: TaskName;
  /** As in the spec. An existing model is replaced by its layers. */
  readonly architecture: Architecture;
  /** Number of classes; 0 for regression. */
  readonly classes: number;
  /** Number of features in a record. */
  readonly columns: number;
  /** Shape of a record, if it is not a flat row. */
  readonly shape?: readonly number[];
  readonly scaling: InputScaling;
  /** For preset tabular. */
  readonly encoding?: Encoding;
  readonly schema?: TableSchema;
  readonly targetScaling?: TargetScaling;
  /** With which a language model was trained, and so is served. Default: 2. */
  readonly tokenization?: 3;
  /** The columns of `data.text`. Their cells are joined with line breaks. */
  readonly text?: readonly string[];
}

/** A saved version of a Model with `code`. */
export interface CodeVersion {
  /** It reads the saved files, and throws DataError or ModelError if they are damaged. */
  readonly stream: TensorStream;
  /** Digest of the tensors that were not exchanged. */
  readonly frozen: string | undefined;
}

/** A version that `murmur pull` has saved. */
export interface PulledModel {
  /** Its CID in the Model that it was pulled from. */
  readonly version: string;
  readonly description: ModelDescription;
  readonly tensors: readonly NamedTensor[];
  /** For a head or an adapter: CID of its pretrained model. */
  readonly base?: string | undefined;
}
