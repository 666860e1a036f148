import type { ReadContext } from '../dataset.ts';
import type { SafeText } from '../safe-text.ts';
import { type ByteSource, diskSource, memorySource, watchedSource } from './byte-source.ts';
import { ScratchFile } from './scratch-file.ts';

/** Larger files are written to the scratch volume. */
const MEMORY_BYTES = 32 * 1024 * 1024;

/** A file from an archive, unpacked so that it can be read several times and from any position. */
export interface UnpackedFile {
  readonly source: ByteSource;
  /** Frees its memory or disk space. */
  close(): void;
}

/** Stores a stream in memory or on the scratch volume. @throws DataError */
export async function unpackedFile(
  name: SafeText,
  parts: AsyncIterable<Buffer>,
  { limits, scratch, onProgress }: ReadContext,
): Promise<UnpackedFile> {
  let held: Buffer[] = [];
  let size = 0;
  let file: ScratchFile | undefined;
  try {
    for await (const part of parts) {
      held.push(part);
      size += part.length;
      if (size <= Math.min(MEMORY_BYTES, limits.memoryBytes)) continue;
      file ??= new ScratchFile(scratch, name);
      for (const each of held) file.append(each);
      held = [];
    }
  } catch (error) {
    file?.close();
    throw error;
  }
  const source = file === undefined ? memorySource(name, Buffer.concat(held)) : diskSource(name, file.descriptor, size);
  return { source: watchedSource(source, onProgress), close: () => file?.close() };
}
