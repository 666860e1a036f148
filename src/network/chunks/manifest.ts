import type { CID } from 'multiformats/cid';
import { z } from 'zod';
import { bytesUpTo, decodeChecked, elementsOf, encode } from '../../lib/codec/index.ts';
import { cidOf, cidSchema, DAG_CBOR, RAW } from './cid.ts';
import { merkleRoot } from './merkle.ts';

/** Largest manifest block, bytes. {@link MAX_CHUNKS} chunks take about 2.7 MiB, the description of a model the rest. */
export const MAX_MANIFEST_BYTES = 4 * 1024 * 1024;
/** Maximum number of chunks of a version: 8 GiB in chunks of 128 KiB. Its buffer map has 8 KiB, which fits into a gossip message. */
export const MAX_CHUNKS = 65_536;
/** Maximum number of tensors of a version. */
export const MAX_TENSORS = 4_096;
export const MIN_CHUNK_BYTES = 1_024;
export const MAX_CHUNK_BYTES = 1_024 * 1_024;
/** Only pretrained models above 31 GiB have chunks above {@link MAX_CHUNK_BYTES}. */
export const MAX_BASE_CHUNK_BYTES = 8 * MAX_CHUNK_BYTES;
/** 128 KiB: smaller chunks cost more CPU per byte, with larger ones peers wait longer before they can pass on the first chunk. */
export const DEFAULT_CHUNK_BYTES = 128 * 1024;

/** `model` and `network` in the manifest of a base, which belongs to no single Model. */
export const BASE_OWNER = 'pretrained';

const count = z.number().int().nonnegative();

/** The newest format of manifests that this release can read. */
export const MANIFEST_FORMAT = 2;

/** Bytes per element of the types that a tensor can have. Files, such as a tokenizer, are tensors of `uint8`. */
const DTYPE_BYTES = { float32: 4, float16: 2, bfloat16: 2, int64: 8, int32: 4, int8: 1, uint8: 1 } as const;
type DType = keyof typeof DTYPE_BYTES;

/** One tensor of a version. Its position in the byte stream follows from the lengths of the tensors before it. */
const tensorsOf = (dtypes: readonly [DType, ...DType[]]) =>
  z
    .array(
      z
        .strictObject({
          name: z.string().min(1).max(256),
          shape: z.array(count).max(8).readonly(),
          dtype: z.enum(dtypes),
          /** Length in the byte stream of the version. */
          bytes: count,
        })
        .readonly(),
    )
    .max(MAX_TENSORS)
    .readonly();

const sha256 = z.string().regex(/^[0-9a-f]{64}$/);

const common = {
  /** uid of the Model object. */
  model: z.string().min(1).max(128),
  network: z.string().min(1).max(128),
  /** The height that the version was proposed for: the age of the model at that time. */
  age: count,
  chunkBytes: z.number().int().min(MIN_CHUNK_BYTES).max(MAX_BASE_CHUNK_BYTES).multipleOf(4),
  /** Length of the byte stream: all tensors, little-endian, one after another. */
  bytes: count,
  chunks: z.array(cidSchema).max(MAX_CHUNKS).readonly(),
  /** The newest certified version when this one was proposed, if any. */
  parent: cidSchema.optional(),
} as const;

const bestSchema = z.object({ cid: cidSchema, age: count, updates: count, validationLoss: z.number() }).readonly();

/** The best version of a model: the one with the lowest loss on the validation rows. */
export type BestVersion = z.infer<typeof bestSchema>;

/** What format 2 adds besides the Merkle root. */
const provenanceShape = {
  /** Number of training updates in the weights. It is below `age` if earlier weights were better. */
  updates: count,
  /** Task, architecture, schema and scaling: a ModelDescription of the module `learning`. */
  description: z.record(z.string(), z.unknown()),
  /** SHA-256 of the parts of the spec that define training, of the shared data, and of the parts that define the validation loss. */
  sha256: z.object({ spec: sha256, data: sha256, validation: sha256 }).readonly(),
  /** Which shared rows the weights were never trained on: a HeldOutHistory of the module `api`. Absent up to release 0.3.0. */
  heldOut: z.record(z.string(), z.unknown()).optional(),
  /** With `learning.epochs`: an EpochsStart of the module `api`. Absent if they count from the first step, and up to release 0.4.0. */
  epochsFrom: z.object({ age: count, rows: count }).readonly().optional(),
  /** How often training had gone back behind convicted workers. Absent: never. */
  rollbacks: count.optional(),
  /** With `learning.commonRounds`: the signed decision that names these weights, a Claim of the module `validator`. */
  commonRound: z.record(z.string(), z.unknown()).optional(),
  /** A frozen model that the tensors are added to. */
  base: cidSchema.optional(),
  /** Loss on the validation rows. Present if this version is the best so far. */
  validationLoss: z.number().optional(),
  /** Present if an earlier version is the best. */
  best: bestSchema.optional(),
} as const;

/** What a manifest says about the meaning and the origin of its weights. */
export type Provenance = Readonly<z.infer<z.ZodObject<typeof provenanceShape>>>;

const manifestSchema = z
  .discriminatedUnion('v', [
    z.strictObject({ v: z.literal(1), ...common, tensors: tensorsOf(['float32']) }),
    // Not strict, so that later releases can add fields that only they need.
    z.object({
      v: z.literal(2),
      ...common,
      ...provenanceShape,
      tensors: tensorsOf(Object.keys(DTYPE_BYTES) as [DType, ...DType[]]),
      /** See merkle.ts. */
      merkleRoot: bytesUpTo(32),
    }),
  ])
  .superRefine((manifest, context) => {
    const fail = (path: string, message: string): void => context.addIssue({ code: 'custom', path: [path], message });
    let total = 0;
    for (const tensor of manifest.tensors) {
      if (tensor.bytes !== DTYPE_BYTES[tensor.dtype] * elementsOf(tensor.shape))
        fail(
          'tensors',
          `${tensor.name} has ${tensor.bytes} bytes, which do not fit the shape [${tensor.shape.join(', ')}]`,
        );
      total += tensor.bytes;
    }
    if (new Set(manifest.tensors.map((tensor) => tensor.name)).size !== manifest.tensors.length)
      fail('tensors', 'two tensors have the same name');
    if (total !== manifest.bytes) fail('bytes', `is ${manifest.bytes}, but the tensors add up to ${total}`);
    if (manifest.chunks.length !== Math.ceil(manifest.bytes / manifest.chunkBytes))
      fail('chunks', `${manifest.chunks.length} chunks do not match ${manifest.bytes} bytes`);
    if (manifest.chunks.some((cid) => cid.code !== RAW)) fail('chunks', 'a chunk is not a raw block');
    if (manifest.chunkBytes > MAX_CHUNK_BYTES && manifest.model !== BASE_OWNER)
      fail('chunkBytes', `is above ${MAX_CHUNK_BYTES}`);
    if (manifest.v === 1) return;
    const { age, updates, best, validationLoss, chunks } = manifest;
    if (updates > age) fail('updates', 'is above age');
    if (best !== undefined && (best.age >= age || best.updates > best.age || validationLoss !== undefined))
      fail('best', 'must be an earlier version, and only if this one is not the best');
    if (Buffer.compare(manifest.merkleRoot, merkleRoot(chunks)) !== 0) fail('merkleRoot', 'is not that of the chunks');
  })
  .readonly();

/** Lists the tensors and chunks of a version. Format 2 also says what they mean. Its CID names the version. */
export type Manifest = z.infer<typeof manifestSchema>;

/** The best version according to a manifest: that version itself or an earlier one; undefined if versions are not compared. */
export function bestVersionOf(cid: CID, manifest: Manifest): BestVersion | undefined {
  if (manifest.v === 1) return undefined;
  const { age, updates, validationLoss, best } = manifest;
  const named = validationLoss === undefined ? best : { cid, age, updates, validationLoss };
  return named && { ...named, updates: roundAgesOf(manifest.commonRound)?.best.age ?? named.updates };
}

/** Number of training updates in the weights of a version. */
export function updatesOf(manifest: Manifest): number {
  if (manifest.v === 1) return manifest.age;
  const ages = roundAgesOf(manifest.commonRound);
  return (manifest.validationLoss === undefined ? ages?.due : ages?.best)?.age ?? manifest.updates;
}

const aged = z.object({ age: count });
const roundAgesSchema = z.object({ state: z.object({ best: aged, due: aged }) });

/**
 * The true ages of the best and of the newest weights, from the signed decision in `commonRound`. Common rounds go on during a vote, so
 * version 5 can get the weights of round 6. Its field `updates` then still says 5, since earlier releases refuse a manifest whose `updates`
 * are above its age. Its decision says 6.
 */
const roundAgesOf = (claim: Provenance['commonRound']) => claim && roundAgesSchema.safeParse(claim).data?.state;

/** Encodes a manifest as a block. Throws MalformedError when the manifest is not valid. */
export function encodeManifest(manifest: Manifest): Uint8Array {
  const block = encode(manifest);
  decodeManifest(block);
  return block;
}

/** Decodes a manifest from an untrusted source. Checks all limits and sums. Throws MalformedError. */
export function decodeManifest(block: Uint8Array): Manifest {
  return decodeChecked(block, manifestSchema, { what: 'a manifest', maxBytes: MAX_MANIFEST_BYTES });
}

/** The CID of a manifest block, which names the version. */
export function manifestCid(block: Uint8Array): CID {
  return cidOf(block, DAG_CBOR);
}

/** Length of a chunk in bytes. All chunks have `chunkBytes`, except the last one, which may be shorter. */
export function chunkLength(manifest: Manifest, index: number): number {
  return Math.max(0, Math.min(manifest.chunkBytes, manifest.bytes - index * manifest.chunkBytes));
}

/**
 * The chunks `[from, to)` of shard `index` of `of`. Shards are contiguous and in order, cover all chunks, and differ by one chunk at most.
 * @param layerStarts the first chunk of each layer, ascending. Shards are then cut at those nearest to equal parts, and each has at least one
 * layer. They are ignored if there are fewer layers than shards.
 * @param layers of a stage, whose shard has exactly these. The first shard also has all before them, and the last one all after them
 */
export function shardRange(
  chunks: number,
  index: number,
  of: number,
  layerStarts: readonly number[] = [],
  layers?: { readonly from: number; readonly to: number },
): readonly [from: number, to: number] {
  if (!Number.isInteger(of) || of < 1 || !Number.isInteger(index) || index < 0 || index >= of)
    throw new RangeError(`shard ${index} of ${of} does not exist: indexes go from 0 to ${of - 1}`);
  if (layers !== undefined && layers.to <= layerStarts.length)
    return [
      index === 0 ? 0 : (layerStarts[layers.from] ?? 0),
      index === of - 1 ? chunks : (layerStarts[layers.to] ?? chunks),
    ];
  const equalCut = (part: number): number => Math.floor((chunks * part) / of);
  const starts = [...new Set(layerStarts)].filter((start) => start > 0 && start < chunks).sort((a, b) => a - b);
  if (starts.length < of - 1) return [equalCut(index), equalCut(index + 1)];
  let [from, to] = [0, 0];
  for (let part = 1; part <= index + 1; part++) {
    from = to;
    const distance = (start: number): number => Math.abs(start - equalCut(part));
    // One start is left over for each later cut.
    const candidates = starts.slice(0, starts.length - (of - 1 - part)).filter((start) => start > from);
    to = part === of ? chunks : candidates.reduce((best, start) => (distance(start) < distance(best) ? start : best));
  }
  return [from, to];
}
