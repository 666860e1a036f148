import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, describe, expect, it } from 'vitest';
import { FULL } from '../../../../full-form.ts';
import { patient } from '../../../../time-limits.ts';

const run = promisify(execFile);
const folder = await mkdtemp(join(tmpdir(), 'murmuration-exact-'));
afterAll(() => rm(folder, { recursive: true }));

/** If a digest changes on purpose, raise ARITHMETIC: validators of different releases would accuse each other otherwise. */
const known = JSON.parse(await readFile('test/exact/digests.json', 'utf8')) as { digests: Record<string, string> };

const UNOPTIMIZED = ['--liftoff-only', '--no-opt', '--no-maglev'];
const TURBOFAN = ['--no-liftoff'];
const NO_FMA = ['--no-enable-fma3', '--no-enable-avx'];
const ALL = [''];
/** Emulation is ten times slower. These cases have the functions and the kernels that are known to depend on the processor. */
const SOME = [
  'functions',
  'compression',
  'simd cnn',
  'convolutions',
  'depthwise',
  'pretrained bert',
  'pretrained llama',
];

/** @param only beginnings of the names of cases */
async function expectKnown(node: string, flags: readonly string[], only = ALL): Promise<void> {
  const env = { ...process.env, STRIPPED_SOURCES: join(folder, 'sources.json') };
  const program = ['--import', './test/exact/stripped.js', 'test/exact/main.ts', `--only=${only.join()}`];
  const { stdout } = await run(node, [...flags, ...program], { env, timeout: patient(280_000) });
  const chosen = Object.entries(known.digests).filter(([name]) => only.some((start) => name.startsWith(start)));
  expect(JSON.parse(stdout)).toEqual({ ...known, digests: Object.fromEntries(chosen) });
}

describe('exact steps and answers have the known digests', () => {
  const settings = [TURBOFAN, [...UNOPTIMIZED, ...NO_FMA], ...(FULL ? [UNOPTIMIZED, [...TURBOFAN, ...NO_FMA]] : [])];
  for (const flags of settings) it(`with ${flags.join(' ')}`, () => expectKnown(process.execPath, flags));

  for (const flags of FULL ? [UNOPTIMIZED, TURBOFAN] : [UNOPTIMIZED]) {
    it(`on emulated arm64 with ${flags.join(' ')}`, async ({ skip }) => {
      skip(process.arch === 'arm64', 'the other tests run on arm64 here');
      const { stdout } = await run('tools/qemu-arm64.sh').catch((cause: Error) =>
        skip(`no emulator: ${cause.message}`),
      );
      await expectKnown(stdout.trim(), flags, FULL ? ALL : SOME);
    });
  }
});
