import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loraSettingsOf, ModelSpec } from '../../src/api/index.ts';
import { seeded } from '../../src/lib/base/index.ts';
import { tensorFlowExecutor } from '../../src/ml/graph/index.ts';
import { exactExecutorOf } from '../../src/ml/learning/runtime/executor.ts';
import { loadBackend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import type { Task } from '../../src/ml/learning/task/task.ts';
import { taskOf } from '../../src/ml/learning/task/tasks.ts';
import { LoraModel } from '../../src/ml/learning/thread/lora/lora-model.ts';
import {
  type AdapterNetwork,
  decoderNetwork,
  encoderNetwork,
  type LoadModelOptions,
  loadAdapterSession,
  loadDecoder,
  loadEncoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../src/ml/pretrained/index.ts';
import { png } from '../unit/ml/data/data-files.ts';
import { generate, sequenceReader } from '../unit/ml/pretrained/generate.ts';
import type { Case } from './case.ts';

/** They have different lengths, which fill no tile of a product. */
const TEXTS = ['the red cat and the blue dog', 'money'];
const LORA = { rank: 3 };
const ADAPTED = ModelSpec.shape.architecture.parse({ pretrained: { hub: 'tiny/model', lora: LORA } });
const LONGEST = 32;

const checkpointOf = (name: string) => openCheckpoint(join(import.meta.dirname, '../unit/ml/pretrained/models', name));

let loaded: Promise<LoadModelOptions> | undefined;
function optionsOf(isExact: boolean): Promise<LoadModelOptions> {
  loaded ??= loadBackend('wasm', () => undefined).then((backend) => ({
    executor: isExact ? exactExecutorOf(backend) : tensorFlowExecutor(backend.core, backend.name),
    cache: tmpdir(),
    memoryLimit: Number.POSITIVE_INFINITY,
  }));
  return loaded;
}

/** Two steps, since the first changes only one matrix of each pair. */
async function adapt<Example>(
  network: AdapterNetwork<Example>,
  examples: readonly Example[],
  task: Task,
  isExact: boolean,
): Promise<ArrayBufferView[]> {
  const model = new LoraModel({
    ...{ network, task, isExact, runtime: 'wasm', decaySteps: 7, random: seeded(1) },
    session: await loadAdapterSession(network, LONGEST, await optionsOf(isExact)),
    columns: 1,
    exampleOf: ([index]) => examples[index!]!,
    settings: loraSettingsOf({ architecture: ADAPTED, learning: ModelSpec.shape.learning.parse({}) }),
  });
  const rows = Float32Array.from(examples.keys());
  const losses = Float64Array.of(1, 2).map((age) => model.step(rows, new Int32Array(rows.length), age));
  const weights = new Float32Array(model.layout.size);
  if (!model.read(weights)) throw new Error('The weights are not finite.');
  return [weights, model.state(), losses];
}

const encoderCase = (name: string, use: 'embeddings' | 'logits' | 'training'): Case => ({
  name: `pretrained ${name}`,
  async run(isExact) {
    const model = await openEncoder(await checkpointOf(name));
    const random = seeded(1);
    const pixels = Array.from({ length: 23 * 29 * 3 }, () => Math.floor(256 * random()));
    const raw = model.modality === 'text' ? TEXTS : [png(23, 29, pixels, 'rgb')];
    const inputs = await Promise.all(raw.map(model.prepare));
    if (use !== 'training') {
      const encoder = await loadEncoder(model, { ...(await optionsOf(isExact)), output: use });
      return { [use]: [encoder.run(inputs)] };
    }
    const network = encoderNetwork(model, LORA, { units: 3, loss: 'crossEntropy' });
    const examples = inputs.map((input, target) => ({ input, target, weight: 0.7 }));
    return { training: await adapt(network, examples, taskOf({ architecture: {}, classes: 3 }), isExact) };
  },
});

const decoderCase = (name: string, use: 'answers' | 'training'): Case => ({
  name: `pretrained ${name}`,
  async run(isExact) {
    const model = await openDecoder(await checkpointOf(name), { isExact });
    const options = await optionsOf(isExact);
    const prompt = model.tokenizer.encode(TEXTS[0]!, { addSpecialTokens: true });
    if (use === 'training') {
      const example = { tokens: Int32Array.from(prompt), predicted: Int32Array.of(2, 3, 5) };
      const task = taskOf({ task: 'generation', architecture: {}, classes: 0 });
      return { training: await adapt(decoderNetwork(model, LORA), [example], task, isExact) };
    }
    // Tokens alone would hide differences in the last bits.
    const read = sequenceReader(model.network, await options.executor.load(model.network.cachedGraph(), options), {});
    const decoder = await loadDecoder(model, options);
    const generation = generate(model, decoder, prompt, { temperature: 0.9, topP: 0.9, seed: 1, maxTokens: 3 });
    while (generation.next().finishReason === undefined);
    return { answers: [read(prompt), read([7]), Int32Array.from(generation.tokens)] };
  },
});

/** Tiny models that together use every operator, forwards and backwards. */
export const PRETRAINED_CASES: readonly Case[] = [
  encoderCase('bert', 'embeddings'),
  encoderCase('distilbert', 'logits'),
  encoderCase('bert-regression', 'logits'),
  encoderCase('dinov2', 'embeddings'),
  encoderCase('bert', 'training'),
  decoderCase('llama', 'answers'),
  decoderCase('llama', 'training'),
  decoderCase('gpt2', 'training'),
];
