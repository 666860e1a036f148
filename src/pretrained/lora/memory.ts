import type { Lora } from '../../api/index.ts';
import { elementsOf, FLOAT_BYTES } from '../../graph/index.ts';
import { memoryFor, type SafetensorsEntry } from '../checkpoint/index.ts';
import { costsOfMatrices } from './costs.ts';

/** A micro-batch has more than one sequence only while its activations fit into this. */
export const MICRO_BATCH_BYTES = 192 * 2 ** 20;
/** Weights, gradients, moments, averages and messages: a validator has about this many copies of the parameters. */
const PARAMETER_COPIES = 16;
/** Longer rows of a decoder are truncated, and usual encoders take no more. */
const LONG_ROW_TOKENS = 512;
/** Embedding tables, which get no adapters and are not quantized. */
export const EMBEDDING_TABLE = /embed|wte|wpe/;
/** Holds the default targets of adapters in all families. */
const ATTENTION = /attn|attention/;

type Weight = Pick<SafetensorsEntry, 'name' | 'shape'>;

/** What training needs besides the base, in bytes. @param activationBytes those of the longest row */
export const trainingBytes = (activationBytes: number, parameters: number): number =>
  Math.max(MICRO_BATCH_BYTES, activationBytes) + PARAMETER_COPIES * parameters * FLOAT_BYTES.float32;

/** An upper bound. With `targetModules`, all linear layers count: only the family knows which of them a name means. */
export function adapterParameters(weights: readonly Weight[], lora: Lora | undefined): number {
  const { rank = 0, targetModules } = lora ?? {};
  const isTarget = (name: string): boolean =>
    targetModules === undefined ? ATTENTION.test(name) : !EMBEDDING_TABLE.test(name);
  const sides = weights.flatMap(({ name, shape }) => (shape.length === 2 && isTarget(name) ? shape : []));
  return rank * sides.reduce((sum, side) => sum + side, 0);
}

/**
 * Estimates from the headers of a checkpoint what it adds to the memory of a validator, in bytes. Serving and training each load the
 * base in float32, whatever the type in its files. Without `lora`, `training` is 0.
 */
export function estimateMemory(
  weights: readonly Weight[],
  lora: Lora | undefined,
): { readonly serving: number; readonly training: number } {
  const numbers = weights.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  const serving = memoryFor(FLOAT_BYTES.float32 * numbers) - memoryFor(0);
  if (lora === undefined) return { serving, training: 0 };
  // Tables count too, since most decoders compute their logits with one.
  const matrices = weights.flatMap(({ shape: [rows, columns, more] }) =>
    rows === undefined || columns === undefined || more !== undefined ? [] : [{ rows, columns }],
  );
  const layers = new Set(weights.flatMap(({ name }) => /\.(\d{1,4})\./.exec(name)?.[1] ?? [])).size;
  const activations = costsOfMatrices(matrices, layers).activationBytes(1, LONG_ROW_TOKENS);
  return { serving, training: serving + trainingBytes(activations, adapterParameters(weights, lora)) };
}
