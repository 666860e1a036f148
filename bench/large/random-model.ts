import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { seeded } from '../../src/lib/base/index.ts';
import { elementsOf } from '../../src/lib/codec/index.ts';
import { download } from '../../test/models/download.ts';
import { configOf, type Shape, type TensorShape, tensorsOf } from './shapes.ts';

const FILES = 4;
/** The weights repeat after this many. It is a prime, so that all chunks differ. */
const PERIOD = 1_000_003;
/** 1 in bfloat16. */
const ONE = 0x3f80;

/** The content of a file. Its parts are views of a few megabytes, so a model of any size fits into memory. */
export type Content = readonly Uint8Array[];
/** By path. */
export type ModelContents = ReadonlyMap<string, Content>;

export const lengthOf = (content: Content): number => content.reduce((sum, { length }) => sum + length, 0);
const json = (value: unknown): Content => [Buffer.from(JSON.stringify(value))];

/** A Llama with random weights in bfloat16, in several files, with the tokenizer of SmolLM2. */
export async function randomModel(shape: Shape, signal: AbortSignal): Promise<ModelContents> {
  const folder = await download('HuggingFaceTB/SmolLM2-135M-Instruct', signal, (path) => path.startsWith('tokenizer'));
  const tokenizer = JSON.parse(await readFile(join(folder, 'tokenizer.json'), 'utf8'));
  const vocabulary: Record<string, number> = tokenizer.model.vocab;
  // Every token needs a text, or a stream would not show it.
  for (let token = Object.keys(vocabulary).length; token < shape.vocabulary; token++)
    vocabulary[`word${token}`] = token;
  const tensors = tensorsOf(shape);
  const pathOf = (_: TensorShape, at: number): string =>
    `model-0000${1 + Math.floor((FILES * at) / tensors.length)}-of-0000${FILES}.safetensors`;
  const index = { weight_map: Object.fromEntries(tensors.map((one, at) => [one.name, pathOf(one, at)])) };
  const valuesOf = randomValues();
  return new Map([
    ['config.json', json(configOf(shape))],
    ['tokenizer.json', json(tokenizer)],
    ['tokenizer_config.json', [await readFile(join(folder, 'tokenizer_config.json'))]],
    ['model.safetensors.index.json', json(index)],
    ...[...Map.groupBy(tensors, pathOf)].map(([path, some]): [string, Content] => {
      // As the safetensors library writes them: layer 10 comes before layer 9.
      const sorted = some.toSorted((a, b) => (a.name < b.name ? -1 : 1));
      return [path, [headerOf(sorted), ...sorted.flatMap(valuesOf)]];
    }),
  ]);
}

export async function writeModel(contents: ModelContents, folder: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const [path, content] of contents) await writeFile(join(folder, path), content);
}

function headerOf(tensors: readonly TensorShape[]): Uint8Array {
  let end = 0;
  const entries = tensors.map(({ name, shape }) => {
    const start = end;
    end += 2 * elementsOf(shape);
    return [name, { dtype: 'BF16', shape, data_offsets: [start, end] }];
  });
  const text = JSON.stringify(Object.fromEntries(entries));
  const header = Buffer.alloc(8 + 8 * Math.ceil(text.length / 8), ' ');
  header.writeBigUInt64LE(BigInt(header.length - 8));
  header.write(text, 8);
  return header;
}

/** Each matrix continues the noise where the last one ended. Norms are ones. */
function randomValues(): (tensor: TensorShape) => Content {
  const random = seeded(1);
  const floats = Float32Array.from({ length: PERIOD }, () => (random() + random() + random() - 1.5) / 25);
  const noise = Uint16Array.from(new Uint32Array(floats.buffer), (bits) => bits >>> 16).buffer;
  let at = 0;
  return ({ shape }) => {
    if (shape.length === 1) return [new Uint8Array(new Uint16Array(elementsOf(shape)).fill(ONE).buffer)];
    const parts: Uint8Array[] = [];
    for (let left = elementsOf(shape); left > 0; ) {
      const count = Math.min(left, PERIOD - at);
      parts.push(new Uint8Array(noise, 2 * at, 2 * count));
      [at, left] = [(at + count) % PERIOD, left - count];
    }
    return parts;
  };
}
