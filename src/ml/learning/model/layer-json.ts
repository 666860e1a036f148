/** A value in the JSON format of Keras models. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

/** A layer in the JSON format of Keras. */
export interface LayerJson {
  readonly class_name: string;
  readonly config: JsonObject;
}

/** A model without weights in the JSON format of TensorFlow.js. */
export interface Topology {
  readonly class_name: 'Sequential' | 'Model';
  readonly config: {
    readonly name: string;
    readonly layers: readonly (LayerJson & { readonly name?: string; readonly inbound_nodes?: Json })[];
    readonly input_layers?: Json;
    readonly output_layers?: Json;
  };
}

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** TensorFlow.js also accepts names and values in camel case: `useBias`, `glorotUniform`. */
export const snakeCase = (name: string): string =>
  name.replace(/[A-Z]/g, (letter, at) => `${at === 0 ? '' : '_'}${letter.toLowerCase()}`);

/** Converts the names of arguments to snake case. */
export function inSnakeCase(config: JsonObject): JsonObject {
  const entries = Object.entries(config).map(([key, value]) => [key, snakeCase(key), value] as const);
  const kept = entries.filter(([key, snake]) => snake === key || !Object.hasOwn(config, snake));
  return Object.fromEntries(kept.map(([, snake, value]) => [snake, value]));
}

/** A value for a message. */
export const shown = (value: unknown): string => (JSON.stringify(value) ?? 'missing').slice(0, 80);
