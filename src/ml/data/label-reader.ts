/** Chooses how labels are read: as classes, or as the quantities of a regression. */
import type { TaskName } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import { ClassNames, type ClassOptions } from './class-names.ts';
import { Quantities } from './quantities.ts';
import type { SafeText } from './safe-text.ts';
import type { TableSchema } from './schema.ts';

/** What is known about the labels before they are read. */
export interface LabelOptions {
  /** Default: classification. */
  readonly task?: TaskName | undefined;
  /** Number of classes; by default, they are counted. */
  readonly classes?: number | undefined;
  /** Columns and classes of the model's table, if this is a different table. */
  readonly schema?: TableSchema | undefined;
}

/** What is known about the labels after all were read. */
export interface ReadLabels {
  /** 0 for quantities. */
  readonly classes: number;
  /** Names of the classes; absent if the labels are class numbers or quantities. */
  readonly names?: readonly string[];
  /** The currency or percent sign of quantities. */
  readonly unit?: string;
  /** The class for each number that `add` returned; absent for quantities. */
  readonly relabelled?: readonly number[];
  readonly notes: readonly SafeText[];
}

export interface LabelReader {
  /** The quantity, or a provisional ID of the class. @throws DataError if the label is invalid */
  add(text: string, row: number, group?: number): number;
  /** @throws DataError if the labels as a whole do not fit the spec */
  finish(): ReadLabels;
}

/** @param isNamed whether the spec says where the labels are */
export function labelReader(
  file: SafeText,
  { task, classes, schema }: LabelOptions,
  {
    decimal,
    isNamed,
    isValidText,
    ownColumn,
  }: Pick<ClassOptions, 'decimal' | 'isNamed' | 'isValidText' | 'ownColumn'> = {},
): LabelReader {
  if (task === 'regression') return new Quantities({ file, decimal, unit: schema && (schema.labelUnit ?? '') });
  return new ClassNames({
    file,
    classes,
    names: schema?.classes,
    decimal,
    mayBeNumbers: schema?.image !== undefined,
    areNumbers: schema !== undefined && schema.classes === undefined,
    isNamed,
    isValidText,
    ownColumn,
  });
}

/** The fields of a schema that describe the labels. */
export const labelSchema = ({
  names,
  unit,
}: Pick<ReadLabels, 'names' | 'unit'>): Pick<TableSchema, 'classes' | 'labelUnit'> =>
  defined({ classes: names, labelUnit: unit });
