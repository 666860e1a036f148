import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { rayPython } from '../../test/code/python.ts';
import { grid, median } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Times murmur simulate from its start to its end, for a script and for a Flower app, and flwr run for the same app. Needs Linux and python3.

    npm run bench -- simulate [--app FOLDER --python PROGRAM] [--runs N]

  --app FOLDER       a Flower app that needs no network (default: the sample)
  --python PROGRAM   a Python with its packages and flwr[simulation]
  --runs N           timed runs of each, after one that fills the caches (default 3)`;

const ROOT = join(import.meta.dirname, '../..');
const SITES = '3';
const QUIET = { FLWR_TELEMETRY_ENABLED: '0', FLWR_DISABLE_UPDATE_CHECK: '1', RAY_USAGE_STATS_ENABLED: '0' };
/** Ray listens on all addresses, and Flower leaves its SuperLink running. In namespaces of their own, neither reaches this machine. */
const APART = ['unshare', '--map-root-user', '--net', '--pid', '--mount-proc', '--kill-child'];

const { values: flags } = commandLine(HELP, {
  options: {
    app: { type: 'string', default: join(ROOT, 'samples/code/flower') },
    python: { type: 'string' },
    runs: { type: 'string', default: '3' },
  },
});
const [app, python, runs] = [resolve(flags.app), flags.python ?? (await rayPython()), wholeNumber('runs', flags.runs)];
const folder = await mkdtemp(join(tmpdir(), 'murmur-bench-'));
const env = {
  ...process.env,
  ...QUIET,
  FLWR_DISABLE_RUNTIME_DEPENDENCY_INSTALLATION: '1',
  FLWR_HOME: folder,
  PYTHONDONTWRITEBYTECODE: '',
  PATH: `${dirname(python)}:${process.env.PATH}`,
};

/** @param ending what it prints only if it has trained all rounds */
async function secondsOf([program = '', ...words]: readonly string[], ending: RegExp): Promise<number[]> {
  const seconds: number[] = [];
  for (let run = 0; run <= runs; run += 1) {
    const began = performance.now();
    const { stdout, stderr } = await promisify(execFile)(program, words, { env, cwd: folder, timeout: 600_000 });
    if (!ending.test(stdout + stderr)) throw new Error(`${words.join(' ')} has not finished:\n${stdout}${stderr}`);
    seconds.push((performance.now() - began) / 1000);
  }
  return seconds.slice(1);
}

const range = (seconds: readonly number[]): string =>
  `${median(seconds).toFixed(1)} (${Math.min(...seconds).toFixed(1)} to ${Math.max(...seconds).toFixed(1)})`;

const simulate = (...words: readonly string[]): Promise<number[]> =>
  secondsOf([join(ROOT, 'murmur'), 'simulate', ...words, '--sites', SITES, '--python', python], /has the weights/);

try {
  const script = await simulate(join(ROOT, 'samples/code/numpy/train.py'), '--rounds', '20');
  const ours = await simulate(app);
  const flwr = [
    'flwr',
    'run',
    app,
    '--stream',
    '--federation-config',
    `num-supernodes=${SITES} client-resources-num-cpus=1`,
  ];
  const theirs = await secondsOf(
    [...APART, 'sh', '-c', 'ip link set lo up && "$@"', 'sh', ...flwr],
    /Strategy execution finished/,
  );
  const rows = [
    ['NumPy script, 20 rounds', range(script), '', ''],
    ['Flower app', range(ours), range(theirs), (median(ours) / median(theirs)).toFixed(2)],
  ];
  console.log(grid(['code', 'murmur simulate, seconds', 'flwr run, seconds', 'ratio'], rows));
} finally {
  await rm(folder, { recursive: true, force: true });
}
