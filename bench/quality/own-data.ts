// Compares the served version of owners without shared data with what each reaches alone.
import { Command } from 'commander';
import { readCount } from '../../src/cli/flags.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { type Coins, type OwnersRun, runOwners } from './owners.ts';

const VERSIONS = 6;
const CASES: Readonly<Record<string, Coins>> = {
  '250 noisy rows': { rows: 250, signal: 1, shift: 0 },
  '250 noisy rows, not IID': { rows: 250, signal: 1, shift: 1.5 },
  '2000 clear rows': { rows: 2000, signal: 8, shift: 0 },
};

const { first, seeds } = new Command()
  .option('--first <seed>', 'the first seed', readCount, 1001)
  .option('--seeds <count>', 'number of seeds', readCount, 20)
  .parse()
  .opts<{ first: number; seeds: number }>();
const backend = await loadBackend('wasm', () => undefined);
console.log('| each owner has | served | alone | only weights at heights | served is worse than alone | by at most |');
console.log('|---|---|---|---|---|---|');
for (const [name, coins] of Object.entries(CASES)) {
  const runs: OwnersRun[] = [];
  for (let seed = first; seed < first + seeds; seed++) runs.push(await runOwners(backend, coins, seed, VERSIONS));
  const mean = (of: keyof OwnersRun): string => (runs.reduce((sum, run) => sum + run[of], 0) / seeds).toFixed(3);
  const gaps = runs.map(({ served, alone }) => served - alone).filter((gap) => gap > 0);
  const worse = [`${gaps.length} of ${seeds}`, Math.max(0, ...gaps).toFixed(3)];
  console.log(`| ${[name, mean('served'), mean('alone'), mean('atHeights'), ...worse].join(' | ')} |`);
}
