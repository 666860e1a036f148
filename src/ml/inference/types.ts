import type { Lora, Pretrained } from '../../api/index.ts';
import type { Tokenization } from '../../lib/base/index.ts';
import type { BaseModel, ModelDescription, NamedTensor } from '../learning/index.ts';
import type { EncoderBatch, Widths } from '../pipeline/index.ts';
import type {
  ChatMessage,
  ChosenToken,
  GenerationStep,
  PromptOptions,
  Sampling,
  ToolDefinition,
} from '../pretrained/index.ts';
import type { ScopedTokens } from './scheduler/prefix-cache.ts';

/** A way to compute pretrained models. Serving knows nothing else of them. */
export interface Engine {
  /** Whether it takes `BaseUse.isExact`. Only then can its answers get receipts. */
  readonly hasExactArithmetic: boolean;
  /** Why an engine in another process cannot compute at the moment. */
  problem?(use: BaseUse): { readonly reason: string; readonly message: string } | undefined;
  /** @throws ModelError if the head does not fit the description */
  predictor(use: BaseUse, trained?: TrainedWeights): PretrainedPredictor;
}

/**
 * A base with the head and adapter of a version, if any. The base is loaded when a call needs it.
 * Calls throw BadInputError, OverloadedError, BaseUnusableError and InferenceUnavailableError.
 */
export interface PretrainedPredictor {
  /** Loads the base. */
  load(): Promise<BaseInfo>;
  /** Hands the adapter to an engine that could refuse it. It needs no memory in this process. */
  loadAdapter?(): Promise<void>;
  /** Embeddings, or predictions if there is a head or a classifier. */
  encode(inputs: readonly RawInput[], options: CallOptions): Promise<Encoded>;
  /** Resolves with the last piece. `onPiece` gets those before it, also those without text. */
  generate(
    request: CompletionRequest,
    onPiece: (piece: CompletionPiece) => void,
    options: CallOptions,
  ): Promise<CompletionPiece>;
  /** The tokens that the model would read. */
  tokenize(request: PromptRequest, options: CallOptions): Promise<Tokenized>;
  /** Frees the memory once the calls that were made before are answered. */
  unload(): void;
}

export interface CallOptions {
  readonly signal?: AbortSignal | undefined;
  /** To repeat an answer of an earlier release. Default: the current one. */
  readonly tokenization?: Tokenization | undefined;
}

/** A base, and how it is loaded. Models for which all of this is equal share it. */
export interface BaseUse {
  readonly base: BaseModel;
  /** `logits` are those of the checkpoint's own classifier, and `text` needs a decoder. */
  readonly output: 'embeddings' | 'logits' | 'text';
  readonly quantize?: Pretrained['quantize'];
  readonly lora?: Lora | undefined;
  /**
   * Computes with exact arithmetic, on wasm. Results then have the same bits on every machine, whatever else is being computed. It
   * needs a copy of the base of its own. If that does not fit, or the base is quantized, calls throw BaseUnusableError.
   */
  readonly isExact?: boolean | undefined;
  /** Uses with different numbers share no memory, so that a flipped bit changes only one of them. Default: 0. */
  readonly copy?: number | undefined;
  /** Whether completions reuse what was computed for earlier ones. Models that differ in it still share the base. Default: true. */
  readonly hasPrefixCache?: boolean | undefined;
  /** Replaces the template of the base. Models that differ in it, or in `learned`, share the base too. */
  readonly chatTemplate?: string | undefined;
  /** The tokenization with which the adapter was trained. Default: the current one. */
  readonly learned?: Tokenization | undefined;
  /** The uid of a Model whose layers are in a pipeline. No weights are loaded for it. */
  readonly pipeline?: string | undefined;
  /** Whether a sidecar chooses the tokens. No weights are loaded for it either. */
  readonly isInSidecar?: boolean | undefined;
}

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
  /** Whether a longer context would change the rotations of all positions. */
  readonly hasLongRope?: boolean | undefined;
}

/** A text, a pair of texts, or the bytes of an image file. */
export type RawInput = string | readonly [string, string] | Uint8Array;

export interface Repeatable {
  /** In the results of exact work: the oldest tokenization that gives the same result. */
  readonly tokenization?: Tokenization | undefined;
}

/** Embeddings or predictions: `width` numbers for each input. */
export interface Encoded extends Repeatable {
  readonly values: Float32Array | Float64Array;
  readonly width: number;
  /** Tokens or image patches that were read. */
  readonly tokens: number;
  /** How many texts were cut at the length that the model takes, if any were. */
  readonly truncated?: number;
}

export interface CompletionRequest {
  readonly prompt: /** A bare text gets no special tokens around it. */
    | { readonly text: string; readonly isBare?: boolean }
    | { readonly tokens: readonly number[] }
    | { readonly messages: readonly ChatMessage[] };
  readonly sampling: Sampling;
  readonly template?: TemplateSettings | undefined;
  readonly tools?: Tools | undefined;
  /** The text of the answer is JSON that is valid by this JSON Schema. */
  readonly format?: { readonly schema: object } | undefined;
  /** Asks for `promptText`. */
  readonly echo?: boolean | undefined;
  /** Only requests with the same salt share cached prefixes. */
  readonly cacheSalt?: string | undefined;
}

export type PromptRequest = Pick<CompletionRequest, 'prompt' | 'template' | 'tools' | 'format'>;

/** How messages are rendered. */
export interface TemplateSettings
  extends Partial<Pick<PromptOptions, 'variables' | 'continues' | 'addGenerationPrompt'>> {
  /** Whether the request is refused if the model cannot think. */
  readonly needsThinking?: boolean;
}

export interface Tokenized {
  readonly ids: readonly number[];
  /** The bytes of each token. Each byte is one character. */
  readonly pieces: readonly string[];
  /** The text of tokens that were given, if it is not just their pieces in a row. */
  readonly decoded?: string;
}

export interface Tools {
  readonly definitions: readonly ToolDefinition[];
  readonly choice: 'auto' | 'none' | 'required' | { readonly name: string };
  /** Whether an answer may have several calls. */
  readonly isParallel: boolean;
}

/** What is new in a completion, and the tokens so far. The last piece has `finishReason`. */
export interface CompletionPiece extends GenerationStep, Repeatable {
  readonly promptTokens: number;
  readonly completionTokens: number;
  /** Tokens of the prompt that were not computed again. */
  readonly cachedTokens?: number | undefined;
  /** Present in the first piece after the prompt. */
  readonly promptText?: string | undefined;
}

/** Of the completions that the worker computes itself. */
export interface QueueState {
  readonly waiting: number;
  /** The share of the memory for key-value caches that running completions need, 0..1. */
  readonly cacheUsage: number;
}

export type Work = Pick<CallOptions, 'tokenization'> &
  (
    | { readonly kind: 'load' }
    | { readonly kind: 'tokenize'; readonly request: PromptRequest }
    | { readonly kind: 'encode'; readonly inputs: readonly RawInput[] }
    | { readonly kind: 'generate'; readonly request: CompletionRequest }
  );

export interface SampleRequest extends Pick<ScopedTokens, 'scope'> {
  readonly prompt: readonly number[];
  readonly sampling: Sampling & { readonly maxTokens: number };
  readonly endTokens: readonly number[];
  /** In EBNF. */
  readonly grammar: string | undefined;
  /** See Constraint. */
  readonly hasSpecialTokens?: boolean | undefined;
}

/** More tokens of a completion. With `scoresPrompt`, those of the prompt come first. */
export interface Sampled {
  readonly tokens: readonly ChosenToken[];
  /** Known at the end. */
  readonly cachedTokens?: number | undefined;
}

/** What a job asks of a sidecar: the longest sequence that it takes, the start of a completion, and its next tokens. */
type SidecarPass =
  | { readonly kind: 'room' }
  | ({ readonly kind: 'sample' } & SampleRequest)
  | { readonly kind: 'next' };

/** What a job asks of the stages of a pipeline, or of a sidecar. */
export type Pass =
  /** Begins the job's sequence. The result is the number of tokens of the prompt that need not be read. */
  | { readonly kind: 'open'; readonly prompt: ScopedTokens; readonly maxTokens: number; readonly widths: Widths }
  | { readonly kind: 'read'; readonly tokens: Int32Array }
  | ({ readonly kind: 'encode' } & EncoderBatch)
  | SidecarPass;

export type PassResult<P extends Pass = Pass> = P extends { readonly kind: 'open' | 'room' }
  ? number
  : P extends SidecarPass
    ? Sampled
    : Float32Array;

/** Sends a pass through the stages. */
export type Through = <P extends Pass>(pass: P) => Promise<PassResult<P>>;
