/** A layer of a functional model, as Keras 3 writes it. */
export function called(class_name: string, name: string, inputs: readonly string[], config: object = {}) {
  const args = inputs.map((from) => ({ class_name: '__keras_tensor__', config: { keras_history: [from, 0, 0] } }));
  const inbound_nodes = args.length === 0 ? [] : [{ args: args.length > 1 ? [args] : args, kwargs: {} }];
  return { module: 'keras.layers', class_name, name, config, inbound_nodes };
}
