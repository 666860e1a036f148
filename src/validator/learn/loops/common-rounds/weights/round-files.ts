/** The frames of rounds wait on the volume, so that a validator's memory does not grow with its partners. See ADR 103. */
import { randomBytes } from 'node:crypto';
import path from 'node:path';
import {
  type Disk,
  type DiskFile,
  openInMemory,
  openStoredFile,
  type StoredFile,
} from '../../../../../lib/disk/index.ts';
import { ROUND_PART_BYTES } from '../../../../member-protocols.ts';

/** A message with weights. One that fits into a single part stays in memory. */
export type Frame = Uint8Array | FrameFile;

/** A frame in a file. Whoever has made it calls `discardFrame` in the end. */
export interface FrameFile {
  readonly byteLength: number;
  readonly file: string;
  readonly disk: Disk;
}

/** Deletes the file in the background. One that cannot be deleted now is left to WeightStore.restore. */
export function discardFrame(frame: Frame): void {
  if ('file' in frame) frame.disk.unlink(frame.file).catch(() => undefined);
}

/** Reads a frame into memory of its own, which a learner may take over. @throws the disk's error */
export async function readFrame(frame: Frame): Promise<Uint8Array> {
  if (!('file' in frame)) return new Uint8Array(frame);
  const { disk, file, byteLength } = frame;
  return disk.readInto?.(file, new Uint8Array(byteLength)) ?? disk.readFile(file);
}

/** Opens a frame to read parts of it. It stays readable if it is discarded meanwhile. @throws the disk's error */
export const openFrame = (frame: Frame): StoredFile =>
  'file' in frame ? openStoredFile(frame.file) : openInMemory(frame);

/** A frame that is being written. */
export interface GrowingFrame {
  /** @throws the disk's error */
  append(part: Uint8Array): Promise<void>;
  /** @throws the disk's error */
  finish(): Promise<FrameFile>;
  /** Never rejects. */
  abandon(): Promise<void>;
}

/** The folder with the frames of one Model. Nothing in it is synced, since no frame outlives its learner. */
export class RoundFiles {
  readonly #folder: string;
  readonly #disk: Disk;

  constructor(folder: string, disk: Disk) {
    this.#folder = folder;
    this.#disk = disk;
  }

  /** A frame whose file does not exist yet. @throws the disk's error */
  async reserve(byteLength: number): Promise<FrameFile> {
    const disk = this.#disk;
    await disk.mkdir(this.#folder, { recursive: true });
    return { byteLength, file: path.join(this.#folder, randomBytes(8).toString('hex')), disk };
  }

  /** @throws the disk's error */
  async begin(): Promise<GrowingFrame> {
    const frame = { ...(await this.reserve(0)) };
    const opened: DiskFile = await this.#disk.open(frame.file, 'wx');
    return {
      async append(part) {
        await opened.writeFile(part);
        frame.byteLength += part.length;
      },
      finish: () => opened.close().then(() => frame),
      abandon: () =>
        opened
          .close()
          .catch(() => undefined)
          .then(() => discardFrame(frame)),
    };
  }

  /** Joins pieces that have at least this many bytes in all. Each may change once the next is asked for. @throws the disk's error, or that of `pieces` */
  async collect(minBytes: number, pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<Frame> {
    if (minBytes <= ROUND_PART_BYTES) {
      const [first = new Uint8Array(), ...rest] = await Array.fromAsync(pieces, (piece) => new Uint8Array(piece));
      return rest.length === 0 ? first : Buffer.concat([first, ...rest]);
    }
    const growing = await this.begin();
    try {
      for await (const piece of pieces) await growing.append(piece);
      return await growing.finish();
    } catch (error) {
      await growing.abandon();
      throw error;
    }
  }
}
