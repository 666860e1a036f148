import type { GraphLayer } from './graph-layer.ts';
import type { JsonObject, LayerJson } from './layer-json.ts';

/** Activations that have another name in TensorFlow.js. */
const ACTIVATIONS: Readonly<Record<string, string>> = { silu: 'swish', keras2_hard_sigmoid: 'hard_sigmoid' };

export const tfjsActivation = (name: string): string => ACTIVATIONS[name] ?? name;

/** A layer in the JSON format of TensorFlow.js, without initializers, which a model with weights does not need. */
export function tfjsLayerOf({ className, config: given }: GraphLayer): LayerJson {
  // TensorFlow.js fails on activity regularizers, changes weights by their constraints when it loads them, and with a seed it drops
  // the same values in every step.
  const isKept = (key: string) =>
    !/_(initializer|constraint)$|^activity_regularizer$|^seed$/.test(key) && given[key] !== null;
  const config: JsonObject = Object.fromEntries(Object.entries(given).filter(([key]) => isKept(key)));
  for (const key of ['activation', 'recurrent_activation']) {
    const name = config[key];
    if (typeof name === 'string') config[key] = tfjsActivation(name);
  }
  const { negative_slope = 0, threshold: _, ...others } = config;
  if (className === 'LeakyReLU' || negative_slope !== 0) {
    return { class_name: 'LeakyReLU', config: { ...others, alpha: negative_slope } };
  }
  return { class_name: className, config: others };
}

/** The first feature of these layers that TensorFlow.js would refuse or ignore; undefined if there is none. */
export function unsupportedByTfjs(layers: readonly GraphLayer[]): string | undefined {
  const isMasked = layers.some(({ mask }) => mask !== undefined);
  for (const { className, config, mask, label } of layers) {
    if (config.reset_after === true) return `reset_after, which ${label} has`;
    if (className === 'GlobalAveragePooling1D' && mask !== undefined) return `the mask that ${label} uses`;
    // It passes a mask to all later recurrent layers.
    if (isMasked && config.return_sequences !== undefined && mask === undefined) return `a way to unmask ${label}`;
    if (className !== 'ReLU') continue;
    if (config.threshold !== 0) return `threshold, which ${label} has`;
    if (config.negative_slope !== 0 && config.max_value !== null)
      return `negative_slope with max_value, which ${label} has`;
  }
  return undefined;
}
