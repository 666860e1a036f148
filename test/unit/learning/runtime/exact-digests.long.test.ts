import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { FULL } from '../../../full-form.ts';
import { patient } from '../../../time-limits.ts';

const run = promisify(execFile);
const folder = await mkdtemp(join(tmpdir(), 'murmuration-exact-'));
afterAll(() => rm(folder, { recursive: true }));

/** If a digest changes on purpose, raise ARITHMETIC: validators of different releases would accuse each other otherwise. */
const known: unknown = JSON.parse(await readFile('test/exact/digests.json', 'utf8'));

const UNOPTIMIZED = ['--liftoff-only', '--no-opt', '--no-maglev'];

async function digestsOf(node: string, flags: readonly string[]): Promise<unknown> {
  const env = { ...process.env, STRIPPED_SOURCES: join(folder, 'sources.json') };
  const program = ['--import', './test/exact/stripped.js', 'test/exact/main.ts'];
  const { stdout } = await run(node, [...flags, ...program], { env, timeout: patient(280_000) });
  return JSON.parse(stdout);
}

describe('exact steps and answers have the known digests', () => {
  it.each<[string, readonly string[]]>([
    ['without optimizing compilers', UNOPTIMIZED],
    ['with TurboFan for all WebAssembly', ['--no-liftoff']],
    ['without FMA and AVX', ['--no-enable-fma3', '--no-enable-avx']],
  ])('%s', async (_what, flags) => {
    expect(await digestsOf(process.execPath, flags)).toEqual(known);
  });

  it.for<[string, readonly string[]]>([
    ['without optimizing compilers', UNOPTIMIZED],
    ...(FULL ? [['with TurboFan for all WebAssembly', ['--no-liftoff']] as [string, string[]]] : []),
  ])('on emulated arm64, %s', async ([_what, flags], { skip }) => {
    skip(process.arch === 'arm64', 'the other tests run on arm64 here');
    const { stdout } = await run('tools/qemu-arm64.sh').catch((cause: Error) => skip(`no emulator: ${cause.message}`));
    expect(await digestsOf(stdout.trim(), flags)).toEqual(known);
  });
});
