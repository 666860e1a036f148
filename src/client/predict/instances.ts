/** Parses instances and predictions in TensorFlow Serving's REST format. Pure. */
import { z } from 'zod';
import type { Cell, Instance, UnlabelledRecord } from '../../ml/data/index.ts';
import { reasonOf, usageError } from '../errors.ts';
import { printable } from '../pod/exchange.ts';

/** Includes Infinity, which JSON such as 1e999 is read as, so that `checkRange` can name its row. */
const number = z.custom<number>((value) => typeof value === 'number');
const cell = z.union([number, z.string(), z.boolean(), z.null()]);
const list = z.array(cell).min(1);
const row = z.union([list, z.record(z.string(), cell)]);
const body = z.union([
  z.object({ instances: z.array(row).min(1) }).transform((given) => given.instances),
  z.object({ instances: list }).transform((given) => [given.instances]),
  z.array(row).min(1),
  list.transform((one) => [one]),
]);

/** What a Model's own code takes or gives for one record. Null is NaN. */
export type CodeValue = Cell | readonly CodeValue[] | { readonly [name: string]: CodeValue };

/** A record to send. Pretrained models take a text as a string. */
export interface InputRecord extends Omit<UnlabelledRecord, 'instance'> {
  /** Absent if `data.missing` drops the row, or if the image is unreadable. */
  readonly instance?: NonNullable<CodeValue> | undefined;
}

/** The field `version` of a validator's answers. */
export const answeringVersion = z.union([
  z.object({ cid: z.string().regex(/^\w{1,200}$/), age: z.int().min(0), updates: z.number().optional() }),
  z.object({ training: z.literal(true), age: z.number() }),
]);
export type AnsweringVersion = z.output<typeof answeringVersion>;

/** What a validator answered to one request. */
export interface Predictions {
  /** For each row the probability of each class, or its value. */
  readonly predictions: readonly (readonly number[])[];
  /** What a Model's own code has given for each row. The lists in `predictions` are empty then. */
  readonly outputs?: readonly CodeValue[];
  /** Names of the classes, if they have some. */
  readonly classes?: readonly string[];
  readonly version?: AnsweringVersion;
  /** How many texts were cut, if any were. */
  readonly truncated?: number;
  /** The cells that were empty, by the indexes of the instances. */
  readonly filled?: z.output<typeof filledCells>;
  /** The same for values that the model does not know. */
  readonly unknown?: z.output<typeof unknownCells>;
}

const cellsOfColumn = z.object({ column: z.string(), instances: z.array(z.int().min(0)) });
const filledCells = z.array(cellsOfColumn);
const unknownCells = z.array(cellsOfColumn.extend({ value: z.string() }));

/** A cell of a file. `column` has the Model's name, or else is the number of the input. */
export interface CellPlace {
  readonly row: number;
  readonly column: string;
}

export interface ReceiptReader<T> {
  /** The HTTP header that asks for a receipt, and carries it. */
  readonly header: string;
  /** Checks its value against the bodies of request and answer. A text says why the answer is not accepted. */
  read(
    value: string | undefined,
    bodies: Readonly<Record<'input' | 'output', Uint8Array>>,
    answer: Predictions,
  ): T | string;
}

/** Present if all answers were signed, and computed again here. */
export interface Verified {
  /** Names of the validators that signed. */
  readonly signers: readonly string[];
  readonly receipts: number;
  /** Where they were saved. */
  readonly files?: readonly string[];
}

/** The predictions for a file, or for a part of it. */
export interface Answer extends Omit<Predictions, 'predictions' | 'truncated' | 'filled' | 'unknown'> {
  readonly validator: string;
  /** Null for rows that `data.missing` drops, and for unreadable images. */
  readonly predictions: readonly (readonly number[] | null)[];
  /** The numbers of the rows in the file. Default: from 1 on. */
  readonly rows?: readonly number[];
  /** For images: their paths. */
  readonly files?: readonly string[];
  /** The columns that are copied to the output, and their cells in each row. */
  readonly kept?: { readonly names: readonly string[]; readonly cells: readonly (readonly string[])[] };
  /** The empty cells that were filled in, in the order of the rows. */
  readonly filled?: readonly CellPlace[] | undefined;
  /** The values that the model does not know. */
  readonly unknown?: readonly (CellPlace & { readonly value: string })[] | undefined;
  /** What was inferred about the file. */
  readonly notes?: readonly string[];
  readonly verified?: Verified;
  readonly isRegression?: boolean;
  /** The version is the base of a pretrained model, which needs no certificate. */
  readonly isBase?: boolean;
}

/**
 * Rows from `{"instances": [..]}`, `[.., ..]` or one row of values. A row is a list of values in the order of the model's table, or an object
 * with its columns.
 */
export function readInstances(text: string, file: string): readonly Instance[] {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (error) {
    throw usageError(`${file} is not JSON: ${reasonOf(error)}.`, 'Write rows of numbers: {"instances": [[0, 1, 2]]}');
  }
  const parsed = body.safeParse(value);
  if (!parsed.success) {
    throw usageError(
      `${file} holds no rows of numbers.`,
      'Write {"instances": [[0, 1, 2]]}, a list of rows, or one row.',
    );
  }
  const [first] = parsed.data;
  parsed.data.forEach((one, i) => {
    checkRange(one, `${file}: row ${i + 1}`);
    if (!isList(one) || first === undefined || !isList(first) || one.length === first.length) return;
    throw usageError(
      `${file}: row ${i + 1} has ${one.length} numbers, row 1 has ${first.length}.`,
      'Give every row as many numbers as the model has inputs.',
    );
  });
  return parsed.data;
}

const isList = (one: Instance): one is readonly Cell[] => Array.isArray(one);

/** Infinity cannot be sent: it would become null, which is a missing value. */
function checkRange(one: Instance, where: string): void {
  const at = Object.entries(one).find(([, value]) => typeof value === 'number' && !Number.isFinite(value))?.[0];
  if (at === undefined) return;
  throw usageError(
    `${where} has a number in column ${columnName(one, at)} that is outside the range of float32 (±3.4e38).`,
    "Write values in the range of the model's training data.",
  );
}

const columnName = (one: Instance, key: string): string => (isList(one) ? String(Number(key) + 1) : `"${key}"`);

/** What to correct after a refusal, which may name a record. */
export function correctionOf(record: Pick<UnlabelledRecord, 'row' | 'file'> | undefined, file: string): string {
  if (record === undefined) return `Correct ${file === '-' ? 'the rows' : file}.`;
  if (record.file !== undefined) return `Correct ${printable(record.file)}.`;
  return `Correct row ${record.row}${file === '-' ? '' : ` of ${file}`}.`;
}

const answer = z.object({
  predictions: z.array(z.union([z.array(z.number()), z.number().transform((one) => [one])])),
  classes: z.array(z.string()).max(65_536).optional(),
  version: answeringVersion.optional(),
  filled: filledCells.optional(),
  unknown: unknownCells.optional(),
});

const codeValue: z.ZodType<CodeValue> = z.json();
const codeAnswer = z.object({ predictions: z.array(codeValue), version: answeringVersion });

/** The outputs in an answer of a Model's own code, or undefined if it is not one. */
export function readOutputs(value: unknown): Predictions | undefined {
  const { data } = codeAnswer.safeParse(value);
  return data && { predictions: data.predictions.map(() => []), outputs: data.predictions, version: data.version };
}

/** The predictions in an answer, or undefined if it is not one. */
export function readPredictions(value: unknown): Predictions | undefined {
  const parsed = answer.safeParse(value);
  if (!parsed.success) return undefined;
  const { predictions, classes, version, filled, unknown } = parsed.data;
  return {
    predictions,
    ...(version && { version }),
    ...(filled && { filled }),
    ...(unknown && { unknown }),
    ...(classes === undefined ? {} : { classes: classes.map((name) => printable(name)) }),
  };
}
