import type { ReadContext } from '../dataset.ts';
import { ByteReader, type ByteSource, unpacked } from './byte-source.ts';
import { tarEntries } from './tar.ts';
import { type ArchivedFile, isZip, zipEntries } from './zip.ts';

/** The files in a zip, tar or tar.gz, in their order in the archive. @throws DataError */
export async function* archiveEntries(source: ByteSource, { limits }: ReadContext): AsyncGenerator<ArchivedFile> {
  if (isZip(source.read(0, 4))) {
    yield* zipEntries(source, limits);
    return;
  }
  await using reader = new ByteReader(unpacked(source, limits));
  yield* tarEntries(reader, source.name, limits);
}
