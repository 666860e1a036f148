import type { Sample } from './samples.ts';

/** A Model with exposed workers, whatever it was before. */
const alongside = {
  architecture: { preset: 'mlp' },
  data: { source: { builtin: 'digits' } },
  learning: { workers: { admit: 'Invited', service: { type: 'NodePort' } } },
  serving: undefined,
};

export const WORKER_SAMPLES: Readonly<Record<string, Sample>> = {
  'Model.learning.workers.admit': { valid: ['Invited', 'Enlisted'], nonsense: ['Anybody'], alongside },
  'Model.learning.workers.max': { valid: [4], alongside },
  'Model.learning.workers.rollback.windowSeconds': { valid: [3600], alongside },
  'Model.learning.workers.address': { valid: ['a.example:4004'], nonsense: ['a.example', 'a:65536'], alongside },
  'Model.learning.workers.service.type': { valid: ['LoadBalancer'], alongside },
  'Model.learning.workers.service.nodePort': { valid: [30_404], alongside },
  'Model.learning.workers.service.annotations': { valid: [{ team: 'birds' }], nonsense: [{ 'a b': 'x' }], alongside },
};
