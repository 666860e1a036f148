import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Learning, ModelData } from '../../../../src/api/index.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { DataError } from '../../../../src/ml/data/errors.ts';
import type { DataFile } from '../../../../src/ml/data/files/data-file.ts';
import { type DataLimits, DEFAULT_DATA_LIMITS } from '../../../../src/ml/data/files/limits.ts';
import { prepareData, type Tables } from '../../../../src/ml/data/tables.ts';
import { digitsSpec, featuresOf } from '../learning/fleet.ts';

/** Reads data files as a validator does, for tests. */

/** Folder for tables that are too large for memory. */
export const scratch = mkdtempSync(path.join(tmpdir(), 'scratch-'));
// Removed at exit, because several test files share this module.
process.once('exit', () => rmSync(scratch, { recursive: true, force: true }));

export interface Given {
  readonly data?: Partial<ModelData>;
  readonly learning?: Partial<Learning>;
  readonly limits?: Partial<DataLimits>;
}

/** The tables of a model, with three classes by default. */
export function tablesOf(
  file: DataFile,
  { data = {}, learning, limits = {} }: Given = {},
  ownData?: DataFile | undefined,
): Promise<Tables> {
  const spec = digitsSpec();
  const model = {
    spec: {
      ...spec,
      learning: { ...spec.learning, ...learning },
      data: { ...spec.data, source: { claim: { claimName: 'c', path: 'train.bin' } }, classes: 3, ...data },
    },
  };
  const context = { limits: { ...DEFAULT_DATA_LIMITS, ...limits }, scratch };
  return prepareData({ model, data: file, ownData }, context);
}

export const tableOf = async (file: DataFile, given: Given = {}): Promise<Dataset> =>
  (await tablesOf(file, given)).shared;

/** A validator's own table, read according to the schema of the shared one. */
export async function ownOf(shared: DataFile, own: DataFile, given: Given = {}): Promise<Dataset> {
  const tables = await tablesOf(shared, { ...given, data: { partition: 'own', ...given.data } }, own);
  if (tables.own === undefined) throw new Error('there is no own table');
  return tables.own;
}

/** Reason and message of the error for a file. */
export async function problemOf(file: DataFile, given: Given = {}): Promise<string> {
  return refusal(tableOf(file, given));
}

export async function refusal(reading: Promise<Dataset>): Promise<string> {
  const problem = await reading.catch((error: unknown) => error);
  if (problem instanceof DataError) return `${problem.reason}: ${problem.message}`;
  throw new Error(`expected a DataError, got ${String(problem)}`);
}

export const shown = (table: Dataset) => ({
  rows: table.rows,
  shape: table.shape,
  features: [...featuresOf(table)],
  labels: [...table.labels],
});
