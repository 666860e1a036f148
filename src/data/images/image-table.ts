import type { ArrayOptions } from '../arrays/read-records.ts';
import { type Dataset, type ReadContext, TableBuilder } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { ClassFolders, type Folder } from './class-folders.ts';
import { copyPixels } from './copy-pixels.ts';
import { decodeImage, headerOf } from './decode.ts';
import type { ImageHeader, Picture } from './picture.ts';

/** The pixel format of a table, if the spec does not set it. It depends on the images read so far. */
export interface PixelFormat {
  /** Undefined: the same number of channels as the first image. */
  readonly channels?: number | undefined;
  /** Whether pixels can have fractions, as in images with 16 bits. */
  readonly hasFractions: boolean;
}

/** The value of white, and the default divisor of pixels. */
const WHITE = 255;

interface ImageSize {
  readonly height: number;
  readonly width: number;
  readonly channels: number;
}

/** Builds a table of images that all have the same size. */
export class ImageTable {
  readonly folders: ClassFolders;
  readonly #archive: string;
  readonly #wanted: ArrayOptions;
  readonly #context: ReadContext;
  readonly #form: PixelFormat;
  #size: ImageSize | undefined;
  /** The image that determined the size. */
  #first = '';
  #builder: TableBuilder | undefined;

  constructor(archive: string, wanted: ArrayOptions, form: PixelFormat, context: ReadContext) {
    this.folders = new ClassFolders(archive, wanted);
    this.#archive = archive;
    this.#wanted = wanted;
    this.#context = context;
    this.#form = form;
  }

  /**
   * Adds an image.
   * @returns undefined if it was added, else the pixel format that the table needs for it
   * @throws DataError if it is damaged, or of another size
   */
  async add({ name: folder }: Folder, file: string, bytes: Buffer): Promise<PixelFormat | undefined> {
    const name = `${file.slice(0, 200)} in ${this.#archive}`;
    const header = headerOf(bytes, name);
    checkPixels(header, name, this.#context);
    const picture = await decodeImage(bytes, name);
    this.#size ??= this.#sizeFrom(header, picture);
    this.#builder ??= this.#begin(this.#size);
    this.#first ||= file.slice(0, 200);
    this.#checkSize(picture, this.#size, name);
    const { channels } = this.#size;
    if (!header.isGrey && channels === 1 && !this.#isGiven) return { ...this.#form, channels: 3 };
    if (!copyPixels(picture, channels, header.isGrey, this.#builder.next)) return { channels, hasFractions: true };
    this.#builder.add(this.folders.use(folder));
    return undefined;
  }

  /** @param left notes on files that were skipped */
  finish(left: readonly string[]): Dataset {
    if (this.#builder === undefined || this.#size === undefined) {
      throw new DataError(
        'DataMalformed',
        [
          `${this.#archive} has no PNG or JPEG images.`,
          ...left,
          'Use a folder, zip or tar with a folder of images for each class.',
        ].join(' '),
      );
    }
    const { names, ...classes } = this.folders.finish();
    const { height, width, channels } = this.#size;
    return this.#builder.finish({
      ...classes,
      schema: { columns: [], image: [height, width, channels], ...(names === undefined ? {} : { classes: names }) },
      notes: left,
    });
  }

  discard(): void {
    this.#builder?.discard();
  }

  /** Whether the number of channels is set by the spec or the model. */
  get #isGiven(): boolean {
    return this.#wanted.shape !== undefined || this.#wanted.schema?.image !== undefined;
  }

  #begin({ height, width, channels }: ImageSize): TableBuilder {
    const { classes = 0 } = this.#wanted;
    const { hasFractions } = this.#form;
    const shape = [height, width, channels];
    const kind = hasFractions ? 'float32' : 'uint8';
    return new TableBuilder({ file: this.#archive, shape, classes, kind, scale: WHITE }, this.#context);
  }

  #checkSize(picture: Picture, { height, width }: ImageSize, name: string): void {
    if (picture.height === height && picture.width === width) return;
    const { shape, schema } = this.#wanted;
    const reference =
      shape !== undefined ? 'data.shape' : schema?.image !== undefined ? 'the size for this model' : this.#first;
    throw new DataError(
      'DataShapeMismatch',
      `${name} is ${picture.width} x ${picture.height}, but ${reference} is ${width} x ${height}. Make all images the same size.`,
    );
  }

  #sizeFrom(header: ImageHeader, picture: Picture): ImageSize {
    const shape = this.#wanted.shape ?? this.#wanted.schema?.image;
    const size = { height: picture.height, width: picture.width, channels: header.isGrey ? 1 : 3 };
    if (shape === undefined) return { ...size, channels: this.#form.channels ?? size.channels };
    const [height = 0, width = 0, channels = 1] = shape;
    if (shape.length < 2 || shape.length > 3 || ![1, 3, 4].includes(channels)) {
      throw new DataError(
        'DataShapeMismatch',
        `data.shape is [${shape.join(', ')}], but for images it must be [height, width, channels] with 1 (grey), 3 (colour) or ` +
          `4 (colour and alpha) channels. Set it to [${size.height}, ${size.width}, ${size.channels}].`,
      );
    }
    return { height, width, channels };
  }
}

/** Checks the size in the header before an image is decoded, since that could need any amount of memory. */
function checkPixels({ width, height }: ImageHeader, name: string, { limits }: ReadContext): void {
  const maxPixels = Math.floor(limits.columns / 4);
  if (width > 0 && height > 0 && width * height <= maxPixels) return;
  throw width * height > maxPixels
    ? new DataError(
        'DataTooLarge',
        `${name} is ${width} x ${height}, but the limit is ${maxPixels} pixels. Make all images smaller, for example 64 x 64.`,
      )
    : new DataError(
        'DataShapeMismatch',
        `${name} has no pixels: it is ${width} x ${height}. Save it again, or remove it.`,
      );
}
