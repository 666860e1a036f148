import { createHash } from 'node:crypto';
import path from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { z } from 'zod';
import { errorMessage, oneAtATime } from '../../../lib/base/index.ts';
import { bytesOfShapes, decodeChecked, encodeInParts } from '../../../lib/codec/index.ts';
import { type Disk, namesIn, openStoredFile, realDisk, removeIfThere, replaceFile } from '../../../lib/disk/index.ts';
import { CheckpointsUnusableError } from '../errors.ts';
import { unpackFloat32 } from '../exchange/compression.ts';
import { isStored, type StoredStream, storedStream } from '../model/held-weights.ts';
import type { LearnerLog, Snapshot } from '../types.ts';
import { collectGarbage } from './free-memory.ts';
import { memoryOf } from './protocol.ts';

const PREFIX = 'checkpoint-';
const DIGEST_BYTES = 32;
/** The newest checkpoint and the one before it. */
const KEPT = 2;
const MAX_BYTES = 1024 * 1024 * 1024;
/** After hashing this much, other work gets a turn of the event loop. */
const HASHED_AT_ONCE = 16 * 1024 * 1024;
const NAME = /^checkpoint-([0-9]{12})$/;

const tensorShape = z.strictObject({ name: z.string(), shape: z.array(z.int().min(0)).readonly() });
const checkpointSchema = z.discriminatedUnion('v', [
  z.strictObject({
    v: z.literal(1),
    age: z.int().min(0),
    tensors: z.array(tensorShape.extend({ data: z.instanceof(Uint8Array) })),
  }),
  z.strictObject({ v: z.literal(2), age: z.int().min(0), tensors: z.array(tensorShape), sha256: z.string() }),
]);
type Checkpoint = z.output<typeof checkpointSchema>;

const weightsBeside = (file: string): string => `${file}.weights`;

export interface CheckpointOptions {
  readonly fs?: Disk;
  readonly log?: LearnerLog;
  /** Called for each checkpoint that cannot be used. */
  readonly onUnusable?: (file: string, why: string) => void;
}

/**
 * The checkpoints of one model, in one directory.
 *
 * Guarantees: after `save` has resolved, the snapshot survives a crash of the process or the machine. A complete earlier
 * checkpoint exists at any time. `load` returns only what was saved.
 * Requires: only one store uses the directory at a time, and renaming within it is atomic (POSIX).
 * Format: a file is the sha-256 of its DAG-CBOR body, followed by the body. File names are numbered. Format 2 is for code: it has only
 * the digest of the numbers, which are in a file beside it.
 */
export class CheckpointStore {
  readonly #directory: string;
  readonly #fs: Disk;
  readonly #log: LearnerLog;
  readonly #onUnusable: (file: string, why: string) => void;
  /** Checkpoints that `load` could not use. They are deleted at the next save. */
  readonly #unusable = new Set<number>();
  /** Saves and loads wait for each other. */
  readonly #inTurn = oneAtATime();

  constructor(directory: string, { fs = realDisk, log, onUnusable }: CheckpointOptions = {}) {
    this.#directory = directory;
    this.#fs = fs;
    this.#log = log ?? (() => undefined);
    this.#onUnusable = onUnusable ?? (() => undefined);
  }

  /** Saves durably. @throws VolumeFullError, or the disk's error; the previous checkpoint is then kept */
  save(snapshot: Snapshot): Promise<void> {
    return this.#inTurn(() => this.#save(snapshot));
  }

  /**
   * The newest checkpoint that is complete; undefined where none was saved yet.
   * @throws CheckpointsUnusableError where none of the checkpoints is complete, or the directory cannot be read
   */
  load(): Promise<Snapshot | undefined> {
    return this.#inTurn(() => this.#load());
  }

  async #load(): Promise<Snapshot | undefined> {
    const numbers = await this.#numbers().catch((cause: unknown) => {
      throw new CheckpointsUnusableError(`The folder of checkpoints cannot be read: ${errorMessage(cause)}.`, {
        cause,
      });
    });
    for (const number of numbers.toReversed()) {
      const file = this.#file(number);
      try {
        const snapshot = await read(await this.#bytes(file), weightsBeside(file));
        // Frees the content of the file, and what was decoded from it.
        collectGarbage(memoryOf(snapshot)[0]?.byteLength ?? 0);
        return snapshot;
      } catch (error) {
        const why = errorMessage(error);
        const isLast = number === numbers[0];
        const then = isLast ? 'and there is none before it' : 'trying the one before it';
        this.#log('warn', `checkpoint not usable, ${then}`, { file, why });
        this.#onUnusable(file, why);
        this.#unusable.add(number);
      }
    }
    if (numbers.length === 0) return undefined;
    throw new CheckpointsUnusableError(`None of ${numbers.length} checkpoints under ${this.#directory} can be used.`);
  }

  async #save(snapshot: Snapshot): Promise<void> {
    const numbers = await this.#numbers();
    const file = this.#file((numbers.at(-1) ?? 0) + 1);
    const { stream } = snapshot;
    if (isStored(stream)) {
      const pieces = () => stream.pieces()[Symbol.asyncIterator]();
      const content = { bytes: bytesOfShapes(stream.shapes), [Symbol.asyncIterator]: pieces };
      await replaceFile(this.#fs, weightsBeside(file), content);
    }
    const body = encodeInParts(checkpointOf(snapshot));
    await replaceFile(this.#fs, file, [await digestOf(body), ...body]);
    await this.#prune(numbers);
  }

  /** Deletes checkpoints that are no longer needed. One that cannot be deleted now is tried again at the next save. */
  async #prune(numbers: readonly number[]): Promise<void> {
    const kept = numbers.filter((number) => !this.#unusable.has(number)).slice(-(KEPT - 1));
    for (const number of numbers) {
      if (kept.includes(number)) continue;
      const file = this.#file(number);
      await removeIfThere(this.#fs, weightsBeside(file))
        .then(() => removeIfThere(this.#fs, file))
        .catch((error: unknown) =>
          this.#log('warn', 'an old checkpoint cannot be removed', { file, why: errorMessage(error) }),
        );
    }
  }

  /** Numbers of the existing checkpoints, ascending. Temporary files are ignored. */
  async #numbers(): Promise<number[]> {
    return (await namesIn(this.#fs, this.#directory))
      .flatMap((name) => NAME.exec(name)?.[1] ?? [])
      .map(Number)
      .sort((a, b) => a - b);
  }

  async #bytes(file: string): Promise<Uint8Array> {
    const size = await this.#fs.size(file);
    if (size > MAX_BYTES) throw new Error(`it has ${size} bytes, the limit is ${MAX_BYTES}`);
    return this.#fs.readFile(file);
  }

  #file(number: number): string {
    return path.join(this.#directory, PREFIX + String(number).padStart(12, '0'));
  }
}

function checkpointOf({ age, tensors, stream }: Snapshot): Checkpoint {
  if (isStored(stream))
    return { v: 2, age, tensors: stream.shapes.map(({ name, shape }) => ({ name, shape })), sha256: stream.digest };
  const withBytes = tensors.map(({ name, shape, data }) => ({
    name,
    shape,
    data: new Uint8Array(data.buffer as ArrayBuffer, data.byteOffset, data.byteLength),
  }));
  return { v: 1, age, tensors: withBytes };
}

async function checked(stream: StoredStream): Promise<StoredStream> {
  const hash = createHash('sha256');
  for await (const piece of stream.pieces()) hash.update(piece);
  if (hash.digest('hex') !== stream.digest) throw new Error('its weights are incomplete or were changed');
  return stream;
}

async function read(bytes: Uint8Array, weightsFile: string): Promise<Snapshot> {
  const body = bytes.subarray(DIGEST_BYTES);
  const isWhole =
    bytes.length > DIGEST_BYTES && Buffer.compare(bytes.subarray(0, DIGEST_BYTES), await digestOf([body])) === 0;
  if (!isWhole) throw new Error('its digest does not match: it is incomplete or was changed');
  const checkpoint = decodeChecked(body, checkpointSchema, { what: 'a checkpoint', maxBytes: MAX_BYTES });
  if (checkpoint.v === 2) {
    const stream = storedStream(checkpoint.tensors, checkpoint.sha256, () => openStoredFile(weightsFile));
    return { age: checkpoint.age, tensors: [], stream: await checked(stream) };
  }
  const { age, tensors } = checkpoint;
  // In one array, which can be moved to the training worker and used there as it is.
  const flat = new Float32Array(tensors.reduce((sum, { data }) => sum + Math.ceil(data.length / 4), 0));
  let at = 0;
  return {
    age,
    tensors: tensors.map(({ name, shape, data }) => {
      if (data.length % 4 !== 0)
        throw new Error(`tensor ${name} has ${data.length} bytes, which is not a multiple of 4`);
      const values = flat.subarray(at, at + data.length / 4);
      at += values.length;
      unpackFloat32({ data }, values);
      return { name, shape, data: values };
    }),
  };
}

async function digestOf(parts: readonly Uint8Array[]): Promise<Uint8Array> {
  const digest = createHash('sha256');
  let hashed = 0;
  for (const part of parts) {
    for (let at = 0; at < part.length; at += HASHED_AT_ONCE) {
      const piece = part.subarray(at, at + HASHED_AT_ONCE);
      digest.update(piece);
      hashed += piece.length;
      if (hashed < HASHED_AT_ONCE) continue;
      hashed = 0;
      await nextTurn();
    }
  }
  return digest.digest();
}
