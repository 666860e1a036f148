import { parentPort, workerData } from 'node:worker_threads';
import { garbageCollector, loadBackend } from '../../learning/compute.ts';
import { InferenceEngine } from './inference-engine.ts';
import type { InferenceRequest, InferenceWorkerOptions } from './protocol.ts';

/** The inference worker: runs an InferenceEngine. inference-thread.ts starts it; nothing imports it. */
const port = parentPort;
if (port === null) throw new Error('worker.ts runs as a worker thread only: use ModelCache.');

const { backend } = workerData as InferenceWorkerOptions;
// The training worker has logged which backends are missing.
const engine = new InferenceEngine(await loadBackend(backend, () => undefined));
// The next list is sent only after the results of this one have arrived.
port.on('message', async (requests: InferenceRequest[]) => {
  const loadedBytes = weightBytesOf(requests);
  port.postMessage(await engine.run(requests.splice(0)));
  garbageCollector(loadedBytes)?.();
});

function weightBytesOf(requests: readonly InferenceRequest[]): number {
  const tensors = requests.flatMap((request) => (request.kind === 'load' ? request.tensors : []));
  return tensors.reduce((sum, { data }) => sum + data.byteLength, 0);
}
