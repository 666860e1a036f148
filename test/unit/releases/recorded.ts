import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';

/** The folders with this name that releases have recorded, oldest first. */
export const recordedFolders = (name: string): readonly { readonly release: string; readonly folder: string }[] =>
  globSync(join(import.meta.dirname, 'recorded', '*', name))
    .sort()
    .map((folder) => ({ release: basename(dirname(folder)), folder }));
