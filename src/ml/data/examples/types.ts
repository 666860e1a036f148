import type { Dataset, Labels } from '../dataset.ts';
import type { SafeText } from '../safe-text.ts';
import type { TableSchema } from '../schema.ts';

/** Labelled texts or images as they are in the file, for a pretrained model. */
export interface RawExamples {
  readonly rows: number;
  readonly labels: Labels;
  /** Number of classes; 0 if the labels are quantities. */
  readonly classes: number;
  /** Has the names of the classes. */
  readonly schema?: TableSchema | undefined;
  readonly notes?: readonly SafeText[] | undefined;
  readonly totalNote?: Dataset['totalNote'];
  /** The same rows with the SHA-256 of their content as features. Validation rows are chosen by it. */
  readonly digests: Dataset;
  /** Where the user finds a row, for messages: `Row 7 of train.csv`. */
  placeOf(row: number): SafeText;
  /** The text of a row, or the bytes of its PNG, JPEG or WebP file. @throws DataError */
  read(row: number): Promise<string | Uint8Array>;
  close(): void;
}
