import { type BaseLayout, type Extent, extentsOf } from './base-format.ts';

/** The bytes of a file that are in the chunk `index`. */
export interface FilePart extends Omit<Extent, 'path'> {
  readonly index: number;
}

/** The parts of each file that is not empty, in the order of the file. */
export function partsOfFiles(layout: BaseLayout): ReadonlyMap<string, readonly FilePart[]> {
  const files = new Map<string, FilePart[]>();
  for (const [index, extents] of extentsOf(layout).entries()) {
    for (const { path, ...extent } of extents) {
      if (path === undefined) continue;
      const parts = files.get(path) ?? [];
      const last = parts.at(-1);
      const goesOn =
        last?.index === index && last.offset + last.bytes === extent.offset && last.at + last.bytes === extent.at;
      if (goesOn) parts[parts.length - 1] = { ...last, bytes: last.bytes + extent.bytes };
      else parts.push({ ...extent, index });
      files.set(path, parts);
    }
  }
  for (const parts of files.values()) parts.sort((a, b) => a.offset - b.offset);
  return files;
}

/**
 * An original file of a base, as a stream.
 * @param chunkAt gives a checked chunk. It may reuse its memory if each part is used before the next is asked for
 */
export async function* baseFile(
  layout: BaseLayout,
  path: string,
  chunkAt: (index: number) => Promise<Uint8Array>,
): AsyncIterable<Uint8Array> {
  let last: { readonly index: number; readonly chunk: Uint8Array } | undefined;
  for (const { index, at, bytes } of partsOfFiles(layout).get(path) ?? []) {
    if (last?.index !== index) last = { index, chunk: await chunkAt(index) };
    yield last.chunk.subarray(at, at + bytes);
  }
}
