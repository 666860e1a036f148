import { localSource, mounted } from './local.ts';
import type { DataSource } from './source.ts';

/** Defaults for a dataset that is part of the release. A Model's spec need not repeat them. */
export interface BuiltinDataset {
  readonly file: string;
  /** Divisor of features; absent: features are standardised. */
  readonly scale?: string;
  /** How rows with missing cells are handled. */
  readonly missing?: 'drop';
}

/** Sources and licences are in data/README.md. */
export const BUILTIN_DATASETS: Readonly<Record<'digits' | 'spambase', BuiltinDataset>> = {
  digits: { file: 'digits.csv.gz', scale: '16' },
  // Its first row lacks a number.
  spambase: { file: 'spambase.csv.gz', missing: 'drop' },
};

/** A dataset of the release. It cannot change, so it has neither digest nor fingerprint. */
export function builtinSource(dataset: keyof typeof BUILTIN_DATASETS): DataSource {
  const { file } = BUILTIN_DATASETS[dataset];
  const fix = 'The image is incomplete: build it again with the folder data/.';
  const local = localSource(file, ({ dataDir }) => mounted(dataDir, 'folder data/'), fix);
  return {
    describe: () => ({ file, dataset }),
    sibling: () => builtinSource(dataset),
    open: async (options) => ({ bytes: (await local.open(options)).bytes }),
  };
}
