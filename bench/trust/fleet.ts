export const MODEL = 'digits';
export const FLEET = 'flock';
export const VALIDATORS = 4;
/** Number of versions that validators keep. */
export const KEPT = 3;

const MODEL_SPEC = {
  architecture: { preset: 'mlp' },
  data: { source: { builtin: 'digits' }, classes: 10, scale: '16', split: { testRows: 120 } },
  learning: { waitMilliseconds: 3_000, localSteps: 10, optimizer: { learningRate: '0.1' } },
  // This gives about one version every ten seconds.
  versions: { everyAge: 40, quorum: '2/3', minimumVoters: 2, keep: KEPT },
  shards: { count: 2, replicas: 3, chunkBytes: 2_048 },
};

/** Kubernetes must not restart validators because the machine that runs the whole cluster is busy. */
export const PATIENT = {
  name: 'validator',
  readinessProbe: { timeoutSeconds: 15 },
  livenessProbe: { timeoutSeconds: 30 },
};

/** Fields of a ValidatorNode that all validators of the campaign have. */
export const VALIDATOR = {
  resources: { requests: { cpu: '50m', memory: '192Mi' }, limits: { memory: '768Mi' } },
  storage: { size: '128Mi' },
  podTemplate: { spec: { containers: [PATIENT] } },
};

/** A small model and four validators that keep certifying versions of it. */
export const manifest = {
  apiVersion: 'v1',
  kind: 'List',
  items: [
    { apiVersion: 'murmuration.dev/v1alpha1', kind: 'Model', metadata: { name: MODEL }, spec: MODEL_SPEC },
    {
      apiVersion: 'murmuration.dev/v1alpha1',
      kind: 'ValidatorFleet',
      metadata: { name: FLEET },
      spec: { replicas: VALIDATORS, template: { spec: VALIDATOR } },
    },
  ],
};
