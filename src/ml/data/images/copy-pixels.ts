import type { Picture } from './picture.ts';

/** Weights of red, green and blue in grey (ITU-R BT.601). */
const LUMA = [0.299, 0.587, 0.114] as const;
/** Divisor for images with 16 bits, so that white is always 255. */
const DIVISOR_16_BIT = 257;

/**
 * Copies the pixels of an image as 1 (grey), 3 (colour) or 4 (colour and alpha) numbers each, from 0 to 255.
 * @returns false if some numbers have fractions, which do not fit into bytes
 */
export function copyPixels(
  { data, maxValue }: Picture,
  channels: number,
  isGrey: boolean,
  into: Float32Array | Uint8Array,
): boolean {
  const is16Bit = maxValue > 255;
  const divisor = is16Bit ? DIVISOR_16_BIT : 1;
  const pixels = data.length / 4;
  const [red, green, blue] = LUMA;
  for (let pixel = 0; pixel < pixels; pixel++) {
    const at = pixel * 4;
    if (channels > 1) {
      for (let c = 0; c < channels; c++) into[pixel * channels + c] = (data[at + c] as number) / divisor;
    } else if (isGrey) {
      into[pixel] = (data[at] as number) / divisor;
    } else {
      const grey =
        ((data[at] as number) * red + (data[at + 1] as number) * green + (data[at + 2] as number) * blue) / divisor;
      into[pixel] = is16Bit ? grey : Math.round(grey);
    }
  }
  return !is16Bit || into instanceof Float32Array || data.every((value) => value % DIVISOR_16_BIT === 0);
}
