/** The inference worker: runs an InferenceEngine. inference-thread.ts starts it; nothing imports it. */

import { workerData } from 'node:worker_threads';
import { serve } from '../../../lib/threads/index.ts';
import { collectGarbage, loadBackend } from '../../learning/compute.ts';
import { InferenceEngine } from './inference-engine.ts';
import type { InferenceRequest, InferenceWorkerOptions } from './protocol.ts';

const { backend } = workerData as InferenceWorkerOptions;
// The training worker has logged which backends are missing.
const engine = new InferenceEngine(await loadBackend(backend, () => undefined));
// The next list is sent only after the results of this one have arrived.
serve((requests: InferenceRequest[]) => {
  const loadedBytes = weightBytesOf(requests);
  // After the results were sent.
  return engine.run(requests.splice(0)).finally(() => loadedBytes > 0 && setImmediate(collectGarbage, loadedBytes));
});

function weightBytesOf(requests: readonly InferenceRequest[]): number {
  const tensors = requests.flatMap((request) => (request.kind === 'load' ? request.tensors : []));
  return tensors.reduce((sum, { data }) => sum + data.byteLength, 0);
}
