import { errorCode } from './disk.ts';

export interface VolumeFullOptions extends ErrorOptions {
  /** The reason in the message. Default: `the volume is full`. */
  readonly because?: string;
}

/** The volume has no space for a file. Existing files are unchanged. */
export class VolumeFullError extends Error {
  override readonly name = 'VolumeFullError';
  readonly code = 'VolumeFull';
  /** The file or folder that could not be written. */
  readonly path: string;
  readonly neededBytes: number;

  constructor(
    path: string,
    neededBytes: number,
    { because = 'the volume is full', ...options }: VolumeFullOptions = {},
  ) {
    super(
      `could not write ${neededBytes} bytes under ${path}: ${because}; ` +
        'raise spec.storage.size, or keep fewer versions (spec.versions.keep of the models, pinned ModelShards)',
      options,
    );
    this.path = path;
    this.neededBytes = neededBytes;
  }
}

/** Whether an error means that the volume or its quota is full. */
export function isVolumeFull(error: unknown): error is Error {
  return error instanceof VolumeFullError || ['ENOSPC', 'EDQUOT'].includes(errorCode(error) ?? '');
}
