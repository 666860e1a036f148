import { writeSync } from 'node:fs';
import type { FileHandle } from 'node:fs/promises';

export async function writeAt(file: FileHandle, bytes: Uint8Array, offset: number): Promise<void> {
  // A write can be short, for example when the disk gets full. The next one then says why.
  for (let done = 0; done < bytes.byteLength; )
    done += (await file.write(bytes, done, bytes.byteLength - done, offset + done)).bytesWritten;
}

/** The same without the thread pool, for a file descriptor. */
export function writeAtSync(file: number, bytes: NodeJS.ArrayBufferView, offset: number): void {
  for (let done = 0; done < bytes.byteLength; )
    done += writeSync(file, bytes, done, bytes.byteLength - done, offset + done);
}
