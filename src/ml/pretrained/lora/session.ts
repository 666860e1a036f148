import type { NamedTensor } from '../../../lib/codec/index.ts';
import { elementsOf, type Graph, type Session, type Tensor } from '../../graph/index.ts';
import { adapterFeeds, type LoadModelOptions, loadSession, memoryFor } from '../checkpoint/index.ts';
import { MICRO_BATCH_BYTES, parameterBytes, planActivations } from './memory.ts';
import type { AdapterNetwork } from './networks.ts';

/** A run costs about as much as this number of tokens, since it reads all weights. More padding than that is not worth it. */
const RUN_TOKENS = 32;

export interface Gradients {
  /** The weighted sum of the losses. */
  readonly loss: number;
  /** The sum of their weights. */
  readonly weight: number;
  /** The gradients of `loss`, one parameter after another. */
  readonly flat: Float32Array;
  /** The mean L1 norm of the embeddings that a head has read; 0 without a head. */
  readonly embeddingNorm: number;
}

/** A network that is loaded. It takes any number of examples, runs them in micro-batches, and blocks the thread meanwhile. */
export interface AdapterSession<Example> {
  gradients(examples: readonly Example[], parameters: readonly NamedTensor[]): Gradients;
  outputs(examples: readonly Example[], parameters: readonly NamedTensor[]): readonly Float32Array[];
  dispose(): void;
}

/**
 * Loads a network, if it fits into the memory limit with its activations.
 * @param longest the number of tokens in the longest example
 * @param onBatch is called after each micro-batch
 * @throws PretrainedError, VolumeFullError
 */
export async function loadAdapterSession<Example>(
  network: AdapterNetwork<Example>,
  longest: number,
  given: LoadModelOptions,
  onBatch: () => void = () => {},
): Promise<AdapterSession<Example>> {
  const options = { ...given, ...network.loading };
  const { executor, memoryLimit } = options;
  const { costs } = network;
  const size = network.parameters.reduce((sum, { shape }) => sum + elementsOf(shape), 0);
  // TensorFlow.js may keep the weights in another form for each pass.
  const isShared = executor.name === 'onnxruntime' || executor.name.startsWith('webgpu');
  const otherBytes = parameterBytes(size) + (isShared ? 0 : executor.weightBytes(network.evaluation, options));
  const freeBytes = memoryLimit - memoryFor(executor.weightBytes(network.training, options)) - otherBytes;
  const memory = executor.device?.memory;
  const freeOnDevice = memory ? memory.freeBytes() - memory.weightBytes(network.evaluation, options) : Infinity;
  const { keptTokens, bytes } = planActivations(costs, longest, {
    freeBytes: Math.min(freeBytes, freeOnDevice),
    executor,
  });
  const sessions: Session[] = [];
  const dispose = (): void => {
    for (const session of sessions) session.dispose();
  };
  const load = async (graph: Graph): Promise<Session> => {
    const session = await loadSession(graph, options, bytes + otherBytes).catch((error: unknown) => {
      dispose();
      throw error;
    });
    sessions.push(session);
    return session;
  };
  const loaded = async ({ training, evaluation, feeds }: AdapterNetwork<Example>) => ({
    training: await load(training),
    evaluation: await load(evaluation),
    feedsOf: feeds,
  });
  const long = await loaded(keptTokens < longest ? network.recomputing(longest) : network);
  const short = keptTokens > 0 && keptTokens < longest ? await loaded(network) : long;
  const graphsFor = (batch: readonly Example[]) =>
    batch.some((one) => network.tokensOf(one) > keptTokens) ? long : short;
  const batchesOf = (examples: readonly Example[]) =>
    microBatches(
      examples,
      network.tokensOf,
      (count, tokens) => costs.activationBytes(count, tokens) <= MICRO_BATCH_BYTES,
    );
  return {
    gradients(examples, parameters) {
      const flat = new Float32Array(size);
      let [loss, weight, norms] = [0, 0, 0];
      for (const batch of batchesOf(examples)) {
        const { training, feedsOf } = graphsFor(batch);
        const feeds = feedsOf(batch);
        const results = training.run({ ...feeds, ...adapterFeeds(parameters) });
        onBatch();
        const losses = dataOf(results, 'losses');
        for (const [at, one] of feeds.weights.data.entries()) {
          loss += one * (losses[at] as number);
          weight += one;
        }
        for (const x of results.embeddings?.data ?? []) norms += Math.abs(x);
        let offset = 0;
        for (const { name } of network.parameters) {
          const gradient = dataOf(results, name);
          for (let i = 0; i < gradient.length; i++, offset++)
            flat[offset] = (flat[offset] as number) + (gradient[i] as number);
        }
      }
      return { loss, weight, flat, embeddingNorm: norms / examples.length };
    },
    outputs(examples, parameters) {
      const outputs = new Map<Example, Float32Array | undefined>();
      for (const batch of batchesOf(examples)) {
        const { evaluation, feedsOf } = graphsFor(batch);
        const results = evaluation.run({ ...feedsOf(batch), ...adapterFeeds(parameters) });
        onBatch();
        const rows = network.outputsOf(batch, dataOf(results, 'outputs'));
        for (const [at, example] of batch.entries()) outputs.set(example, rows[at]);
      }
      return examples.flatMap((example) => outputs.get(example) ?? []);
    },
    dispose,
  };
}

/** Groups examples of similar length, so that each group needs little padding and bounded memory. */
export function microBatches<Example>(
  examples: readonly Example[],
  tokensOf: (example: Example) => number,
  fits: (sequences: number, tokens: number) => boolean,
): readonly (readonly Example[])[] {
  const batches: { readonly longest: number; readonly examples: Example[]; padding: number }[] = [];
  for (const example of examples.toSorted((a, b) => tokensOf(b) - tokensOf(a))) {
    const tokens = tokensOf(example);
    const last = batches.at(-1);
    if (
      last === undefined ||
      last.padding + last.longest - tokens > RUN_TOKENS ||
      !fits(last.examples.length + 1, last.longest)
    ) {
      batches.push({ longest: tokens, examples: [example], padding: 0 });
    } else {
      last.examples.push(example);
      last.padding += last.longest - tokens;
    }
  }
  return batches.map((batch) => batch.examples);
}

function dataOf(results: Readonly<Record<string, Tensor>>, name: string): Float32Array {
  const tensor = results[name];
  if (tensor === undefined) throw new TypeError(`the graph has no output ${name}`);
  return tensor.data;
}
