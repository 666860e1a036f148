/** Uses a result as its buyer would: with the pulled files and the base, and nothing from the network. */

import { readFile } from 'node:fs/promises';
import { totalmem } from 'node:os';
import { join } from 'node:path';
import type { NamedTensor } from '../../../src/lib/codec/index.ts';
import { loadOnnxRuntime } from '../../../src/ml/graph/index.ts';
import {
  loadDecoder,
  loadEncoder,
  openCheckpoint,
  openDecoder,
  openEncoder,
  readSafetensorsHeader,
} from '../../../src/ml/pretrained/index.ts';
import { complete } from '../../unit/ml/pretrained/compare-decoder.ts';
import { generate } from '../../unit/ml/pretrained/generate.ts';

export const readJson = async (folder: string, name: string) => JSON.parse(await readFile(join(folder, name), 'utf8'));

const loadOptions = (folder: string) => ({
  executor: loadOnnxRuntime(1),
  cache: `${folder}.cache`,
  memoryLimit: totalmem(),
});

async function readTensors(file: string): Promise<NamedTensor[]> {
  const { buffer } = new Uint8Array(await readFile(file));
  return (await readSafetensorsHeader(file)).map(({ name, shape, offset, bytes }) => ({
    name: name.replace('base_model.model.', ''),
    shape,
    data: new Float32Array(buffer.slice(offset, offset + bytes)),
  }));
}

/** The label that the head in `folder` gives to each text. */
export async function classify(folder: string, base: string, texts: readonly string[]): Promise<string[]> {
  const { labels } = await readJson(folder, 'head_config.json');
  const [weight, bias] = await readTensors(join(folder, 'head.safetensors'));
  const model = await openEncoder(await openCheckpoint(base));
  const inputs = await Promise.all(texts.map((text) => model.prepare(text)));
  const encoder = await loadEncoder(model, { ...loadOptions(folder), output: 'embeddings' });
  try {
    return inputs.map((input) => {
      const embedding = encoder.run([input]);
      const length = Math.hypot(...embedding);
      const logits = bias!.data.map((start, unit) =>
        embedding.reduce(
          (sum, value, at) => sum + (value / length) * weight!.data[unit * embedding.length + at]!,
          start,
        ),
      );
      return labels[logits.indexOf(Math.max(...logits))];
    });
  } finally {
    encoder.dispose();
  }
}

/** The greedy answer of the base with the adapter in `folder`. */
export async function answer(folder: string, base: string, content: string): Promise<string> {
  const { r: rank, lora_alpha: alpha } = await readJson(folder, 'adapter_config.json');
  const adapter = await readTensors(join(folder, 'adapter_model.safetensors'));
  const model = await openDecoder(await openCheckpoint(base));
  const prompt = model.chat([{ role: 'user', content }], { addGenerationPrompt: true });
  const decoder = await loadDecoder(model, { ...loadOptions(folder), lora: { rank, alpha } });
  try {
    return complete(generate(model, decoder, prompt, { temperature: 0, seed: 0, maxTokens: 16 }, adapter)).text;
  } finally {
    decoder.dispose();
  }
}
