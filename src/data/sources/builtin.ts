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
