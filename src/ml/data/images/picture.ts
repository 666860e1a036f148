/** What is known of an image before it is decoded. */
export interface ImageHeader {
  readonly format: 'PNG' | 'JPEG' | 'WebP';
  readonly width: number;
  readonly height: number;
  readonly isGrey: boolean;
  readonly isCmyk?: boolean;
  readonly is16Bit?: boolean;
  /** The memory that decoding needs even at a reduced size. It is 0 if the image can be read line by line. */
  readonly heldBytesPerPixel: number;
}

/** The file of an image whose size is within the limits. */
export interface ImageFile {
  readonly bytes: Buffer;
  /** For messages. */
  readonly name: string;
  readonly header: ImageHeader;
  /** Whether it has too many pixels to be decoded at its full size. */
  readonly isLarge: boolean;
}

/** A decoded image. Each pixel has four numbers: red, green, blue and alpha. */
export interface Picture {
  readonly width: number;
  readonly height: number;
  readonly data: Uint8Array | Uint8ClampedArray | Uint16Array;
  /** The value of white: 255, or 65535 for images with 16 bits. */
  readonly maxValue: number;
}
