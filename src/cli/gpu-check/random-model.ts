import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { seeded } from '../../lib/base/index.ts';
import type { NamedTensor } from '../../lib/codec/index.ts';
import { elementsOf } from '../../ml/graph/index.ts';
import { encodeSafetensors } from '../../ml/pretrained/index.ts';
import { KEY_VALUE_HEADS, tensorsOf } from './llama-tensors.ts';

const [HIDDEN, INNER, HEADS, VOCABULARY] = [1024, 2816, 16, 512];
/** With 12 million weights each. */
const LAYERS = 4;

/** A matrix keeps the variance of its input, and a vector is a scale. */
export function randomTensors(shapes: readonly Omit<NamedTensor, 'data'>[], scale = 1): readonly NamedTensor[] {
  const random = seeded(1);
  return shapes.map(({ name, shape }) => {
    const data = new Float32Array(elementsOf(shape)).fill(1);
    const range = scale * Math.sqrt(12 / (shape[1] ?? 1));
    if (shape.length > 1) for (let at = 0; at < data.length; at++) data[at] = (random() - 0.5) * range;
    return { name, shape, data };
  });
}

/** Writes a Llama with random weights, so that the check needs no hub. */
export async function writeRandomModel(folder: string): Promise<void> {
  const shapes = tensorsOf({
    hidden: HIDDEN,
    inner: INNER,
    layers: LAYERS,
    heads: HEADS,
    vocabulary: VOCABULARY,
    isTied: true,
  });
  const vocab = Object.fromEntries(Array.from({ length: VOCABULARY }, (_, id) => [`t${id}`, id]));
  const bytes = { type: 'ByteLevel', add_prefix_space: false, trim_offsets: true };
  const files = {
    'config.json': {
      architectures: ['LlamaForCausalLM'],
      model_type: 'llama',
      hidden_size: HIDDEN,
      intermediate_size: INNER,
      num_hidden_layers: LAYERS,
      num_attention_heads: HEADS,
      num_key_value_heads: KEY_VALUE_HEADS,
      vocab_size: VOCABULARY,
      max_position_embeddings: 1024,
      rms_norm_eps: 1e-6,
      tie_word_embeddings: true,
      eos_token_id: 0,
    },
    'tokenizer.json': {
      added_tokens: [],
      normalizer: null,
      pre_tokenizer: bytes,
      post_processor: null,
      decoder: bytes,
      model: { type: 'BPE', vocab, merges: [] },
    },
    'tokenizer_config.json': { tokenizer_class: 'PreTrainedTokenizerFast', eos_token: 't0' },
  };
  await mkdir(folder, { recursive: true });
  for (const [name, json] of Object.entries(files)) await writeFile(join(folder, name), JSON.stringify(json));
  await writeFile(join(folder, 'model.safetensors'), encodeSafetensors(randomTensors(shapes)));
}
