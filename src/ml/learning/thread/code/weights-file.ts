/** The training thread reads and writes large weights of code itself, so that the main thread needs no copy of them. See ADR 139. */
import { createHash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { littleEndian } from '../../../../lib/codec/index.ts';
import { openStoredFile } from '../../../../lib/disk/index.ts';
import { ModelError } from '../../../data/errors.ts';

const PART_BYTES = 256 * 1024;

/** @throws ModelError if the file has another size; the disk's error */
export function readWeights(file: string, into: Float32Array): void {
  using opened = openStoredFile(file);
  const bytes = Buffer.from(into.buffer, into.byteOffset, into.byteLength);
  if (opened.bytes !== bytes.length || opened.read(0, bytes) !== bytes.length)
    throw new ModelError(`The stored weights have ${opened.bytes} bytes, but those of this model ${bytes.length}.`);
  if (endianness() === 'BE') bytes.swap32();
}

/** Each part lasts until the next is asked for. @throws the disk's error */
export function* partsOfFile(file: string): Iterable<Uint8Array> {
  using opened = openStoredFile(file);
  const part = new Uint8Array(PART_BYTES);
  for (let at = 0, { bytes } = opened; at < bytes; at += PART_BYTES) yield part.subarray(0, opened.read(at, part));
}

/** Creates a file that only its owner can read. @returns its SHA-256 in hex @throws the disk's error */
export function writeWeights(file: string, weights: Float32Array): string {
  const bytes = littleEndian(weights);
  writeFileSync(file, bytes, { flag: 'wx', mode: 0o600 });
  return createHash('sha256').update(bytes).digest('hex');
}
