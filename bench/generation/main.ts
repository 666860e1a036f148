import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Goal, judged, measured, median, type Row, round, row, table, writeFigures } from '../figures.ts';
import { peakRssOf } from '../models/stage.ts';
import { commandLine, Parts, wholeNumber } from '../parts.ts';
import { type ModelName, modelFiles } from './models.ts';
import { type Server, startLlamaCpp, startValidator } from './servers.ts';
import { measure, type Times, workloadsOf } from './workloads.ts';

const HELP = `Usage: npm run bench -- generation [flags]

Measures completions of a validator beside llama.cpp's server, over 127.0.0.1. See docs/benchmarks/generation.md.

  --only MODELS   smollm2, 1b, or both with a comma (default: both)
  --runs N        runs of each workload, of which the median counts (default 3)
  --json FILE     also write the figures to a file, as a JSON array`;

/** llama.cpp runs with each of these settings, and the fastest counts for each workload. */
const SETTINGS = ['--flash-attn on', '--flash-attn off'];
/** For llama.cpp's figure divided by ours. */
const GOALS: Readonly<Record<string, Goal>> = {
  'one client': { least: 1.1 },
  'eight clients': { least: 1.2 },
  'prompt of 1000': { least: 1.1 },
  'next turn': { least: 1 },
  'peak memory': { least: 1 },
};

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, { options: { only: text, runs: { ...text, default: '3' }, json: text } });
const runs = wholeNumber('runs', values.runs);
const signal = AbortSignal.timeout(120 * 60_000);
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-generation-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => process.exit(1));

type Sample = Times & { readonly server: Server; readonly workload: string };
type Result = Row<string> & { readonly model: ModelName };

/** The servers take turns, so that a change of the machine's speed affects all of them. */
async function samplesOf(servers: readonly Server[]): Promise<Sample[]> {
  const samples: Sample[] = [];
  for (const { url } of servers) await measure(url, { prompts: ['Warm up.', 'And again.'], tokens: 8 }, signal);
  for (let run = 1; run <= runs; run++)
    for (const [workload, requests] of Object.entries(workloadsOf(run)))
      for (const server of servers) {
        const times = await measure(server.url, requests, signal);
        console.error(`run ${run}, ${workload}, ${server.name}: ${round(times.total)} ms`);
        samples.push({ ...times, server, workload });
      }
  return samples;
}

const compared = (name: string, unit: string, ours: number, theirs: number, detail = ''): Row<string> => ({
  ...row(name, ours, unit, detail, { name: 'llama.cpp', value: theirs }),
  ratio: round(theirs / ours),
});

async function compare(model: ModelName): Promise<Result[]> {
  const { folder, gguf } = await modelFiles(model, signal);
  await using stack = new AsyncDisposableStack();
  const peers: Server[] = [];
  for (const settings of SETTINGS) peers.push(stack.use(await startLlamaCpp(gguf, settings, signal)));
  const validator = stack.use(await startValidator(folder, join(scratch, model), signal));
  const byWorkload = Map.groupBy(await samplesOf([validator, ...peers]), ({ workload }) => workload);
  const rows = [...byWorkload].flatMap(([workload, samples]) => {
    const of = (server: Server, time: keyof Times): number =>
      median(samples.filter((sample) => sample.server === server).map((sample) => sample[time]));
    const best = peers.reduce((a, b) => (of(a, 'total') <= of(b, 'total') ? a : b));
    const figure = (name: string, time: keyof Times): Row<string> =>
      compared(name, 'ms', of(validator, time), of(best, time), best.name);
    const details = [
      figure(`${workload}: first token`, 'firstToken'),
      figure(`${workload}: p99 between tokens`, 'betweenTokens'),
    ];
    return [figure(workload, 'total'), ...(Number.isNaN(of(validator, 'betweenTokens')) ? [] : details)];
  });
  rows.push(compared('peak memory', 'MB', peakRssOf(validator) / 1e6, Math.min(...peers.map(peakRssOf)) / 1e6));
  return rows.map((one) => ({ ...one, model }));
}

const parts = new Parts<ModelName, Result>({ smollm2: [], '1b': [] }, values.only, console.error);
for (const model of ['smollm2', '1b'] as const) await parts.run(model, () => compare(model));
console.log(
  table<Result>(parts.rows, {
    model: ({ model }) => model,
    ...measured,
    'llama.cpp': ({ peerValue, unit }) => `${peerValue} ${unit}`,
    'llama.cpp / ours': ({ ratio }) => String(ratio),
    ...judged<string>(GOALS, ({ ratio }) => ratio ?? 0),
    'its settings': ({ detail }) => detail,
  }),
);
if (values.json !== undefined) await writeFigures(values.json, parts.rows);
