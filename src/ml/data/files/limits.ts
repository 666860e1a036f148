import { type SafeText, safe } from '../safe-text.ts';

/** Limits for data files. Larger ones are refused with DataTooLarge. Sizes are in bytes. */
export interface DataLimits {
  /** The file as stored. */
  readonly fileBytes: number;
  /** The unpacked content. */
  readonly unpackedBytes: number;
  /** A file that unpacks to more than `freelyUnpackedBytes` may grow by this factor at most. */
  readonly unpackedRatio: number;
  readonly freelyUnpackedBytes: number;
  readonly rows: number;
  /** Maximum number of columns. */
  readonly columns: number;
  /** Pixels of an image that is decoded at its full size. That takes up to 18 bytes for each. */
  readonly pixels: number;
  /** Pixels of a larger image, which is scaled down while it is decoded. */
  readonly largePixels: number;
  /** Maximum size of the features in memory. Larger tables are written to the scratch volume. */
  readonly memoryBytes: number;
  /** Maximum size of the features on the scratch volume. */
  readonly scratchBytes: number;
}

const mebibyte = 1024 * 1024;
const gibibyte = 1024 * mebibyte;

/**
 * For a pod with 768 MiB of memory: up to 64 MiB of features, and for each row about 30 bytes of label, key and row numbers, are kept in
 * memory.
 */
export const DEFAULT_DATA_LIMITS: DataLimits = {
  fileBytes: 4 * gibibyte,
  unpackedBytes: 16 * gibibyte,
  unpackedRatio: 100,
  freelyUnpackedBytes: 256 * mebibyte,
  rows: 10 * mebibyte,
  columns: mebibyte,
  // A photo of 4032 x 3024.
  pixels: 13_000_000,
  // A photo of 9248 x 6936.
  largePixels: 65_000_000,
  memoryBytes: 64 * mebibyte,
  scratchBytes: 16 * gibibyte,
};

/** Largest unpacked size of a file of `stored` bytes. Real data rarely compress to less than 1 %; zip bombs do to 0.1 %. */
export function unpackedLimit(stored: number, limits: DataLimits): number {
  return Math.min(limits.unpackedBytes, Math.max(limits.freelyUnpackedBytes, stored * limits.unpackedRatio));
}

/**
 * Maximum number of lines in a table of `stored` bytes, including blank ones: two for each row that is allowed, or one for each byte.
 * Only compressed files can have more. An empty line takes about as long to read as any other, but compresses to almost nothing.
 */
export const lineLimit = (stored: number, limits: DataLimits): number => Math.max(2 * limits.rows, stored);

/** Formats a size with its unit. */
export function sizeText(bytes: number): SafeText {
  if (bytes >= gibibyte) return safe`${Math.round(bytes / gibibyte)} GiB`;
  return bytes >= mebibyte ? safe`${Math.round(bytes / mebibyte)} MiB` : safe`${bytes} bytes`;
}
