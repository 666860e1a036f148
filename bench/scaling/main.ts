import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { z } from 'zod';
import { Context } from '../models/context.ts';
import { languageTask } from '../models/language-task.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { measurePrices } from './measure-prices.ts';
import { ALONE, RUNS, TASKS, type TaskName } from './runs.ts';
import { sizeTable } from './size.ts';
import { keyOf, type Outcome, raceAll, type Series, speedupTable } from './speedup.ts';
import { wallTime } from './wall.ts';

const HELP = `Usage: npm run bench -- scaling [flags]

Measures how much sooner a fleet certifies an adapter than one validator, on a virtual clock. See docs/benchmarks/scaling.md.

  --task NAME      code, with a small base, or code-gpt2, with distilgpt2 (default code)
  --runs RUNS      comma-separated: alone, and common-N or gossip-N for N of 2, 4 or 8, also with -straggler or -far;
                   none prints the table (default gossip-4,gossip-8,common-4,common-8)
  --seeds SEEDS    comma-separated (default 2,3,4,5,6)
  --only PART      prices: measures the CPU times for bench/scaling/prices.ts instead;
                   wall: repeats saved runs in real processes, which needs an idle machine with Linux;
                   size: lets up to 1,000 validators learn a small model by gossip, with the first seed
  --tuning JSON    replaces settings of the runs, such as '{"rate":0.01}'. Use it with seed 1
  --out FOLDER     each result is written here at once, and the table includes earlier ones (default: in the temporary folder)
  --models FOLDER  has the bases; missing ones are made or downloaded (default: --out)
  --python FILE    an interpreter with torch and transformers for that (default: they are installed)`;

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, {
  options: {
    task: { ...text, default: 'code' },
    runs: { ...text, default: 'gossip-4,gossip-8,common-4,common-8' },
    seeds: { ...text, default: '2,3,4,5,6' },
    only: text,
    tuning: { ...text, default: '{}' },
    out: text,
    models: text,
    python: text,
  },
});
const name = Object.hasOwn(TASKS, values.task)
  ? (values.task as TaskName)
  : refuse(`There is no task "${values.task}". See --help.`);
const runs = values.runs === 'none' ? [] : values.runs.split(',');
const unknown = runs.find((run) => run !== 'alone' && !Object.hasOwn(RUNS, run));
if (unknown !== undefined) refuse(`There is no run "${unknown}". See --help.`);
if (![undefined, 'prices', 'wall', 'size'].includes(values.only))
  refuse(`There is no part "${values.only}". See --help.`);
const seeds = values.seeds.split(',').map((seed) => wholeNumber('seeds', seed));
const setting = z.number().positive().exactOptional();
const tuning = z
  .strictObject({ rate: setting, momentum: setting, batchSize: setting, localSteps: setting, everyAge: setting })
  .parse(JSON.parse(values.tuning));

const log = (line: string): void => console.error(`[${(performance.now() / 1000).toFixed(0)} s] ${line}`);
const out = resolve(values.out ?? join(tmpdir(), 'murmuration-scaling-results'));
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-scaling-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
// Processes that are held back must be continued, which handlers of `exit` do.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
const models = resolve(values.models ?? out);
const context = new Context({ out, scratch, models, python: values.python, isTiny: false, runs, log });

async function repeatInProcesses(series: Series, seed: number): Promise<void> {
  for (const run of runs) {
    const key = keyOf(name, run, seed);
    const virtual = context.saved<Outcome>(key) ?? refuse(`Run ${run} with seed ${seed} first, without --only.`);
    if (!/^(alone|\w+-\d)$/.test(run)) refuse(`Run ${run} exists only on the virtual clock.`);
    await context.measure(`wall-${key}`, () => wallTime(series, RUNS[run] ?? ALONE, seed, virtual));
  }
}

if (values.only === 'size') console.log(await sizeTable(seeds[0] ?? 1, log));
else if (runs.length > 0) {
  using task = await languageTask(context, name);
  const series: Series = { context, name, task, tuning, cache: context.folder() };
  if (values.only === 'prices') console.log(await measurePrices(series));
  else if (values.only === 'wall') for (const seed of seeds) await repeatInProcesses(series, seed);
  else for (const seed of seeds) await raceAll(series, runs, seed);
}
if (values.only === undefined) console.log(speedupTable(context, name, seeds));
