/** Chooses the range and the ticks of a learning curve's axis, for the page and for `murmur plot`. Pure. */
import { linearScale, type Scale } from './geometry.ts';

export interface ValueAxis {
  readonly bottom: number;
  readonly top: number;
  readonly ticks: readonly { readonly value: number; readonly text: string }[];
  /** Whether some values of the curves are beyond it. */
  readonly cutsOff: boolean;
}

export interface ValueAxisOptions {
  /** The values of each curve, oldest first. */
  readonly curves: readonly (readonly number[])[];
  /** Values that must be on the axis, such as the target. */
  readonly marked: readonly number[];
  /** A score is at most 1, and higher is better. Other metrics are at least 0, and lower is better. */
  readonly isScore: boolean;
  /** Nothing is known about the metric, so no value counts as an outlier. */
  readonly showsAll?: boolean;
  /** About how many intervals between ticks there is room for. */
  readonly steps: number;
}

/** This share of each curve's points counts as the start of training. */
const START_SHARE = 0.2;
/** A curve is an outlier where it is this many times as far from a perfect model as most curves are at their worst. */
const OUTLIER_FACTOR = 3;
/** The axis covers at least this share of its largest value, so that rounding errors do not look like changes. */
const MIN_SPAN_SHARE = 0.01;
/** Validators can report any number. Within these bounds, the arithmetic of ticks stays finite. */
const [MIN_SPAN, MAX_VALUE] = [1e-12, 1e15];

/**
 * An axis with round ticks that shows the differences. For example, a curve that starts at 0.1 and then stays between 0.83 and 0.87 gets
 * an axis from 0.83 to 0.87.
 */
export function valueAxis({ curves, marked, isScore, showsAll, steps }: ValueAxisOptions): ValueAxis {
  // Turns a value into its distance from a perfect model, and back.
  const distance = (value: number): number => (isScore ? 1 - value : value);
  const distances = (values: readonly number[]): readonly number[] =>
    values.map((value) => distance(Math.max(-MAX_VALUE, Math.min(MAX_VALUE, value))));
  const all = distances([...curves.flat(), ...marked]);
  const isUnusual = showsAll || (!isScore && all.some((value) => value < 0));
  const shown = (isUnusual ? all : shownDistances(curves.map(distances), distances(marked), isScore)).map(distance);
  const [least, most] = shown.length === 0 ? [0, 1] : [Math.min(...shown), Math.max(...shown)];
  const lacking = Math.max(0, Math.max(MIN_SPAN, MIN_SPAN_SHARE * Math.max(-least, most) || 1) - (most - least));
  const [low, high] = isScore && most > 0.5 ? [least - lacking, most] : [least, most + lacking];

  const step = roundStep((high - low) / Math.max(1, steps));
  // 0.83 / 0.01 is slightly less than 83.
  const [first, last] = [Math.floor(low / step + 1e-6), Math.ceil(high / step - 1e-6)];
  const values = Array.from({ length: last - first + 1 }, (_, index) => tidy((first + index) * step));
  const bottom = tidy(first * step);
  const top = isScore && high <= 1 ? Math.min(1, tidy(last * step)) : tidy(last * step);
  return {
    bottom,
    top,
    ticks: values.filter((value) => value <= top).map((value) => ({ value, text: tickText(value, step) })),
    cutsOff: curves.some((curve) => curve.some((value) => value < bottom - step / 100 || value > top + step / 100)),
  };
}

/** Leaves out the poor values that would flatten the rest: those of outliers, and those at the start that would take over half of the axis. */
function shownDistances(
  curves: readonly (readonly number[])[],
  marked: readonly number[],
  isScore: boolean,
): readonly number[] {
  const all = [...curves.flat(), ...marked];
  const settled = curves.map((curve) => curve.slice(curve.length < 3 ? 0 : Math.ceil(curve.length * START_SHARE)));
  const worstOfEach = settled.map((curve) => Math.max(0, ...curve)).sort((a, b) => a - b);
  // A score between 0 and 1 is never an outlier: a validator that is so far behind should be seen.
  const limit = Math.max(OUTLIER_FACTOR * (worstOfEach[worstOfEach.length >> 1] ?? 0), isScore ? 1 : 0);
  const worst = Math.max(0, ...settled.flat().filter((value) => value <= limit), ...marked);
  const reach = worst + (worst - Math.min(worst, ...all));
  return all.filter((value) => value <= reach + MIN_SPAN);
}

/** The smallest of 1, 2 or 5 times a power of ten that is at least `size`. */
function roundStep(size: number): number {
  const unit = 10 ** Math.floor(Math.log10(size));
  return unit * ([1, 2, 5].find((factor) => factor * unit >= size * (1 - 1e-6)) ?? 10);
}

const tidy = (value: number): number => Number(value.toPrecision(12));

/** Errors have the unit of the labels, so they can be large: `250K`. */
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 5 });

/** All ticks of an axis have as many decimals as its step: `0.80`, `0.85`. */
function tickText(value: number, step: number): string {
  if (value === 0) return '0';
  if (Math.abs(value) >= 1e4) return compact.format(value);
  const decimals = Math.max(0, -Math.floor(Math.log10(step) + 1e-6));
  return decimals > 4 ? value.toExponential() : value.toFixed(decimals);
}

/** Maps values to pixels. Values beyond the axis stay beyond it, but not so far that renderers give up on the path. */
export function valueScale({ bottom, top }: ValueAxis, pixels: readonly [bottom: number, top: number]): Scale {
  const scale = linearScale([bottom, top], pixels);
  const far = 100 * (top - bottom);
  return (value) => scale(Math.max(bottom - far, Math.min(top + far, value)));
}
