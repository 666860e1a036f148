import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { NamedTensor } from '../../../../src/lib/codec/index.ts';
import { readFloats } from '../../../../src/ml/graph/index.ts';
import { openCheckpoint } from '../../../../src/ml/pretrained/index.ts';
import { tinyFolder } from './recorded-encoders.ts';

/** By path: keys to set in a JSON object, the whole content, or null to remove the file. */
export type Edits = Readonly<Record<string, Readonly<Record<string, unknown>> | string | Uint8Array | null>>;

/** Copies a tiny model into a new folder in `parent`, with changes. */
export function editedCheckpoint(parent: string, name: string, edits: Edits): string {
  const folder = mkdtempSync(join(parent, `${name}-`));
  cpSync(tinyFolder(name), folder, { recursive: true });
  for (const [path, edit] of Object.entries(edits)) {
    const file = join(folder, path);
    if (edit === null) rmSync(file);
    else if (typeof edit === 'string' || edit instanceof Uint8Array) writeFileSync(file, edit);
    else writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, 'utf8')), ...edit }));
  }
  return folder;
}

export async function tensorsOf(folder: string): Promise<NamedTensor[]> {
  const { tensors } = await openCheckpoint(folder);
  return [...tensors.values()].map((tensor) => ({ name: tensor.name, shape: tensor.shape, data: readFloats(tensor) }));
}
