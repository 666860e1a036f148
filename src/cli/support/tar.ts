import { buffer } from 'node:stream/consumers';

/** A file of an archive. */
export interface TarFile {
  readonly name: string;
  readonly content: Uint8Array;
}

/** Packs files into a tar archive. @param seconds modification time of all files, in Unix time */
export async function tarOf(files: readonly TarFile[], seconds: number): Promise<Buffer> {
  const { pack } = await import('tar-stream');
  const archive = pack();
  const mtime = new Date(seconds * 1000);
  for (const { name, content } of files) archive.entry({ name, mtime, mode: 0o644 }, Buffer.from(content));
  archive.finalize();
  return buffer(archive);
}
