import { join } from 'node:path';
import type { KubeObject } from './json.ts';
import { readSaved } from './store/index.ts';

/**
 * The objects that a cluster has saved, whether it runs or not. Nothing is written.
 * @returns a function that lists one resource, such as `models.murmuration.dev`
 * @throws Error if the file cannot be read
 */
export const savedObjects = (folder: string): Promise<(resource: string) => readonly KubeObject[]> =>
  readSaved(join(folder, 'objects'));
