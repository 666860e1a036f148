import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join, posix, resolve } from 'node:path';
import { CODE_FILES, CODE_VARIABLES } from '../../../api/pod-layout.ts';
import { copyPythonPackage } from '../../../client/code/python-package.ts';
import { plural } from '../../../client/numbers.ts';
import type { Io } from '../../io.ts';
import { tokenFile, validatorUrl } from './access.ts';

/** Flags of `murmur code prepare`. */
export interface PrepareFlags {
  readonly into: string;
  readonly upload?: boolean;
}

/** The init container of a training pod. Kubernetes may run it again on the same folder, and it never deletes code. */
export async function prepare(flags: PrepareFlags, io: Io): Promise<void> {
  const inFolder = (path: string): string =>
    join(resolve(io.folder, flags.into), posix.relative(CODE_FILES.folder, path));
  await copyPythonPackage(inFolder(CODE_FILES.python));
  if (flags.upload !== true) return;
  const code = inFolder(CODE_FILES.upload);
  if (existsSync(code)) {
    io.note(`${code} exists already, and stays as it is.`);
    return;
  }
  const access = {
    url: validatorUrl(io.env),
    tokenFile: resolve(io.folder, tokenFile(io.env)),
    predictor: io.env[CODE_VARIABLES.predictor],
  };
  const { downloadCode } = await import('../../../client/code/download.ts');
  const { unpackCode } = await import('../../../client/code/unpack.ts');
  const archive = await downloadCode(access, io);
  // The folder gets its name only when it is complete.
  const partial = `${code}.partial`;
  await rm(partial, { recursive: true, force: true });
  const files = await unpackCode(archive, partial);
  await rename(partial, code);
  io.note(`Unpacked ${plural(files, 'file')}.`);
}
