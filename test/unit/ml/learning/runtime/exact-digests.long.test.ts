import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { missing } from '../../../../missing-program.ts';
import { patient } from '../../../../time-limits.ts';

const run = promisify(execFile);
const folder = await mkdtemp(join(tmpdir(), 'murmuration-exact-'));
afterAll(() => rm(folder, { recursive: true }));

/** If a digest changes on purpose, raise ARITHMETIC: validators of different releases would accuse each other otherwise. */
const known = JSON.parse(await readFile('test/exact/digests.json', 'utf8')) as { digests: Record<string, string> };

const UNOPTIMIZED = ['--liftoff-only', '--no-opt', '--no-maglev'];
const TURBOFAN = ['--no-liftoff'];
const NO_FMA = ['--no-enable-fma3', '--no-enable-avx'];

async function expectKnown(node: string, flags: readonly string[]): Promise<void> {
  const env = { ...process.env, STRIPPED_SOURCES: join(folder, 'sources.json') };
  const program = ['--import', './test/exact/stripped.js', 'test/exact/main.ts'];
  const { stdout } = await run(node, [...flags, ...program], { env, timeout: patient(600_000) });
  expect(JSON.parse(stdout)).toEqual(known);
}

describe('exact steps and answers have the known digests', () => {
  const settings = [TURBOFAN, [...UNOPTIMIZED, ...NO_FMA], UNOPTIMIZED, [...TURBOFAN, ...NO_FMA]];
  for (const flags of settings) it(`with ${flags.join(' ')}`, () => expectKnown(process.execPath, flags));

  for (const flags of [UNOPTIMIZED, TURBOFAN]) {
    it(`on emulated arm64 with ${flags.join(' ')}`, async ({ skip }) => {
      skip(process.arch === 'arm64', 'the other tests run on arm64 here');
      const { stdout } = await run('tools/qemu-arm64.sh').catch((cause: Error) =>
        skip(missing(`no emulator: ${cause.message}`)),
      );
      await expectKnown(stdout.trim(), flags);
    });
  }
});
