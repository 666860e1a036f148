import { BadInputError, DataError } from '../errors.ts';
import { DEFAULT_DATA_LIMITS } from '../files/limits.ts';
import { safe } from '../safe-text.ts';
import { checkedImage, checkFileSize, decodeImage } from './decode.ts';
import { releaseJpegDecoder } from './jpeg.ts';
import type { Picture } from './picture.ts';

const NAME = safe`The image`;

/** An image with three bytes for each pixel: red, green and blue. */
export interface Photo {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8Array;
}

/**
 * Decodes an untrusted PNG, JPEG or WebP file. Transparent parts become white, as in transformers.
 * @throws BadInputError if it is damaged or too large
 */
export async function decodePhoto(file: Uint8Array): Promise<Photo> {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.byteLength);
  try {
    checkFileSize(bytes.length, NAME);
    return onWhite(await decodeImage(checkedImage(bytes, NAME, DEFAULT_DATA_LIMITS)));
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    throw new BadInputError(error.message, { cause: error });
  } finally {
    releaseJpegDecoder();
  }
}

function onWhite({ width, height, data: source, maxValue }: Picture): Photo {
  const shift = maxValue > 255 ? 8 : 0;
  const data = new Uint8Array(width * height * 3);
  for (let pixel = 0; pixel < width * height; pixel++) {
    const alpha = (source[pixel * 4 + 3] as number) >> shift;
    for (let channel = 0; channel < 3; channel++) {
      const value = (source[pixel * 4 + channel] as number) >> shift;
      data[pixel * 3 + channel] = alpha === 255 ? value : Math.round((value * alpha) / 255) + 255 - alpha;
    }
  }
  return { width, height, data };
}
