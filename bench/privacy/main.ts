import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { stepSizeOf } from '../../src/api/index.ts';
import { budgetOf } from '../../src/ml/learning/privacy/budget.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { grid } from '../figures.ts';
import { commandLine, wholeNumber } from '../parts.ts';
import { partsOf, withWrongLabels } from './rows.ts';
import { accuracyOf, attackAuc, engineOf, specOf, train } from './train.ts';

const HELP = `Measures accuracy with learning.privacy beside Opacus, and membership inference with and without it, on spambase.

    npm run bench -- privacy [--runs N] [--python PATH] [--no-reference]

  --runs N         number of runs, each with other rows and first weights (default 3)
  --python PATH    a Python that has Opacus. Default: it is installed into the cache folder, with PyTorch
  --no-reference   leave out Opacus
  --help           show this help`;

const { values } = commandLine(HELP, {
  allowNegative: true,
  options: {
    runs: { type: 'string', default: '3' },
    python: { type: 'string' },
    reference: { type: 'boolean', default: true },
  },
});

const STEPS = 1000;
/** A small table that is trained on for long, where a model memorizes most. */
const ATTACK = { rows: 500, steps: 5000 };
const EPSILONS = ['1', '3', '8', undefined];
const seeds = Array.from({ length: wholeNumber('runs', values.runs) }, (_, run) => 101 + run);
const backend = await loadBackend('wasm', () => undefined);
const specWith = (epsilon: string | undefined, steps: number) => specOf(epsilon ? { privacy: { epsilon, steps } } : {});

/** The mean, with the lowest and the highest. */
function summary(all: readonly number[]): string {
  const mean = all.reduce((sum, value) => sum + value, 0) / all.length;
  return `${mean.toFixed(3)} (${Math.min(...all).toFixed(3)} to ${Math.max(...all).toFixed(3)})`;
}

/** For each epsilon, the results of Opacus for each seed. It gets the same rows, scaling, first weights and optimizer. */
async function opacus(): Promise<readonly (readonly { noise: number; accuracy: number }[])[]> {
  const install = join(import.meta.dirname, '../learning/install-python.sh');
  const python = values.python ?? execFileSync(install, ['opacus', '1.6.0', 'opacus'], { encoding: 'utf8' }).trim();
  const [spec, runs] = [specOf({}), [] as object[]];
  for (const seed of seeds) {
    const parts = partsOf(seed);
    const engine = await engineOf(backend, spec, parts, seed);
    const weights = engine.snapshot().tensors.map(({ shape, data }) => ({ shape, data: [...data] }));
    runs.push({ ...parts, ...stepSizeOf(spec.learning.optimizer), scaling: engine.input.scaling, weights });
    engine.dispose();
  }
  const budgets = EPSILONS.flatMap((epsilon) => specWith(epsilon, STEPS).learning.privacy ?? []);
  const input = JSON.stringify({ runs, budgets });
  return JSON.parse(execFileSync(python, [join(import.meta.dirname, 'reference.py')], { input, encoding: 'utf8' }));
}

async function accuracies(epsilon: string | undefined): Promise<readonly string[]> {
  const [spec, all] = [specWith(epsilon, STEPS), [] as number[]];
  for (const seed of seeds) {
    const parts = partsOf(seed);
    const engine = await engineOf(backend, spec, parts, seed);
    train(engine, spec, STEPS);
    all.push(accuracyOf(engine, parts.others));
    engine.dispose();
  }
  const { privacy } = spec.learning;
  return [privacy === undefined ? '' : budgetOf(privacy).noiseMultiplier.toFixed(3), summary(all)];
}

async function attacks(epsilon: string | undefined): Promise<readonly string[]> {
  const spec = specWith(epsilon, ATTACK.steps);
  const [ofAll, ofWrong] = [[] as number[], [] as number[]];
  const wrong = <T>(rows: readonly T[]): readonly T[] => rows.filter((_, at) => at % 5 === 0);
  for (const seed of seeds) {
    const parts = partsOf(seed);
    const [members, others] = [withWrongLabels(parts.members.slice(0, ATTACK.rows)), withWrongLabels(parts.others)];
    const engine = await engineOf(backend, spec, { ...parts, members }, seed);
    train(engine, spec, ATTACK.steps);
    ofAll.push(attackAuc(engine, members, others));
    ofWrong.push(attackAuc(engine, wrong(members), wrong(others)));
    engine.dispose();
  }
  return [summary(ofAll), summary(ofWrong)];
}

const reference = values.reference ? await opacus() : [];
const [accuracyRows, attackRows] = [[] as string[][], [] as string[][]];
for (const [at, epsilon] of EPSILONS.entries()) {
  const theirs = reference[at];
  const beside = theirs
    ? [theirs[0]?.noise.toFixed(3) ?? '', summary(theirs.map(({ accuracy }) => accuracy))]
    : ['', ''];
  accuracyRows.push([epsilon ?? 'no privacy', ...(await accuracies(epsilon)), ...beside]);
  attackRows.push([epsilon ?? 'no privacy', ...(await attacks(epsilon))]);
}
console.log(grid(['epsilon', 'noise multiplier', 'accuracy', 'Opacus: noise', 'Opacus: accuracy'], accuracyRows));
console.log(`\n${grid(['epsilon', 'AUC of the attack: all rows', 'rows with a wrong label'], attackRows)}`);
