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
  readonly maxValue: number;
}
