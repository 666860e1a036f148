/** What the formats of `murmur predict` show of an answer. Pure. */
import type { Answer } from '../../client/predict/instances.ts';
import {
  type AnswerLayout,
  type AnswerRow,
  csvHeader,
  csvLines,
  rowFields,
  rowsOf,
  summaryFields,
  textColumns,
} from '../render/answer.ts';
import type { Column } from '../render/table.ts';

/** It is the same for all parts of one output. */
export interface View<Row> {
  /** For a terminal. */
  readonly columns: readonly Column<Row>[];
  rows(part: Answer): readonly Row[];
  /** The header, and a line for each row. */
  csv(part: Answer): readonly string[];
  /** The fields of `-o json` that grow with the rows. */
  rowFields(part: Answer): Readonly<Record<string, readonly unknown[]>>;
  /** Its other fields. */
  summaryFields(answer: Answer): object;
}

/** Classes with their probabilities, or the values of a regression. */
export const builtInView = (layout: AnswerLayout): View<AnswerRow> => ({
  columns: textColumns(layout),
  rows: (part) => rowsOf(part, layout),
  csv: (part) => [csvHeader(layout), ...csvLines(part, layout)],
  rowFields: (part) => rowFields(part, layout),
  summaryFields: (answer) => summaryFields(answer, layout),
});
