import type { SafeText } from '../safe-text.ts';

/** What is known of an image before it is decoded. */
export interface ImageHeader {
  readonly format: 'PNG' | 'JPEG' | 'WebP';
  readonly width: number;
  readonly height: number;
  readonly isGrey: boolean;
  readonly isCmyk?: boolean;
  readonly is16Bit?: boolean;
  /** The memory that libvips needs even at a reduced size: for copies of the file, and for the pixels unless it reads them line by line. */
  readonly heldBytes: number;
  /** The most memory that decoding can need for tables whose size the header does not tell. Absent if there are none. */
  readonly maxTableBytes?: number;
}

/** The file of an image whose size is within the limits. */
export interface ImageFile {
  readonly bytes: Buffer;
  /** For messages. */
  readonly name: SafeText;
  readonly header: ImageHeader;
  /** Its width and height are divided by this while it is decoded. */
  readonly shrink: 1 | 2 | 4;
}

/** A decoded image. Each pixel has four numbers: red, green, blue and alpha. */
export interface Picture {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8Array | Uint8ClampedArray | Uint16Array;
  /** The value of white: 255, or 65535 for images with 16 bits. */
  readonly maxValue: number;
}
