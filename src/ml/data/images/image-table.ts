import type { ArrayOptions } from '../arrays/read-records.ts';
import { type Dataset, type ReadContext, TableBuilder } from '../dataset.ts';
import { DataError } from '../errors.ts';
import { labelSchema, type ReadLabels } from '../label-reader.ts';
import { concat, joined, notData, type SafeText, safe } from '../safe-text.ts';
import { copyPixels } from './copy-pixels.ts';
import { maxRecordPixels } from './decode.ts';
import type { DecodedImage } from './image-decoder.ts';
import { resized } from './resize.ts';

/** The pixel format of a table, if the spec does not set it. It depends on the images read so far. */
export interface PixelFormat {
  /** Undefined: the same number of channels as the first image. */
  readonly channels?: number | undefined;
  /** Whether pixels can have fractions, as in images with 16 bits. */
  readonly hasFractions: boolean;
  /** Whether images get the default size. Otherwise all have that of the first. */
  readonly hasDefaultSize?: boolean;
}

/** The value of white, and the default divisor of pixels. */
const WHITE = 255;
/** Height and width for images that are large or of different sizes. Small enough to train on a CPU. */
const DEFAULT_SIDE = 64;

interface ImageSize {
  readonly height: number;
  readonly width: number;
  readonly channels: number;
}

/** Builds a table of images, which are resized to one size. */
export class ImageTable {
  readonly #archive: SafeText;
  readonly #wanted: ArrayOptions;
  readonly #context: ReadContext;
  readonly #form: PixelFormat;
  #size: ImageSize | undefined;
  #builder: TableBuilder | undefined;
  #resized = 0;

  constructor(archive: SafeText, wanted: ArrayOptions, form: PixelFormat, context: ReadContext) {
    this.#archive = archive;
    this.#wanted = wanted;
    this.#context = context;
    this.#form = form;
  }

  /**
   * Adds an image.
   * @returns undefined if it was added, else the pixel format that the table needs for it
   * @throws DataError if the table is too large
   */
  add(image: DecodedImage, label: number): PixelFormat | undefined {
    this.#size ??= this.#sizeFrom(image);
    const { height, width, channels } = this.#size;
    const isOther = image.height !== height || image.width !== width;
    if (!this.#isGiven) {
      const isLarge = height * width > maxRecordPixels(this.#context.limits);
      if ((isOther || isLarge) && this.#form.hasDefaultSize !== true) return { ...this.#form, hasDefaultSize: true };
      if (!image.isGrey && channels === 1) return { ...this.#form, channels: 3 };
    }
    this.#builder ??= this.#begin(this.#size);
    if (!copyPixels(resized(image, height, width), channels, image.isGrey, this.#builder.next)) {
      return { ...this.#form, channels, hasFractions: true };
    }
    if (isOther) this.#resized++;
    this.#builder.add(label);
    return undefined;
  }

  /** @param left notes on files that were skipped */
  finish(labelsOf: () => ReadLabels, left: readonly SafeText[]): Dataset {
    if (this.#builder === undefined || this.#size === undefined) throw noImages(this.#archive, left);
    const labels = labelsOf();
    const { height, width, channels } = this.#size;
    const shape = [height, width, channels];
    const resizing = safe`Images are resized to a height of ${height} and a width of ${width}: ${this.#resized} of ${this.#builder.rows}.`;
    const advice = this.#isGiven ? '' : safe` For another size, set data.shape, such as [128, 128, ${channels}].`;
    return this.#builder.finish({
      classes: labels.classes,
      relabelled: labels.relabelled,
      schema: { columns: [], image: shape, ...labelSchema(labels) },
      notes: [...left, ...labels.notes, ...(this.#resized === 0 ? [] : [concat(resizing, advice)])],
    });
  }

  discard(): void {
    this.#builder?.discard();
  }

  /** Whether size and channels are set by the spec or the model. */
  get #isGiven(): boolean {
    return this.#wanted.shape !== undefined || this.#wanted.schema?.image !== undefined;
  }

  #begin({ height, width, channels }: ImageSize): TableBuilder {
    const { classes = 0, task } = this.#wanted;
    const shape = [height, width, channels];
    const kind = this.#form.hasFractions ? 'float32' : 'uint8';
    return new TableBuilder({ file: this.#archive, shape, classes, task, kind, scale: WHITE }, this.#context);
  }

  #sizeFrom(image: DecodedImage): ImageSize {
    const shape = this.#wanted.shape ?? this.#wanted.schema?.image;
    const sides = this.#form.hasDefaultSize === true ? { height: DEFAULT_SIDE, width: DEFAULT_SIDE } : image;
    const size = { height: sides.height, width: sides.width, channels: image.isGrey ? 1 : 3 };
    if (shape === undefined) return { ...size, channels: this.#form.channels ?? size.channels };
    const [height = 0, width = 0, channels = 1] = shape;
    if (!isImageShape(shape)) {
      throw new DataError(
        'DataShapeMismatch',
        concat(
          safe`data.shape is [${notData(shape.join(', '))}], but for images it must be [height, width, channels] with 1 (grey), 3 (colour) or `,
          safe`4 (colour and alpha) channels. Set it to [${size.height}, ${size.width}, ${size.channels}].`,
        ),
      );
    }
    return { height, width, channels };
  }
}

/** Whether a shape is height and width, with 1, 3 or 4 channels. */
export const isImageShape = (shape: readonly number[]): boolean =>
  shape.length === 2 || (shape.length === 3 && [1, 3, 4].includes(shape[2] ?? 0));

/** @param left notes on files that were skipped */
export const noImages = (archive: SafeText, left: readonly SafeText[]): DataError =>
  new DataError(
    'DataMalformed',
    joined(
      [
        safe`${archive} has no PNG, JPEG or WebP images.`,
        ...left,
        safe`Use a folder, zip or tar with a folder of images for each class.`,
      ],
      ' ',
    ),
  );
