/** Tells from samples of all cores what the time of a round is spent on. Needs Linux's `perf`, and the right to sample the kernel. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { grid } from '../../figures.ts';

export const SAMPLES_PER_SECOND = 499;

/** A sample has the first kind that fits: by its innermost function, or by any function of its stack. */
const KINDS: readonly { readonly name: string; readonly innermost?: RegExp; readonly within?: RegExp }[] = [
  { name: 'sockets', within: /^(tcp_|sock_|net_rx_action|unix_stream)/ },
  { name: 'getting and freeing memory', within: /^(asm_exc_page_fault|__x64_sys_(munmap|madvise|mmap|brk|mprotect))/ },
  { name: 'reading files', within: /^vfs_read/ },
  { name: 'writing, syncing and deleting files', within: /^(vfs_write|vfs_fsync|do_unlinkat|ext4_|wb_workfn|blk_)/ },
  { name: 'hashes', innermost: /sha256/i },
  { name: 'encryption and checksums', innermost: /chacha|poly1305|aes|gcm|ghash|crc32/i },
  { name: 'copies', innermost: /mem(move|cpy|set)/ },
  { name: 'distances, sums, rounding and sketches', innermost: /wasm-function|allFinite/ },
  { name: 'NumPy', innermost: /numpy/ },
  { name: 'garbage collection and compiling', within: /Heap::|Scavenger|Marking|Sweeper|compiler::|maglev::/ },
];
const [REST, IDLE] = ['the rest', 'cores that wait'];
const SPENDERS = ['validator', 'training pod', 'kernel and benchmark'] as const;

/** CPU seconds by kind, and by who has spent them. */
export type Account = ReadonlyMap<string, Readonly<Record<(typeof SPENDERS)[number], number>>>;

/** Samples until `during` has ended. @param validators their process ids */
export async function accountOf(
  folder: string,
  validators: readonly number[],
  during: Promise<unknown>,
): Promise<Account> {
  const file = join(folder, 'perf.data');
  const flags = ['--all-cpus', '-g', '--event=cpu-clock', `--freq=${SAMPLES_PER_SECOND}`, '--quiet', '--no-buildid'];
  const perf = spawn('perf', ['record', ...flags, '--output', file], { stdio: ['ignore', 'ignore', 'inherit'] });
  const ended = once(perf, 'exit');
  const isEarly = await Promise.race([during.then(() => false), ended.then(() => true)]);
  if (isEarly) throw new Error('perf has ended too early. Its error is above.');
  perf.kill('SIGINT');
  await ended;
  const script = spawn('perf', ['script', '--input', file, '--fields', 'comm,pid,ip,sym,dso'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  const samples = createInterface({ input: script.stdout });
  const [account, [status]] = await Promise.all([accountOfSamples(samples, validators), once(script, 'exit')]);
  if (status !== 0) throw new Error('perf could not read its samples.');
  return account;
}

/** Each sample is a line with its process, a line for each function from the innermost one, and an empty line. */
export async function accountOfSamples(
  lines: Iterable<string> | AsyncIterable<string>,
  validators: readonly number[],
): Promise<Account> {
  const names = [...KINDS.map(({ name }) => name), REST, IDLE];
  const account = new Map(names.map((name) => [name, { validator: 0, 'training pod': 0, 'kernel and benchmark': 0 }]));
  let sample: string[] = [];
  for await (const line of lines) {
    if (line !== '') {
      sample.push(line.trim());
      continue;
    }
    const [process = '', ...frames] = sample;
    const pid = Number(process.split(' ').at(-1));
    const stack = frames.map((frame) => frame.slice(frame.indexOf(' ') + 1));
    const other = process.startsWith('python') ? 'training pod' : 'kernel and benchmark';
    const row = account.get(pid === 0 ? IDLE : kindOf(stack));
    if (row !== undefined) row[validators.includes(pid) ? 'validator' : other] += 1 / SAMPLES_PER_SECOND;
    sample = [];
  }
  return account;
}

const kindOf = (stack: readonly string[]): string =>
  KINDS.find(({ innermost, within }) => innermost?.test(stack[0] ?? '') || stack.some((frame) => within?.test(frame)))
    ?.name ?? REST;

/** In milliseconds. @param turns the rounds of all members together */
export function accountTable(account: Account, turns: number): string {
  const shown = (seconds: number): string => ((1000 * seconds) / turns).toFixed(0);
  const rows = [...account].map(([kind, row]) => [kind, ...SPENDERS.map((spender) => shown(row[spender]))]);
  const sums = SPENDERS.map((spender) => shown([...account.values()].reduce((sum, row) => sum + row[spender], 0)));
  return grid(['ms of a member in a round', ...SPENDERS], [...rows, ['all', ...sums]]);
}
