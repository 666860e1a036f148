import type { Lora } from '../../api/index.ts';
import type { Tokenization } from '../../base/index.ts';
import type { BackendName, BaseModel, LearnerLog, ModelDescription, NamedTensor } from '../../learning/index.ts';
import type { EncoderBatch, Widths } from '../../pipeline/index.ts';
import type { WireError } from '../../threads/index.ts';

// Nothing here names a type of the module `pretrained`: those reach TensorFlow.js, and the users' library must not.

/** `workerData` of the worker for pretrained models. */
export interface PretrainedWorkerOptions {
  readonly backend?: BackendName | undefined;
  /** Bytes. Default: the limit of the container. */
  readonly memoryLimit?: number | undefined;
}

/** A base, and how it is loaded. Models for which all of this is equal share it. */
export interface BaseUse {
  readonly base: BaseModel;
  /** `logits` are those of the checkpoint's own classifier, and `text` needs a decoder. */
  readonly output: 'embeddings' | 'logits' | 'text';
  readonly quantize?: 'int8' | undefined;
  readonly lora?: Lora | undefined;
  /** Uses with different numbers share no memory, so that a flipped bit changes only one of them. Default: 0. */
  readonly copy?: number | undefined;
  /** The uid of a Model whose layers are in a pipeline. No weights are loaded for it. */
  readonly pipeline?: string | undefined;
}

export const keyOf = ({ base, output, quantize, lora, copy = 0 }: BaseUse): string =>
  JSON.stringify([base.cid, output, quantize, lora?.rank, lora?.alpha, lora?.targetModules, copy]);

/** The head and the adapter of a version. */
export interface TrainedWeights {
  readonly description: ModelDescription;
  readonly tensors: readonly NamedTensor[];
}

/** What clients need to know about a base. */
export interface BaseInfo {
  readonly modality: 'text' | 'image';
  /** Of the embeddings; absent for a decoder. */
  readonly dimensions?: number | undefined;
  /** In tokens. */
  readonly contextLength: number;
  /** The outputs of the checkpoint's own classifier. */
  readonly labels?: readonly string[] | undefined;
  /** Whether the chat template writes today's date into prompts. */
  readonly isChatDated?: boolean | undefined;
}

/** A text, or the bytes of an image file. */
export type RawInput = string | Uint8Array;

export interface Repeatable {
  /** In the last result of exact work: the oldest tokenization that gives the same result. */
  readonly tokenization?: Tokenization | undefined;
}

/** Embeddings or predictions: `width` numbers for each input. */
export interface Encoded extends Repeatable {
  readonly values: Float32Array | Float64Array;
  readonly width: number;
  /** Tokens or image patches that were read. */
  readonly tokens: number;
}

export interface CompletionRequest {
  readonly prompt:
    | { readonly text: string }
    | { readonly tokens: readonly number[] }
    | { readonly messages: readonly { readonly role: string; readonly content: string }[] };
  /** As `Sampling` of the decoder. */
  readonly sampling: {
    readonly maxTokens?: number | undefined;
    readonly temperature: number;
    readonly topP?: number | undefined;
    readonly topK?: number | undefined;
    readonly frequencyPenalty?: number | undefined;
    readonly presencePenalty?: number | undefined;
    readonly seed: number;
    readonly stop?: readonly string[] | undefined;
  };
}

/** New text of a completion, and the tokens so far. The last piece has `finishReason`. */
export interface CompletionPiece extends Repeatable {
  readonly text: string;
  readonly promptTokens: number;
  readonly completionTokens: number;
  readonly finishReason?: 'stop' | 'length' | undefined;
}

export interface Exactness {
  /**
   * Computes with exact arithmetic, on wasm. The result then has the same bits on every machine, whatever else is being computed. It
   * needs a copy of the base of its own. If that does not fit, or the base is quantized, the call throws BaseUnusableError.
   */
  readonly isExact?: boolean | undefined;
  /** To repeat an answer of an earlier release. Default: the current one. */
  readonly tokenization?: Tokenization | undefined;
}

export type Work = Exactness &
  (
    | { readonly kind: 'load' }
    | { readonly kind: 'encode'; readonly inputs: readonly RawInput[] }
    | { readonly kind: 'generate'; readonly request: CompletionRequest }
  );

/** What a job asks of the stages of a pipeline. */
export type Pass =
  | { readonly kind: 'read'; readonly tokens: Int32Array; readonly maxTokens: number; readonly widths: Widths }
  | ({ readonly kind: 'encode' } & EncoderBatch);

/** Messages to the worker. `weights` names what `hold` has sent, and `job` one piece of work. */
export type Command =
  | { readonly kind: 'hold'; readonly weights: number; readonly use: BaseUse; readonly trained?: TrainedWeights }
  | { readonly kind: 'drop'; readonly weights: number }
  | { readonly kind: 'start'; readonly job: number; readonly weights: number; readonly work: Work }
  | { readonly kind: 'cancel'; readonly job: number }
  | { readonly kind: 'passed'; readonly pass: number; readonly output: Float32Array }
  | { readonly kind: 'close' };

export type Result = BaseInfo | Encoded | CompletionPiece;

/** Messages of the worker. */
export type Notice =
  | { readonly kind: 'result'; readonly job: number; readonly result: Result; readonly isLast: boolean }
  | { readonly kind: 'failed'; readonly job: number; readonly error: WireError }
  /** It is answered with `passed`, or the job is cancelled. */
  | { readonly kind: 'pass'; readonly job: number; readonly pass: number; readonly request: Pass }
  /** An encoder has computed this many inputs together. */
  | { readonly kind: 'batch'; readonly inputs: number }
  | { readonly kind: 'log'; readonly entry: Parameters<LearnerLog> };
