import { z } from 'zod';
import { PretrainedError } from '../errors.ts';

/** A size in config.json, with the default of transformers. The tensors must confirm it. */
export const size = (otherwise: number, max = 2 ** 24) => z.int().min(1).max(max).default(otherwise);
export const layerCount = (otherwise: number) => size(otherwise, 256);
export const epsilon = (otherwise: number) => z.number().positive().max(1).default(otherwise);

/** The error for a valid setting that is not implemented. */
export const unsupported = (file: string, key: string, value: unknown, supported: string): PretrainedError =>
  new PretrainedError(
    'PretrainedUnsupported',
    `${file} sets ${key} to ${JSON.stringify(value).slice(0, 80)}, which is not supported. Use a model with ${supported}.`,
  );

/** Refuses settings that are present, and differ from the only value that is implemented. @throws PretrainedError */
export function requireSettings(
  file: string,
  settings: Readonly<Record<string, unknown>>,
  implemented: Readonly<Record<string, unknown>>,
): void {
  for (const [key, only] of Object.entries(implemented)) {
    const value = settings[key] ?? only;
    if (JSON.stringify(value) === JSON.stringify(only)) continue;
    throw unsupported(file, key, value, only === null ? `no ${key}` : `${key}: ${JSON.stringify(only)}`);
  }
}
