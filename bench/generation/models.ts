import { execFileSync } from 'node:child_process';
import { existsSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { download } from '../../test/models/download.ts';
import { installPython } from '../learning/processes/install-python.ts';

const GGUF = { name: 'gguf', version: '0.19.0', modules: 'gguf' } as const;

export type ModelName = 'smollm2' | '1b';

/** The same weights in the formats of both servers. */
export interface ModelFiles {
  readonly folder: string;
  readonly gguf: string;
}

/** Downloads or creates a model in the cache folder, once. */
export async function modelFiles(name: ModelName, signal: AbortSignal): Promise<ModelFiles> {
  const small = await download('HuggingFaceTB/SmolLM2-135M-Instruct', signal);
  const folder = name === 'smollm2' ? small : made('random_llama.py', small, join(small, '../../random-1b'));
  return { folder, gguf: made('to_gguf.py', folder, `${folder}.q8_0.gguf`) };
}

function made(script: string, source: string, target: string): string {
  if (existsSync(target)) return target;
  execFileSync(installPython(GGUF), [join(import.meta.dirname, script), source, `${target}.partial`]);
  renameSync(`${target}.partial`, target);
  return target;
}
