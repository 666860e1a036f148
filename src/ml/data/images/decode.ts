import { DataError } from '../errors.ts';
import { decodeJpeg, isJpeg, jpegHeader } from './jpeg.ts';
import type { ImageHeader, Picture } from './picture.ts';
import { decodePng, isPng, pngHeader } from './png.ts';

/** Reads the header of a PNG or JPEG. The format is detected from the bytes, not from the name. @throws DataError for anything else */
export function headerOf(bytes: Buffer, name: string): ImageHeader {
  if (isPng(bytes)) return pngHeader(bytes, name);
  if (isJpeg(bytes)) return jpegHeader(bytes, name);
  throw new DataError(
    'DataMalformed',
    `${name} is neither a PNG nor a JPEG image, despite its name. Save it again, or remove it.`,
  );
}

/** Decodes an image. Check its size first. @throws DataError if it is damaged */
export async function decodeImage(bytes: Buffer, name: string): Promise<Picture> {
  return isPng(bytes) ? decodePng(bytes, name) : decodeJpeg(bytes, name);
}
