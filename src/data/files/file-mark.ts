import { realpath, stat } from 'node:fs/promises';
import type { ModelData } from '../../api/index.ts';
import { DataError } from '../errors.ts';
import { placesOf, type SourceContext } from '../sources/load.ts';
import { folderDigest } from './data-digest.ts';

/**
 * A fingerprint of a model's mounted files that does not need their content: real paths, sizes and modification times. Undefined if
 * the files cannot change, or cannot be read now.
 */
export async function dataFingerprint(
  spec: ModelData,
  context: Pick<SourceContext, 'dataDir' | 'mounts'>,
): Promise<string | undefined> {
  const { source, sha256, labels } = spec;
  const isFixed = sha256 !== undefined && (labels === undefined || labels.sha256 !== undefined);
  if (isFixed || (source.configMap === undefined && source.claim === undefined)) return undefined;
  const marks: string[] = [];
  try {
    for (const { at } of placesOf(spec, context)) {
      if ('url' in at) return undefined;
      // Kubernetes replaces the folder of a ConfigMap when it changes.
      const location = await realpath(at.path);
      const found = await stat(location);
      const content = found.isDirectory() ? await folderDigest(location) : `${found.size} ${found.mtimeMs}`;
      marks.push(`${location} ${content}`);
    }
  } catch (error) {
    // The files are being replaced, or were deleted. The data that were read stay in use then.
    if (error instanceof DataError || (error instanceof Error && 'code' in error)) return undefined;
    throw error;
  }
  return marks.join('\n');
}
