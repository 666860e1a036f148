import type { Lora } from '../../../api/index.ts';
import type { Tokenization } from '../../../lib/base/index.ts';
import type { GraphBuilder, Tensor, Value } from '../../graph/index.ts';
import type { AdapterInput, Tokenizer } from '../checkpoint/index.ts';
import type { Network } from './network.ts';
import type { Stepper } from './steps/types.ts';
import type { ToolFormat } from './tools/formats.ts';

export interface ChatMessage {
  readonly role: string;
  readonly content: string;
  /** What the assistant has thought before it answered. */
  readonly reasoning?: string | undefined;
  readonly toolCalls?: readonly ToolCall[] | undefined;
  /** The call whose result this is. */
  readonly toolCallId?: string | undefined;
}

export interface ToolCall {
  readonly id: string;
  readonly name: string;
  /** A JSON object. */
  readonly arguments: string;
}

export interface ToolDefinition {
  /** Letters, digits, `_` and `-`. */
  readonly name: string;
  readonly description?: string | undefined;
  /** A JSON Schema. Default: no parameters. */
  readonly parameters?: object | undefined;
  /** Whether a keyword that cannot be enforced is refused. Otherwise it is left to the model. */
  readonly strict?: boolean | undefined;
}

export interface PromptOptions {
  readonly addGenerationPrompt: boolean;
  readonly tokenization?: Tokenization | undefined;
  readonly tools?: readonly ToolDefinition[] | undefined;
  /** Whether the text of the answer will be JSON. */
  readonly isJson?: boolean | undefined;
  /** Whether the model is to answer without thinking aloud. */
  readonly skipsThinking?: boolean | undefined;
  /** Further variables of the template, such as `enable_thinking`. */
  readonly variables?: Readonly<Record<string, unknown>> | undefined;
  /** Whether the model goes on with the last message, which is the assistant's. */
  readonly continues?: boolean | undefined;
}

export interface AnswerTokens {
  readonly tokens: readonly number[];
  /** Of the answer, after its prompt. */
  readonly start: number;
  /** What is not learned as it is written. */
  readonly notes?: readonly string[];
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
  /** Whether its answers in a chat may begin with a thought. */
  readonly thinks: boolean;
  /** The same tokenizer with another template. */
  withChatTemplate(source: string): Promise<DecoderText>;
  /**
   * The tokens of a conversation, by the chat template. Only the template writes control tokens: in a message they are text.
   * @throws BadInputError if the model has no template, or the template refuses the messages or exceeds its limits
   */
  chat(messages: readonly ChatMessage[], options: PromptOptions): readonly number[];
  /** The format of calls that `chat` asks for. @param isJson as in PromptOptions */
  toolFormat(isJson: boolean): ToolFormat;
  /** The prompt that `chat` makes of messages, and from `start` on the tokens of an answer to them. @throws as `chat` */
  answer(
    messages: readonly ChatMessage[],
    content: string,
    options?: Pick<ChatMessage, 'reasoning' | 'toolCalls'> & Pick<PromptOptions, 'tools' | 'tokenization'>,
  ): AnswerTokens;
  /** @throws PretrainedError if the tensors do not match config.json */
  forward(g: GraphBuilder, lora?: Lora): DecoderValues;
  /** The inputs of that graph, without the adapter. Sequences are padded on the right to the longest one. */
  feeds(batch: readonly Int32Array[]): Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;
}

/** What turns texts into the tokens of a language model. It needs no weights. */
export type DecoderText = Pick<
  DecoderModel,
  | 'contextLength'
  | 'tokenizer'
  | 'endTokens'
  | 'hasChatTemplate'
  | 'isChatDated'
  | 'chat'
  | 'toolFormat'
  | 'answer'
  | 'thinks'
  | 'withChatTemplate'
>;

/** The parameters of OpenAI's API that choose tokens. */
export interface Sampling {
  /** Default: as many as the context allows. */
  readonly maxTokens?: number | undefined;
  /** Neither an end token nor a stop text ends the completion within this many tokens. Not for use with a grammar. */
  readonly minTokens?: number | undefined;
  /** 0 is greedy decoding. */
  readonly temperature: number;
  readonly topP?: number | undefined;
  readonly topK?: number | undefined;
  readonly frequencyPenalty?: number | undefined;
  readonly presencePenalty?: number | undefined;
  /** Leaves out tokens with less than this share of the highest probability. */
  readonly minP?: number | undefined;
  /** As in transformers, for the tokens of prompt and completion. 1 changes nothing. */
  readonly repetitionPenalty?: number | undefined;
  /** By token: a number that is added to its logit. */
  readonly logitBias?: Readonly<Record<number, number>> | undefined;
  /** Asks for log probabilities, with this many alternatives for each token. */
  readonly logprobs?: number | undefined;
  /** With `logprobs`: also for the tokens of the prompt. */
  readonly scoresPrompt?: boolean | undefined;
  /** Goes on after an end token, until `maxTokens`. */
  readonly ignoresEnd?: boolean | undefined;
  readonly seed: number;
  /** Texts that end the completion, and are not part of it. */
  readonly stop?: readonly string[] | undefined;
}

export interface AnswerShape {
  /** Present if the answer may call tools. */
  readonly toolFormat: ToolFormat | undefined;
  readonly isJson: boolean;
  /** Whether it continues a text, so that a space at its start counts. */
  readonly isContinued?: boolean | undefined;
}

/** The state of a grammar in one completion. */
export interface Constraint {
  readonly shape: AnswerShape;
  /** A bit for each token that may come next. @throws BadInputError if the grammar needs too much time or memory */
  mask(): Promise<Int32Array>;
  /** Takes the chosen token, and starts computing the next mask. */
  advance(token: number): void;
  /** Whether the grammar spells tokens that the tokenizer calls special. */
  readonly hasSpecialTokens?: boolean;
  /** Its EBNF, for an engine that masks tokens itself. */
  grammar(): Promise<string>;
}

/** A token that another engine has chosen or scored. */
export interface ChosenToken {
  readonly token: number;
  readonly logprob?: number | undefined;
  /** At least the likeliest tokens at this place, in any order. */
  readonly top?: readonly (readonly [token: number, logprob: number])[] | undefined;
}

export interface Logprob {
  readonly token: string;
  readonly bytes: readonly number[];
  /** By the model alone: before biases, penalties, grammar and temperature. */
  readonly logprob: number;
}

export interface TokenLogprob extends Omit<Logprob, 'logprob'> {
  /** Null for the first token of a prompt. */
  readonly logprob: number | null;
  /** The likeliest tokens at this place. */
  readonly top: readonly Logprob[];
}

/** More of the arguments of a call. The first delta of a call has its name. */
export interface ToolCallDelta {
  readonly index: number;
  readonly name?: string | undefined;
  readonly arguments: string;
}

export interface GenerationStep {
  /** New text. It is empty while the prompt is read, or while a character or a stop text may be incomplete. */
  readonly text: string;
  /** New text of a thought. */
  readonly reasoning?: string | undefined;
  /** Present if the new token belongs to a thought or its tags. */
  readonly isThought?: true;
  /** In the last step: the stop text that has ended the completion. */
  readonly stopText?: string | undefined;
  readonly toolCalls?: readonly ToolCallDelta[] | undefined;
  /** Of the new tokens, without an end token. */
  readonly logprobs?: readonly TokenLogprob[] | undefined;
  /** Present in the first step after the prompt. */
  readonly promptLogprobs?: readonly TokenLogprob[] | undefined;
  /** Present in the last step. */
  readonly finishReason?: 'stop' | 'length' | 'tool_calls' | undefined;
}

/** A decoder that is loaded. Several generations can take turns. */
export interface Decoder extends Stepper {
  /** Bytes that the key-value cache needs for each token. */
  readonly cacheBytesPerToken: number;
}
