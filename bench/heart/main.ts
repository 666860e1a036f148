import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { processIo } from '../../src/cli/io.ts';
import { table } from '../figures.ts';
import { mean } from '../learning/mean.ts';
import { commandLine, refuse, wholeNumber } from '../parts.ts';
import { installScikitLearn } from '../quality/reference.ts';
import { Hospital } from './hospital.ts';
import { agree, HOSPITALS, type Outcome, PRESETS, type Scores, train } from './study.ts';

/** How far the mean AUC may be below that of the pooled rows. */
const MAX_GAP = 0.01;

const HELP = `Four hospitals, each with an embedded cluster, learn heart disease in common rounds. Compares with logistic regression on their
pooled rows. Needs python3.

    npm run bench -- heart --data FOLDER [--rows ROWS] [--preset PRESET] [--seed N] [--runs N] [--port N] [--minutes N]

  --data FOLDER    has the four files processed.*.data of Heart Disease, https://doi.org/10.24432/C52P4X
  --rows ROWS      paper: the rows and columns of FLamby; all: also those with missing cells (default paper)
  --preset PRESET  tabular or logistic (default tabular)
  --seed N         seed of the first split (default 43, which is FLamby's)
  --runs N         splits, each with the next seed (default 5)
  --port N         the first of four free node ports on loopback (default 31700)
  --minutes N      time limit of all runs together (default 20)
  --help           show this help`;

const { values } = commandLine(HELP, {
  options: {
    data: { type: 'string' },
    rows: { type: 'string', default: 'paper' },
    preset: { type: 'string', default: 'tabular' },
    seed: { type: 'string', default: '43' },
    runs: { type: 'string', default: '5' },
    port: { type: 'string', default: '31700' },
    minutes: { type: 'string', default: '20' },
  },
});
const data = values.data ?? refuse('Give the folder with the four files of the hospitals: --data FOLDER. See --help.');
for (const file of HOSPITALS.map((name) => join(data, `processed.${name}.data`)))
  if (!existsSync(file)) refuse(`${file} is missing. See --help.`);
if (!['paper', 'all'].includes(values.rows)) refuse(`--rows ${values.rows}: give paper or all.`);
const preset =
  PRESETS.find((one) => one === values.preset) ?? refuse(`--preset ${values.preset}: give tabular or logistic.`);
const firstSeed = wholeNumber('seed', values.seed);
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => firstSeed + run);
const firstPort = wholeNumber('port', values.port);
const limitMs = wholeNumber('minutes', values.minutes) * 60_000;

interface Result extends Outcome {
  readonly seed: number;
  readonly pooled: Scores;
}

async function run(): Promise<readonly Result[]> {
  await using stack = new AsyncDisposableStack();
  const { path: folder } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'murmuration-heart-')));
  const words = [join(import.meta.dirname, 'splits.py'), data, folder, values.rows, ...seeds.map(String)];
  const pooled: readonly Scores[] = JSON.parse(execFileSync(installScikitLearn(), words, { encoding: 'utf8' }));
  const own = processIo();
  const io = { ...own, folder, signal: AbortSignal.any([own.signal, AbortSignal.timeout(limitMs)]) };
  const hospitals = HOSPITALS.map((name) => stack.use(new Hospital(name, io)));
  await agree(hospitals, { seeds, preset, firstPort }, io);
  const results: Result[] = [];
  for (const [at, seed] of seeds.entries()) {
    results.push({ seed, ...(await train(hospitals, seed)), pooled: pooled[at] as Scores });
    io.note(JSON.stringify(results.at(-1)));
  }
  return results;
}

const results = await run();
const scoresText = ({ auc, accuracy }: Scores): string => `${auc.toFixed(3)}, ${accuracy.toFixed(3)}`;
console.log(
  table(results, {
    seed: ({ seed }) => String(seed),
    'together: AUC, accuracy': scoresText,
    pooled: ({ pooled }) => scoresText(pooled),
    CIDs: ({ cids }) => String(cids),
    rounds: ({ rounds }) => String(rounds),
    [`with ${HOSPITALS.join(', ')}`]: ({ counted }) => counted.join(', '),
  }),
);
const verdict = (isReached: boolean): string => (isReached ? 'reached' : 'NOT reached');
const gap = mean(results.map(({ pooled, auc }) => pooled.auc - auc));
const isCommon = results.every(({ cids, rounds, counted }) => cids === 1 && counted.every((one) => one === rounds));
console.log(`\nOne version, with all hospitals in every round: ${verdict(isCommon)}`);
console.log(
  `Pooled minus together is an AUC of ${gap.toFixed(4)} on average (goal: at most ${MAX_GAP}, ${verdict(gap <= MAX_GAP)})`,
);
