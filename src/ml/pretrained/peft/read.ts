/** Reads the matrices of an adapter that peft has saved. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { MAX_LORA_RANK, type PinnedFile } from '../../../api/index.ts';
import { allFinite } from '../../../lib/codec/index.ts';
import { toFloat32 } from '../../graph/index.ts';
import { FLOAT_TYPES } from '../checkpoint/checkpoint.ts';
import { parseSafetensorsHeader, type SafetensorsEntry } from '../checkpoint/index.ts';
import { malformed } from '../errors.ts';
import { digestMismatch, hasDigest, hashFor } from '../hub/digest.ts';
import { ADAPTER_CONFIG, ADAPTER_WEIGHTS, parseAdapterConfig, scaleOf, unsupportedAdapter } from './config.ts';

/** The change of one linear layer. A is [rank, inputs], and B is [outputs, rank]. */
interface Pair<Matrix> {
  readonly module: string;
  readonly rank: number;
  readonly inputs: number;
  readonly outputs: number;
  readonly a: Matrix;
  readonly b: Matrix;
}
export type AdaptedModule = Pair<Float32Array> & { readonly scale: number };

const MATRIX = /^(?:base_model\.model\.)?((?:\w{1,64}\.){0,11}\w{1,64})\.lora_([AB])\.weight$/;
/** The head of an encoder. Its embeddings do not depend on it. */
const HEAD = /(^|\.)(pooler|classifier|pre_classifier|head)\./;

/** Finds the matrices of each module in a header. @throws PretrainedError */
export function pairsOf(entries: readonly SafetensorsEntry[]): readonly Pair<SafetensorsEntry>[] {
  const modules = new Map<string, Partial<Record<string, SafetensorsEntry>>>();
  for (const entry of entries.filter(({ name }) => !HEAD.test(name))) {
    const [, module, side = ''] = MATRIX.exec(entry.name) ?? [];
    if (module === undefined || module === 'lm_head' || entry.shape.length !== 2 || !(entry.dtype in FLOAT_TYPES))
      throw unsupportedAdapter(`the tensor ${JSON.stringify(entry.name.slice(0, 120))}`);
    modules.set(module, { ...modules.get(module), [side]: entry });
  }
  if (modules.size === 0) throw malformed(`${ADAPTER_WEIGHTS} has no matrices`);
  return [...modules].map(([module, { A: a, B: b }]) => {
    const [rank = 0, inputs = 0] = a?.shape ?? [];
    if (a === undefined || b === undefined || rank === 0 || b.shape[1] !== rank)
      throw malformed(`The adapter has no lora_A and lora_B of one rank for ${module}`);
    if (rank > MAX_LORA_RANK) throw unsupportedAdapter(`a rank above ${MAX_LORA_RANK}`);
    return { module, rank, inputs, outputs: b.shape[0] ?? 0, a, b };
  });
}

export interface AdapterFolder {
  readonly folder: string;
  /** If they are given, the bytes that were read are checked against them. */
  readonly files?: readonly PinnedFile[];
}

/** @throws PretrainedError, or the disk's error */
export async function readAdapter({ folder, files }: AdapterFolder): Promise<readonly AdaptedModule[]> {
  const read = async (path: string): Promise<Buffer> => {
    const bytes = await readFile(join(folder, path));
    if (files?.some((file) => file.path === path && hasDigest(hashFor(file).update(bytes), file)) === false)
      throw digestMismatch(path, 'the adapter');
    return bytes;
  };
  const config = parseAdapterConfig(await read(ADAPTER_CONFIG));
  const file = await read(ADAPTER_WEIGHTS);
  const entries = await parseSafetensorsHeader(ADAPTER_WEIGHTS, file.length, async (from, length) =>
    Buffer.concat([file.subarray(from, from + length)], length),
  );
  return pairsOf(entries).map(({ a, b, ...pair }) => ({
    ...{ ...pair, a: floatsOf(file, a), b: floatsOf(file, b) },
    scale: scaleOf(config, pair.module, pair.rank),
  }));
}

function floatsOf(file: Uint8Array, { name, dtype, offset, bytes }: SafetensorsEntry): Float32Array {
  const floats = toFloat32(new Uint8Array(file.subarray(offset, offset + bytes)), FLOAT_TYPES[dtype] ?? 'float32');
  if (!allFinite(floats)) throw malformed(`The tensor ${name} of the adapter has numbers that are not finite`);
  return floats;
}
