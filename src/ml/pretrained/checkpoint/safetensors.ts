import { basename } from 'node:path';
import { z } from 'zod';
import { isRecord } from '../../../lib/base/index.ts';
import {
  isBfloat16,
  littleEndian,
  type NamedTensor,
  narrowedPieces,
  storedBytesOf,
  type TypedShape,
  type TypedStream,
} from '../../../lib/codec/index.ts';
import type { SizedStream } from '../../../lib/disk/index.ts';
import { openStoredFile } from '../../../lib/disk/index.ts';
import { elementsOf } from '../../graph/index.ts';
import { malformed } from '../errors.ts';

/** The format: the length of the header in 8 bytes, the header in JSON, and the tensors without gaps. */
const LENGTH_BYTES = 8;
/** Headers of models with thousands of tensors have less than 1 MiB. */
const MAX_HEADER_BYTES = 16 * 1024 * 1024;

const DTYPE_BYTES = {
  ...{ F64: 8, F32: 4, F16: 2, BF16: 2, F8_E4M3: 1, F8_E5M2: 1 },
  ...{ I64: 8, I32: 4, I16: 2, I8: 1, U64: 8, U32: 4, U16: 2, U8: 1, BOOL: 1 },
} as const;

const count = z.int().min(0);
const entry = z.object({
  dtype: z.enum(Object.keys(DTYPE_BYTES) as (keyof typeof DTYPE_BYTES)[]),
  shape: z.array(count).max(8),
  data_offsets: z.tuple([count, count]),
});

export interface SafetensorsEntry {
  readonly name: string;
  readonly dtype: keyof typeof DTYPE_BYTES;
  readonly shape: readonly number[];
  /** Position in the file. */
  readonly offset: number;
  readonly bytes: number;
}

/**
 * Lists the tensors of an untrusted file, in the order of the file. They cover all of it after the header.
 * @throws PretrainedError
 */
export async function readSafetensorsHeader(file: string): Promise<readonly SafetensorsEntry[]> {
  using opened = openStoredFile(file);
  return await parseSafetensorsHeader(basename(file), opened.bytes, async (from, length) => {
    const bytes = Buffer.alloc(length);
    opened.read(from, bytes);
    return bytes;
  });
}

/** As {@link readSafetensorsHeader}, for a file that is elsewhere. @param read gives zeros beyond the end of the file */
export async function parseSafetensorsHeader(
  file: string,
  size: number,
  read: (from: number, length: number) => Promise<Buffer>,
): Promise<readonly SafetensorsEntry[]> {
  const fail = (problem: string): Error => malformed(`${file} is not a valid safetensors file: ${problem}`);
  const prefix = await read(0, LENGTH_BYTES);
  const length = Number(prefix.readBigUInt64LE());
  if (length > Math.min(MAX_HEADER_BYTES, size - LENGTH_BYTES))
    throw fail(`it has ${size} bytes, and claims a header of ${length}`);
  const buffer = await read(LENGTH_BYTES, length);
  const header = parseObject(buffer.toString());
  if (header === undefined) throw fail('its header is not a JSON object');
  const start = LENGTH_BYTES + length;
  const entries = Object.entries(header).flatMap(([name, value]) => {
    if (name === '__metadata__') return [];
    const shown = JSON.stringify(name.slice(0, 80));
    const { data } = entry.safeParse(value);
    if (data === undefined) throw fail(`tensor ${shown} has no valid dtype, shape and data_offsets`);
    const { dtype, shape } = data;
    const [from, to] = data.data_offsets;
    if (to - from !== elementsOf(shape) * DTYPE_BYTES[dtype])
      throw fail(`tensor ${shown} has ${to - from} bytes, which do not fit its shape`);
    return [{ name, dtype, shape, offset: start + from, bytes: to - from }];
  });
  entries.sort((a, b) => a.offset - b.offset || a.bytes - b.bytes);
  let end = start;
  for (const { offset, bytes } of entries) {
    if (offset !== end) throw fail('its tensors overlap, or have gaps between them');
    end += bytes;
  }
  if (end !== size) throw fail(`it has ${size} bytes, but its header describes ${end}`);
  return entries;
}

/** The bytes of a file that PyTorch loads. */
export function encodeSafetensors(
  tensors: readonly NamedTensor[],
  metadata: Readonly<Record<string, string>> = {},
): Uint8Array {
  return Buffer.concat([headerOf(tensors, metadata), ...tensors.map(({ data }) => littleEndian(data))]);
}

/** The same as a stream, which can be read as often as that of the tensors. */
export function streamSafetensors(
  { shapes, pieces }: TypedStream,
  metadata: Readonly<Record<string, string>> = {},
): SizedStream {
  const header = headerOf(shapes, metadata);
  return {
    bytes: shapes.reduce((bytes, tensor) => bytes + storedBytesOf(tensor), header.length),
    async *[Symbol.asyncIterator]() {
      yield header;
      yield* narrowedPieces({ shapes, pieces });
    },
  };
}

function headerOf(shapes: readonly TypedShape[], metadata: Readonly<Record<string, string>>): Uint8Array {
  let end = 0;
  const entries = shapes.map((tensor) => {
    const from = end;
    end += storedBytesOf(tensor);
    const dtype = isBfloat16(tensor) ? 'BF16' : 'F32';
    return [tensor.name, { dtype, shape: tensor.shape, data_offsets: [from, end] }] as const;
  });
  const json = Buffer.from(
    JSON.stringify({ __metadata__: { format: 'pt', ...metadata }, ...Object.fromEntries(entries) }),
  );
  // Spaces align the tensors.
  const header = Buffer.alloc(LENGTH_BYTES + Math.ceil(json.length / 8) * 8, ' ');
  header.writeBigUInt64LE(BigInt(header.length - LENGTH_BYTES));
  json.copy(header, LENGTH_BYTES);
  return header;
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return isRecord(value) ? value : undefined;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
