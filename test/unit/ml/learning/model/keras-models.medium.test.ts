import { readFileSync } from 'node:fs';
import type { Tensor } from '@tensorflow/tfjs-core';
import { describe, expect, it } from 'vitest';
import { type Architecture, Layers } from '../../../../../src/api/index.ts';
import type { ModelDescription } from '../../../../../src/ml/learning/model/description.ts';
import { graphOf } from '../../../../../src/ml/learning/model/graph.ts';
import { layersModelOf } from '../../../../../src/ml/learning/model/layers-model.ts';
import { startOf } from '../../../../../src/ml/learning/model/start-model.ts';
import { toTensors } from '../../../../../src/ml/learning/model/weight-layout.ts';
import { CompiledModel } from '../../../../../src/ml/learning/runtime/compiled-model.ts';
import { buildModel } from '../../../../../src/ml/learning/runtime/tensorflow/build-model.ts';
import { taskOf } from '../../../../../src/ml/learning/task/tasks.ts';
import type { TargetScaling } from '../../../../../src/ml/learning/types.ts';
import { digitsSpec, wasm } from '../fleet.ts';

interface Weight {
  readonly name: string;
  readonly shape: readonly number[];
  readonly values: readonly number[];
}

/** What keras-models.py has written about a model. */
interface Reference {
  readonly name: string;
  readonly model: { readonly config: { readonly layers: unknown } };
  readonly classes: number;
  readonly learningRate: number;
  readonly weightDecay: number;
  readonly inputs: readonly number[][];
  readonly labels: readonly number[];
  readonly weights: readonly Weight[];
  readonly outputs: readonly number[];
  /** The weights after one step of SGD. */
  readonly trained: readonly number[][];
}

const REFERENCES = readFileSync(new URL('keras-models.jsonl', import.meta.url), 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as Reference);

/** What TensorFlow.js lacks for a model. */
const NOT_IN_TFJS: Readonly<Record<string, RegExp>> = {
  gru: /lacks reset_after, which layer "gru" \(GRU\) has/,
  'masked mean': /lacks the mask that layer "global_average_pooling1d"/,
  'stacked lstm': /lacks a way to unmask layer "lstm_2"/,
  regression: /lacks threshold, which layer "re_lu_\d" \(ReLU\) has/,
};

function expectClose(found: ArrayLike<number>, expected: readonly number[], what: string): void {
  expect(found.length, what).toBe(expected.length);
  const worst = Math.max(...expected.map((value, i) => Math.abs(value - (found[i] as number))));
  expect(worst, what).toBeLessThan(2e-5);
}

const filesOf = (modelTopology: unknown, weights: readonly Weight[]) => ({
  json: Buffer.from(
    JSON.stringify({
      modelTopology,
      weightsManifest: [{ weights: weights.map(({ name, shape }) => ({ name, shape, dtype: 'float32' })) }],
    }),
  ),
  weights: new Uint8Array(Float32Array.from(weights.flatMap(({ values }) => values)).buffer),
});

describe.each(REFERENCES)('the Keras 3 model $name', (reference) => {
  const { model, classes, inputs, outputs, weights } = reference;
  const columns = inputs[0]!.length;
  const features = Float32Array.from(inputs.flat());
  const keras = { keras: JSON.stringify(model) };
  const describing = (architecture: Architecture): ModelDescription => ({
    task: classes === 0 ? 'regression' : 'classification',
    architecture,
    classes,
    columns,
    scaling: { factor: 1 },
  });
  // Keras gives only the probability of the second of two classes.
  const answers = classes === 2 ? outputs.flatMap((p) => [1 - p, p]) : outputs;

  async function compiled(architecture: Architecture, targetScaling?: TargetScaling): Promise<CompiledModel> {
    const backend = await wasm();
    const task = taskOf({ ...describing(architecture), targetScaling });
    const optimizer = { learningRate: String(reference.learningRate), weightDecay: String(reference.weightDecay) };
    const { learning } = digitsSpec({ learning: { optimizer } });
    const built = await buildModel(backend, architecture, { columns }, task, 1);
    return new CompiledModel(backend, built, { architecture, learning }, columns, task);
  }

  function predictions(network: CompiledModel): number[] {
    const logits = network.logits(features);
    const { units } = network.task.output;
    return inputs.flatMap((_, row) => network.task.predict(logits.subarray(row * units, (row + 1) * units)));
  }

  async function continued(
    topology: unknown,
    tensors: readonly Weight[],
    target?: TargetScaling,
  ): Promise<CompiledModel> {
    const start = startOf(filesOf(topology, tensors), columns, target);
    // Users and versions get the layers through this schema.
    const network = await compiled({ layers: Layers.parse(start.architecture.layers) }, target);
    network.write(start.flat(network.layout));
    return network;
  }

  it('predicts what Keras does, and has its weights after a step', async () => {
    const network = await continued(model, weights);
    const flat = new Float32Array(network.layout.size);
    network.read(flat);
    const pasted = await compiled(keras);
    expect(pasted.layout).toEqual(network.layout);
    pasted.write(flat);
    const layers = graphOf(describing(keras)).layers;
    for (const one of [network, pasted]) {
      expectClose(predictions(one), answers, 'predictions');
      one.step(features, Float32Array.from(reference.labels), 1);
      one.read(flat);
      const tensors = new Map(toTensors(flat, one.layout).map(({ name, data }) => [name, data]));
      for (const { name, givenName, weights: own } of layers) {
        const first = weights.findIndex((weight) => weight.name.startsWith(`${givenName}/`));
        own.forEach((weight, i) => {
          expectClose(tensors.get(`${name}/${weight.name}`)!, reference.trained[first + i]!, `${name}/${weight.name}`);
        });
      }
      one.dispose();
    }
  });

  it('gives the same graph as its list of layers', () => {
    const graph = graphOf(describing(keras));
    expect(graphOf(describing({ layers: Layers.parse(model.config.layers) }))).toEqual(graph);
    // kubectl apply removes the fields that are null.
    const applied = JSON.parse(JSON.stringify(model.config.layers, (_, value) => value ?? undefined));
    expect(graphOf(describing({ layers: Layers.parse(applied) }))).toEqual(graph);
    expect(graph.notes).toEqual(
      reference.name === 'stacked lstm' ? [expect.stringContaining('do not get the mask')] : [],
    );
  });

  it('leaves no tensors behind', async () => {
    const { core } = await wasm();
    const before = core.memory().numTensors;
    const network = await compiled(keras);
    network.step(features, Float32Array.from(reference.labels), 1);
    const { numTensors } = core.memory();
    network.step(features, Float32Array.from(reference.labels), 2);
    predictions(network);
    expect(core.memory().numTensors).toBe(numTensors);
    network.dispose();
    expect(core.memory().numTensors).toBe(before);
  });

  if (classes === 0) {
    it('keeps its predictions when its training continues with standardised labels', async () => {
      const network = await continued(model, weights, { offset: 3, factor: 0.5 });
      expectClose(predictions(network), answers, 'predictions');
      network.dispose();
    });
  }

  const lacking = NOT_IN_TFJS[reference.name];
  if (lacking !== undefined) {
    it('is not written for TensorFlow.js, which would compute something else', () => {
      expect(() => layersModelOf(describing(keras))).toThrow(lacking);
    });
    return;
  }

  it('is written so that TensorFlow.js predicts the same, and that training can continue', async () => {
    const { core, layers } = await wasm();
    const network = await continued(model, weights);
    const flat = new Float32Array(network.layout.size);
    network.read(flat);
    network.dispose();
    const tensors = toTensors(flat, network.layout).map(({ name, shape, data }) => ({
      name,
      shape,
      values: [...data],
    }));
    const { topology } = layersModelOf(describing(keras));
    const loaded = await layers.loadLayersModel(
      core.io.fromMemory({
        modelTopology: structuredClone(topology),
        weightSpecs: tensors.map(({ name, shape }) => ({ name, shape: [...shape], dtype: 'float32' })),
        weightData: flat.buffer,
      }),
    );
    // The wasm backend of TensorFlow.js normalizes the wrong axis if it is not the last one.
    if (reference.name !== 'frozen layers') {
      core.tidy(() =>
        expectClose((loaded.predict(core.tensor2d([...inputs])) as Tensor).dataSync(), answers, 'TensorFlow.js'),
      );
    }
    loaded.dispose();
    const next = await continued(topology, tensors);
    expectClose(predictions(next), answers, 'continued');
    next.dispose();
  });
});
