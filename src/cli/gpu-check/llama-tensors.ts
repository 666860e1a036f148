export interface Shape {
  readonly hidden: number;
  readonly inner: number;
  readonly layers: number;
  readonly heads: number;
  readonly vocabulary: number;
  /** Whether the head is the table of embeddings. */
  readonly isTied: boolean;
}

export interface TensorShape {
  readonly name: string;
  readonly shape: readonly number[];
}

export const KEY_VALUE_HEADS = 8;

/** The tensors of a Llama, in the order in which transformers divides them among files. */
export function tensorsOf({ hidden, inner, layers, heads, vocabulary, isTied }: Shape): readonly TensorShape[] {
  const keys = (KEY_VALUE_HEADS * hidden) / heads;
  const layer = Object.entries({
    'self_attn.q_proj': [hidden, hidden],
    'self_attn.k_proj': [keys, hidden],
    'self_attn.v_proj': [keys, hidden],
    'self_attn.o_proj': [hidden, hidden],
    'mlp.gate_proj': [inner, hidden],
    'mlp.up_proj': [inner, hidden],
    'mlp.down_proj': [hidden, inner],
    input_layernorm: [hidden],
    post_attention_layernorm: [hidden],
  });
  return [
    { name: 'model.embed_tokens.weight', shape: [vocabulary, hidden] },
    ...Array.from({ length: layers }, (_, at) =>
      layer.map(([name, shape]) => ({ name: `model.layers.${at}.${name}.weight`, shape })),
    ).flat(),
    { name: 'model.norm.weight', shape: [hidden] },
    ...(isTied ? [] : [{ name: 'lm_head.weight', shape: [vocabulary, hidden] }]),
  ];
}
