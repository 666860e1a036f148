import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { readAll } from '../files/byte-source.ts';
import { type DataLimits, unpackedLimit } from '../files/limits.ts';
import { shownPath } from '../files/shown-path.ts';
import type { ArchivedFile } from '../files/zip.ts';
import { safe } from '../safe-text.ts';
import { checkDecodable, checkedImage, checkFileSize, decodeImage, maxRecordPixels } from './decode.ts';
import type { ImageSource } from './image-files.ts';
import type { ImageFile, ImageHeader, Picture } from './picture.ts';

export type DecodedImage = Picture & Pick<ImageHeader, 'isGrey'>;

/**
 * Decodes the images of an archive or folder, within the limits for each and for all of them. Its methods throw UnreadableImageError if an
 * image is damaged or too large, and DataError if the others cannot be read either.
 */
export class ImageDecoder {
  readonly #source: ImageSource;
  readonly #limits: DataLimits;
  #bytes = 0;
  #pixels = 0;

  constructor(source: ImageSource, { limits }: ReadContext) {
    this.#source = source;
    this.#limits = limits;
  }

  async decode(entry: ArchivedFile): Promise<DecodedImage> {
    const file = await this.#read(entry);
    return { ...(await decodeImage(file)), isGrey: file.header.isGrey };
  }

  /** The file of an image that can be decoded. */
  async check(entry: ArchivedFile): Promise<ImageFile> {
    const file = await this.#read(entry);
    await checkDecodable(file);
    return file;
  }

  async #read(entry: ArchivedFile): Promise<ImageFile> {
    const { name: archive } = this.#source;
    const name = entry.path === archive ? archive : safe`${shownPath(entry.path)} in ${archive}`;
    checkFileSize(entry.size, name);
    const file = checkedImage(await readAll(entry.bytes()), name, this.#limits);
    this.#count(file);
    return file;
  }

  /** A few bytes can hold a large image of one colour, which takes long to decode. So its pixels count as unpacked bytes. */
  #count({ header: { width, height }, bytes, shrink }: ImageFile): void {
    this.#bytes += bytes.length;
    if (width * height <= maxRecordPixels(this.#limits)) return;
    // The pixels that are dropped while decoding cost less than the others, but not nothing.
    this.#pixels += (width * height) / shrink;
    const limit = unpackedLimit('folder' in this.#source ? this.#bytes : this.#source.size, this.#limits);
    if (this.#pixels <= limit) return;
    throw new DataError(
      'DataTooLarge',
      safe`The images of ${this.#source.name} have more than ${limit} pixels in all, the limit for their size in bytes. Make them smaller.`,
    );
  }
}
