/** Reads the version in a folder of `murmur pull`, for `architecture.from`; see docs/adr/0040. */
import { z } from 'zod';
import {
  bytesOfShapes,
  elementsOf,
  fromLittleEndian,
  MalformedError,
  type TensorStream,
  tensorsIn,
} from '../../../lib/codec/index.ts';
import {
  chunkLength,
  decodeManifest,
  type GetChunk,
  type Manifest,
  manifestCid,
  streamOfVersion,
  WrongBytesError,
} from '../../../network/chunks/index.ts';
import { DataError, ModelError, safe } from '../../data/index.ts';
import type { CodeVersion, PulledModel } from '../types.ts';
import { descriptionOf, type ModelDescription } from './description.ts';
import { sha256OfJson } from './spec-digest.ts';

/** The manifest, which describes the model and lists the chunks. The version's CID has its sha2-256. */
export const MANIFEST_FILE = 'manifest.cbor';
const MAX_FILE_BYTES = 4 * 1024 * 1024;

type ReadFile = (file: string, maxBytes: number) => Promise<Uint8Array>;

/** The files with the weights of a version, and the size of each but the last. They are cut at chunk boundaries. */
export function weightFilesOf(manifest: Manifest): { readonly names: readonly string[]; readonly bytes: number } {
  const bytes = Math.floor(MAX_FILE_BYTES / manifest.chunkBytes) * manifest.chunkBytes;
  const count = Math.max(1, Math.ceil(manifest.bytes / bytes));
  return { names: Array.from({ length: count }, (_, i) => `group1-shard${i + 1}of${count}.bin`), bytes };
}

/**
 * The version of a manifest. Each chunk is checked against its CID.
 * @param read loads a file from the folder of the manifest
 * @param maxWeights the most that the Model can have
 * @throws DataError, ModelError
 */
export async function pulledByManifest(block: Uint8Array, read: ReadFile, maxWeights: number): Promise<PulledModel> {
  const { stream, ...version } = openVersion(block, read, restorable, maxWeights);
  return { ...version, tensors: await tensorsIn(stream) };
}

/** The same for a Model with `code`, whose files are read later. @throws ModelError */
export function codeByManifest(block: Uint8Array, read: ReadFile): CodeVersion {
  const { stream, description } = openVersion(block, read, (given) => {
    const { data } = codeDescription.safeParse(given);
    if (data !== undefined) return data.code;
    throw new ModelError(
      'architecture.from names a version that no code has trained. Create a new Model without code.',
    );
  });
  return { stream, frozen: description.frozen };
}

const codeDescription = z.object({ code: z.object({ frozen: z.string().optional() }) });

/** @param describe checks the description, before any weights are read */
function openVersion<Description>(
  block: Uint8Array,
  read: ReadFile,
  describe: (given: Readonly<Record<string, unknown>>) => Description,
  maxWeights = Number.POSITIVE_INFINITY,
): Pick<PulledModel, 'version' | 'base'> & { readonly description: Description; readonly stream: TensorStream } {
  try {
    const manifest = decodeManifest(block);
    if (manifest.v === 1) {
      throw new ModelError(
        `The ${MANIFEST_FILE} of architecture.from has the format of release 0.2.0, which does not describe the model. Create a new ` +
          'Model with the model.json beside it.',
      );
    }
    const description = describe(manifest.description);
    if (bytesOfShapes(manifest.tensors) > maxWeights * Float32Array.BYTES_PER_ELEMENT)
      throw new MalformedError('a version', `it has more than ${maxWeights} weights`);
    const stream = streamOfFiles(manifest, read);
    return { version: manifestCid(block).toString(), description, stream, base: manifest.base?.toString() };
  } catch (error) {
    throw unreadable(error);
  }
}

/** The chunks in the files with the weights, unchecked. Only the last file stays in memory, so ask in their order. */
export function chunksOfFiles(manifest: Manifest, read: ReadFile): GetChunk {
  const { names, bytes } = weightFilesOf(manifest);
  let last: { readonly name: string; readonly content: Promise<Uint8Array> } | undefined;
  return async (_, index) => {
    const at = index * manifest.chunkBytes;
    const name = names[Math.floor(at / bytes)] as string;
    if (last?.name !== name) last = { name, content: read(name, bytes) };
    return (await last.content).subarray(at % bytes, (at % bytes) + chunkLength(manifest, index));
  };
}

function streamOfFiles(manifest: Manifest, read: ReadFile): TensorStream {
  const { shapes, pieces } = streamOfVersion(manifest, chunksOfFiles(manifest, read));
  async function* checked(): AsyncIterable<Uint8Array> {
    try {
      yield* pieces();
    } catch (error) {
      if (!(error instanceof WrongBytesError)) throw error;
      throw new DataError(
        'DataDigestMismatch',
        safe`The files group1-*.bin of architecture.from are not those that its ${MANIFEST_FILE} lists. Copy the pulled folder again.`,
      );
    }
  }
  return { shapes, pieces: checked };
}

/** The field `murmuration` of a pulled model.json. TensorFlow.js ignores it, and leaves it out when it saves the model again. */
export const pulledField = (version: string, description: ModelDescription, topology: unknown): object => ({
  murmuration: { version, description, topologySha256: sha256OfJson(topology) },
});

const weightGroup = z.object({
  weights: z.array(z.object({ name: z.string().max(256), shape: z.array(z.int().min(0)).max(8) })),
});
const pulledJson = z.object({
  murmuration: z.object({ version: z.string().max(128), description: z.looseObject({}), topologySha256: z.string() }),
  modelTopology: z.looseObject({}),
  weightsManifest: z.tuple([weightGroup], weightGroup),
});

/** The version in a model.json; undefined unless it has the {@link pulledField}, and its layers were not edited. @throws ModelError */
export function pulledByJson(json: unknown, weights: Uint8Array): PulledModel | undefined {
  const { data } = pulledJson.safeParse(json);
  if (data === undefined || data.murmuration.topologySha256 !== sha256OfJson(data.modelTopology)) return undefined;
  const values = floatsIn(weights);
  let end = 0;
  const tensors = data.weightsManifest[0].weights.map(({ name, shape }) => {
    const start = end;
    end += elementsOf(shape);
    return { name, shape, data: values.subarray(start, end) };
  });
  try {
    return { version: data.murmuration.version, description: restorable(data.murmuration.description), tensors };
  } catch (error) {
    throw unreadable(error);
  }
}

const floatsIn = (bytes: Uint8Array): Float32Array =>
  fromLittleEndian(new Uint8Array(bytes.subarray(0, bytes.length - (bytes.length % 4))).buffer);

function restorable(given: Readonly<Record<string, unknown>>): ModelDescription {
  if (given.code !== undefined)
    throw new ModelError('architecture.from names a version that code has trained. Create a new Model with that code.');
  const description = given.task === undefined ? undefined : descriptionOf({ v: 2, description: given });
  if (description === undefined)
    throw new ModelError(
      'architecture.from names a pretrained model. Name its folder in architecture.pretrained.claim.',
    );
  return description;
}

const unreadable = (error: unknown): unknown =>
  error instanceof MalformedError
    ? new ModelError(
        `The version of architecture.from cannot be read (${error.message}). Use the release that pulled it, or a later one.`,
        { cause: error },
      )
    : error;
