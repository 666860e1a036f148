import type { Manifest } from './manifest.ts';

/** A version that stays in the store. CIDs are text. */
export interface KeptVersion {
  readonly cid: string;
  readonly manifest: Manifest;
  /** Indexes of the chunks that have to stay here. */
  readonly needed: ReadonlySet<number>;
}

/**
 * The held blocks that can be deleted: all but the manifests and the needed chunks of kept versions.
 * @param inUse blocks that stay for another reason, such as a proposal that is being scored or a running fetch
 */
export function unneededBlocks(
  held: readonly string[],
  versions: readonly KeptVersion[],
  inUse: ReadonlySet<string>,
): readonly string[] {
  const staying = new Set(inUse);
  for (const { cid, manifest, needed } of versions) {
    staying.add(cid);
    for (const [index, chunk] of manifest.chunks.entries()) if (needed.has(index)) staying.add(chunk.toString());
  }
  return held.filter((cid) => !staying.has(cid));
}
