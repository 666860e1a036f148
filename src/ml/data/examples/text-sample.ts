import { seeded } from '../../../lib/base/index.ts';
import type { RawExamples } from './types.ts';

/** Shares are then known to within about 6 points, and a tokenizer needs about a second. */
const MAX_SAMPLED_TEXTS = 300;
/** More than any encoder reads. */
const MAX_CHARACTERS = 128 * 1024;

/** All texts of a small file. Of a larger one, a random text from each of its equal parts. The same file gives the same sample. */
export async function sampleTexts(examples: Pick<RawExamples, 'rows' | 'read'>): Promise<readonly string[]> {
  const random = seeded(1);
  const count = Math.min(examples.rows, MAX_SAMPLED_TEXTS);
  const startOf = (part: number): number => Math.floor((part * examples.rows) / count);
  const texts: string[] = [];
  for (let part = 0; part < count; part++) {
    const row = startOf(part) + Math.floor(random() * (startOf(part + 1) - startOf(part)));
    texts.push(String(await examples.read(row)).slice(0, MAX_CHARACTERS));
  }
  return texts;
}
