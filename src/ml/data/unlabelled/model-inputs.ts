import type { Mapping } from '../../../api/index.ts';
import type { Instance } from '../instances.ts';
import type { TableSchema } from '../schema.ts';
import type { CsvOptions } from '../text/csv.ts';
import type { Decimal } from '../text/values.ts';
import type { KeepOptions, KeptCells } from './kept-cells.ts';

/** What a version of a model takes. */
export interface ModelInputs {
  /** Number of features in a record. */
  readonly columns: number;
  readonly shape?: readonly number[] | undefined;
  readonly schema?: TableSchema | undefined;
}

/** How to read a file to predict: by the inputs of the model, and with the fields of its spec that describe files. */
export interface UnlabelledOptions
  extends ModelInputs,
    Pick<CsvOptions, 'label' | 'ignore' | 'missing' | 'missingValues' | 'dialect'> {
  /** How the owner's tables differ from those of the Model. */
  readonly mapping?: Mapping | undefined;
  /** `data.classLabels` of the Model. */
  readonly classLabels?: 'numbers' | 'names' | undefined;
  /** The sheet of a workbook. */
  readonly sheet?: string | undefined;
  /** Columns of a table whose cells accompany the records. */
  readonly keep?: KeepOptions | undefined;
  /** With it, the records of a table or an array get their labels. `column` replaces the label column of the model. */
  readonly labelled?: (Pick<CsvOptions, 'task'> & { readonly column?: string | undefined }) | undefined;
  /** Called with what was inferred rather than stated in the file. */
  readonly onNote: (note: string) => void;
}

/** A label as it is in the file. */
export interface LabelCell {
  readonly text: string;
  readonly decimal: Decimal;
}

/** A record of a file to predict. */
export interface UnlabelledRecord {
  /** The number by which the user finds it in the file. */
  readonly row: number;
  /** For an image: its path. */
  readonly file?: string;
  /** Absent if a cell is missing and `data.missing` is `drop`, if the row has no value at all, or if the image is unreadable. */
  readonly instance: Instance | undefined;
  readonly kept?: KeptCells;
  readonly label?: LabelCell;
}

/** Number of values in an instance. A column of categories is one value, but several features. */
export const valuesIn = ({ columns, schema }: ModelInputs): number => schema?.columns.length || columns;
