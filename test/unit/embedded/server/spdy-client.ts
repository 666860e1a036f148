/** The client side of a SPDY connection, with the features that kubectl uses. */
import { constants, createDeflate } from 'node:zlib';
import { DICTIONARY } from '../../../../src/embedded/server/spdy/dictionary.ts';
import { dataHeader } from '../../../../src/embedded/server/spdy/frames.ts';

export const number = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
};
const word = (value: string): Buffer => Buffer.concat([number(value.length), Buffer.from(value)]);

/** Compresses header blocks as clients do: one stream of zlib, flushed after each block. */
export class Compressor {
  readonly #deflate = createDeflate({ dictionary: DICTIONARY });
  #chunks: Buffer[] = [];
  constructor() {
    this.#deflate.on('data', (chunk: Buffer) => this.#chunks.push(chunk));
  }
  async write(headers: Readonly<Record<string, string>>): Promise<Buffer> {
    const all = Object.entries(headers);
    this.#deflate.write(Buffer.concat([number(all.length), ...all.flatMap((pair) => pair.map(word))]));
    await new Promise<void>((resolve) => this.#deflate.flush(constants.Z_SYNC_FLUSH, resolve));
    const block = Buffer.concat(this.#chunks);
    this.#chunks = [];
    return block;
  }
}

export const control = (type: number, body: Buffer, flags = 0): Buffer => {
  const head = Buffer.from([0x80, 3, 0, type, flags, 0, 0, 0]);
  head.writeUIntBE(body.length, 5, 3);
  return Buffer.concat([head, body]);
};
export const open = (stream: number, headers: Buffer, flags = 0): Buffer =>
  control(1, Buffer.concat([number(stream), number(0), Buffer.alloc(2), headers]), flags);
export const data = (stream: number, bytes: string, last = false): Buffer =>
  Buffer.concat([dataHeader(stream, bytes.length, last), Buffer.from(bytes)]);
