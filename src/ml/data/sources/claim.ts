import { localSource, mounted } from './local.ts';
import type { DataSource } from './source.ts';

/** A file or folder in a PersistentVolumeClaim. */
export function claimSource({ claimName, path }: { readonly claimName: string; readonly path: string }): DataSource {
  const fix = `Put the file into claim ${claimName}, or fix data.source.claim.path.`;
  return localSource(path, ({ mounts }) => mounted(mounts?.claim, 'claim of data.source'), fix);
}
