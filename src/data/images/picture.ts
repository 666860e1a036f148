import { DataError } from '../errors.ts';
import { decodedJpeg, isJpeg, jpegHeader } from './jpeg.ts';
import { decodedPng, isPng, pngHeader } from './png.ts';

/** Size and colours of an image, which are known before it is decoded. */
export interface ImageHeader {
  readonly width: number;
  readonly height: number;
  readonly isGrey: boolean;
}

/** A decoded image. Each pixel has four numbers: red, green, blue and alpha. */
export interface Picture {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8Array | Uint8ClampedArray | Uint16Array;
  /** The value of white: 255, or 65535 for images with 16 bits. */
  readonly greatest: number;
}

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
export async function decoded(bytes: Buffer, name: string): Promise<Picture> {
  return isPng(bytes) ? decodedPng(bytes, name) : decodedJpeg(bytes, name);
}
