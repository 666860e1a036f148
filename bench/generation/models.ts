import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdtempDisposable, rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { download, MODELS } from '../../test/models/download.ts';
import { randomModel, writeModel } from '../large/random-model.ts';
import { SHAPES, type ShapeName } from '../large/shapes.ts';
import { installPython } from '../learning/processes/install-python.ts';

const GGUF = { name: 'gguf', version: '0.19.0', modules: 'gguf' } as const;

export type ModelName = 'smollm2' | '1b';
type GgufType = 'Q8_0' | 'Q4_0';

/** The same weights in the formats of both servers. */
export interface ModelFiles {
  readonly folder: string;
  readonly gguf: string;
}

/** Downloads or creates a model in the cache folder, once. */
export async function modelFiles(name: ModelName, signal: AbortSignal): Promise<ModelFiles> {
  const folder = await (name === 'smollm2'
    ? download('HuggingFaceTB/SmolLM2-135M-Instruct', signal)
    : cached(`llama-${name}`, async (path) => writeModel(await randomModel(SHAPES[name], signal), path)));
  return { folder, gguf: await cached(`${name}.Q8_0.gguf`, async (path) => convert(folder, path, 'Q8_0')) };
}

/** The weights of `randomModel` for llama.cpp. */
export function randomGguf(shape: ShapeName, type: GgufType, signal: AbortSignal): Promise<string> {
  return cached(`${shape}.${type}.gguf`, async (path) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'murmuration-llama-'));
    await writeModel(await randomModel(SHAPES[shape], signal), folder.path);
    convert(folder.path, path, type);
  });
}

function convert(folder: string, target: string, type: GgufType): void {
  execFileSync(installPython(GGUF), [join(import.meta.dirname, 'to_gguf.py'), folder, target, type]);
}

async function cached(name: string, write: (path: string) => Promise<void>): Promise<string> {
  const path = join(MODELS, name);
  if (existsSync(path)) return path;
  await write(`${path}.partial`);
  await rename(`${path}.partial`, path);
  return path;
}
