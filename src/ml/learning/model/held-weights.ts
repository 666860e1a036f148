/** The weights of code wait in files, so that a validator's memory does not grow with them. See ADR 103. */
import { createHash, randomUUID } from 'node:crypto';
import { mkdir, open, rm } from 'node:fs/promises';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import {
  allFinite,
  bytesOfShapes,
  PIECE_BYTES,
  pieceReader,
  type TensorShape,
  type TensorStream,
  type TensorTypes,
} from '../../../lib/codec/index.ts';
import {
  isVolumeFull,
  openInMemory,
  openStoredFile,
  type StoredFile,
  VolumeFullError,
  writeAt,
} from '../../../lib/disk/index.ts';

/** Weights up to this size need no file. It must not exceed ROUND_PART_BYTES, above which the rounds ask for a file. */
const MAX_BYTES_IN_MEMORY = 2 * 1024 * 1024;

/** A stream that can be kept without a copy. */
export interface StoredStream extends TensorStream {
  /** The SHA-256 of its bytes, in hex. */
  readonly digest: string;
  /** The result stays readable until it is disposed, also if the weights are dropped meanwhile. */
  open(): StoredFile;
}

export const isStored = (stream: TensorStream | undefined): stream is StoredStream =>
  stream !== undefined && 'open' in stream;

export function storedStream(shapes: readonly TensorShape[], digest: string, open: () => StoredFile): StoredStream {
  async function* pieces(): AsyncIterable<Uint8Array> {
    using file = open();
    yield* piecesOfFile(file);
  }
  return { shapes, digest, open, pieces };
}

async function* piecesOfFile(file: StoredFile, from = 0): AsyncIterable<Uint8Array> {
  const { bytes } = file;
  const piece = new Uint8Array(Math.min(PIECE_BYTES, bytes - from));
  for (let at = from; at < bytes; at += piece.length) {
    if (at > from) await nextTurn();
    yield piece.subarray(0, file.read(at, piece));
  }
}

/** Weights that stay readable until they, and all that was opened from them, are disposed. */
export interface HeldWeights extends StoredStream, Disposable {}

export function holdWeights({ shapes, digest, open: openOnce }: StoredStream): HeldWeights {
  const file = openOnce();
  const { bytes, read } = file;
  const users = new Set<StoredFile>();
  const addUser = (): StoredFile => {
    const leave = (): void => void (users.delete(user) && users.size === 0 && file[Symbol.dispose]());
    const user: StoredFile = { bytes, read, [Symbol.dispose]: leave };
    users.add(user);
    return user;
  };
  const first = addUser();
  const open = (): StoredFile => {
    if (users.size === 0) throw new RangeError('These weights have been replaced.');
    return addUser();
  };
  return { ...storedStream(shapes, digest, open), [Symbol.dispose]: first[Symbol.dispose] };
}

export interface ReceivedWeights extends HeldWeights {
  /** Absent for small weights. It is deleted on disposal, unless it was renamed. */
  readonly file: string | undefined;
  /** A tensor with a number that is NaN or infinite. */
  readonly broken: TensorShape | undefined;
  /** Those in which the code has sent them. They are held as float32. */
  readonly types?: TensorTypes;
}

/**
 * Writes a stream into a folder, and hashes it in the stored order. What arrives in that order is hashed on the way, and the rest is read again.
 * For example, if the tensors a, c and b arrive, then a and b are hashed at once, and c in the end.
 * @param shapes those of the stream, in the order in which they are stored
 * @throws VolumeFullError, the disk's error, or that of the stream
 */
export async function receiveWeights(
  folder: string,
  stream: TensorStream,
  shapes = stream.shapes,
): Promise<ReceivedWeights> {
  const bytes = bytesOfShapes(shapes);
  const memory = new Uint8Array(bytes > MAX_BYTES_IN_MEMORY ? PIECE_BYTES : bytes);
  const file = memory.length < bytes ? path.join(folder, randomUUID()) : undefined;
  // A file that stays is deleted by the next learner.
  const remove = (): void => void (file && rm(file, { force: true }).catch(() => undefined));
  try {
    if (file !== undefined) await mkdir(folder, { recursive: true });
    await using handle = file === undefined ? undefined : await open(file, 'wx', 0o600);
    await using reader = pieceReader(stream.pieces());
    const hash = createHash('sha256');
    let [hashed, brokenAt] = [0, -1];
    for (const { at, size } of blocksOf(stream.shapes, shapes)) {
      const block = await reader.fill(handle ? memory.subarray(0, size) : memory.subarray(at, at + size));
      const numbers = new Float32Array(block.buffer, block.byteOffset, size / 4);
      if (brokenAt < 0 && !allFinite(numbers)) brokenAt = at + 4 * numbers.findIndex((one) => !Number.isFinite(one));
      const written = handle && writeAt(handle, block, at);
      if (at === hashed) {
        hash.update(block);
        hashed += size;
      }
      await written;
    }
    const openAll = (): StoredFile => (file === undefined ? openInMemory(memory) : openStoredFile(file));
    using all = openAll();
    for await (const piece of piecesOfFile(all, hashed)) hash.update(piece);
    const held = holdWeights(storedStream(shapes, hash.digest('hex'), openAll));
    const broken = brokenAt < 0 ? undefined : [...placesOf(shapes)].findLast(([, at]) => at <= brokenAt)?.[0];
    const dispose = (): void => {
      held[Symbol.dispose]();
      remove();
    };
    return { ...held, file, broken: shapes.find(({ name }) => name === broken), [Symbol.dispose]: dispose };
  } catch (error) {
    remove();
    throw isVolumeFull(error) ? new VolumeFullError(folder, bytes, { cause: error }) : error;
  }
}

/** The first byte of each tensor, by its name. */
function placesOf(shapes: readonly TensorShape[]): ReadonlyMap<string, number> {
  let end = 0;
  return new Map(
    shapes.map((tensor) => {
      const at = end;
      end += bytesOfShapes([tensor]);
      return [tensor.name, at];
    }),
  );
}

/** Where each piece of the arriving tensors goes. Neighbours that stay neighbours share their pieces. */
function* blocksOf(
  arriving: readonly TensorShape[],
  stored: readonly TensorShape[],
): Iterable<{ readonly at: number; readonly size: number }> {
  const places = placesOf(stored);
  const runs: { from: number; to: number }[] = [];
  for (const tensor of arriving) {
    const [last, from] = [runs.at(-1), places.get(tensor.name) ?? 0];
    const to = from + bytesOfShapes([tensor]);
    if (last?.to === from) last.to = to;
    else runs.push({ from, to });
  }
  for (const { from, to } of runs)
    for (let at = from; at < to; at += PIECE_BYTES) yield { at, size: Math.min(PIECE_BYTES, to - at) };
}
