import { z } from 'zod';
import type { Elementary } from '../../../lib/base/index.ts';
import type { Tensor } from '../../graph/index.ts';
import { malformed } from '../errors.ts';
import { requireSetting, size } from './config-checks.ts';

/** Models have heads of 64 to 256. Frequencies are computed before the tensors can contradict this size. */
const MAX_HEAD_SIZE = 4096;
/** Angles are float32, which cannot tell later positions apart. */
const MAX_POSITIONS = 2 ** 24;

const positive = z.number().positive();

/** `rope_scaling` of transformers 4, and `rope_parameters` of transformers 5. */
export const ropeParameters = z.object({
  rope_type: z.string().optional(),
  type: z.string().optional(),
  rope_theta: positive.optional(),
  partial_rotary_factor: positive.max(1).nullish(),
  factor: positive.nullish(),
  original_max_position_embeddings: size.optional(),
  attention_factor: positive.nullish(),
  low_freq_factor: positive.optional(),
  high_freq_factor: positive.optional(),
  beta_fast: positive.nullish(),
  beta_slow: positive.nullish(),
  mscale: z.number().min(0).nullish(),
  mscale_all_dim: z.number().min(0).nullish(),
  truncate: z.boolean().optional(),
  short_factor: z.array(positive).optional(),
});
export type RopeParameters = z.output<typeof ropeParameters>;

/** `rope_parameters` of the families that rotate differently in layers with a sliding window. */
export const ropeByLayerType = z.strictObject({
  full_attention: ropeParameters.nullish(),
  sliding_attention: ropeParameters.nullish(),
});

/** Rotary position embeddings (Su et al., 2021). */
export interface Rope {
  /** The inverse frequencies. Each rotates two numbers of a head. */
  readonly frequencies: readonly number[];
  /** The factor of the rotated numbers, in queries and in keys. */
  readonly amplitude: number;
  /** The number of positions for which all this holds. */
  readonly contextLength: number;
}

type Scaling = (plain: Rope, rope: RopeParameters, math: Elementary) => Partial<Rope>;

export const ropeTypeOf = (rope: RopeParameters): string => rope.rope_type ?? rope.type ?? 'default';
const thetaOf = (rope: RopeParameters): number => rope.rope_theta ?? 10_000;

function needed<Name extends keyof RopeParameters>(
  rope: RopeParameters,
  name: Name,
): NonNullable<RopeParameters[Name]> {
  const value = rope[name];
  if (value !== undefined && value !== null) return value;
  throw malformed(`config.json has the rope_type ${ropeTypeOf(rope)}, but no ${name}`);
}

const linear: Scaling = ({ frequencies }, rope) => ({
  frequencies: frequencies.map((frequency) => frequency / needed(rope, 'factor')),
});

/** Llama 3 slows only the waves that turn less than a few times within the original context. */
const llama3: Scaling = ({ frequencies }, rope) => ({
  frequencies: frequencies.map((frequency) => {
    const slowed = frequency / needed(rope, 'factor');
    const turns = (needed(rope, 'original_max_position_embeddings') * frequency) / (2 * Math.PI);
    const [low, high] = [needed(rope, 'low_freq_factor'), needed(rope, 'high_freq_factor')];
    if (turns <= low) return slowed;
    return turns >= high ? frequency : slowed + ((frequency - slowed) * (turns - low)) / (high - low);
  }),
});

/** YaRN (Peng et al., 2023) also slows only the long waves, and sharpens the attention. */
const yarn: Scaling = ({ frequencies, contextLength }, rope, { log }) => {
  const { original_max_position_embeddings: original = contextLength, mscale, mscale_all_dim, truncate = true } = rope;
  const factor = rope.factor ?? contextLength / original;
  const waveWith = (turns: number, round: (index: number) => number): number => {
    const index = (frequencies.length * log(original / (2 * Math.PI * turns))) / log(thetaOf(rope));
    return truncate ? round(index) : index;
  };
  const first = Math.max(0, waveWith(rope.beta_fast ?? 32, Math.floor));
  const last = Math.min(2 * frequencies.length - 1, waveWith(rope.beta_slow ?? 1, Math.ceil));
  const gain = (weight: number): number => 1 + 0.1 * weight * log(Math.max(1, factor));
  return {
    frequencies: frequencies.map((frequency, at) => {
      const slowedShare = Math.min(1, Math.max(0, (at - first) / (last - first || Number.EPSILON)));
      return frequency * (1 - slowedShare + slowedShare / factor);
    }),
    amplitude: rope.attention_factor ?? (mscale && mscale_all_dim ? gain(mscale) / gain(mscale_all_dim) : gain(1)),
    // Users switch YaRN on by adding rope_scaling, and leave max_position_embeddings as it is.
    contextLength: Math.max(contextLength, Math.min(Math.floor(original * factor), MAX_POSITIONS)),
  };
};

/**
 * LongRoPE (Ding et al., 2024), within the original context. A longer sequence has other frequencies from its first token on, so its
 * cached keys would be wrong.
 */
const longrope: Scaling = ({ frequencies, contextLength }, rope, { log }) => {
  const original = needed(rope, 'original_max_position_embeddings');
  const factors = needed(rope, 'short_factor');
  if (factors.length !== frequencies.length)
    throw malformed(`short_factor in config.json has ${factors.length} numbers instead of ${frequencies.length}`);
  const factor = Math.max(1, rope.factor ?? contextLength / original);
  return {
    frequencies: frequencies.map((frequency, at) => frequency / (factors[at] ?? 1)),
    amplitude: rope.attention_factor ?? Math.sqrt(1 + log(factor) / log(original)),
    contextLength: Math.min(contextLength, original),
  };
};

const SCALINGS = new Map(Object.entries({ linear, llama3, yarn, longrope }));

/** @param contextLength `max_position_embeddings` @throws PretrainedError */
export function ropeOf(rope: RopeParameters, headSize: number, contextLength: number, math: Elementary): Rope {
  const type = ropeTypeOf(rope);
  requireSetting('rope_type', type, ['default', ...SCALINGS.keys()]);
  if (headSize % 2 !== 0 || headSize > MAX_HEAD_SIZE)
    throw malformed(`config.json implies a head_dim of ${headSize}, which must be even and at most ${MAX_HEAD_SIZE}`);
  const rotated = Math.floor(headSize * (rope.partial_rotary_factor ?? 1));
  const frequencies = Array.from(
    { length: Math.ceil(rotated / 2) },
    (_, at) => 1 / Math.fround(math.pow(thetaOf(rope), Math.fround((2 * at) / rotated))),
  );
  const plain = { frequencies, amplitude: 1, contextLength };
  return { ...plain, ...SCALINGS.get(type)?.(plain, rope, math) };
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
