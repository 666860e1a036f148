import type { LayerRange } from '../../api/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';

/** The first stage gets token ids, or the patches of images. Later ones get hidden states, one row for each token. */
export type Activations = Int32Array | Float32Array;

/** Sequences that are padded to one length, and the adapter of the stage's layers as one array. */
interface Sequences {
  readonly sequences: number;
  readonly input: Activations;
  readonly adapter: Float32Array;
}

/** The rows after which a token is predicted, ascending, and those tokens. */
export interface Labels {
  readonly picked: Int32Array;
  readonly targets: Int32Array;
}

/** What a stage is asked. Its result is a list of arrays, which each kind names. */
export type StageCall =
  /** Starts a sequence: hidden states, or from the last stage the logits of the next token. Without an adapter the base answers. */
  | {
      readonly kind: 'start';
      readonly input: Activations;
      readonly maxTokens: number;
      readonly adapter?: Float32Array | undefined;
    }
  /** Adds tokens to the sequence, which has `position` so far. The result is as for `start`. */
  | {
      readonly kind: 'continue';
      readonly input: Activations;
      readonly position: number;
      /** Starts the session with the adapter and the first `position` tokens of another one. Release 0.3.0 answers `no-session`. */
      readonly fork?: { readonly session: number; readonly maxTokens: number } | undefined;
    }
  /** Runs an encoder: hidden states, or from the last stage embeddings or logits. */
  | { readonly kind: 'encode'; readonly input: Activations; readonly lengths: Int32Array }
  /** Hidden states. With `isTraining` the stage keeps its activations for `backward`. */
  | ({ readonly kind: 'forward'; readonly isTraining: boolean } & Sequences)
  /** For the last stage: the loss of each label. With `isTraining`, the gradients of their sum as for `backward` follow. */
  | ({ readonly kind: 'loss'; readonly isTraining: boolean } & Sequences & Labels)
  /** The gradients by the adapter, and by the input unless that is tokens. `input` is the gradient by the output. It ends the session. */
  | { readonly kind: 'backward'; readonly input: Float32Array }
  /** With `isKept`, a sequence can still be forked, until the holder needs its memory. */
  | { readonly kind: 'end'; readonly isKept?: boolean | undefined };

export type StageResult = readonly Float32Array[];

/** A call with its address. Sessions belong to the driver that has started them. */
export interface StageRequest {
  /** uid of the Model. */
  readonly model: string;
  readonly layers: LayerRange;
  readonly session: number;
  readonly call: StageCall;
}

export const STAGE_ERRORS = ['busy', 'too-large', 'no-session', 'not-here', 'malformed', 'failed'] as const;

/** A holder has not answered a call. */
export class StageError extends Error {
  override readonly name = 'StageError';
  /** `busy`: no room now. `too-large`: never room for this session. `no-session`: it has expired. `not-here`: the stage is not loaded. */
  readonly code: (typeof STAGE_ERRORS)[number];

  constructor(code: StageError['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** A sequence whose key-value caches are in the stages. */
export interface Sequence {
  /** The tokens so far, including those of a prefix. */
  readonly length: number;
  /** Adds at most MAX_PIECE_TOKENS tokens, and returns the logits of the next one. One call at a time. */
  read(tokens: Int32Array): Promise<Float32Array>;
  end(): void;
  /** Ends it, and asks the holders to keep its caches. */
  keep(): KeptSequence;
}

export interface SequenceOptions {
  readonly maxTokens: number;
  readonly widths: Widths;
  readonly adapter?: readonly NamedTensor[] | undefined;
  /** The sequence begins with this many tokens of one that had the same adapter. */
  readonly prefix?: { readonly of: KeptSequence; readonly length: number } | undefined;
}

/** A session that has ended, and that its holder may still have. */
export interface KeptSession {
  readonly peer: string;
  readonly session: number;
  free(): void;
}

/** A sequence that has ended. A stage that has lost its cache is sent its `input` again. */
export interface KeptSequence {
  readonly stages: readonly {
    readonly layers: LayerRange;
    readonly input: Activations;
    readonly session: KeptSession | undefined;
  }[];
  readonly length: number;
  /** It changes when a spot check fails, so that wrong activations do not live on in prefixes. */
  readonly epoch: symbol;
  /** In the driver. */
  readonly bytes: number;
  free(): void;
}

/** The widths of a hidden state and of a row of the last stage's output. Answers of other sizes are refused. */
export interface Widths {
  readonly hidden: number;
  readonly output: number;
}

export interface EncoderBatch {
  /** All inputs, one after another and without padding. */
  readonly input: Activations;
  /** In tokens. */
  readonly lengths: Int32Array;
  readonly widths: Widths;
}

export interface MicroBatch extends Labels {
  readonly sequences: number;
  readonly tokens: Int32Array;
}

export interface TrainingPass {
  readonly batches: readonly MicroBatch[];
  readonly adapter: readonly NamedTensor[];
  readonly hiddenSize: number;
  readonly isTraining: boolean;
}

export interface TrainingResult {
  /** For each micro-batch. */
  readonly losses: readonly Float32Array[];
  /** Of the sum of all losses, one tensor of the adapter after another. Zeros without `isTraining`. */
  readonly gradient: Float32Array;
}

/** One model, whose stages are anywhere. Methods throw a StageError that names the stage if none of its holders answers. */
export interface Pipeline {
  sequence(options: SequenceOptions, signal: AbortSignal): Sequence;
  encode(batch: EncoderBatch, signal: AbortSignal): Promise<Float32Array>;
  /** It waits for holders until it is aborted. */
  train(pass: TrainingPass, signal: AbortSignal): Promise<TrainingResult>;
}
