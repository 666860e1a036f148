import { execFileSync } from 'node:child_process';
import { join, resolve } from 'node:path';
import { opacusPython } from '../../test/code/python.ts';
import { Home } from '../../test/scenario/cluster.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';

const HELP = `Trains a PyTorch script with murmuration.private on an embedded cluster, and the same with Opacus and plain FedAvg.

    npm run bench -- privacy-code [--runs N] [--epsilon E]

  --runs N      number of runs, each with other rows and first weights (default 5)
  --epsilon E   the budget (default 1)
  --help        show this help`;

const { values } = commandLine(HELP, {
  options: { runs: { type: 'string', default: '5' }, epsilon: { type: 'string', default: '1' } },
});

const STEPS = 900;
const CHECKOUT = resolve(import.meta.dirname, '../..');
const ROWS = join(CHECKOUT, 'data/spambase.csv.gz');
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => 101 + run);
const script = (name: string): string => join(import.meta.dirname, 'code', name);

type Figures = readonly Readonly<Record<'accuracy' | 'distance', number>>[];
type Compared = Readonly<Record<'noise' | 'epsilon', number> & Record<'ours' | 'theirs' | 'noiseless', Figures>>;

/** For each figure, the mean with the lowest and the highest. */
const summaries = (runs: Figures): readonly string[] =>
  (['accuracy', 'distance'] as const).map((name) => {
    const all = runs.map((run) => run[name]);
    const mean = all.reduce((sum, value) => sum + value, 0) / all.length;
    return `${mean.toFixed(3)} (${Math.min(...all).toFixed(3)} to ${Math.max(...all).toFixed(3)})`;
  });

const [home, python] = await Promise.all([Home.make(), opacusPython()]);
try {
  await home.done('up', '--no-manifest');
  const runs = seeds.map((seed) => ({ seed, folder: join(home.folder, `seed-${seed}`) }));
  let status = { noiseMultiplier: '', spentEpsilon: '' };
  for (const { seed, folder } of runs) {
    const { out } = await home.done(
      ...['train', script('train.py'), '--name', `seed-${seed}`, '--validators', '3', '--python', python, '-o', 'json'],
      ...[
        '--privacy',
        `epsilon=${values.epsilon}`,
        '--privacy',
        `steps=${STEPS}`,
        '--privacy',
        `otherRows=seed-${seed}`,
      ],
      ...['--config', `seed=${seed}`, '--config', `rows=${ROWS}`],
    );
    const { privacy, commonRounds } = JSON.parse(out);
    status = privacy;
    console.error(`seed ${seed}: ${JSON.stringify(commonRounds.members)}`);
    await home.done('pull', `seed-${seed}`, '--out', folder);
  }
  const budget = { epsilon: Number(values.epsilon), steps: STEPS, noise: Number(status.noiseMultiplier) };
  const input = JSON.stringify({ ...budget, rows: ROWS, runs });
  const env = { ...process.env, PYTHONPATH: join(CHECKOUT, 'python'), PYTHONDONTWRITEBYTECODE: '1' };
  const found: Compared = JSON.parse(execFileSync(python, [script('reference.py')], { input, env, encoding: 'utf8' }));
  console.log(
    grid(
      ['trainer', 'noise multiplier', 'accuracy', 'distance from the first weights'],
      [
        ['Murmuration', status.noiseMultiplier, ...summaries(found.ours)],
        ['Opacus with FedAvg', found.noise.toFixed(3), ...summaries(found.theirs)],
        ['the same without noise', '0', ...summaries(found.noiseless)],
      ],
    ),
  );
  console.log(`\nThe status has the epsilon ${status.spentEpsilon}, and Opacus finds ${found.epsilon} for that noise.`);
} finally {
  await home.remove();
}
