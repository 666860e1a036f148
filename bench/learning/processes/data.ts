import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFAULT_DATA_LIMITS } from '../../../src/ml/data/files/limits.ts';
import { applyScaling, partitionRows, scalingOf, splitRows } from '../../../src/ml/data/split.ts';
import { prepareData } from '../../../src/ml/data/tables.ts';
import { createLearner, type Evaluation, type Learner, type Snapshot } from '../../../src/ml/learning/index.ts';
import type { TrainingModel } from '../../../src/network/membership/index.ts';
import { loadFiles } from '../../../src/validator/learn/data/load-files.ts';

/** Evaluates weights on the held-out rows. */
export function evaluate(
  model: TrainingModel,
  snapshots: readonly Snapshot[],
  mounts: string,
  signal: AbortSignal,
): Promise<readonly Evaluation[]> {
  return withLearner(model, mounts, signal, async (learner) => {
    const found: Evaluation[] = [];
    for (const snapshot of snapshots) {
      await learner.load(snapshot);
      found.push(await learner.evaluate());
    }
    return found;
  });
}

/** The weights that validators start from. */
export const initialWeights = (model: TrainingModel, mounts: string, signal: AbortSignal): Promise<Snapshot> =>
  withLearner(model, mounts, signal, (learner) => learner.snapshot());

/** Calls `use` with a learner that has all training rows. */
export async function withLearner<T>(
  model: TrainingModel,
  mounts: string,
  signal: AbortSignal,
  use: (learner: Learner) => Promise<T>,
): Promise<T> {
  const { data, release } = await loadFiles(model, { mounts }, signal);
  const learner = createLearner({ model, partition: { index: 0, of: 1 }, data, backend: 'wasm', log: () => undefined });
  try {
    await learner.ready();
    return await use(learner);
  } finally {
    await learner.close();
    await release?.();
  }
}

/** A model's data, partitioned as in a fleet, in files that NumPy can read. */
export interface ExportedData {
  /** Scaled features, row after row: float32, little-endian. */
  readonly features: string;
  /** int32, little-endian. */
  readonly labels: string;
  /** Held-out rows. */
  readonly test: readonly number[];
  /** Rows of each part. */
  readonly parts: readonly (readonly number[])[];
}

/** Writes the partitioned data of a model to a folder. */
export async function exportData(
  model: TrainingModel,
  of: number,
  mounts: string,
  folder: string,
  signal: AbortSignal,
): Promise<ExportedData> {
  const { data, release } = await loadFiles(model, { mounts }, signal);
  const { shared, scale } = await prepareData({ model, data }, { limits: DEFAULT_DATA_LIMITS, scratch: folder });
  await release?.();
  const { split, partition } = model.spec.data;
  const { test, train } = splitRows(shared.rows, split);
  const features = shared.read(Int32Array.from({ length: shared.rows }, (_, row) => row));
  applyScaling(features, scalingOf(shared, train, scale));
  const files = { features: join(folder, 'features.f32'), labels: join(folder, 'labels.i32') };
  writeFileSync(files.features, features);
  writeFileSync(files.labels, Int32Array.from(shared.labels));
  const parts = Array.from({ length: of }, (_, index) => [
    ...partitionRows(train, shared.labels, partition, { index, of }),
  ]);
  shared.close();
  return { ...files, test: [...test], parts };
}
