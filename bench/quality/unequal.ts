// Compares what owners of unequal size serve together with what each reaches alone.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Command } from 'commander';
import { type Metrics, TrainingSpec, withValue } from '../../src/api/index.ts';
import { readCount } from '../../src/cli/flags.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { mean } from '../learning/mean.ts';
import { alone, runUnequal, together } from './unequal-owners.ts';

const SHARES = [0.8, 0.16, 0.04];
const MAIN = join(import.meta.dirname, '../../src/cli/main.ts');
const WAYS = [
  { name: 'alone', train: alone, weighByRows: false },
  { name: 'together, equal weights', train: together, weighByRows: false },
  { name: 'together, by rows', train: together, weighByRows: true },
];

const command = new Command()
  .argument('<file>', 'a CSV file with a header')
  .argument('[flags...]', 'for murmur data --schema, which writes the Model')
  .allowUnknownOption()
  .option('--first <seed>', 'the first seed', readCount, 101)
  .option('--seeds <count>', 'number of seeds', readCount, 3)
  .option('--updates <count>', 'training steps of each owner', readCount, 3000)
  .parse();
const { first, seeds, updates } = command.opts<{ first: number; seeds: number; updates: number }>();
const [file = ''] = command.args;
const lines = readFileSync(file, 'utf8').trim().split('\n');
const written = execFileSync(process.execPath, [MAIN, 'data', ...command.args, '--schema', '-o', 'json']);
const model = { ...JSON.parse(written.toString()), serving: { version: 'best' } };
const score = model.task === 'regression' ? 'r2' : 'accuracy';
const backend = await loadBackend('wasm', () => undefined);

console.log(`| owners with ${SHARES.join(', ')} of the rows | loss | ${score} | runs with a lower loss than alone |`);
console.log('|---|---|---|---|');
let lonely: readonly Metrics[][] | undefined;
for (const { name, train, weighByRows } of WAYS) {
  const spec = TrainingSpec.parse(withValue(model, 'learning.weighByRows', weighByRows));
  const runs: Metrics[][] = [];
  for (let seed = first; seed < first + seeds; seed++)
    runs.push(await runUnequal({ backend, spec, lines, shares: SHARES, updates, seed }, train));
  lonely ??= runs;
  const means = (metric: keyof Metrics) =>
    SHARES.map((_, owner) => mean(runs.map((run) => Number(run[owner]?.[metric]))).toFixed(4));
  const wins = SHARES.map(
    (_, owner) => runs.filter((run, at) => Number(run[owner]?.loss) < Number(lonely?.[at]?.[owner]?.loss)).length,
  );
  console.log(`| ${name} | ${[means('loss'), means(score), wins].map((cell) => cell.join(', ')).join(' | ')} |`);
}
