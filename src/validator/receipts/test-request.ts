import { crc32, deflateSync } from 'node:zlib';
import { z } from 'zod';
import type { Random } from '../../lib/base/index.ts';
import { type Cell, featuresIn, type SourceColumn, startsOf, tableSchema } from '../../ml/data/index.ts';
import type { ReceiptVerb } from '../../network/audit/index.ts';

/** Makes the requests with which validators check each other. Pure. */

const WORDS = 'the a of to and in is it that for on with as was not this have from but what when where why how'.split(
  ' ',
);
const IMAGE_SIDE = 8;
const UNKNOWN_CODE = 'other';

const metadataSchema = z.object({
  task: z.string(),
  columns: z.int().default(0),
  schema: tableSchema.optional(),
  modality: z.enum(['text', 'image']).optional(),
});

export interface TestRequestOptions {
  /** Name of the Model. */
  readonly name: string;
  /** The body of the version's metadata. */
  readonly metadata: string;
  /** The unscaled features of a validation row. Without them the input is random, and reveals nothing. */
  readonly features: Float32Array | undefined;
  readonly random: Random;
}

/** A request with one input, as a client would send it. */
export function testRequest({ name, metadata, features, random }: TestRequestOptions): {
  readonly verb: ReceiptVerb;
  readonly body: string;
} {
  const { task, columns, schema, modality } = metadataSchema.parse(JSON.parse(metadata));
  const request = (verb: ReceiptVerb, body: object) => ({ verb, body: JSON.stringify(body) });
  if (modality === undefined) {
    // 0 and 1 are valid for every kind of column, also as token ids.
    const row =
      features?.length === columns ? features : Float32Array.from({ length: columns }, () => Math.round(random()));
    return request('predict', { instances: [cellsOf(row, schema?.columns ?? [])] });
  }
  const text = Array.from({ length: 8 }, () => WORDS[Math.floor(random() * WORDS.length)]).join(' ');
  const b64 = modality === 'image' ? noisePng(random).toString('base64') : undefined;
  if (task === 'generation')
    return request('completions', { model: name, prompt: text, max_tokens: 4, seed: Math.floor(random() * 2 ** 31) });
  if (task === 'embedding')
    return request('embeddings', { model: name, input: b64 === undefined ? text : `data:image/png;base64,${b64}` });
  return request('predict', { instances: [b64 === undefined ? text : { b64 }] });
}

/** The values of a table's row, from its features. */
function cellsOf(features: Float32Array, columns: readonly SourceColumn[]): readonly Cell[] {
  if (featuresIn(columns) !== features.length) return [...features];
  const starts = startsOf(columns);
  return columns.map((column, i) => {
    const { kind, categories, codes, effects, origin = 0 } = column;
    const own = features.subarray(starts[i], starts[i + 1]);
    if (column.empty === 'feature' && own.at(-1) === 1) return '';
    // The features do not say which words the row has.
    if (kind === 'text') return WORDS.join(' ');
    if (codes !== undefined)
      return codes[effects?.[0]?.findIndex((effect) => Math.fround(effect) === own[0]) ?? 0] ?? UNKNOWN_CODE;
    if (categories !== undefined) return categories[Math.max(0, own.indexOf(1))] ?? '';
    const value = (own[0] ?? 0) + origin;
    return kind === 'date'
      ? new Date(Math.round(value) * 1000).toISOString()
      : kind === 'boolean'
        ? value > 0.5
        : value;
  });
}

/** A grey image of random pixels (https://www.w3.org/TR/png-3/). */
function noisePng(random: Random): Buffer {
  const word = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const chunk = (type: string, data: Uint8Array): Buffer => {
    const named = Buffer.concat([Buffer.from(type), data]);
    return Buffer.concat([word(data.length), named, word(crc32(named))]);
  };
  // Each line starts with the number of its filter.
  const lines = Uint8Array.from({ length: IMAGE_SIDE * (IMAGE_SIDE + 1) }, (_, at) =>
    at % (IMAGE_SIDE + 1) === 0 ? 0 : random() * 256,
  );
  return Buffer.concat([
    Buffer.from('89504e470d0a1a0a', 'hex'),
    chunk('IHDR', Buffer.concat([word(IMAGE_SIDE), word(IMAGE_SIDE), Buffer.of(8, 0, 0, 0, 0)])),
    chunk('IDAT', deflateSync(lines)),
    chunk('IEND', Buffer.of()),
  ]);
}
