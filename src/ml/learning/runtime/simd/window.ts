/** The shape of an image. A row of a table is an image of one pixel. */
export interface Shape {
  readonly height: number;
  readonly width: number;
  readonly channels: number;
}

/** A sliding window. Each of its positions produces one output pixel. */
export interface Window {
  readonly inputShape: Shape;
  readonly outputShape: Shape;
  /** Size and strides of the window. */
  readonly height: number;
  readonly width: number;
  readonly strideY: number;
  readonly strideX: number;
  /** Padding above and to the left of the image. */
  readonly padTop: number;
  readonly padLeft: number;
}

/** A window as large as the image. */
export const wholeWindow = (inputShape: Shape, channels: number): Window => ({
  inputShape,
  outputShape: { height: 1, width: 1, channels },
  height: inputShape.height,
  width: inputShape.width,
  strideY: 1,
  strideX: 1,
  padTop: 0,
  padLeft: 0,
});
