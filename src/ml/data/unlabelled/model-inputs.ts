import type { Instance } from '../instances.ts';
import type { TableSchema } from '../schema.ts';
import type { CsvOptions } from '../text/csv.ts';
import type { KeepOptions, KeptCells } from './kept-cells.ts';

/** What a version of a model takes. */
export interface ModelInputs {
  /** Number of features in a record. */
  readonly columns: number;
  readonly shape?: readonly number[] | undefined;
  readonly schema?: TableSchema | undefined;
}

/** How to read a file to predict: by the inputs of the model, and with the fields of its spec that describe files. */
export interface UnlabelledOptions extends ModelInputs, Pick<CsvOptions, 'label' | 'ignore' | 'missing' | 'dialect'> {
  /** The sheet of a workbook. */
  readonly sheet?: string | undefined;
  /** Columns of a table whose cells accompany the records. */
  readonly keep?: KeepOptions | undefined;
  /** Called with what was inferred rather than stated in the file. */
  readonly onNote: (note: string) => void;
}

/** A record of a file to predict. */
export interface UnlabelledRecord {
  /** The number by which the user finds it in the file. */
  readonly row: number;
  /** For an image: its path. */
  readonly file?: string;
  /** Absent if a cell is missing and `data.missing` is `drop`. */
  readonly instance: Instance | undefined;
  readonly kept?: KeptCells;
}

/** Number of values in an instance. A column of categories is one value, but several features. */
export const valuesIn = ({ columns, schema }: ModelInputs): number => schema?.columns.length || columns;
