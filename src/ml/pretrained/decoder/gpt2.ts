import { z } from 'zod';
import type { Value } from '../../graph/index.ts';
import { quotient, requireSetting, size } from '../checkpoint/config-checks.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import type { Layers } from '../checkpoint/layers.ts';
import type { Architecture } from './family.ts';

const schema = z.looseObject({
  vocab_size: size.default(50_257),
  n_positions: size.default(1024),
  n_embd: size.default(768),
  n_layer: size.default(12),
  n_head: size.default(12),
  n_inner: size.nullish(),
  activation_function: z.string().default('gelu_new'),
  layer_norm_epsilon: z.number().positive().default(1e-5),
  tie_word_embeddings: z.boolean().default(true),
});

/** GPT-2 (Radford et al., 2019). @throws PretrainedError */
export function gpt2(checkpoint: Checkpoint): Architecture {
  const config = checkpoint.config(schema);
  const { n_embd: hiddenSize, vocab_size: vocabulary, activation_function: activation } = config;
  requireSetting('activation_function', activation, ['gelu_new', 'gelu_pytorch_tanh', 'gelu', 'relu']);
  requireSetting('scale_attn_weights', config.scale_attn_weights, [true]);
  for (const name of ['scale_attn_by_inverse_layer_idx', 'add_cross_attention'])
    requireSetting(name, config[name], [false]);
  const inner = config.n_inner ?? 4 * hiddenSize;
  const headSize = quotient(hiddenSize, config.n_head, ['n_embd', 'n_head']);
  const table = (layers: Layers, module: string, rows = vocabulary): Value =>
    layers.weight(`${module}.weight`, [rows, hiddenSize]);
  const norm = (layers: Layers, module: string, x: Value): Value =>
    layers.layerNorm(module, x, hiddenSize, config.layer_norm_epsilon);
  return {
    contextLength: config.n_positions,
    vocabulary,
    hiddenSize,
    layers: config.n_layer,
    heads: { queries: config.n_head, keys: config.n_head, size: headSize },
    spellings: (name) => [name, name.replace(/^transformer\./, '')],
    defaultTargets: ['c_attn'],
    tensorOfBlock: (index) => `transformer.h.${index}.ln_1.weight`,
    embed: (layers, tokens, positions) =>
      layers.g.add(
        layers.g.gather(table(layers, 'transformer.wte'), tokens),
        layers.g.gather(table(layers, 'transformer.wpe', config.n_positions), positions),
      ),
    block({ layers, attention }, index, hidden) {
      const { g } = layers;
      const block = `transformer.h.${index}`;
      const linear = (module: string, x: Value, inputs: number, outputs: number): Value =>
        layers.linear(`${block}.${module}`, x, inputs, outputs, { isConv1D: true });
      const joined = linear('attn.c_attn', norm(layers, `${block}.ln_1`, hidden), hiddenSize, 3 * hiddenSize);
      const mixed = attention.attend(index, ...(g.split(joined, 3, 1) as [Value, Value, Value]));
      const x = g.add(hidden, linear('attn.c_proj', mixed, hiddenSize, hiddenSize));
      const wide = linear('mlp.c_fc', norm(layers, `${block}.ln_2`, x), hiddenSize, inner);
      const active =
        activation === 'relu' ? g.elementwise('Relu', wide) : g.gelu(wide, activation === 'gelu' ? 'none' : 'tanh');
      return g.add(x, linear('mlp.c_proj', active, inner, hiddenSize));
    },
    normalize: (layers, hidden) => norm(layers, 'transformer.ln_f', hidden),
    head: (layers, hidden) =>
      layers.g.gemm(hidden, table(layers, config.tie_word_embeddings ? 'transformer.wte' : 'lm_head'), {
        transB: true,
      }),
  };
}
