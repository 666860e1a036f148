/** Opens the kinds of files that outlast a release. record-files.ts writes them with these functions, and the tests read them. */
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { pino } from 'pino';
import type { PretrainedPin } from '../../../src/api/index.ts';
import { systemClock } from '../../../src/lib/base/index.ts';
import { readIfThere, realDisk } from '../../../src/lib/disk/index.ts';
import type { Bucket } from '../../../src/ml/downloads/index.ts';
import { asFloat32, asHadamardInt8, asInt4, asInt8 } from '../../../src/ml/graph/onnxruntime/converted-weights.ts';
import { WeightCache } from '../../../src/ml/graph/onnxruntime/weight-cache.ts';
import type { StoredTensor } from '../../../src/ml/graph/stored-tensor.ts';
import { ChunkStore } from '../../../src/network/chunks/index.ts';
import { Retention } from '../../../src/validator/uploads/retention.ts';
import { UploadStore } from '../../../src/validator/uploads/upload-store.ts';
import { Volume } from '../../../src/validator/volume/volume.ts';
import { type BaseOptions, openBase } from '../../../src/worker/base-cache.ts';

export const { signal } = new AbortController();

/** It is relative to the project's folder, because the name of a converted file is a hash of the path of its source. */
export const filesOf = (release: string): string => `test/unit/releases/recorded/${release}/files`;

/** The folder `uploads` of a validator's volume. */
export async function openUploads(folder: string) {
  const blocks = await ChunkStore.open(folder, { cacheBytes: 0 });
  await blocks.verified;
  const volume = await Volume.open(folder, realDisk, { usedBytes: 0, linkedBytes: 0, allocatedBytes: 0, maxBytes: 0 });
  const log = pino({ level: 'silent' });
  const retention = await Retention.open(join(folder, 'whole'), { disk: realDisk, monotonic: () => 0 }, log);
  const store = new UploadStore({ blocks, volume, retention });
  return { store, retention, [Symbol.asyncDispose]: () => blocks.close() };
}

/** A bucket whose objects are the files of a folder. */
export const bucketIn = (folder: string): Pick<Bucket, 'get' | 'put'> => ({
  async get(key) {
    const bytes = await readIfThere(realDisk, join(folder, key));
    return bytes && Readable.from([bytes]);
  },
  async put(key, bytes) {
    await mkdir(dirname(join(folder, key)), { recursive: true });
    await writeFile(join(folder, key), bytes);
  },
});

/** The matrix that is converted. It is square, so that it can be read as a transposed one too. */
export const matrixOf = (release: string): StoredTensor => ({
  name: 'weight',
  dtype: 'bfloat16',
  shape: [64, 64],
  file: `${filesOf(release)}/converted/source.bin`,
  offset: 0,
});

/** Each returns the path of a converted copy, which it writes unless the cache has it. */
export const CONVERSIONS: Readonly<Record<string, (matrix: StoredTensor, cache: string) => Promise<string>>> = {
  float32: async (matrix, cache) => (await asFloat32(matrix, new WeightCache({ cache }))).file,
  int8: (matrix, cache) => asInt8(matrix, new WeightCache({ cache }), false, 32),
  'int8-transposed': (matrix, cache) => asInt8(matrix, new WeightCache({ cache }), true, 32),
  'int8-hadamard': (matrix, cache) => asHadamardInt8(matrix, new WeightCache({ cache }), false, 64),
  int4: (matrix, cache) => asInt4(matrix, new WeightCache({ cache }), false, 32),
};

/** Opens a base in a worker's cache, and returns the folder of its files. */
export async function openCachedBase(
  folder: string,
  { cid, pin }: { readonly cid: string; readonly pin: PretrainedPin },
  fetch: BaseOptions['fetch'],
): Promise<string> {
  const { base, release } = await openBase({
    folder,
    cid,
    pin,
    fetch,
    pretrained: undefined,
    maxBytes: 2 ** 30,
    clock: systemClock,
    disk: realDisk,
    onProgress: () => undefined,
    signal,
  });
  await release();
  return base.folder;
}

/** Bytes, times and amounts as text, so that what a parser returns can be compared with a JSON file. */
export function plain(value: unknown): unknown {
  const text = JSON.stringify(value, (_, one) => {
    if (one instanceof Uint8Array) return Buffer.from(one).toString('hex');
    return typeof one === 'bigint' ? `${one}n` : one;
  });
  return JSON.parse(text);
}
