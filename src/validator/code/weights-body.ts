/** Reads the safetensors that a pod sends straight into their place, without holding the body. All of it is hostile until checked here. */
import { endianness } from 'node:os';
import { elementsOf, type NamedTensor } from '../../lib/codec/index.ts';
import { CodeFailedError } from '../../ml/learning/index.ts';
import { PretrainedError, parseSafetensorsHeader } from '../../ml/pretrained/index.ts';
import { MAX_TENSORS } from '../../network/chunks/index.ts';

const MAX_NAME_BYTES = 256;

/** The body of a request. */
export interface Body {
  /** As the request has announced it. */
  readonly bytes: number;
  readonly parts: AsyncIterator<Uint8Array>;
  /** Drops the rest in the background, since a client may send all of it before it reads the answer. */
  skip(): void;
}

export function bodyOf(stream: AsyncIterable<Uint8Array>, bytes: number): Body {
  const parts = stream[Symbol.asyncIterator]();
  const drain = async (): Promise<void> => {
    for (let part = await parts.next(); part.done !== true; part = await parts.next());
  };
  // It fails if the request breaks off, and then nothing is left to drop.
  return { bytes, parts, skip: () => void drain().catch(() => undefined) };
}

type NamedShape = Pick<NamedTensor, 'name' | 'shape'>;

/**
 * Says where the numbers go, before any of them is read.
 * @param tensors sorted by name @param weights their number of weights
 * @returns tensors with these names and shapes @throws CodeFailedError
 */
export type Place = (tensors: readonly NamedShape[], weights: number) => readonly NamedTensor[];

/**
 * @param mayWrite is asked before each write to the tensors
 * @returns the tensors of `place`, filled @throws CodeFailedError; any other error means that the body has not arrived
 */
export async function readTensors(
  { bytes, parts }: Body,
  place: Place,
  mayWrite = () => true,
): Promise<readonly NamedTensor[]> {
  const fill = filler(parts, mayWrite);
  // The header is read from its start to its end, and zeros follow a body that is too short for its length.
  const read = async (from: number, length: number): Promise<Buffer> => {
    const into = Buffer.alloc(length);
    await fill(into.subarray(0, Math.max(0, bytes - from)));
    return into;
  };
  const entries = await parseSafetensorsHeader('What the code has sent', bytes, read).catch((error: unknown) => {
    throw error instanceof PretrainedError ? new CodeFailedError(error.message) : error;
  });
  const weights = entries.reduce((sum, entry) => sum + entry.bytes / 4, 0);
  for (const { name, dtype } of entries) {
    const shown = JSON.stringify(name.slice(0, 64));
    if (dtype !== 'F32') throw new CodeFailedError(`The code has sent tensor ${shown} as ${dtype}. Send it as F32.`);
    if (name === '' || Buffer.byteLength(name) > MAX_NAME_BYTES)
      throw new CodeFailedError(`The name of tensor ${shown} must have 1 to ${MAX_NAME_BYTES} bytes.`);
  }
  if (weights === 0) throw new CodeFailedError('The code has sent no weights.');
  if (entries.length > MAX_TENSORS)
    throw new CodeFailedError(`The code has sent ${entries.length} tensors, but the limit is ${MAX_TENSORS}.`);
  const tensors = place(
    entries.toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    weights,
  );
  const byName = new Map(tensors.map(({ name, data }) => [name, data]));
  for (const { name } of entries) {
    const data = byName.get(name) ?? new Float32Array();
    const into = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
    await fill(into);
    if (endianness() === 'BE') into.swap32();
  }
  return tensors;
}

/** Tensors that follow one another in memory which the training thread can use too. */
export const inSharedMemory: Place = (tensors, weights) => {
  const flat = new Float32Array(new SharedArrayBuffer(4 * weights));
  let end = 0;
  return tensors.map(({ name, shape }) => {
    const from = end;
    end += elementsOf(shape);
    return { name, shape, data: flat.subarray(from, end) };
  });
};

/** Returns a function that fills an array with the next bytes. */
function filler(parts: AsyncIterator<Uint8Array>, mayWrite: () => boolean): (into: Uint8Array) => Promise<void> {
  let rest: Uint8Array = new Uint8Array();
  return async (into) => {
    for (let filled = 0; filled < into.length; ) {
      if (rest.length === 0) {
        const next = await parts.next();
        if (next.done === true) throw new Error('the body has ended early');
        rest = next.value;
      }
      if (!mayWrite()) throw new Error('the body is no longer wanted');
      const piece = rest.subarray(0, into.length - filled);
      into.set(piece, filled);
      filled += piece.length;
      rest = rest.subarray(piece.length);
    }
  };
}
