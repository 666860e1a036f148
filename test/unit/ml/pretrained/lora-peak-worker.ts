/** Prints the MiB that a step with 1024 tokens and the loss in 16 pieces adds to a new process. Arguments: a model's folder, and a cache. */
import { elementsOf, loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import {
  decoderNetwork,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
} from '../../../../src/ml/pretrained/index.ts';

const [folder = '', cache = ''] = process.argv.slice(2);
const network = decoderNetwork(await openDecoder(await openCheckpoint(folder)), { rank: 2 }, 16);
const session = await loadAdapterSession(network, 1, { executor: loadOnnxRuntime(1), cache, memoryLimit: 2 ** 32 });
const zeros = network.parameters.map((one) => ({ ...one, data: new Float32Array(elementsOf(one.shape)) }));
const rows = [{ tokens: new Int32Array(1025), predicted: new Int32Array(1024).map((_, at) => at + 1) }];
const before = process.memoryUsage.rss();
session.gradients(rows, zeros);
session.outputs(rows, zeros);
// onnxruntime keeps the most that it has needed.
process.stdout.write(`${(process.memoryUsage.rss() - before) / 2 ** 20}`);
