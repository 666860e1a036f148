import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { commandLine, listed, Parts, refuse } from '../parts.ts';
import { BANKING77_RUNS, banking77 } from './banking77.ts';
import { Context } from './context.ts';
import { DOWNLOAD_RUNS, download } from './download.ts';
import { MEMORY_RUNS, memory } from './memory.ts';
import { EXACT_RUNS, exact, SPEED_RUNS, speed } from './speed.ts';

const RUNS = {
  speed: SPEED_RUNS,
  exact: EXACT_RUNS,
  memory: MEMORY_RUNS,
  banking77: BANKING77_RUNS,
  download: DOWNLOAD_RUNS,
} as const;

const HELP = `Usage: npm run bench -- models [flags]

Measures pretrained models beside PyTorch, scikit-learn and libtorrent. See docs/benchmarks/models.md. Parts and their runs:
${listed(RUNS)}

  --only PARTS         comma-separated parts (default: all)
  --runs RUNS          comma-separated runs of these parts, or none to print the tables (default: all)
  --out FOLDER         each result is written here at once, and tables include earlier ones (default: in the temporary folder)
  --python FILE        an interpreter with torch, transformers, peft and scikit-learn (default: they are installed)
  --models FOLDER      has a folder for each model, such as gpt2; missing ones are downloaded (default: in --out)
  --tiny               tiny models and few rows, to try the benchmark itself
  --banking77 FOLDER   banking77: has train.csv and test.csv
  --embeddings FOLDER  banking77: has minilm-train.f32 and minilm-test.f32 for the peers; missing ones are computed (default: --out)
  --seconds N          banking77: how long a fleet trains (default 45)`;

const text = { type: 'string' } as const;
const { values } = commandLine(HELP, {
  options: {
    only: text,
    runs: text,
    out: text,
    python: text,
    models: text,
    tiny: { type: 'boolean', default: false },
    banking77: text,
    embeddings: text,
    seconds: { ...text, default: '45' },
  },
});

const seconds = Number(values.seconds);
if (!(seconds > 0)) refuse(`--seconds ${values.seconds}: give a number above 0.`);
const runs = values.runs?.split(',');
const unknown = runs?.find((run) => !['none', ...Object.values(RUNS).flat()].includes(run));
if (unknown !== undefined) refuse(`There is no run "${unknown}". See --help.`);

const log = (line: string): void => console.error(`[${(performance.now() / 1000).toFixed(0)} s] ${line}`);
const parts = new Parts(Object.fromEntries(Object.keys(RUNS).map((part) => [part, []])), values.only, log);
const out = resolve(values.out ?? join(tmpdir(), `murmuration-models-results${values.tiny ? '-tiny' : ''}`));
const scratch = mkdtempSync(join(tmpdir(), 'murmuration-models-'));
process.once('exit', () => rmSync(scratch, { recursive: true, force: true, maxRetries: 10 }));
// Processes that are held back must be continued, which handlers of `exit` do.
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
const models = resolve(values.models ?? out);
const context = new Context({ out, scratch, models, python: values.python, isTiny: values.tiny, runs, log });

const MEASURES = {
  speed: () => speed(context),
  exact: () => exact(context),
  memory: () => memory(context),
  banking77: () => banking77(context, { data: values.banking77, embeddings: values.embeddings ?? out, seconds }),
  download: () => download(context),
};
log(`results are written to ${out}`);
for (const [part, measure] of Object.entries(MEASURES)) {
  await parts.run(part, async () => {
    console.log(`\n${await measure()}\n`);
    return [];
  });
}
