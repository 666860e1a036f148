import type { PinnedFile, PretrainedPin } from '../../../api/index.ts';
import { parseSafetensorsHeader, type SafetensorsEntry } from '../checkpoint/index.ts';
import type { PretrainedSource } from './choose-files.ts';
import { digestMismatch } from './digest.ts';

/**
 * Lists the tensors of a safetensors file without downloading them. The hash of the file covers the header only later.
 * @throws PretrainedError, or the signal's reason
 */
export function readSourceHeader(
  source: PretrainedSource,
  pin: PretrainedPin,
  { path, bytes }: Pick<PinnedFile, 'path' | 'bytes'>,
  signal: AbortSignal,
): Promise<readonly SafetensorsEntry[]> {
  return parseSafetensorsHeader(path, bytes, async (from, length) => {
    const buffer = Buffer.alloc(length);
    const wanted = Math.min(length, bytes - from);
    if (wanted === 0) return buffer;
    let filled = 0;
    for await (const part of source.read(pin, path, from, signal, from + wanted)) {
      buffer.set(part.subarray(0, wanted - filled), filled);
      filled += part.length;
      if (filled >= wanted) return buffer;
    }
    throw digestMismatch(path, source.name);
  });
}
