import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

/** manifests/validator.yaml with a Model that never comes to rest, for tests of what happens while a fleet trains. */
export async function endlessManifest(): Promise<string> {
  const text = await readFile(new URL('../manifests/validator.yaml', import.meta.url), 'utf8');
  return text.replace(/^ *stopAtTarget:.*\n/m, '');
}

/** Writes it into a folder, by default one of the checkout. @returns the flag that makes `murmur up` apply it */
export async function endlessManifestFlag(folder = join(import.meta.dirname, '..', '.work')): Promise<string> {
  const file = join(folder, 'endless.yaml');
  await mkdir(folder, { recursive: true });
  await writeFile(file, await endlessManifest());
  return `--manifest=${file}`;
}
