import type { Dataset } from '../../data/index.ts';
import { applyScaling, BadInputError, isToken, memoryTable, type Scaling } from '../../data/index.ts';
import type { LentRows } from '../types.ts';

/** Scaled features of users may be at most this multiple of the largest one in the model's data. */
const RANGE = 2;
/** Rows that are read at once. */
const ROWS = 256;

/** What user rows must fit. */
export interface UserRowsCheckerOptions {
  /** Name of the Model, for messages. */
  readonly model: string;
  /** The model's data, which determine the shape of records and the range of features. */
  readonly table: Dataset;
  readonly scaling: Scaling;
  /** Number of tokens, if features are token ids. */
  readonly vocabulary: number | undefined;
}

/** Checks user rows, and makes a table of them. */
export class UserRowsChecker {
  readonly #options: UserRowsCheckerOptions;
  /** Computed when the first rows arrive, because most models never get any. */
  #limit: number | undefined;

  constructor(options: UserRowsCheckerOptions) {
    this.#options = options;
  }

  /**
   * The rows as a table. Their features are not scaled.
   * @throws BadInputError that says which row does not fit and why
   */
  tableOf(rows: LentRows): Dataset {
    const { model, table } = this.#options;
    const { columns, classes } = table;
    const { features, labels } = rows;
    if (features.length !== labels.length * columns) {
      throw new BadInputError(
        `${labels.length} rows have ${features.length} numbers in all, but model ${model} takes ${columns} numbers per row.`,
      );
    }
    labels.forEach((label, row) => {
      if (label >= 0 && label < classes) return;
      throw new BadInputError(`Row ${row + 1} has label ${label}; labels of model ${model} are 0 to ${classes - 1}.`);
    });
    this.#checkFeatures(features);
    return memoryTable(rows, table);
  }

  #checkFeatures(features: Float32Array): void {
    const { model, table, scaling, vocabulary } = this.#options;
    this.#limit ??= RANGE * Math.max(1, largestOf(table, scaling));
    const scaled = features.slice();
    applyScaling(scaled, scaling);
    for (let i = 0; i < scaled.length; i++) {
      const given = features[i] as number;
      // False for NaN.
      const isNear = Math.abs(scaled[i] as number) <= this.#limit;
      if (isNear && (vocabulary === undefined || isToken(given, vocabulary))) continue;
      const [row, column] = [Math.floor(i / table.columns) + 1, (i % table.columns) + 1];
      const why =
        vocabulary === undefined
          ? `far outside the range of the data of model ${model}`
          : `which is not a token id of model ${model}: these are whole numbers from 0 to ${vocabulary - 1}`;
      throw new BadInputError(`Row ${row} has ${given} in feature ${column}, ${why}.`);
    }
  }
}

/** The largest absolute value among the scaled features of a table. */
function largestOf(table: Dataset, scaling: Scaling): number {
  let max = 0;
  for (let start = 0; start < table.rows; start += ROWS) {
    const length = Math.min(ROWS, table.rows - start);
    const features = table.read(Int32Array.from({ length }, (_, i) => start + i));
    applyScaling(features, scaling);
    for (let i = 0; i < features.length; i++) max = Math.max(max, Math.abs(features[i] as number));
  }
  return max;
}
