import type { TableSpec } from '../table-spec.ts';

/** What a file has, and how a Model should read it. */
export interface Inspection {
  readonly kind: 'table' | 'texts' | 'arrays' | 'images' | 'conversations';
  readonly task: 'classification' | 'regression' | 'generation';
  /** Fields of `spec.data` that were guessed. */
  readonly data: Pick<
    TableSpec,
    | 'label'
    | 'text'
    | 'ignore'
    | 'keep'
    | 'categories'
    | 'words'
    | 'missing'
    | 'dialect'
    | 'columnEncoding'
    | 'classLabels'
    | 'tokenization'
  > & {
    readonly format?: 'images';
  };
  readonly rows: number;
  /** Empty unless the task is classification. */
  readonly classes: readonly string[];
  /** The number of rows of each class, or no numbers if they were not counted. */
  readonly classRows?: readonly number[];
  /** Names of a table's feature columns. */
  readonly columns?: readonly string[];
  /** Of a record, or the usual height and width of the images. */
  readonly shape?: readonly number[];
  /** A sample of the texts. */
  readonly texts?: readonly string[] | undefined;
  /** For a table that it can take. */
  readonly architecture?: { readonly preset: 'tabular' };
  /** Columns that restate the label. */
  readonly leaks?: readonly string[];
  readonly notes: readonly string[];
}

/** What is known before a file is read. The fields of the spec are never overruled. */
export interface InspectOptions {
  readonly spec: TableSpec;
  /** Whether the model is a pretrained one, which reads texts and not tables. */
  readonly isPretrained?: boolean;
  /** Whether the spec is that of a Model, so that nothing is left to guess. */
  readonly isSettled?: boolean;
  /** Whether the Model is suggested for an invitation. That lists no codes. */
  readonly isForInvitation?: boolean | undefined;
  /** Whether `spec.splitWay` comes from the names of the files, and not from the user. */
  readonly isSplitGuessed?: boolean;
}
