import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { grid, median } from '../../figures.ts';
import { Context } from '../../models/context.ts';
import { languageTask } from '../../models/language-task.ts';
import { secondsToLoss } from '../../models/loss-curve.ts';
import { commandLine, refuse } from '../../parts.ts';
import { ALONE, HOST } from '../settings.ts';
import type { HostCpu } from './host-cpu.ts';
import { type Run, run, type Scenario } from './run.ts';

/** Fourfold apart, with a mean of 1. */
const UNEQUAL = [1.6, 0.4];
const CHEATED = { speeds: [1], time: 0.7 };

/** `speeds` are repeated. `time` is the length of the run, as a part of that of the single validator. */
const SCENARIOS: Readonly<Record<string, Scenario & { readonly time: number }>> = {
  alone: { speeds: [], time: 1 },
  equal: { speeds: [1], time: 0.5 },
  unequal: { speeds: UNEQUAL, time: 0.6 },
  slow: { speeds: [1], isSlow: true, time: 0.7 },
  'slow-unequal': { speeds: UNEQUAL, isSlow: true, time: 0.7 },
  silent: { ...CHEATED, cheat: 'stays silent' },
  lazy: { ...CHEATED, cheat: 'does not train' },
  half: { ...CHEATED, cheat: 'skips half of the steps' },
  'last-step': { ...CHEATED, cheat: 'skips the last twentieth' },
  row: { ...CHEATED, cheat: 'replaces one row' },
  copy: { ...CHEATED, cheat: 'copies a result' },
  noise: { ...CHEATED, cheat: 'sends noise' },
  scaled: { ...CHEATED, cheat: 'scales by 100' },
  nan: { ...CHEATED, cheat: 'sends NaN' },
  backwards: { ...CHEATED, cheat: 'pushes backwards' },
  hidden: { ...CHEATED, cheat: 'pushes backwards below the tolerance' },
};

const HELP = `Usage: npm run bench -- workers-processes [flags]

Measures how much sooner a validator with workers reaches the perplexity that it reaches alone. See docs/benchmarks/hosts.md.

  --runs RUNS      comma-separated, or none to print the table (default: all): ${Object.keys(SCENARIOS).join(', ')}
  --seeds SEEDS    comma-separated (default: 2,3,4)
  --workers N      their number (default: 8)
  --share N        the share of a core for each participant, and for replays (default: 0.18)
  --cpu-seconds N  how long the single validator trains (default: 40)
  --learning JSON  replaces fields of learning in the runs of this call
  --out FOLDER     each result is written here at once, and the table includes earlier ones (default: in the temporary folder)
  --models FOLDER  has the folder code-task, which is made if it is missing (default: --out)
  --python FILE    an interpreter with torch and transformers, to make it (default: they are installed)`;

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, {
  options: {
    runs: text,
    workers: { ...text, default: '8' },
    seeds: { ...text, default: '2,3,4' },
    share: { ...text, default: '0.18' },
    'cpu-seconds': { ...text, default: '40' },
    learning: { ...text, default: '{}' },
    out: text,
    models: text,
    python: text,
  },
});
const positive = (given: string): number =>
  Number(given) > 0 ? Number(given) : refuse(`${given} is not a number above 0.`);
const [share, cpuSeconds, seeds] = [
  positive(values.share),
  positive(values['cpu-seconds']),
  values.seeds.split(',').map(positive),
];
const workers = positive(values.workers);
const keyOf = (name: string, seed: number): string => `${name}-${name === 'alone' ? 0 : workers}-workers-${seed}`;
const runs = values.runs?.split(',');
const unknown = runs?.find((name) => name !== 'none' && !(name in SCENARIOS));
if (unknown !== undefined) refuse(`There is no run "${unknown}". See --help.`);

const out = resolve(values.out ?? join(tmpdir(), 'murmuration-workers-results'));
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-workers-'));
process.setMaxListeners(32);
process.once('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
// Processes that are held back must be continued, which handlers of `exit` do.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
const log = (line: string): void => console.error(`[${(performance.now() / 1000).toFixed(0)} s] ${line}`);
const context = new Context({
  out,
  scratch,
  models: resolve(values.models ?? out),
  python: values.python,
  isTiny: false,
  runs,
  log,
});

const wanted = Object.entries(SCENARIOS).filter(([name]) => context.isWanted(name));
if (wanted.length > 0) {
  using task = await languageTask(context, 'code');
  for (const seed of seeds)
    for (const [name, scenario] of wanted) {
      const learning = { ...(name === 'alone' ? ALONE : HOST), ...(JSON.parse(values.learning) as object) };
      const speeds = Array.from({ length: workers }, () => scenario.speeds)
        .flat()
        .slice(0, workers);
      const seconds = Math.round((scenario.time * cpuSeconds) / share);
      await context.measure(keyOf(name, seed), () =>
        run({ ...scenario, speeds, context, task, learning, seed, seconds, share }),
      );
    }
}
console.log(`${table()}\n\n${cpuTable()}`);

function resultsOf(name: string): readonly Run[] {
  return seeds.flatMap((seed) => context.saved<Run>(keyOf(name, seed)) ?? []);
}

function cpuTable(): string {
  const parts: readonly (keyof HostCpu)[] = ['training', 'opening', 'closing', 'evaluating', 'main', 'other'];
  const lines = Object.keys(SCENARIOS).flatMap((name) => {
    const results = resultsOf(name);
    const spent = parts.map((part) => results.reduce((ms, { cpu }) => ms + cpu[part], 0));
    const total = spent.reduce((sum, ms) => sum + ms, 0);
    return total === 0 ? [] : [[name, ...spent.map((ms) => `${((100 * ms) / total).toFixed(0)} %`)]];
  });
  return `The CPU time of the host, without replays:\n\n${grid(['run', ...parts], lines)}`;
}

function table(): string {
  const mean = (all: readonly number[]): number => all.reduce((sum, one) => sum + one, 0) / all.length;
  const targets = seeds.flatMap((seed) => {
    const best = context.saved<Run>(keyOf('alone', seed))?.curve.toSorted((a, b) => a.loss - b.loss)[0];
    return best ? { seed, ...best } : [];
  });
  if (targets.length === 0) return 'The run "alone" sets the target, and is missing.';
  const racesOf = (name: string): readonly { readonly seconds: number; readonly alone: number }[] =>
    targets.flatMap(({ seed, loss, seconds: alone }) => {
      const result = context.saved<Run>(keyOf(name, seed));
      return result ? { seconds: secondsToLoss(loss, result.curve), alone } : [];
    });
  const lines = Object.keys(SCENARIOS)
    .filter((name) => resultsOf(name).length > 0)
    .map((name) => {
      const total = (pick: (result: Run) => number | undefined): number =>
        resultsOf(name).reduce((sum, one) => sum + (pick(one) ?? 0), 0);
      const speedup = median(racesOf(name).map(({ seconds, alone }) => alone / seconds));
      return [
        name,
        racesOf(name)
          .map(({ seconds }) => (Number.isFinite(seconds) ? seconds.toFixed(0) : 'not reached'))
          .join(', '),
        speedup > 0 ? speedup.toFixed(2) : '',
        (['host', 'replays', 'workers'] as const)
          .map((part) => mean(resultsOf(name).map(({ used }) => used[part])).toFixed(2))
          .join(', '),
        `${total(({ counts }) => counts.accepted)}, ${total(({ counts }) => counts.late)}`,
        `${total(({ dropped }) => dropped.cheating)}, ${total(({ dropped }) => dropped.honest)}`,
      ];
    });
  const head = [
    'run',
    'seconds to the target',
    'speedup',
    'shares used: host, replays, workers',
    'tasks: accepted, late',
    'dropped: cheating, honest',
  ];
  return `Target perplexity by seed: ${targets.map(({ loss }) => Math.exp(loss).toFixed(2)).join(', ')}.\n\n${grid(head, lines)}`;
}
