/**
 * Columns and classes of a model's table. The schema depends only on the shared data file and the Model's spec, so all validators
 * derive the same one. Validators' own tables, rows of users and rows to predict are read according to it.
 */
export interface TableSchema {
  /** The feature columns in the order of the file; empty for arrays and images, whose columns have neither names nor kinds. */
  readonly columns: readonly SourceColumn[];
  /** Columns that are no features although `data.ignore` lacks them, such as that of the patients. Rows may have them. */
  readonly ignored?: readonly string[];
  /** Name of the label column, if it has one. */
  readonly label?: string;
  /** Index of the label column among the columns that are used; absent if it is the last. For tables without a header. */
  readonly labelAt?: number;
  /** A currency or percent sign that the labels of a regression have in the file. */
  readonly labelUnit?: string;
  /** Names of classes 0, 1, 2 ..., if labels are names. */
  readonly classes?: readonly string[];
  /** For images: height, width and channels. Other images for the same model are converted to this number of channels. */
  readonly image?: readonly number[];
}

/** A column of the file. A column of categories becomes one feature for each category (one-hot). */
export interface SourceColumn {
  /** Absent if the table has no header. */
  readonly name?: string;
  readonly kind: ColumnKind;
  /** The categories, in the order of their features. */
  readonly categories?: readonly string[];
  /**
   * With `categories`: whether other values are usual, and count as none of them. If it is present, no category of few people is listed,
   * unless `data.schema` names it.
   */
  readonly open?: boolean;
  /** Instead of `categories`, if there are too many for one feature each. */
  readonly codes?: readonly string[];
  /** The vocabulary of a column of the kind `text`: words in lower case, and pairs of them. */
  readonly words?: readonly string[];
  /**
   * For each feature of the column, the value of each of its `codes` or `words`. A text has the sum of those of its words. Until they
   * are fitted, the column's feature is the index of the code, or the number of known words.
   */
  readonly effects?: readonly (readonly number[])[];
  /**
   * The imputed value for missing cells, if `data.missing` is `fill`. It is null in all columns of the extended encoding, which has
   * `empty` instead. Readers up to release 0.4.0 drop fields that they do not know, but they refuse this value.
   */
  readonly fill?: number | string | null;
  /**
   * What a missing cell becomes, if it is allowed. neutral: `mean`, or none of the categories. feature: the same, and the column has
   * a last feature that is 1 for such cells.
   */
  readonly empty?: 'neutral' | 'feature';
  readonly mean?: number;
  /** `data.missingValues`, if the column has one of them. */
  readonly missingValues?: readonly string[];
  /** Which comes first in dates such as 3/4/2024. */
  readonly dates?: 'dayFirst' | 'monthFirst';
  /** A currency or percent sign that the numbers have in the file. */
  readonly unit?: string;
  /** Subtracted before numbers are rounded to float32, so that large numbers stay different from each other; absent: 0. */
  readonly origin?: number;
}

/** The class of all labels that are too rare to be named. */
export const OTHER_CLASS = '(other)';

export type ColumnKind = 'number' | 'boolean' | 'date' | 'category' | 'text';

/** Each is a thousandth of the one before. Arrow numbers them in this order. */
export const TIME_UNITS = ['s', 'ms', 'us', 'ns'] as const;
export type TimeUnit = (typeof TIME_UNITS)[number];
/** The units of durations, by the name of their column. They are not part of the schema, which release 0.3.0 must derive too. */
export type TimeUnits = ReadonlyMap<string, TimeUnit>;
