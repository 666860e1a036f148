import { z } from 'zod';
import type { Elementary } from '../../base/index.ts';
import type { Tensor } from '../../graph/index.ts';
import type { Checkpoint } from '../checkpoint/index.ts';
import { malformed } from '../errors.ts';
import { requireSetting } from './family.ts';

const positive = z.number().positive();
const parameters = z.object({
  rope_type: z.string().optional(),
  type: z.string().optional(),
  rope_theta: positive.optional(),
  partial_rotary_factor: z.number().nullish(),
  factor: positive.optional(),
  low_freq_factor: positive.optional(),
  high_freq_factor: positive.optional(),
  original_max_position_embeddings: positive.optional(),
});
/** transformers 4 writes rope_theta and rope_scaling, and transformers 5 writes rope_parameters. */
const schema = z.object({
  rope_theta: positive.default(10_000),
  rope_scaling: parameters.nullish(),
  rope_parameters: parameters.nullish(),
  partial_rotary_factor: z.number().nullish(),
  rope_interleaved: z.boolean().nullish(),
});

/** The inverse frequencies of rotary position embeddings (Su et al., 2021). @throws PretrainedError */
export function frequenciesOf(checkpoint: Checkpoint, headSize: number, { pow }: Elementary): readonly number[] {
  const config = checkpoint.config(schema);
  const rope = config.rope_scaling ?? config.rope_parameters ?? {};
  const type = rope.rope_type ?? rope.type ?? 'default';
  requireSetting('rope_type', type, ['default', 'linear', 'llama3']);
  requireSetting('partial_rotary_factor', rope.partial_rotary_factor ?? config.partial_rotary_factor, [1]);
  requireSetting('rope_interleaved', config.rope_interleaved, [false]);
  const needed = (name: Exclude<keyof typeof rope, 'type' | 'rope_type'>): number => {
    const value = rope[name];
    if (typeof value !== 'number') throw malformed(`config.json has the rope_type ${type}, but no ${name}`);
    return value;
  };
  const theta = rope.rope_theta ?? config.rope_theta;
  return Array.from({ length: headSize / 2 }, (_, at) => {
    const frequency = 1 / Math.fround(pow(theta, Math.fround((2 * at) / headSize)));
    if (type === 'default') return frequency;
    const slowed = frequency / needed('factor');
    if (type === 'linear') return slowed;
    // Llama 3 slows only the waves that turn less than a few times within the original context.
    const turns = (needed('original_max_position_embeddings') * frequency) / (2 * Math.PI);
    const [low, high] = [needed('low_freq_factor'), needed('high_freq_factor')];
    if (turns <= low) return slowed;
    return turns >= high ? frequency : slowed + ((frequency - slowed) * (turns - low)) / (high - low);
  });
}

/** The inputs `cos` and `sin`. Angles are rounded to float32, as in transformers. */
export function rotationFeeds(
  frequencies: readonly number[],
  positions: Int32Array,
  batch: number,
  { cos, sin }: Elementary,
  suffix = '',
): Readonly<Record<string, Tensor>> {
  const half = frequencies.length;
  const angles = new Float32Array(positions.length * half).map(
    (_, at) => (positions[Math.floor(at / half)] ?? 0) * Math.fround(frequencies[at % half] ?? 0),
  );
  const shape = [batch, positions.length / batch, half];
  return { [`cos${suffix}`]: { shape, data: angles.map(cos) }, [`sin${suffix}`]: { shape, data: angles.map(sin) } };
}
