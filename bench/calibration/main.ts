import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { TrainingSpec } from '../../src/api/index.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { measure } from './measure.ts';

const HELP = `Measures the expected calibration error (ECE) and the log loss of the preset tabular, with and without calibration.

    npm run bench -- calibration [FILE] [--label COLUMN] [--epsilon E] [--clip C] [--runs N] [--steps N]

  FILE            a CSV file with one line for each row. A fifth are test rows. Default: the built-in dataset spambase
  --label COLUMN  its label column
  --epsilon E     train with learning.privacy on every second row. The others are public
  --clip C        its learning.privacy.clip
  --runs N        number of runs, each with the next seed (default 3)
  --steps N       training steps of each (default 600)
  --help          show this help`;

const { values, positionals } = commandLine(HELP, {
  allowPositionals: true,
  options: {
    label: { type: 'string' },
    epsilon: { type: 'string' },
    clip: { type: 'string' },
    runs: { type: 'string', default: '3' },
    steps: { type: 'string', default: '600' },
  },
});
const [file = join(import.meta.dirname, '../../data/spambase.csv.gz')] = positionals;
const { label, epsilon, clip } = values;
const steps = wholeNumber('steps', values.steps);
const data = file.endsWith('.gz') ? gunzipSync(readFileSync(file)) : readFileSync(file);
const [header, ...lines] = data.toString().trim().split('\n');
const half = (parity: number): Buffer =>
  Buffer.from([header, ...lines.filter((_, at) => at % 2 === parity)].join('\n'));

const runs: Record<string, number>[] = [];
for (let run = 0; run < wholeNumber('runs', values.runs); run++) {
  const split = { seed: 101 + run, testRows: Math.floor(lines.length / 5) };
  const spec = TrainingSpec.parse({
    architecture: { preset: 'tabular' },
    data: { source: { configMap: { name: 'table' } }, label, missing: 'fill', split, partition: epsilon && 'own' },
    learning: { privacy: epsilon && { epsilon, clip, steps } },
    serving: { version: 'best' },
  });
  runs.push(await measure(spec, epsilon === undefined ? { data } : { data: half(0), ownData: half(1) }, steps));
}
const names = Object.keys(runs[0] ?? {});
const meanOf = (name: string): number => runs.reduce((sum, run) => sum + (run[name] as number), 0) / runs.length;
console.log(grid(names, [names.map((name) => meanOf(name).toFixed(3))]));
