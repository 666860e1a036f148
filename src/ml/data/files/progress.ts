import type { SafeText } from '../safe-text.ts';

/** Progress of loading and reading a data file. */
export interface DataProgress {
  /** Name of the file. */
  readonly file: SafeText;
  /**
   * `loading`: downloading or copying the file, and computing its sha256. `reading`: parsing rows. `embedding`: running a pretrained
   * model on them; `bytes` and `of` then count parts. `preparing`: scaling them.
   */
  readonly step: 'loading' | 'reading' | 'embedding' | 'preparing';
  readonly bytes?: number | undefined;
  /** Size of the file, if it is known. */
  readonly of?: number | undefined;
  readonly rows?: number | undefined;
}

export type OnDataProgress = (progress: DataProgress) => void;
