import { z } from 'zod';
import type { Value } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import { malformed } from '../errors.ts';
import { type BlockLayout, blocks, sizesOf } from './block.ts';
import type { ImageNetwork } from './family.ts';
import { epsilon, layerCount, requireSettings, size } from './settings.ts';

export const vitSchema = z.looseObject({
  hidden_size: size(768),
  num_hidden_layers: layerCount(12),
  num_attention_heads: size(12),
  intermediate_size: size(3072),
  hidden_act: z.string().default('gelu'),
  layer_norm_eps: epsilon(1e-12),
  image_size: size(224),
  patch_size: size(16),
  qkv_bias: z.boolean().default(true),
});

export const VIT_LAYOUT: BlockLayout = {
  list: 'layers',
  attention: ['attention.q_proj', 'attention.k_proj', 'attention.v_proj', 'attention.o_proj'],
  feedForward: ['mlp.fc1', 'mlp.fc2'],
  norms: ['layernorm_before', 'layernorm_after'],
  isPreNorm: true,
};

/** Transformers 5 has renamed the modules of attention, but its files keep the names of version 4. */
export const storedAttention = (name: string): string =>
  name
    .replace('q_proj', 'attention.query')
    .replace('k_proj', 'attention.key')
    .replace('v_proj', 'attention.value')
    .replace('o_proj', 'output.dense');

/** The class token and the projected patches, [batch, 1 + patches, size]. */
export function embedPatches(layers: Layers, patches: Value, size: number, patchSize: number): Value {
  const { g } = layers;
  const module = 'embeddings.patch_embeddings.projection';
  const values = 3 * patchSize ** 2;
  // A convolution whose stride is its size is a product of matrices.
  const kernel = g.reshape(layers.weight(`${module}.weight`, [size, 3, patchSize, patchSize]), [size, values]);
  const bias = layers.weight(`${module}.bias`, [size]);
  const flat = g.gemm(g.reshape(patches, [-1, values]), g.transpose(kernel, [1, 0]), { bias });
  const projected = g.reshape(flat, [g.dim(patches, 0), -1, size]);
  // Adding to zeros repeats the class token for each image.
  const first = g.add(g.mul(g.slice(projected, 1, 0, 1), 0), layers.weight('embeddings.cls_token', [1, 1, size]));
  return g.concat([first, projected], 1);
}

/** The Vision Transformer (Dosovitskiy et al., 2020). */
export function vit(checkpoint: Checkpoint): ImageNetwork {
  const config = checkpoint.config(vitSchema);
  requireSettings('config.json', config, { num_channels: 3 });
  const { hidden_size: size, patch_size: patchSize } = config;
  const side = Math.floor(config.image_size / patchSize);
  const sizes = sizesOf(config);
  return {
    modality: 'image',
    prefix: 'vit',
    defaultTargets: ['q_proj', 'v_proj'],
    storedName: (name) =>
      storedAttention(name)
        .replace(/^layers\./, 'encoder.layer.')
        .replace('mlp.fc1', 'intermediate.dense')
        .replace('mlp.fc2', 'output.dense'),
    sizes,
    patchSize,
    encode(layers, patches, { rows, columns }) {
      if (rows !== side || columns !== side)
        throw malformed(
          `preprocessor_config.json does not resize to ${config.image_size}, the image_size of config.json`,
        );
      const positions = layers.weight('embeddings.position_embeddings', [1, 1 + side ** 2, size]);
      const embedded = layers.g.add(embedPatches(layers, patches, size, patchSize), positions);
      const hidden = blocks(
        layers,
        sizes,
        { ...VIT_LAYOUT, hasQkvBias: config.qkv_bias },
        embedded,
        1 + rows * columns,
      );
      return layers.layerNorm('layernorm', hidden, size, sizes.epsilon);
    },
    classify: (layers, pool, labels) => layers.linear('classifier', pool('cls'), size, labels),
  };
}
