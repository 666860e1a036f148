/** Safetensors as the body of a message, which is never whole in memory. All that a pod sends is hostile until checked here. */
import type { FastifyReply } from 'fastify';
import {
  bytesOfShapes,
  pieceReader,
  type TensorShape,
  type TypedStream,
  typesOf,
  widenedStream,
} from '../../lib/codec/index.ts';
import type { SizedStream } from '../../lib/disk/index.ts';
import { CodeFailedError, type ReceivedWeights, receiveWeights } from '../../ml/learning/index.ts';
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

/** The request has broken off, or its body is no longer wanted. */
export class BrokenBodyError extends Error {
  override readonly name = 'BrokenBodyError';
}

/** Where the weights of a result go. */
export interface Place {
  readonly folder: string;
  /** Is asked before any number is read. @param shapes sorted by name @throws CodeFailedError */
  check(shapes: readonly TensorShape[], weights: number): void;
}

/** @returns the tensors, sorted by name @throws CodeFailedError, BrokenBodyError, VolumeFullError, or the disk's error */
export async function receiveBody(body: Body, place: Place, isWanted = () => true): Promise<ReceivedWeights> {
  const sent = await openTensors(body.bytes, partsOf(body, isWanted));
  const [stream, byName] = [widenedStream(sent), (a: TensorShape, b: TensorShape) => (a.name < b.name ? -1 : 1)];
  const sorted = stream.shapes.toSorted(byName);
  place.check(sorted, bytesOfShapes(sorted) / 4);
  return { ...(await receiveWeights(place.folder, stream, sorted)), types: typesOf(sent.shapes.toSorted(byName)) };
}

async function* partsOf({ parts }: Body, isWanted: () => boolean): AsyncIterable<Uint8Array> {
  for (;;) {
    const next = await parts.next().catch(() => undefined);
    if (next?.done !== false || !isWanted()) throw new BrokenBodyError('The body has not arrived.');
    yield next.value;
  }
}

async function openTensors(bytes: number, parts: AsyncIterable<Uint8Array>): Promise<TypedStream> {
  const { fill, rest } = pieceReader(parts);
  // The header is read from its start to its end, and zeros follow a body that is too short for its length.
  const read = async (from: number, length: number): Promise<Buffer> => {
    const into = Buffer.alloc(length);
    await fill(into.subarray(0, Math.max(0, bytes - from)));
    return into;
  };
  const entries = await parseSafetensorsHeader('What the code has sent', bytes, read).catch((error: unknown) => {
    throw error instanceof PretrainedError ? new CodeFailedError(error.message) : error;
  });
  for (const { name, dtype } of entries) {
    const shown = JSON.stringify(name.slice(0, 64));
    if (dtype !== 'F32' && dtype !== 'BF16')
      throw new CodeFailedError(`The code has sent tensor ${shown} as ${dtype}. Send it as F32 or BF16.`);
    if (name === '' || Buffer.byteLength(name) > MAX_NAME_BYTES)
      throw new CodeFailedError(`The name of tensor ${shown} must have 1 to ${MAX_NAME_BYTES} bytes.`);
  }
  if (bytesOfShapes(entries) === 0) throw new CodeFailedError('The code has sent no weights.');
  if (entries.length > MAX_TENSORS)
    throw new CodeFailedError(`The code has sent ${entries.length} tensors, but the limit is ${MAX_TENSORS}.`);
  const shapes = entries.map(({ name, shape, dtype }) => ({
    name,
    shape,
    dtype: dtype === 'F32' ? 'float32' : 'bfloat16',
  }));
  return { shapes, pieces: rest };
}

/** Answers with a stream. If reading it fails, the connection ends, and the client asks again. */
export async function sendStream(reply: FastifyReply, body: SizedStream, headers: object = {}): Promise<void> {
  const { raw } = reply.hijack();
  const closed = new Promise<boolean>((resolve) => raw.once('close', () => resolve(false)));
  // The next piece may take the memory of this one.
  const write = (piece: Uint8Array): Promise<boolean> =>
    new Promise((resolve) => raw.write(piece, (error) => resolve(!error)));
  raw.writeHead(200, { ...headers, 'content-type': 'application/octet-stream', 'content-length': body.bytes });
  try {
    for await (const piece of body) if (!(await Promise.race([write(piece), closed]))) return;
    raw.end();
  } catch (error) {
    raw.destroy();
    reply.log.warn({ err: error }, 'weights cannot be read for the code');
  }
}
