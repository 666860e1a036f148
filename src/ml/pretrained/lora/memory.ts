import type { Lora } from '../../../api/index.ts';
import { type Executor, FLOAT_BYTES } from '../../graph/index.ts';
import type { SafetensorsEntry } from '../checkpoint/index.ts';
import { type Costs, costsOfMatrices, LAYER_NUMBER } from './costs.ts';

/** A micro-batch has more than one sequence only while its activations fit into this. */
export const MICRO_BATCH_BYTES = 192 * 2 ** 20;
/** Weights, gradients, moments, averages and messages: a validator has about this many copies of the parameters. */
const PARAMETER_COPIES = 16;
/** By default, longer rows of a decoder are truncated, and usual encoders take no more. */
const LONG_ROW_TOKENS = 512;
export const longestRowOf = ({ maxLength = LONG_ROW_TOKENS }: Lora): number => maxLength;
/** Most rows are often this short, and should not become slow because of a few long ones. */
const SHORT_ROW_TOKENS = 128;
/** Without a memory limit, several validators may share a machine. */
const MAX_KEPT_BYTES = 3 * 2 ** 30;
const MAX_KEPT_WASM_BYTES = 2 ** 30;
/** Embedding tables, which get no adapters and are not quantized. */
export const EMBEDDING_TABLE = /embed|wte|wpe/;
/** Holds the default targets of adapters in all families. */
const ATTENTION = /attn|attention/;

type Weight = Pick<SafetensorsEntry, 'name' | 'shape'>;

export const parameterBytes = (parameters: number): number => PARAMETER_COPIES * parameters * FLOAT_BYTES.float32;

export interface ActivationPlan {
  /** Rows up to this length keep their activations, which is faster. Longer ones recompute them. */
  readonly keptTokens: number;
  /** For both kinds of rows, since a graph does not return the memory that it has once used. */
  readonly bytes: number;
}

interface Room {
  /** What the memory limit leaves. Default: plenty. */
  readonly freeBytes?: number;
  readonly executor?: Pick<Executor, 'name' | 'isExact'>;
}

/** @param longest the tokens of the longest row */
export function planActivations(costs: Costs, longest: number, room: Room = {}): ActivationPlan {
  const { freeBytes = Number.POSITIVE_INFINITY, executor } = room;
  const keeping = (tokens: number): ActivationPlan => {
    const keptTokens = Math.min(tokens, longest);
    const bytes = costs.activationBytes(1, keptTokens) + (keptTokens < longest ? costs.recomputedBytes(longest) : 0);
    return { keptTokens, bytes: Math.max(MICRO_BATCH_BYTES, bytes) };
  };
  // An auditor must run the same graph, whatever its memory and its release.
  if (executor?.isExact) return keeping(LONG_ROW_TOKENS);
  // The other half is for serving.
  const spare = Math.min(freeBytes / 2, executor?.name === 'wasm' ? MAX_KEPT_WASM_BYTES : MAX_KEPT_BYTES);
  const least = keeping(0);
  return (
    [keeping(longest), keeping(SHORT_ROW_TOKENS)].find(({ bytes }) => bytes <= Math.max(spare, least.bytes)) ?? least
  );
}

/** An upper bound. With `targetModules`, all linear layers count: only the family knows which of them a name means. */
export function adapterParameters(weights: readonly Weight[], lora: Lora | undefined): number {
  const { rank = 0, targetModules } = lora ?? {};
  const isTarget = (name: string): boolean =>
    targetModules === undefined ? ATTENTION.test(name) : !EMBEDDING_TABLE.test(name);
  const sides = weights.flatMap(({ name, shape }) => (shape.length === 2 && isTarget(name) ? shape : []));
  return rank * sides.reduce((sum, side) => sum + side, 0);
}

/** What training needs besides the base, in bytes, if a row is as long as the spec allows. With `freeBytes: 0`, the least that it needs. */
export function trainingMemory(weights: readonly Weight[], lora: Lora, room: Room = {}): number {
  // Tables count too, since most decoders compute their logits with one.
  const matrices = weights.flatMap(({ name, shape: [rows, columns, more] }) =>
    rows === undefined || columns === undefined || more !== undefined ? [] : [{ name, rows, columns }],
  );
  const layers = new Set(weights.flatMap(({ name }) => LAYER_NUMBER.exec(name)?.[1] ?? [])).size;
  const { bytes } = planActivations(costsOfMatrices(matrices, layers), longestRowOf(lora), room);
  return bytes + parameterBytes(adapterParameters(weights, lora));
}
