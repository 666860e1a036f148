import { readFileSync } from 'node:fs';
import { parseAllDocuments } from 'yaml';
import { TrainingSpec } from '../../src/api/index.ts';
import type { TrainingModel } from '../../src/network/membership/index.ts';
import { TASKS, type TaskName } from '../learning/tasks.ts';

const MANIFEST = new URL('../../manifests/audits.yaml', import.meta.url);

/** The Model of manifests/audits.yaml, or the same settings for MNIST with 101,770 weights. */
export function modelOf(task: TaskName, isAudited = true): TrainingModel {
  const { spec } = (parseAllDocuments(readFileSync(MANIFEST, 'utf8'))[0]?.toJS() ?? {}) as { spec: TrainingSpec };
  const { audit, ...learning } = spec.learning;
  const larger = task === 'mnist' && {
    data: { ...TASKS.mnist.data, scale: '255', split: { testRows: TASKS.mnist.testRows } },
    architecture: {
      layers: [
        { class_name: 'Flatten', config: {} },
        { class_name: 'Dense', config: { units: 128, activation: 'relu' } },
        { class_name: 'Dense', config: { units: 10, activation: 'softmax' } },
      ],
    },
  };
  return {
    uid: 'b8a7c0de-0000-4000-8000-000000000001',
    name: task,
    generation: 1,
    probeSeed: 7,
    spec: TrainingSpec.parse({ ...spec, ...larger, learning: isAudited ? { ...learning, audit } : learning }),
  };
}
