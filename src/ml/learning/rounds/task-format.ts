/** Tasks and results as bytes. Numbers are little-endian, as every supported processor is. */
import { z } from 'zod';
import {
  allFinite,
  bytesUpTo,
  decodeChecked,
  encode,
  littleEndian,
  MalformedError,
  widenInto,
} from '../../../lib/codec/index.ts';
import { invalid } from './setup.ts';
import { MAX_BATCHES_BYTES, type WorkerTask } from './types.ts';

/** The counters of an optimizer are within these first bytes of its state, which are not rounded. */
const COUNTER_BYTES = 16;
const HEADER_BYTES = 256;

export interface TaskStart {
  readonly age: number;
  /** The size of the fleet, on which the learning rate can depend. */
  readonly validators: number;
  /** The steps and rows before the fleet or its batches last changed, which shift the schedule of that rate. */
  readonly past: { readonly age: number; readonly rows: number };
  readonly weights: Float32Array;
  /** See Trainer.state. */
  readonly optimizer: Uint8Array;
}

/** Rows that are divided evenly among the steps. */
export interface TaskBatches {
  readonly seed: number;
  readonly steps: number;
  readonly labels: Float32Array;
  /** The length of each row without the zeros at its end, which are most of a row of tokens. */
  readonly lengths: Int32Array;
  readonly features: Float32Array;
}

const anyBytes = bytesUpTo(Number.MAX_SAFE_INTEGER);
const inUnitsOf = (size: number) => anyBytes.refine(({ length }) => length % size === 0, 'is cut off');
/** A copy is aligned. */
const copyOf = (bytes: Uint8Array): ArrayBuffer => new Uint8Array(bytes).buffer;

const startSchema = z.strictObject({
  age: z.int().min(0),
  validators: z.int().min(1),
  past: z.strictObject({ age: z.number().min(0), rows: z.number().min(0) }),
  weights: inUnitsOf(4),
  counters: bytesUpTo(COUNTER_BYTES),
  moments: inUnitsOf(2),
});
const batchesSchema = z.strictObject({
  seed: z.uint32(),
  steps: z.int().min(1),
  labels: inUnitsOf(4),
  lengths: inUnitsOf(4),
  features: inUnitsOf(4),
});

export const maxStartBytesOf = (weights: number): number => HEADER_BYTES + 8 * weights;
export const resultBytesOf = (weights: number): number => 2 * weights;
/** The most rows that surely fit into a task. */
export const maxRowsOf = (columns: number): number =>
  Math.floor((MAX_BATCHES_BYTES - HEADER_BYTES) / (4 * (columns + 2)));

export function writeStart({ age, validators, past, weights, optimizer }: TaskStart): Uint8Array {
  const counters = optimizer.subarray(0, COUNTER_BYTES);
  const moments = toBfloat16(new Float32Array(copyOf(optimizer.subarray(COUNTER_BYTES))));
  return encode({
    age,
    validators,
    past: { age: past.age, rows: past.rows },
    weights: littleEndian(weights),
    counters,
    moments,
  });
}

/** @param size the number of weights @throws ModelError */
export function readStart(bytes: Uint8Array, size: number): TaskStart {
  const { counters, moments, ...start } = decoded(bytes, startSchema, maxStartBytesOf(size));
  const weights = new Float32Array(copyOf(start.weights));
  if (weights.length !== size || !allFinite(weights)) throw invalid('task', `it must have ${size} finite weights`);
  return { ...start, weights, optimizer: Buffer.concat([counters, littleEndian(fromBfloat16(moments))]) };
}

export const writeBatches = ({ seed, steps, labels, lengths, features }: TaskBatches): Uint8Array =>
  encode({
    seed,
    steps,
    labels: littleEndian(labels),
    lengths: littleEndian(lengths),
    features: littleEndian(features),
  });

/** @throws ModelError */
export function readBatches(bytes: Uint8Array): TaskBatches {
  const { seed, steps, ...parts } = decoded(bytes, batchesSchema, MAX_BATCHES_BYTES);
  const [labels, features] = [new Float32Array(copyOf(parts.labels)), new Float32Array(copyOf(parts.features))];
  const lengths = new Int32Array(copyOf(parts.lengths));
  const total = lengths.reduce((sum, length) => (length < 0 ? Number.NaN : sum + length), 0);
  if (total !== features.length || lengths.length !== labels.length || steps > labels.length)
    throw invalid('task', 'its numbers of steps, rows and labels do not fit each other');
  if (!allFinite(labels) || !allFinite(features)) throw invalid('task', 'a row has a number that is not finite');
  return { seed, steps, labels, lengths, features };
}

/** @throws ModelError */
export const rowsOfTask = ({ batches }: WorkerTask): number => readBatches(batches).labels.length;

/** A result is the change of the weights. Rounding moves it by less than 0.4 %. */
export const writeResult = (change: Float32Array): Uint8Array => toBfloat16(change);

/** A host asks this in its main thread, so nothing is copied. A number is finite unless all eight bits of its exponent are set. */
export function isFiniteResult(bytes: Uint8Array): boolean {
  for (let at = 1; at < bytes.length; at += 2)
    if (((bytes[at] as number) & 0x7f) === 0x7f && (bytes[at - 1] as number) >= 0x80) return false;
  return true;
}

/** @returns the change, or why these bytes are none */
export function readResult(bytes: Uint8Array, size: number): Float32Array | string {
  if (bytes.length !== resultBytesOf(size))
    return `The result has ${bytes.length} bytes instead of ${resultBytesOf(size)}.`;
  const change = fromBfloat16(bytes);
  return allFinite(change) ? change : 'The result has a number that is not finite.';
}

function decoded<S extends z.ZodType>(bytes: Uint8Array, schema: S, maxBytes: number): z.output<S> {
  try {
    return decodeChecked(bytes, schema, { what: 'a task', maxBytes });
  } catch (error) {
    throw error instanceof MalformedError ? invalid('task', error.message) : error;
  }
}

/** Unlike float16, it has the range of float32, which squared gradients need. */
function toBfloat16(values: Float32Array): Uint8Array {
  const bits = new Uint32Array(values.buffer, values.byteOffset, values.length);
  const halves = new Uint16Array(values.length);
  for (let i = 0; i < bits.length; i++) halves[i] = ((bits[i] as number) + 0x8000) >>> 16;
  return new Uint8Array(halves.buffer);
}

const fromBfloat16 = (halves: Uint8Array): Float32Array =>
  new Float32Array(widenInto(new Uint8Array(2 * halves.length), halves).buffer);
