/** A worker thread that splits and partitions a table in each way, and posts the numbers of training rows. */
import { parentPort, workerData } from 'node:worker_threads';
import { seeded } from '../../../../src/lib/base/index.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { Batches } from '../../../../src/ml/data/sample.ts';
import { partitionRows, scalingOf } from '../../../../src/ml/data/split.ts';
import { stableSplit } from '../../../../src/ml/data/stable-split.ts';
import { withoutRepeats } from '../../../../src/ml/data/without-repeats.ts';

const rows = workerData as number;
const table: Dataset = {
  ...{ rows, columns: 1, shape: [1], classes: 2, kind: 'float32' },
  labels: new Int32Array(rows).map((_, row) => row % 2),
  keys: new Float64Array(rows).map((_, row) => row),
  read: (wanted) => new Float32Array(wanted),
  close() {},
};
const sizes = { seed: 1, testRows: 100, validationRows: 100 };
const { train, test } = stableSplit(table, { ...sizes, basis: 'none' });
new Batches(table, train, scalingOf(table, train, 1), 8, seeded(1));
parentPort?.postMessage([
  stableSplit(table, { ...sizes, basis: 'position' }).train.length,
  partitionRows(train, table.labels, 'iid', { index: 0, of: 1 }).length,
  partitionRows(train, table.labels, 'byLabel', { index: 0, of: 1 }).length,
  withoutRepeats(table, table, test).rows,
]);
