import type { Lora } from '../../api/index.ts';
import type { Tokenization } from '../../base/index.ts';
import type { NamedTensor } from '../../codec/index.ts';
import type { GraphBuilder, Tensor, Value } from '../../graph/index.ts';
import type { AdapterInput, Tokenizer } from '../checkpoint/index.ts';
import type { Network } from './network.ts';

export interface ChatMessage {
  readonly role: string;
  readonly content: string;
}

/** The values that a decoder adds to a graph for whole sequences, without a key-value cache. */
export interface DecoderValues {
  /** [batch * tokens, size], after the last normalization. */
  readonly hidden: Value;
  /** The language modeling head: from [rows, size] to [rows, vocabulary]. */
  logits(hidden: Value): Value;
  /** Modules are named as in transformers' AutoModelForCausalLM. */
  readonly adapter: readonly AdapterInput[];
}

/** A causal language model, without its weights in memory. */
export interface DecoderModel {
  /** The largest number of tokens in a prompt and its completion together. */
  readonly contextLength: number;
  readonly vocabulary: number;
  readonly hiddenSize: number;
  readonly layers: number;
  /** Whether its inputs and its sampling are the same on every machine and day. It also needs an exact executor. */
  readonly isExact: boolean;
  readonly tokenizer: Tokenizer;
  /** Its graphs, for `loadDecoder`. */
  readonly network: Network;
  /** Tokens that end a completion. The first one also ends a text in training. */
  readonly endTokens: readonly number[];
  readonly hasChatTemplate: boolean;
  /** Whether the chat template reads the clock. */
  readonly isChatDated: boolean;
  /**
   * The tokens of a conversation, by the chat template. Only the template writes control tokens: in a message they are text.
   * @throws BadInputError if the model has no template, or the template refuses the messages or exceeds its limits
   */
  chat(
    messages: readonly ChatMessage[],
    options: { readonly addGenerationPrompt: boolean; readonly tokenization?: Tokenization | undefined },
  ): readonly number[];
  /** The prompt that `chat` makes of messages, and from `start` on the tokens of an answer to them. @throws as `chat` */
  answer(
    messages: readonly ChatMessage[],
    content: string,
  ): { readonly tokens: readonly number[]; readonly start: number };
  /** @throws PretrainedError if the tensors do not match config.json */
  forward(g: GraphBuilder, lora?: Lora): DecoderValues;
  /** The inputs of that graph, without the adapter. Sequences are padded on the right to the longest one. */
  feeds(batch: readonly Int32Array[]): Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;
}

/** What turns texts into the tokens of a language model. It needs no weights. */
export type DecoderText = Pick<
  DecoderModel,
  'contextLength' | 'tokenizer' | 'endTokens' | 'hasChatTemplate' | 'isChatDated' | 'chat' | 'answer'
>;

/** The parameters of OpenAI's API that choose tokens. */
export interface Sampling {
  /** Default: as many as the context allows. */
  readonly maxTokens?: number | undefined;
  /** 0 is greedy decoding. */
  readonly temperature: number;
  readonly topP?: number | undefined;
  readonly topK?: number | undefined;
  readonly frequencyPenalty?: number | undefined;
  readonly presencePenalty?: number | undefined;
  readonly seed: number;
  /** Texts that end the completion, and are not part of it. */
  readonly stop?: readonly string[] | undefined;
}

export interface GenerationStep {
  /** New text. It is empty while the prompt is read, or while a character or a stop text may be incomplete. */
  readonly text: string;
  /** Present in the last step. */
  readonly finishReason?: 'stop' | 'length' | undefined;
}

/** One completion in progress. To cancel it, stop calling `next`. */
export interface Generation {
  /** The tokens that were generated so far. */
  readonly tokens: readonly number[];
  /** Reads a bounded piece of the prompt, or generates one token. It blocks the thread meanwhile. */
  next(): GenerationStep;
}

/** A decoder that is loaded. Several generations can take turns. */
export interface Decoder {
  /** Bytes that the key-value cache needs for each token. */
  readonly cacheBytesPerToken: number;
  /**
   * @param adapter required if it was loaded with `lora`
   * @throws BadInputError if the prompt is empty, has an unknown token, or does not fit into the context with `maxTokens`
   */
  generate(prompt: readonly number[], sampling: Sampling, adapter?: readonly NamedTensor[]): Generation;
  dispose(): void;
}
