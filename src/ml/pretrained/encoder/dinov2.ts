import { z } from 'zod';
import { cubic } from '../../data/index.ts';
import { readFloats, type StoredTensor, type Tensor } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { type BlockLayout, blocks, sizesOf } from './block.ts';
import type { Grid, ImageNetwork } from './family.ts';
import { epsilon, requireSettings, size } from './settings.ts';
import { embedPatches, storedAttention, VIT_LAYOUT, vitSchema } from './vit.ts';

const schema = vitSchema.extend({
  mlp_ratio: z.number().positive().default(4),
  layer_norm_eps: epsilon(1e-6),
  patch_size: size(14),
});

const LAYOUT: BlockLayout = {
  ...VIT_LAYOUT,
  list: 'encoder.layer',
  norms: ['norm1', 'norm2'],
  scales: ['layer_scale1.lambda1', 'layer_scale2.lambda1'],
};

/** DINOv2 (Oquab et al., 2023): a Vision Transformer with scaled branches, for images of any size. */
export function dinov2(checkpoint: Checkpoint): ImageNetwork {
  const config = checkpoint.config(schema);
  requireSettings('config.json', config, { num_channels: 3, use_swiglu_ffn: false });
  const { hidden_size: size, patch_size: patchSize } = config;
  const side = Math.floor(config.image_size / patchSize);
  const sizes = sizesOf({ ...config, intermediate_size: Math.floor(size * config.mlp_ratio) });
  return {
    modality: 'image',
    prefix: 'dinov2',
    defaultTargets: ['q_proj', 'v_proj'],
    storedName: storedAttention,
    sizes,
    patchSize,
    encode(layers, patches, grid) {
      const { g } = layers;
      const stored = layers.stored('embeddings.position_embeddings', [1, 1 + side ** 2, size]);
      const positions = g.constant(interpolated(stored, side, size, grid));
      const embedded = g.add(embedPatches(layers, patches, size, patchSize), positions);
      const hidden = blocks(
        layers,
        sizes,
        { ...LAYOUT, hasQkvBias: config.qkv_bias },
        embedded,
        1 + grid.rows * grid.columns,
      );
      return layers.layerNorm('layernorm', hidden, size, sizes.epsilon);
    },
    classify: (layers, pool, labels) =>
      layers.linear('classifier', layers.g.concat([pool('cls'), pool('patches')], 1), 2 * size, labels),
  };
}

/** The position embeddings for another grid, as by PyTorch's `interpolate(mode="bicubic")`. That of the class token stays. */
function interpolated(stored: StoredTensor, side: number, size: number, { rows, columns }: Grid): Tensor {
  const source = readFloats(stored);
  const data = new Float32Array((1 + rows * columns) * size);
  data.set(source.subarray(0, size));
  const neighbours = (at: number, count: number) => {
    const centre = ((at + 0.5) * side) / count - 0.5;
    return [-1, 0, 1, 2].map((step) => {
      const index = Math.floor(centre) + step;
      return { index: Math.min(side - 1, Math.max(0, index)), weight: cubic(index - centre, -0.75) };
    });
  };
  for (let patch = 0; patch < rows * columns; patch++) {
    for (const y of neighbours(Math.floor(patch / columns), rows)) {
      for (const x of neighbours(patch % columns, columns)) {
        const [from, to] = [(1 + y.index * side + x.index) * size, (1 + patch) * size];
        for (let i = 0; i < size; i++)
          data[to + i] = (data[to + i] ?? 0) + y.weight * x.weight * (source[from + i] ?? 0);
      }
    }
  }
  return { shape: [1, 1 + rows * columns, size], data };
}
