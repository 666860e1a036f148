/** Converts the layer that reads an encoding to other bins. Pure. */
import { type Encoding, rampAt } from '../../data/index.ts';

/** What a feature was before. */
export interface EarlierFeature {
  readonly feature: number;
  /** The earlier scaled value of a present one. */
  readonly valueAt: (x: number) => number;
}

const byFeature = (encoding: Encoding) =>
  Map.groupBy(
    encoding.map((ramp, row) => ({ ...ramp, row })),
    ({ feature }) => feature,
  );

/**
 * Each unit has learned a piecewise linear function of each feature. The returned kernel interpolates it at the new edges, and `bias` is
 * changed to match. A new feature starts without effect, and a lost one counts as its mean.
 */
export function convertRamps(
  kernel: Float32Array,
  bias: Float32Array,
  { from, to }: Readonly<Record<'from' | 'to', Encoding>>,
  earlierOf: (feature: number) => EarlierFeature | undefined,
): Float32Array {
  const units = bias.length;
  const converted = new Float32Array(to.length * units);
  const before = byFeature(from);
  for (const [feature, ramps] of byFeature(to)) {
    const earlier = earlierOf(feature);
    if (earlier === undefined) continue;
    const { feature: source, valueAt } = earlier;
    const old = before.get(source) ?? [];
    for (let unit = 0; unit < units; unit++) {
      const sum = (of: typeof ramps, weights: Float32Array, x: number): number =>
        of.reduce((all, ramp) => all + rampAt(ramp, x) * (weights[ramp.row * units + unit] as number), 0);
      const missing = (x: number): number => sum(old, kernel, valueAt(x)) - sum(ramps, converted, x);
      // The ramp over the whole range comes first, and the bins correct it.
      for (const { row, low, high, factor } of ramps)
        converted[row * units + unit] = (missing(high) - missing(low)) / ((high - low) * factor);
      bias[unit] = (bias[unit] as number) + missing(ramps.at(-1)?.low ?? 0);
    }
  }
  return converted;
}
