import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { onTestFinished } from 'vitest';
import { run } from '../../../../src/cli/run.ts';
import { type FakeIo, fakeIo } from '../fake-io.ts';

export type Columns = Readonly<Record<string, (row: number) => unknown>>;

export const AGE: Columns = { age: (row) => 20 + ((row * 7) % 47) };
export const CHURN: Columns = { ...AGE, churn: (row) => (row % 3 === 0 ? 'yes' : 'no') };

export const csv = (columns: Columns, rows = 60): string =>
  [
    Object.keys(columns),
    ...Array.from({ length: rows }, (_, row) => Object.values(columns).map((cell) => cell(row))),
  ].join('\n');

/** A home with these files and no cluster. */
export async function homeWith(files: Readonly<Record<string, string | Uint8Array>>): Promise<FakeIo> {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-train-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, name)), { recursive: true });
    await writeFile(join(folder, name), content);
  }
  return fakeIo({ folder, env: { HOME: folder, HF_HUB_OFFLINE: '1', MURMURATION_CACHE: join(folder, 'cache') } });
}

export async function train(io: FakeIo, ...words: readonly string[]) {
  return { code: await run(['train', ...words], io), out: io.written.out(), err: io.written.err() };
}
