import { readFileSync } from 'node:fs';
import type { DataFile } from '../../src/ml/data/files/data-file.ts';
import { MNIST_FILES, mnistFiles } from './processes/mnist.ts';

/** A table that neural networks learn. */
interface Task {
  /** `spec.data`, without split and partition. Its volume has the name of the task. */
  readonly data: object;
  readonly testRows: number;
  readonly read: () => DataFile;
  /** The files on its volume, by name. */
  readonly files: () => Readonly<Record<string, Uint8Array>>;
}

export type TaskName = 'digits' | 'mnist';

export const TASKS: Readonly<Record<TaskName, Task>> = {
  digits: {
    data: { source: { builtin: 'digits' }, classes: 10 },
    testRows: 360,
    read: () => readFileSync(new URL('../../data/digits.csv.gz', import.meta.url)),
    files: () => ({}),
  },
  mnist: {
    data: {
      source: { claim: { claimName: 'mnist', path: MNIST_FILES.records } },
      format: 'idx',
      labels: { file: MNIST_FILES.labels },
      classes: 10,
    },
    testRows: 1000,
    read: mnistFiles,
    files: () => {
      const { records, labels } = mnistFiles();
      return { [MNIST_FILES.records]: records, [MNIST_FILES.labels]: labels };
    },
  },
};
