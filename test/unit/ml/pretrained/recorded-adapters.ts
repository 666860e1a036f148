import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** What record-adapters.py has found. */
export const RECORDED: Record<'llama' | 'gpt2', { loss: number; mergedLoss: number }> & {
  bert: { embedding: number[] };
  schedules: Record<'linear' | 'cosine', number[]>;
} = JSON.parse(readFileSync(new URL('recorded/adapters.json', import.meta.url), 'utf8'));

/** An adapter that peft has saved for the tiny model of this name. It names the base `test/<name>`. */
export const adapterFolder = (name: string): string => fileURLToPath(new URL(`adapters/${name}`, import.meta.url));
