import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Lora } from '../../../../src/api/index.ts';
import {
  type EncoderInput,
  type LoadModelOptions,
  loadEncoder,
  openCheckpoint,
  openEncoder,
} from '../../../../src/ml/pretrained/index.ts';

type Rows = readonly (readonly number[])[];

/** What record-encoders.py has written for a model. */
export interface EncoderRecord {
  /** The repository of a real model. */
  readonly hub?: string;
  readonly texts?: readonly string[];
  /** PNG files in base64. */
  readonly images?: readonly string[];
  readonly embeddings: Rows;
  readonly logits?: Rows;
  /** As the CrossEncoder of sentence-transformers computes them. */
  readonly paired?: { readonly pairs: readonly (readonly [string, string])[]; readonly logits: Rows };
  /** By pooling mode, not normalized. */
  readonly pooled?: Readonly<Record<string, Rows>>;
  /** With peft. Element i of the tensor n is sin(i + n) / 4. */
  readonly adapted?: { readonly lora: Lora; readonly tensors: readonly string[]; readonly embeddings: Rows };
}

export const readEncoderRecord = (file: string): EncoderRecord => JSON.parse(readFileSync(file, 'utf8'));
export const tinyFolder = (name: string): string => join(import.meta.dirname, 'models', name);
export const tinyRecord = (name: string): EncoderRecord =>
  readEncoderRecord(join(import.meta.dirname, 'recorded', `${name}.json`));

export const inputsOf = ({ texts, images = [] }: EncoderRecord): readonly EncoderInput[] =>
  texts ?? images.map((image) => Buffer.from(image, 'base64'));

/** NaN if the lengths differ, so that every comparison fails. */
export function largestDifference(actual: Float32Array, expected: Rows): number {
  const flat = expected.flat();
  if (flat.length !== actual.length) return Number.NaN;
  return flat.reduce((max, value, at) => Math.max(max, Math.abs(value - actual[at]!)), 0);
}

/** The largest difference between the model in a folder and its record, in embeddings and logits. */
export async function differenceFromRecord(
  folder: string,
  record: EncoderRecord,
  options: LoadModelOptions,
): Promise<number> {
  const model = await openEncoder(await openCheckpoint(folder));
  const inputs = await Promise.all(inputsOf(record).map((input) => model.prepare(input)));
  let largest = 0;
  for (const output of ['embeddings', 'logits'] as const) {
    const expected = record[output];
    if (expected === undefined) continue;
    const encoder = await loadEncoder(model, { ...options, output });
    try {
      largest = Math.max(largest, largestDifference(encoder.run(inputs), expected));
      if (output === 'logits' && record.paired !== undefined) {
        const pairs = await Promise.all(record.paired.pairs.map((pair) => model.prepare(pair)));
        largest = Math.max(largest, largestDifference(encoder.run(pairs), record.paired.logits));
      }
    } finally {
      encoder.dispose();
    }
  }
  return largest;
}
