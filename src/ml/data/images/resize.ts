/** Resizes images. Only basic arithmetic is used, so that the result is the same on all machines. Pure. */
import type { Picture } from './picture.ts';

/** The weights of the pixels from `first` on, which add up to 1. */
interface Window {
  readonly first: number;
  readonly weights: Float64Array;
}

/** The weight of a pixel by its distance, which is 0 from `support` on. */
export interface Filter {
  readonly support: number;
  weight(distance: number): number;
}

export const BILINEAR: Filter = { support: 1, weight: (distance) => Math.max(0, 1 - Math.abs(distance)) };

/** Windows of a filter, which gets wider by the factor by which the image shrinks. */
export function windowsOf(from: number, to: number, filter = BILINEAR): readonly Window[] {
  const step = from / to;
  const scale = Math.max(1, step);
  const radius = filter.support * scale;
  return Array.from({ length: to }, (_, at) => {
    const centre = (at + 0.5) * step;
    const first = Math.max(0, Math.floor(centre - radius + 0.5));
    const length = Math.min(from, Math.floor(centre + radius + 0.5)) - first;
    const weights = Float64Array.from({ length }, (_, i) => filter.weight((first + i + 0.5 - centre) / scale));
    const sum = weights.reduce((a, b) => a + b, 0);
    return { first, weights: weights.map((weight) => weight / sum) };
  });
}

/**
 * Stretches an image to a size, by bilinear interpolation with antialiasing. Pillow's `resize(size, BILINEAR)` and
 * `tf.image.resize(antialias=True)` use the same filter.
 */
export function resized(picture: Picture, height: number, width: number): Picture {
  if (picture.height === height && picture.width === width) return picture;
  const { data: source, maxValue } = picture;
  const data = maxValue > 255 ? new Uint16Array(height * width * 4) : new Uint8Array(height * width * 4);
  const columns = windowsOf(picture.width, width);
  const line = new Float64Array(picture.width * 4);
  let at = 0;
  for (const rows of windowsOf(picture.height, height)) {
    line.fill(0);
    for (let y = 0; y < rows.weights.length; y++) {
      const weight = rows.weights[y] as number;
      const start = (rows.first + y) * line.length;
      for (let i = 0; i < line.length; i++) line[i] = (line[i] as number) + weight * (source[start + i] as number);
    }
    for (const { first, weights } of columns) {
      for (let channel = 0; channel < 4; channel++) {
        let sum = 0;
        for (let x = 0; x < weights.length; x++)
          sum += (weights[x] as number) * (line[(first + x) * 4 + channel] as number);
        data[at++] = Math.round(sum);
      }
    }
  }
  return { width, height, data, maxValue };
}
