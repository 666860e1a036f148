import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { BENCHMARKS } from '../../../bench/benchmarks.ts';

const FOLDER = join(import.meta.dirname, '../../../bench');
const MAIN = join(FOLDER, 'main.ts');

const bench = (...words: readonly string[]) => spawnSync(process.execPath, [MAIN, ...words], { encoding: 'utf8' });

test('without a name, it lists every folder of bench', () => {
  const { status, stdout } = bench();
  const listed = [...stdout.matchAll(/^ {2}([a-z-]+) {2,}\S/gm)].map(([, name]) => name);
  const folders = readdirSync(FOLDER, { withFileTypes: true }).filter((entry) => entry.isDirectory());
  expect(status).toBe(0);
  expect(listed).toEqual(expect.arrayContaining(folders.map(({ name }) => name)));
});

test('the program and the script of each benchmark exist', () => {
  const paths = Object.values(BENCHMARKS).flatMap(({ command }) => command.filter((word) => word.startsWith('/')));
  expect(paths.filter((path) => !existsSync(path))).toEqual([]);
});

test('for an unknown name, it suggests the nearest ones', () => {
  const { status, stderr } = bench('stor');
  expect(status).toBe(1);
  expect(stderr).toContain('Did you mean store?');
});

test('a benchmark gets the arguments, and decides the exit code', () => {
  const { status, stderr } = bench('store', '--rounds', 'none');
  expect(stderr).toContain('--rounds none: give a whole number');
  expect(status).toBe(2);
});

test('a benchmark runs in the process that was started, with its own Node flags and environment', async () => {
  // Node runs this before the runner and again before the benchmark, which it keeps from starting.
  const spy = `if (process.argv[1].includes('bench/threads')) {
    process.on('SIGTERM', () => process.exit(7));
    console.log(JSON.stringify([process.pid, process.execArgv, process.env.MALLOC_MMAP_THRESHOLD_]));
    await new Promise(() => setInterval(() => {}, 1000));
  }`;
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(spy)}`;
  const child = spawn(process.execPath, [MAIN, 'threads'], { env: { NODE_OPTIONS } });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = await once(child.stdout, 'data');
  expect(JSON.parse(String(line))).toEqual([child.pid, ['--max-semi-space-size=2'], '262144']);
  child.kill('SIGTERM');
  expect(await once(child, 'exit')).toEqual([7, null]);
});
