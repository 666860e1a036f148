import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { TrainingSpec } from '../../src/api/index.ts';
import { applyScaling, type Dataset, scalingOf, splitRows } from '../../src/ml/data/index.ts';

/** Installs a package if needed, and returns the path of its Python. */
const install = (...words: string[]): string =>
  execFileSync(join(import.meta.dirname, '../learning/install-python.sh'), words, {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  }).trim();

export const installScikitLearn = (): string => install('scikit-learn', '1.9.1', 'sklearn, pandas', 'pandas==3.1.2');

/** With its trees, and without its neural networks, which need PyTorch. */
export const installAutoGluon = (): string =>
  install(
    'autogluon.tabular',
    '1.6.3',
    'autogluon.tabular',
    'autogluon.tabular[lightgbm,catboost]==1.6.3',
    'xgboost-cpu==3.2.0',
  );

/** Accuracy or R² of scikit-learn on the same test rows. It gets standardised features, and also trains on the validation rows. */
export function referenceScore(python: string, table: Dataset, { task, data: { split } }: TrainingSpec): number {
  const { train, test } = splitRows(table.rows, split);
  const features = table.read(Int32Array.from({ length: table.rows }, (_, row) => row));
  applyScaling(features, scalingOf(table, train, undefined));
  const rows = { features: [...features], labels: [...table.labels], train: [...train], test: [...test] };
  const input = JSON.stringify({ task: task ?? 'classification', seed: split.seed, ...rows });
  return Number(execFileSync(python, [join(import.meta.dirname, 'reference.py')], { input, encoding: 'utf8' }));
}
