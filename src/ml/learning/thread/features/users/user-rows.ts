import {
  applyScaling,
  BadInputError,
  type Dataset,
  fromData,
  isToken,
  type Labels,
  memoryTable,
  type Scaling,
} from '../../../../data/index.ts';
import type { LentRows, TargetScaling } from '../../../types.ts';

/** Scaled features and quantities of users may be at most this multiple of the largest one in the model's data. */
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
  /** For regression. */
  readonly targetScaling: TargetScaling | undefined;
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
    const { columns } = table;
    const { features, labels } = rows;
    if (features.length !== labels.length * columns) {
      throw new BadInputError(
        `${labels.length} rows have ${features.length} numbers in all, but model ${model} takes ${columns} numbers per row.`,
      );
    }
    this.#checkLabels(labels);
    this.#checkFeatures(features);
    return memoryTable(rows, table);
  }

  #checkLabels(labels: Labels): void {
    const { model, table, targetScaling } = this.#options;
    const [given, wanted] = [kindOf(labels), kindOf(table.labels)];
    if (given !== wanted) throw new BadInputError(`The labels are ${given}, but model ${model} predicts ${wanted}.`);
    const [least, most] = targetScaling === undefined ? [0, table.classes - 1] : rangeOf(table.labels, targetScaling);
    labels.forEach((label, row) => {
      if (label >= least && label <= most) return;
      throw new BadInputError(
        targetScaling === undefined
          ? `Row ${row + 1} has label ${fromData(label)}; labels of model ${model} are 0 to ${most}.`
          : `Row ${row + 1} has label ${fromData(label)}, far outside the range of the data of model ${model}.`,
      );
    });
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
      throw new BadInputError(`Row ${row} has ${fromData(given)} in feature ${column}, ${why}.`);
    }
  }
}

const kindOf = (labels: Labels): string => (labels instanceof Float32Array ? 'quantities' : 'classes');

/** The least and the greatest quantity that users may send. */
function rangeOf(labels: Labels, { offset, factor }: TargetScaling): readonly [number, number] {
  let largest = 1 / factor;
  for (const label of labels) largest = Math.max(largest, Math.abs(label - offset));
  return [offset - RANGE * largest, offset + RANGE * largest];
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
