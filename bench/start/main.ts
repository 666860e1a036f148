import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { Home } from '../../test/scenario/cluster.ts';
import { imageCommand, startSignerProcess } from '../../test/unit/cli/image-signer.ts';
import { grid, round } from '../figures.ts';
import { commandLine } from '../parts.ts';

const HELP = `Measures the first make up of the last commit, and the memory of a signer. Needs Linux.

    npm run bench -- start [--signer]

  --signer   measure only the signer
  --help     show this help

Examples:
  npm run bench -- start
  npm run bench -- start --signer`;

const ROOT = join(import.meta.dirname, '../..');
const TICKS_PER_SECOND = 100;
const VOTES = 100;
/** V8 returns the garbage of the start within this time. */
const SETTLE_MS = 15_000;

/** Sums the CPU time of processes and of their children that have ended. */
async function cpuSeconds(processes: readonly { readonly pid: number }[]): Promise<number> {
  // A probe may have ended by now.
  const texts = await Promise.all(processes.map(({ pid }) => readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '')));
  const ticks = texts.flatMap((text) =>
    text
      .slice(text.lastIndexOf(')') + 2)
      .split(' ')
      .slice(11, 15),
  );
  return ticks.reduce((sum, one) => sum + Number(one), 0) / TICKS_PER_SECOND;
}

/** Runs `make up` in a fresh copy of the last commit, with Node 24 installed and all caches empty. */
async function firstUp(folder: string): Promise<readonly number[]> {
  const cwd = join(folder, 'checkout');
  await mkdir(cwd, { recursive: true });
  const input = execFileSync('git', ['archive', 'HEAD'], { cwd: ROOT, maxBuffer: 2 ** 30 });
  execFileSync('tar', ['-x', '-C', cwd], { input });
  const env = {
    ...process.env,
    PATH: `${dirname(process.execPath)}:${process.env.PATH}`,
    CLUSTER: 'embedded',
    MURMURATION_CACHE: join(folder, 'cache'),
    NODE_COMPILE_CACHE: undefined,
    npm_config_cache: join(folder, 'npm'),
  };
  const [begun, before] = [performance.now(), await cpuSeconds([process])];
  const seconds = (): number => (performance.now() - begun) / 1000;
  const make = spawn('make', ['up'], { cwd, env, stdio: ['ignore', 'ignore', 'pipe'] });
  const closed = once(make, 'close');
  try {
    let [installed, learned, ofCluster] = [Number.NaN, Number.NaN, Number.NaN];
    for await (const line of createInterface(make.stderr)) {
      console.error(line);
      if (line.includes('✔ tools')) installed = seconds();
      if (line.startsWith('Next:'))
        [learned, ofCluster] = [seconds(), await cpuSeconds(await new Home(folder).processes())];
    }
    if ((await closed)[0] !== 0) throw new Error('make up has failed; see above');
    return [installed, learned, seconds(), ofCluster, (await cpuSeconds([process])) - before];
  } finally {
    execFileSync('tools/up.sh', ['down'], { cwd, env });
  }
}

async function signerFigures(command: readonly string[]): Promise<readonly number[]> {
  const { pid = 0, vote, stop } = await startSignerProcess(command);
  try {
    const start = await cpuSeconds([{ pid }]);
    for (let age = 1; age <= VOTES; age++) await vote(age);
    const voteMs = (((await cpuSeconds([{ pid }])) - start) * 1000) / VOTES;
    await sleep(SETTLE_MS);
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const mebibytes = (field: string): number => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) / 1024;
    return [mebibytes('VmRSS'), mebibytes('RssAnon'), start, voteMs];
  } finally {
    await stop();
  }
}

const print = (heads: readonly string[], figures: readonly number[]): void =>
  console.log(grid(heads, [figures.map((figure) => String(round(figure)))]));

const { values } = commandLine(HELP, { options: { signer: { type: 'boolean', default: false } } });
// Ctrl-C ends the children. This process still has to remove its cluster.
process.on('SIGINT', () => undefined);
const folder = await mkdtemp(join(tmpdir(), 'start-'));
try {
  if (!values.signer) {
    print(
      ['first step, s', 'learned, s', 'make ends, s', 'CPU s of the cluster', 'CPU s of make'],
      await firstUp(folder),
    );
  }
  print(
    ['signer, MiB', 'of that not shared', 'CPU s to start', 'CPU ms per vote'],
    await signerFigures(await imageCommand()),
  );
} finally {
  await rm(folder, { recursive: true, force: true });
}
