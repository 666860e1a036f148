import { createHash } from 'node:crypto';
import { tmpdir } from 'node:os';
import { watchedSource } from './files/byte-source.ts';
import type { DataBytes, DataFile } from './files/data-file.ts';
import { DEFAULT_DATA_LIMITS } from './files/limits.ts';
import type { OnDataProgress } from './files/progress.ts';
import { filesIn } from './images/image-files.ts';
import { sourceOf } from './read-file.ts';
import type { SafeText } from './safe-text.ts';

const BLOCK_BYTES = 1024 * 1024;

/**
 * SHA-256 of all bytes of a data file, in hex. For records with a file of labels, and for a folder, it is that of a list of digests.
 * @param name of the file, for messages
 * @throws DataError
 */
export async function sha256OfData(data: DataFile, name: SafeText, onProgress?: OnDataProgress): Promise<string> {
  if (!('records' in data)) return sha256OfBytes(data, name, onProgress);
  const digests = [
    await sha256OfBytes(data.records, name, onProgress),
    await sha256OfBytes(data.labels, name, onProgress),
  ];
  return createHash('sha256').update(digests.join()).digest('hex');
}

async function sha256OfBytes(
  bytes: DataBytes,
  name: SafeText,
  onProgress: OnDataProgress | undefined,
): Promise<string> {
  const hash = createHash('sha256');
  if (!('folder' in bytes)) {
    const source = watchedSource(sourceOf(bytes, name), onProgress);
    for (let at = 0; at < source.size; at += BLOCK_BYTES) hash.update(source.read(at, BLOCK_BYTES));
    return hash.digest('hex');
  }
  const context = { limits: DEFAULT_DATA_LIMITS, scratch: tmpdir() };
  let read = 0;
  for await (const file of filesIn({ folder: bytes.folder, name }, () => true, context)) {
    // Hidden folders differ between pods: Kubernetes names them by the time of mounting.
    if (file.isFolder || file.path.split('/').some((part) => part.startsWith('.'))) continue;
    const content = createHash('sha256');
    for await (const block of file.bytes()) {
      content.update(block);
      read += block.length;
      onProgress?.({ file: name, step: 'reading', bytes: read });
    }
    hash.update(JSON.stringify([file.path, content.digest('hex')]));
  }
  return hash.digest('hex');
}
