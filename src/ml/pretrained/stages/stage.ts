import type { Tensor } from '../../graph/index.ts';
import { type Activations, type StageCall, StageError, type StageResult } from '../../pipeline/index.ts';
import type { StepPiece, Stepper } from '../decoder/index.ts';

/** What a stage remembers between the calls of one micro-batch. */
export interface StageSession {
  /** The memory that it keeps between calls; 0 if its first call is its only one. */
  readonly bytes: number;
  /** Blocks the thread. @throws StageError, PretrainedError */
  run(call: StageCall): StageResult;
}

/** The key-value cache and the adapter of one sequence. Its methods throw StageError. */
export interface StageSequence {
  /** With as many tokens as it may get. */
  readonly bytes: number;
  /** Checks the input of a call. */
  pieceOf(input: Activations, position: number): StepPiece;
  /** Another sequence, which begins with `length` tokens of this one. */
  fork(length: number, maxTokens: number): StageSequence;
  /** It gets no more tokens. */
  close(): void;
  free(): void;
}

export interface StageSequences extends Pick<Stepper, 'step'> {
  /** The share of the model's layers that the stage has. */
  readonly share: number;
  /** @throws StageError */
  start(adapter: Float32Array | undefined, maxTokens: number): StageSequence;
}

/** Some layers of a model, loaded. Calls come from peers, and are checked before anything is computed. */
export interface Stage {
  /** Only a decoder has them. */
  readonly sequences?: StageSequences;
  /** A session, whose `run` gets this call first. @throws StageError */
  open(first: StageCall): StageSession;
  dispose(): void;
}

/** @throws StageError */
export function demand(isTrue: boolean, problem: string): asserts isTrue {
  if (!isTrue) throw new StageError('malformed', `The call is malformed: ${problem}.`);
}

export const areBelow = (values: Int32Array, limit: number): boolean => values.every((one) => one >= 0 && one < limit);

/** Hidden states of this width. @throws StageError */
export function hiddenOf(input: Activations, width: number): Tensor {
  demand(input instanceof Float32Array && input.length % width === 0, 'its input is no hidden state');
  return { shape: [input.length / width, width], data: input };
}

export function outputOf(outputs: Readonly<Record<string, Tensor>>, name: string): Float32Array {
  const tensor = outputs[name];
  if (tensor === undefined) throw new TypeError(`the graph has no output ${name}`);
  return tensor.data;
}
