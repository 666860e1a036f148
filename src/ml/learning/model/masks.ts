import { cannotBuild, type GraphLayer, type Objections } from './graph-layer.ts';

/** Layers that skip masked steps. */
const SKIPPING = ['LSTM', 'GRU', 'GlobalAveragePooling1D'];
/** Layers that pass a mask on. In Keras, the other ones drop it. */
const PASSING = ['Dense', 'Activation', 'ReLU', 'LeakyReLU', 'Dropout', 'Rescaling', 'LayerNormalization'];
/** Layers that use a mask in Keras, but not here. */
const UNSUPPORTED = ['BatchNormalization', 'Add', 'Concatenate'];

/** Follows the masks of embeddings with `mask_zero`, and sets `mask` of the layers that use one. @throws ModelError */
export function withMasks(layers: readonly GraphLayer[], objections: Objections): GraphLayer[] {
  const masks = new Map<string, string>();
  return layers.map((layer) => {
    const { name, className, config, inputs, label } = layer;
    if (config.mask_zero === true) return masking(layer, masks, objections);
    const [mask] = inputs.flatMap((input) => masks.get(input) ?? []);
    if (mask === undefined) return layer;
    if (UNSUPPORTED.includes(className)) {
      throw cannotBuild(`${label} does not support the mask of an Embedding`, 'Set mask_zero to false.');
    }
    if (PASSING.includes(className)) masks.set(name, mask);
    if (config.return_sequences === true) {
      objections.notes.push(`As in Keras 3.16, the layers after ${label} do not get the mask of the Embedding.`);
    }
    return SKIPPING.includes(className) ? { ...layer, mask } : layer;
  });
}

function masking(embedding: GraphLayer, masks: Map<string, string>, objections: Objections): GraphLayer {
  const { name, config, inputs, shape, label } = embedding;
  // A mask would change the answers of the versions that release 0.2.0 has trained without it.
  if (objections.isLenient || shape.length !== 2) {
    const where = objections.isLenient ? 'architecture.keras, or before LSTM and GRU' : 'flat rows of token ids';
    objections.raise(`mask_zero of ${label} is supported only for ${where}`);
    return { ...embedding, config: { ...config, mask_zero: false } };
  }
  masks.set(name, inputs[0] as string);
  return embedding;
}
