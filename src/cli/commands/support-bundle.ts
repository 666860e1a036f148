import { resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { withConnection } from '../../client/cluster/connection.ts';
import { failed, usageError } from '../../client/errors.ts';
import { bytes } from '../../client/numbers.ts';
import { createFile } from '../../lib/disk/index.ts';
import type { ClusterFlags } from '../flags.ts';
import type { Io } from '../io.ts';
import { table } from '../render/table.ts';
import { type BundleFile, collect } from '../support/collect.ts';
import { tarOf } from '../support/tar.ts';

/** Flags of `murmur support-bundle`. */
export interface SupportBundleFlags extends ClusterFlags {
  /** Default: a name with the time, in the current folder. */
  readonly out?: string;
  /** Last lines of each log. */
  readonly tail: number;
}

/** Writes one archive with statuses, events, logs and versions, and lists what is in it. */
export async function supportBundle(flags: SupportBundleFlags, io: Io): Promise<void> {
  const stamp = new Date(io.now()).toISOString().slice(0, 19).replaceAll(':', '').replace('T', '-');
  const name = `murmuration-support-${stamp}`;
  const file = resolve(io.folder, flags.out ?? `${name}.tgz`);
  const { pieces, missing } = await withConnection(flags, io, (connection) => collect(connection, flags.tail, io));
  const files = pieces.map((piece) => ({ name: `${name}/${piece.name}`, content: Buffer.from(piece.text) }));
  const archive = gzipSync(await tarOf(files, io.now() / 1000));
  await writeNew(file, archive);
  io.out.write(`${table(columns, pieces).join('\n')}\n`);
  for (const one of missing) io.err.write(`Not included: ${one}\n`);
  io.err.write(
    `Wrote ${file} (${bytes(archive.byteLength)}). Secrets and ConfigMaps were not read; passwords, tokens and keys in other ` +
      'places were removed, and so was all that can quote data. Names of objects, columns, images and nodes are in it: read it before you share it.\n',
  );
}

const columns = [
  { head: 'FILE', cell: ({ name }: BundleFile) => name },
  { head: 'SIZE', cell: ({ text }: BundleFile) => bytes(Buffer.byteLength(text)) },
];

/** Creates the file. An existing one is never replaced. */
async function writeNew(file: string, content: Uint8Array): Promise<void> {
  try {
    await createFile(file, content);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') {
      throw usageError(`${file} exists already.`, 'Choose another file with --out.');
    }
    throw failed(`${file} cannot be written.`, 'Choose another file with --out.', error);
  }
}
