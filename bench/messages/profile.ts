/** Samples the call stacks of running processes with `perf` of Linux, in all threads and in the kernel. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';

/** With these flags, Node tells `perf` the names of JavaScript functions. */
export const PROFILE_FLAGS = [
  '--perf-basic-prof-only-functions',
  '--interpreted-frames-native-stack',
  '--no-logfile-per-isolate',
  '--logfile=/dev/null',
] as const;

/** The CPU time between two samples. Each sample costs a few microseconds itself. */
const SAMPLE_NS = 1_000_000;
const PAGE_BYTES = 4096;
const MAX_OUTPUT_BYTES = 2 ** 29 - 32;

/** Milliseconds of CPU time by call stack. A stack is the name of its thread and its functions from the outermost on, joined with `;`. */
export type Profile = ReadonlyMap<string, number>;

/** Profiles processes that were started with {@link PROFILE_FLAGS}, for as long as `work` takes. */
export async function profile<Result>(
  pids: readonly number[],
  folder: string,
  work: () => Promise<Result>,
): Promise<readonly [Profile, Result]> {
  const file = join(folder, 'perf.data');
  const sampling = ['--event', 'cpu-clock', '--count', `${SAMPLE_NS}`, '-g', '--no-buildid', '--no-bpf-event'];
  const control = ['--delay=-1', '--control', 'fd:3,4'];
  const perf = spawn('perf', ['record', '--quiet', ...sampling, ...control, '--pid', pids.join(), '--output', file], {
    stdio: ['ignore', 'ignore', 'inherit', 'pipe', 'pipe'],
  });
  const [commands, answers] = [perf.stdio[3] as Writable, perf.stdio[4] as Readable];
  const ended = once(perf, 'exit');
  const failed = ended.then(() => Promise.reject(new Error('perf has ended early. It needs root or CAP_PERFMON.')));
  let result: Result;
  try {
    commands.write('enable\n');
    await Promise.race([once(answers, 'data'), failed]);
    result = await Promise.race([work(), failed]);
  } finally {
    perf.kill('SIGINT');
    await ended;
  }
  const script = ['script', '--input', file, '--fields', 'comm,pid,ip,sym', '--no-inline'];
  const { stdout } = await promisify(execFile)('perf', script, { maxBuffer: MAX_OUTPUT_BYTES });
  return [fold(stdout, pids), result];
}

/** Where Node writes the addresses of the functions that it compiles. */
const mapOf = (pid: number): string => `/tmp/perf-${pid}.map`;

/** Deletes those files, which Node leaves behind. */
export function forgetFunctions(pids: readonly number[]): void {
  for (const pid of pids) rmSync(mapOf(pid), { force: true });
}

/** Finds the function at an address. V8 uses addresses again, and `perf` itself would often name the function that was there before. */
function functionsOf(pid: number): (address: number) => string | undefined {
  const pages = new Map<number, { readonly from: number; readonly to: number; readonly name: string }[]>();
  for (const [, start = '', size = '', name = ''] of readFileSync(mapOf(pid), 'utf8').matchAll(
    /^(\w+) (\w+) (.*)$/gm,
  )) {
    const from = Number.parseInt(start, 16);
    const entry = { from, to: from + Number.parseInt(size, 16), name };
    for (let page = Math.floor(from / PAGE_BYTES); page * PAGE_BYTES < entry.to; page++)
      pages.set(page, [entry, ...(pages.get(page) ?? [])]);
  }
  return (address) =>
    pages.get(Math.floor(address / PAGE_BYTES))?.find(({ from, to }) => from <= address && address < to)?.name;
}

/** @param samples each has a line with its thread and process, and one with an address and a name for each function, the innermost first */
function fold(samples: string, pids: readonly number[]): Profile {
  const functions = new Map(pids.map((pid) => [pid, functionsOf(pid)]));
  const stacks = new Map<string, number>();
  for (const sample of samples.trim().split('\n\n')) {
    const [head = '', ...frames] = sample.split('\n').map((line) => line.trim());
    const [thread, pid] = head.split(/ +(?=\d+$)/);
    const functionAt = functions.get(Number(pid));
    const names = frames.map(
      (frame) => functionAt?.(Number.parseInt(frame, 16)) ?? frame.slice(frame.indexOf(' ') + 1),
    );
    const stack = [thread, ...names.reverse()].join(';');
    stacks.set(stack, (stacks.get(stack) ?? 0) + SAMPLE_NS / 1e6);
  }
  return stacks;
}
