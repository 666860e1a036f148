import type { Lora } from '../../../api/index.ts';
import type { Tokenization } from '../../../lib/base/index.ts';
import type { NamedTensor } from '../../../lib/codec/index.ts';
import type { GraphBuilder, Tensor, Value } from '../../graph/index.ts';
import type { AdapterInput, Tokenizer } from '../checkpoint/index.ts';

/** A text, a pair of texts, or the bytes of a PNG, JPEG or WebP file. */
export type EncoderInput = string | readonly [string, string] | Uint8Array;

/**
 * Token ids with the special tokens, truncated to `maxTokens`; or the preprocessed pixels of an image, always equally many.
 * A token of the second type has `vocab_size` added to its id, so that a pair is one list too.
 */
export type PreparedInput = Int32Array | Float32Array;

export interface Preparation {
  readonly input: PreparedInput;
  /** Whether the end of a text is left out. False for images. */
  readonly isTruncated: boolean;
}

/** The values that an encoder adds to a graph. */
export interface EncoderValues {
  /** [batch, dimensions], pooled and normalized as the checkpoint says. */
  readonly embeddings: Value;
  /** [batch, labels], if the checkpoint has a classifier. */
  readonly logits?: Value | undefined;
  /** Modules are named as in transformers' AutoModel, without the prefix of the family. */
  readonly adapter: readonly AdapterInput[];
  /** The hidden state before each layer, [batch * tokens, dimensions]. */
  readonly blockInputs: readonly Value[];
}

/** The tokenizer of an encoder, with the model's own settings. */
export interface EncoderTokens extends Pick<Tokenizer, 'decode' | 'bytesOf'> {
  /** All ids are lower. */
  readonly vocabulary: number;
  /** Does not truncate. @param isBare leaves out the special tokens around the text */
  encode(text: string, isBare: boolean, tokenization: Tokenization): readonly number[];
}

/** A model that maps texts or images to vectors, without its weights in memory. */
export interface EncoderModel {
  readonly modality: 'text' | 'image';
  readonly dimensions: number;
  /** Only for texts: all ids in a PreparedInput are lower. */
  readonly vocabulary?: number;
  /** Only for texts. */
  readonly tokens?: EncoderTokens | undefined;
  /** The longest sequence. For images, the number of patches and the class token. */
  readonly maxTokens: number;
  /** Present if the checkpoint has a classifier. `activation` turns its logits into predictions. */
  readonly classifier?: { readonly labels: readonly string[]; readonly activation: 'softmax' | 'sigmoid' | 'none' };
  /** About how much memory one sequence needs while it runs, without gradients. */
  activationBytes(tokens: number): number;
  /** @throws BadInputError if it is of the other modality, or not a valid image */
  prepare(input: EncoderInput): Promise<PreparedInput>;
  /** Like `prepare`, and also tells whether a text was cut. */
  prepareWithDetails(input: EncoderInput): Promise<Preparation>;
  readonly tokenization: Tokenization;
  /** The same model, whose `prepare` follows these rules. */
  withTokenization(tokenization: Tokenization): EncoderModel;
  /** @throws PretrainedError if the tensors do not match config.json */
  forward(g: GraphBuilder, lora?: Lora): EncoderValues;
  /** The inputs of that graph for a batch, without the adapter. */
  feeds(batch: readonly PreparedInput[]): Readonly<Record<string, Tensor<Float32Array | Int32Array>>>;
}

/** An encoder that is loaded. */
export interface Encoder {
  /**
   * The embeddings or logits of any number of inputs, one after another. It runs them in batches of similar length and bounded
   * memory, and blocks the thread meanwhile.
   * @param adapter required if it was loaded with `lora`
   */
  run(inputs: readonly PreparedInput[], adapter?: readonly NamedTensor[]): Float32Array;
  dispose(): void;
}
