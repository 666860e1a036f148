import { globSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { without } from '../../../src/api/index.ts';

/** The folders with this name that releases have recorded, oldest first. */
export const recordedFolders = (name: string): readonly { readonly release: string; readonly folder: string }[] =>
  globSync(join(import.meta.dirname, 'recorded', '*', name))
    .sort()
    .map((folder) => ({ release: basename(dirname(folder)), folder }));

/** A stored spec as the API server gives it out now. */
export const withoutRemovedFields = (spec: unknown): object =>
  without(spec as Record<string, unknown>, ['learning.inRounds', 'code.completeRounds']);
