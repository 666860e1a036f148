import { isDeepStrictEqual } from 'node:util';
import { DataError, type DataFile, type Dataset, fromData, readTable, type TableSchema } from '../../ml/data/index.ts';
import { UserError } from '../../ml/user-protocol/index.ts';
import type { TrainingModel } from '../../network/membership/index.ts';

/** The user's file, and how it is shared. */
export interface LocalFile {
  readonly data: DataFile;
  /** Name of the file, for messages. */
  readonly file: string;
  /** Label column; that of the Model if it is left out. */
  readonly label?: string | undefined;
  /** Rows are only sent, or also trained on. */
  readonly share: 'data' | 'model' | 'both';
}

type DataSpec = TrainingModel['spec']['data'];

/** The user's rows as the model takes them. */
export interface LocalRows {
  readonly table: Dataset;
  /** How the file was read. */
  readonly spec: DataSpec;
  readonly schema: TableSchema | undefined;
}

/** The file as read without the model's schema: its rows, or why they cannot be encoded without one. */
export type ByPosition =
  | { readonly rows: LocalRows; readonly problem?: undefined }
  | { readonly problem: DataError | UserError; readonly rows?: undefined };

/**
 * Reads the file without knowing the model's table: columns in their order, and labels from 0 on.
 * Class names and categories cannot be encoded this way: their indexes depend on all values in a table, and a user has only some.
 */
export async function readByPosition(own: LocalFile, model: TrainingModel): Promise<ByPosition> {
  try {
    const rows = await readRows(own, model, model.spec.data.label, undefined);
    if (isOfNumbers(rows.table)) return { rows };
    rows.table.close();
    const problem = new UserError(
      'data',
      `${own.file} has classes or columns that are no plain numbers, which validators could take for others. Write ` +
        `${labelsWanted(model)} and columns as numbers, in the order that model ${model.name} has them.`,
    );
    return { problem };
  } catch (error) {
    if (error instanceof DataError || error instanceof UserError) return { problem: error };
    throw error;
  }
}

function labelsWanted({ spec: { task, data } }: TrainingModel): string {
  if (task === 'regression') return 'labels';
  return data.classes === undefined ? 'labels as class numbers from 0 on' : `labels as 0 to ${data.classes - 1}`;
}

/**
 * Encodes the rows as validators do: by column and class names, if there is a schema.
 * @param schema undefined where columns and labels are numbers in their order
 * @throws DataError, UserError with the reason `data`
 */
export async function readBySchema(
  own: LocalFile,
  model: TrainingModel,
  byPosition: ByPosition,
  schema: TableSchema | undefined,
): Promise<LocalRows> {
  const { rows, problem } = byPosition;
  if (schema === undefined) {
    if (rows === undefined) throw problem;
    return rows;
  }
  // A large file is not read again if it has the same columns anyway.
  if (rows !== undefined && isDeepStrictEqual(rows.table.schema, schema)) return { ...rows, schema };
  // A position is that in the model's table: where its columns have names, the schema says where the labels are.
  const label = schema.label === undefined ? model.spec.data.label : undefined;
  try {
    const bySchema = await readRows(own, model, label, schema);
    rows?.table.close();
    return bySchema;
  } catch (error) {
    // Names in it are those that a validator sent.
    if (error instanceof DataError) throw new DataError(error.reason, fromData(error.message.replace(/\p{Cc}/gu, ' ')));
    throw error;
  }
}

async function readRows(
  own: LocalFile,
  model: TrainingModel,
  label: string | undefined,
  schema: TableSchema | undefined,
): Promise<LocalRows> {
  const { data, file, share } = own;
  const spec = specOf(own, model, label);
  const table = await readTable(data, file, { ...spec, task: model.spec.task, schema });
  if (share === 'data' || table.rows >= 2) return { table, spec, schema };
  table.close();
  throw new UserError('data', `${file} has one row: a model needs at least two, one to learn and one to test.`);
}

/** How the user's own file is read: its format and digest are not those of the Model's file. */
function specOf(own: LocalFile, { spec }: TrainingModel, usualLabel: string | undefined): DataSpec {
  const { sha256: _, label: __, ...data } = spec.data;
  const label = own.label ?? usualLabel;
  return { ...data, format: 'auto', ...(label === undefined ? {} : { label }) };
}

/** Whether a table has plain numbers only, so that it needs no schema. */
function isOfNumbers({ schema }: Dataset): boolean {
  if (schema === undefined || schema.columns.length === 0) return true;
  return (
    schema.classes === undefined &&
    schema.columns.every(({ kind, origin, empty }) => kind === 'number' && origin === undefined && empty !== 'feature')
  );
}
