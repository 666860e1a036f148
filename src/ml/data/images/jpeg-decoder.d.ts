/** Types for the part of the JPEG decoder that is used here. Its own types need those of a browser. */
declare module '@jsquash/jpeg/codec/dec/mozjpeg_dec.js' {
  export interface JpegDecoder {
    /** Returns four bytes a pixel. With `isTurned`, the image is rotated according to its EXIF data. */
    decode(
      bytes: Uint8Array,
      isTurned: boolean,
    ): { readonly width: number; readonly height: number; readonly data: Uint8ClampedArray } | null;
  }
  interface Settings {
    readonly noInitialRun: boolean;
    readonly printErr: (line: string) => void;
    /** The WebAssembly module. */
    readonly wasmBinary: Uint8Array;
  }
  // biome-ignore lint/style/noDefaultExport: it is the package's only one
  export default function start(settings: Settings): Promise<JpegDecoder>;
}
