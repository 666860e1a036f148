import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { readAll } from '../files/byte-source.ts';
import { type DataLimits, sizeText, unpackedLimit } from '../files/limits.ts';
import type { ArchivedFile } from '../files/zip.ts';
import { decodeImage, headerOf } from './decode.ts';
import type { ImageSource } from './image-files.ts';
import type { ImageHeader, Picture } from './picture.ts';
import { isPng } from './png.ts';

const MAX_IMAGE_BYTES = 32 * 1024 * 1024;
/** The largest side of a JPEG. The time for resizing a thin image depends on its length. */
const MAX_SIDE = 65_535;

/** The number of pixels up to which an image can be a record without being resized. */
export const maxRecordPixels = ({ columns }: DataLimits): number => Math.floor(columns / 4);

export type DecodedImage = Picture & Pick<ImageHeader, 'isGrey'>;

/** Decodes the images of an archive or folder, within the limits for each and for all of them. */
export class ImageDecoder {
  readonly #source: ImageSource;
  readonly #limits: DataLimits;
  #bytes = 0;
  #pixels = 0;

  constructor(source: ImageSource, { limits }: ReadContext) {
    this.#source = source;
    this.#limits = limits;
  }

  /** @throws DataError if the image is damaged or too large */
  async decode(entry: ArchivedFile): Promise<DecodedImage> {
    const { bytes, name, isGrey } = await this.read(entry);
    return { ...(await decodeImage(bytes, name)), isGrey };
  }

  /** The file of an image, and its name for messages. @throws DataError if its header is damaged, or it is too large */
  async read(
    entry: ArchivedFile,
  ): Promise<{ readonly bytes: Buffer; readonly name: string; readonly isGrey: boolean }> {
    const { name: archive } = this.#source;
    const name = entry.path === archive ? archive : `${entry.path.slice(0, 200)} in ${archive}`;
    checkFileSize(entry.size, name);
    const bytes = await readAll(entry.bytes());
    const header = checkedHeader(bytes, name, this.#limits);
    this.#count(header, bytes.length);
    return { bytes, name, isGrey: header.isGrey };
  }

  /** A few bytes can hold a large image of one colour, which takes long to decode. So its pixels count as unpacked bytes. */
  #count({ width, height }: ImageHeader, bytes: number): void {
    this.#bytes += bytes;
    if (width * height <= maxRecordPixels(this.#limits)) return;
    this.#pixels += width * height;
    const limit = unpackedLimit('folder' in this.#source ? this.#bytes : this.#source.size, this.#limits);
    if (this.#pixels <= limit) return;
    throw new DataError(
      'DataTooLarge',
      `The images of ${this.#source.name} have more than ${limit} pixels in all, the limit for their size in bytes. Make them smaller.`,
    );
  }
}

/** @throws DataError if the file of an image is too large */
export function checkFileSize(bytes: number, name: string): void {
  if (bytes <= MAX_IMAGE_BYTES) return;
  throw new DataError('DataTooLarge', `${name} is larger than ${sizeText(MAX_IMAGE_BYTES)}. Use smaller images.`);
}

/** Checks the size in the header before an image is decoded, since that could need any amount of memory. @throws DataError */
export function checkedHeader(bytes: Buffer, name: string, limits: DataLimits): ImageHeader {
  const header = headerOf(bytes, name);
  const { width, height } = header;
  const is16Bit = isPng(bytes) && bytes[24] === 16;
  const maxPixels = limits.pixels / (is16Bit ? 2 : 1);
  if (width === 0 || height === 0) {
    throw new DataError(
      'DataShapeMismatch',
      `${name} has no pixels: it is ${width} x ${height}. Save it again, or remove it.`,
    );
  }
  const isSmall = width * height <= maxRecordPixels(limits);
  if (isSmall || (width * height <= maxPixels && Math.max(width, height) <= MAX_SIDE)) return header;
  throw new DataError(
    'DataTooLarge',
    `${name} is ${width} x ${height}, but the limit is ${maxPixels} pixels, and ${MAX_SIDE} on a side. Make it smaller.`,
  );
}
