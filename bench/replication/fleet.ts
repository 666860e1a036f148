/** Number of units in two hidden layers for a model of this size. */
function unitsFor(mib: number): number {
  const weights = (mib * 1024 * 1024) / 4;
  return Math.round((-76 + Math.sqrt(76 ** 2 + 4 * weights)) / 2);
}

export const MODEL = 'large';
export const FLEET = 'flock';
export const REPLICAS = 3;

/** Wait between exchanges that effectively stops training. */
export const IDLE_WAIT_MS = 3_600_000;
/** Wait between exchanges until a version is certified. */
export const TRAINING_WAIT_MS = 20_000;

/**
 * A fleet with a model of the given size. It uses few rows, since the model is large for the machine. A version is
 * certified after the first exchange, and another one when training continues.
 */
export const manifest = (mib: number, validators: number): readonly object[] => [
  {
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata: { name: MODEL },
    spec: {
      architecture: {
        layers: [
          { class_name: 'Dense', config: { units: unitsFor(mib), activation: 'relu' } },
          { class_name: 'Dense', config: { units: unitsFor(mib), activation: 'relu' } },
          { class_name: 'Dense', config: { units: 10, activation: 'softmax' } },
        ],
      },
      data: { source: { builtin: 'digits' }, classes: 10, scale: '16', split: { testRows: 8 } },
      learning: {
        waitMilliseconds: TRAINING_WAIT_MS,
        localSteps: 1,
        batchSize: 1,
        checkpointSeconds: 3600,
        optimizer: { learningRate: '0.01' },
      },
      versions: { everyAge: 1, keep: 1 },
      shards: { count: 8, replicas: REPLICAS, chunkBytes: 128 * 1024 },
    },
  },
  {
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'ValidatorFleet',
    metadata: { name: FLEET },
    spec: {
      replicas: validators,
      template: {
        spec: {
          resources: { requests: { cpu: '50m', memory: '512Mi' }, limits: { memory: '3Gi' } },
          storage: { size: '1Gi' },
        },
      },
    },
  },
];
