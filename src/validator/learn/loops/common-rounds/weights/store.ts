import { createHash } from 'node:crypto';
import path from 'node:path';
import { free, oneAtATime } from '../../../../../lib/base/index.ts';
import {
  type Disk,
  namesIn,
  removeIfThere,
  type StoredFile,
  syncFolder,
  writeSynced,
} from '../../../../../lib/disk/index.ts';
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';
import { narrowed, widened } from './bfloat16.ts';
import { discardFrame, type Frame, openFrame, RoundFiles, readFrame } from './round-files.ts';

const MIN_FREED_BYTES = 128 * 1024;
const MAX_HEADER_BYTES = 16;

/** Each need only last until the next one is asked for. */
export type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>;

/** Weights of one size, by their digests. Small ones stay in memory until a record needs them. */
export class WeightStore {
  /** The size of each. */
  readonly bytes: number;
  readonly #folder: string;
  readonly #disk: Disk;
  readonly #files: RoundFiles;
  readonly #frames = new Map<string, Frame>();
  /** The names of the files that outlast a power cut, by digest. */
  readonly #durable = new Map<string, string>();
  readonly #held = new Set<readonly string[]>();
  readonly #inTurn = oneAtATime();

  constructor(folder: string, disk: Disk, bytes: number) {
    this.bytes = bytes;
    this.#folder = folder;
    this.#disk = disk;
    this.#files = new RoundFiles(folder, disk);
  }

  /** A store for frames of another size, in the same folder. They do not outlast `restore` of this one. */
  ofSize(bytes: number): WeightStore {
    return new WeightStore(this.#folder, this.#disk, bytes);
  }

  get isSmall(): boolean {
    return this.bytes <= ROUND_PART_BYTES;
  }

  /** Finds these weights in the files of an earlier process, and deletes all others. @throws the disk's error */
  async restore(digests: readonly string[]): Promise<void> {
    const disk = this.#disk;
    for (const name of await namesIn(disk, this.#folder)) {
      const file = path.join(this.#folder, name);
      const stored = { byteLength: this.bytes, file, disk };
      const fits = digests.length > 0 && (await disk.size(file)) === this.bytes;
      const frame = fits && this.isSmall ? await readFrame(stored) : stored;
      const digest = fits ? await digestOf(piecesOf(frame)) : '';
      if (!digests.includes(digest) || this.has(digest)) await removeIfThere(disk, file);
      else {
        this.#frames.set(digest, frame);
        this.#durable.set(digest, file);
      }
    }
  }

  has(digest: string): boolean {
    return this.#frames.has(digest);
  }

  /** @param wanted weights with another digest are dropped @returns the digest @throws the disk's error, or that of `pieces` */
  async put(pieces: Pieces, wanted?: string): Promise<string> {
    const hash = createHash('sha256');
    const frame = await this.#files.collect(
      this.bytes,
      (async function* () {
        for await (const piece of pieces) {
          hash.update(piece);
          yield piece;
        }
      })(),
    );
    return this.#add(frame, hash.digest('hex'), wanted);
  }

  /** @param write creates a file with weights that are not small, and returns their digest @throws the disk's error, or that of `write` */
  async putFile(write: (file: string) => Promise<string>): Promise<string> {
    const frame = await this.#files.reserve(this.bytes);
    try {
      return this.#add(frame, await write(frame.file));
    } catch (error) {
      discardFrame(frame);
      throw error;
    }
  }

  /** They stay readable if they are dropped meanwhile. */
  open(digest: string): StoredFile {
    return openFrame(this.#frameOf(digest));
  }

  /** A copy, which a learner may take over. */
  read(digest: string): Promise<Uint8Array> {
    return this.holding([digest], () => readFrame(this.#frameOf(digest)));
  }

  /** Keeps weights until the result is disposed. */
  hold(digests: readonly string[]): Disposable {
    const held = [...digests];
    this.#held.add(held);
    return { [Symbol.dispose]: () => void this.#held.delete(held) };
  }

  /** Keeps weights while `use` runs. */
  async holding<T>(digests: readonly string[], use: () => Promise<T>): Promise<T> {
    using _ = this.hold(digests);
    return await use();
  }

  /** Makes weights outlast a power cut. @throws the disk's error */
  persist(digests: readonly string[]): Promise<void> {
    return this.#inTurn(async () => {
      const disk = this.#disk;
      for (const digest of digests.filter((one) => !this.#durable.has(one))) {
        const frame = this.#frameOf(digest);
        const file = 'file' in frame ? frame.file : path.join(this.#folder, digest);
        await disk.mkdir(this.#folder, { recursive: true });
        // A file that is written already is synced in the same way as a folder.
        await ('file' in frame ? syncFolder(disk, file) : writeSynced(disk, file, [frame], 'w'));
        await syncFolder(disk, this.#folder);
        this.#durable.set(digest, file);
      }
    });
  }

  /** Drops all other weights that are not in use. Never rejects: a file that stays is deleted by the next `restore`. */
  async keepOnly(digests: readonly string[]): Promise<void> {
    const kept = new Set([...digests, ...[...this.#held].flat()]);
    const files = [...this.#frames].flatMap(([digest, frame]) => {
      if (kept.has(digest)) return [];
      const file = 'file' in frame ? frame.file : this.#durable.get(digest);
      this.#frames.delete(digest);
      this.#durable.delete(digest);
      return file ?? [];
    });
    await this.#inTurn(() => Promise.allSettled(files.map((file) => this.#disk.unlink(file))));
  }

  #add(frame: Frame, digest: string, wanted = digest): string {
    if (this.has(digest) || digest !== wanted || frame.byteLength !== this.bytes) discardFrame(frame);
    else this.#frames.set(digest, frame);
    return digest;
  }

  #frameOf(digest: string): Frame {
    const frame = this.#frames.get(digest);
    if (frame === undefined) throw new RangeError(`The weights ${digest} are not stored.`);
    return frame;
  }
}

/** The offsets of the parts of so many bytes. Between two of them, other work gets its turn. */
export async function* offsetsOf(bytes: number): AsyncIterable<number> {
  for (let offset = 0; offset < bytes; offset += ROUND_PART_BYTES) {
    if (offset > 0) await new Promise(setImmediate);
    yield offset;
  }
}

export const partBytesAt = (offset: number, bytes: number): number => Math.min(ROUND_PART_BYTES, bytes - offset);

export function partOf(file: StoredFile, offset: number, maxBytes = ROUND_PART_BYTES): Uint8Array {
  const part = new Uint8Array(Math.max(0, Math.min(maxBytes, file.bytes - offset)));
  file.read(offset, part);
  return part;
}

/** A part as it travels. */
export function messageOf(part: Uint8Array): Uint8Array {
  const message = narrowed(part);
  if (message !== part) release(part);
  return message;
}

/** The reverse. Undefined unless the reply has so many bytes of weights. */
export function weightsIn(reply: Uint8Array, bytes: number): Uint8Array | undefined {
  const part = widened(reply, bytes);
  if (part !== reply) release(reply);
  return part;
}

/** Frees a large reply at once. A small one may share its memory with other messages. */
export function release(reply: Uint8Array): void {
  if (reply.length >= MIN_FREED_BYTES && reply.buffer.byteLength - reply.length < MAX_HEADER_BYTES) free(reply);
}

export async function* piecesOf(frame: Frame): AsyncIterable<Uint8Array> {
  using file = openFrame(frame);
  for await (const offset of offsetsOf(file.bytes))
    yield 'file' in frame ? partOf(file, offset) : frame.subarray(offset, offset + ROUND_PART_BYTES);
}

export async function digestOf(pieces: Pieces): Promise<string> {
  const hash = createHash('sha256');
  for await (const piece of pieces) hash.update(piece);
  return hash.digest('hex');
}
