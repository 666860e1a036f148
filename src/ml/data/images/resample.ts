/** Resizes photos with the integer arithmetic of torchvision, so that a pretrained model gets exactly the same bytes. Pure. */
import type { Photo } from './photo.ts';
import { BILINEAR, type Filter, windowsOf } from './resize.ts';

type Size = Pick<Photo, 'width' | 'height'>;

export interface Resampling {
  readonly size: Size;
  /** The part in the centre of `size` that is kept. */
  readonly crop: Size;
  readonly filter: 'bilinear' | 'bicubic';
}

/** The cubic convolution kernel (Keys, 1981). */
export function cubic(distance: number, a: number): number {
  const x = Math.abs(distance);
  if (x < 1) return ((a + 2) * x - (a + 3)) * x * x + 1;
  return x < 2 ? (((x - 5) * x + 8) * x - 4) * a : 0;
}

const FILTERS = { bilinear: BILINEAR, bicubic: { support: 2, weight: (x: number) => cubic(x, -0.5) } } as const;
const MAX_PRECISION = 22;

/** Resizes with antialiasing, and crops. The result has three bytes for each pixel of the crop. */
export function resampled(photo: Photo, { size, crop, filter }: Resampling): Uint8Array {
  const narrow = along(photo.data, photo.height, 3, kernelOf(photo.width, size.width, crop.width, FILTERS[filter]));
  return along(narrow, 1, crop.width * 3, kernelOf(photo.height, size.height, crop.height, FILTERS[filter]));
}

/** The windows of one axis, with weights that have `precision` bits after the point. */
interface Kernel {
  readonly from: number;
  readonly precision: number;
  readonly windows: readonly { readonly first: number; readonly weights: Int32Array }[];
}

function kernelOf(from: number, to: number, kept: number, filter: Filter): Kernel {
  const all = windowsOf(from, to, filter);
  const largest = all.reduce((max, { weights }) => weights.reduce((a, b) => Math.max(a, b), max), 0);
  // As many bits as fit into an int16.
  let precision = 0;
  while (precision < MAX_PRECISION && Math.round(largest * 2 ** (precision + 1)) < 2 ** 15) precision++;
  const fixed = (weight: number): number => Math.sign(weight) * Math.round(Math.abs(weight) * 2 ** precision);
  const start = Math.floor((to - kept) / 2);
  const windows = all
    .slice(start, start + kept)
    .map(({ first, weights }) => ({ first, weights: Int32Array.from(weights, fixed) }));
  return { from, precision, windows };
}

/** Resizes the middle axis of [outer, from, inner]. */
function along(source: Uint8Array, outer: number, inner: number, { from, precision, windows }: Kernel): Uint8Array {
  const result = new Uint8Array(outer * windows.length * inner);
  let at = 0;
  for (let line = 0; line < outer; line++) {
    for (const { first, weights } of windows) {
      const start = (line * from + first) * inner;
      for (let i = 0; i < inner; i++) {
        let sum = 1 << (precision - 1);
        for (let k = 0; k < weights.length; k++)
          sum += (weights[k] as number) * (source[start + k * inner + i] as number);
        result[at++] = Math.min(255, Math.max(0, sum >> precision));
      }
    }
  }
  return result;
}
