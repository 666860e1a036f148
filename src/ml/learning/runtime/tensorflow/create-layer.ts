import type { serialization, Tensor, Variable } from '@tensorflow/tfjs-core';
import type * as Layers from '@tensorflow/tfjs-layers';
import type { GraphLayer } from '../../model/graph-layer.ts';
import type { Json } from '../../model/layer-json.ts';
import { tfjsActivation, tfjsLayerOf } from '../../model/tfjs-layer.ts';
import type { Backend } from './backend.ts';
import type { DropoutMasks } from './dropout-masks.ts';
import { forwardOf } from './forward.ts';
import type { Forward } from './forward-pass.ts';
import type { InitialWeights } from './initial-weights.ts';

export type Layer = Layers.layers.Layer;
type LayerClass = new (config: object) => Layer;

const camelCase = (name: string): string => name.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

/** The layer of TensorFlow.js that computes a layer of a graph. It creates its weights when it is first applied. */
export function createLayer(backend: Backend, layer: GraphLayer, initial: InitialWeights, masks: DropoutMasks): Layer {
  const initializerOf = (weight: string) =>
    Object.assign(backend.layers.initializers.zeros(), {
      apply: (shape: number[]) => initial.of(layer, weight, shape),
    });
  const forward = forwardOf(layer);
  if (forward !== undefined) return computedLayer(backend, layer, forward, masks, initializerOf);
  // Regularizers and masks are applied outside of these layers.
  const given = Object.entries(tfjsLayerOf(layer).config).filter(([key]) => !/_regularizer$|^mask_/.test(key));
  const inCamelCase = (value: Json) => (typeof value === 'string' ? camelCase(value) : structuredClone(value));
  const [Class] = backend.core.serialization.SerializationMap.getMap().classNameMap[layer.className] ?? [];
  return new (Class as unknown as LayerClass)({
    name: layer.name,
    ...Object.fromEntries(given.map(([key, value]) => [camelCase(key), inCamelCase(value)])),
    ...Object.fromEntries(layer.weights.map(({ name }) => [`${name}Initializer`, initializerOf(name)])),
  });
}

/** A layer that is computed by a function. Its second input, if it has one, is the token ids of its mask. */
export function computedLayer(
  { core, layers }: Backend,
  { name, className, config, shape, weights: specs }: GraphLayer,
  forward: Forward,
  masks: DropoutMasks,
  initializerOf?: (weight: string) => ReturnType<typeof Layers.initializers.zeros>,
): Layer {
  const weights: Record<string, Variable> = {};
  const activations = new Map<string, Layer>();
  const activate = (x: Tensor, argument = 'activation'): Tensor => {
    const activation = camelCase(tfjsActivation(String(config[argument]))) as 'linear';
    const found = activations.get(argument) ?? layers.layers.activation({ activation });
    activations.set(argument, found);
    return found.call(x, {}) as Tensor;
  };
  let seed = typeof config.seed === 'number' ? config.seed : undefined;
  const dropoutMask = (sides: number[], rate: number): Tensor =>
    masks.next(sides, rate, seed === undefined ? undefined : seed++);

  class ComputedLayer extends layers.layers.Layer {
    override getClassName(): string {
      return className;
    }

    override build(): void {
      for (const spec of specs) {
        const isTrained = !spec.name.startsWith('moving_');
        const weight = this.addWeight(
          spec.name,
          [...spec.shape],
          'float32',
          initializerOf?.(spec.name),
          undefined,
          isTrained,
        );
        weights[spec.name] = weight.read() as Variable;
      }
    }

    override computeOutputShape(): Layers.Shape {
      return [null, ...shape];
    }

    override call(inputs: Tensor | Tensor[], { training }: serialization.ConfigDict): Tensor {
      const [x, tokens] = [inputs].flat() as [Tensor, Tensor?];
      return core.tidy(() => {
        const mask = tokens && core.expandDims(core.step(core.abs(tokens)), -1);
        return forward(x, { core, config, weights, isTraining: training === true, mask, activate, dropoutMask });
      });
    }
  }
  return new ComputedLayer({ name, trainable: config.trainable === true });
}
