import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Lora } from '../../../../src/api/index.ts';
import { mergePulled } from '../../../../src/client/pull/merge.ts';
import { loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import {
  adaptedTensors,
  checkBaseName,
  chooseAdapterFiles,
  claimSource,
  decoderNetwork,
  encodeSafetensors,
  loadAdapterSession,
  mergeAdapter,
  openCheckpoint,
  openDecoder,
  pinAdapter,
  readAdapter,
  servedLora,
} from '../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../graph/executors.ts';
import { adapterFolder, RECORDED } from './recorded-adapters.ts';

const scratch = scratchFolder();
const { signal } = new AbortController();
const WEIGHTS = 'adapter_model.safetensors';
const modelFolder = (name: string) => join(import.meta.dirname, 'models', name);
const read = (name: string) => readAdapter({ folder: adapterFolder(name) });
const pinOf = (folder: string) =>
  pinAdapter(claimSource(folder, { claimName: 'files' }, { choose: chooseAdapterFiles }), signal);

async function copyOf(folder: string): Promise<string> {
  const copy = await mkdtemp(join(scratch, 'copy-'));
  await cp(folder, copy, { recursive: true });
  return copy;
}

/** On the tokens of record-adapters.py. */
async function lossOf(base: string, adapter: Awaited<ReturnType<typeof read>>, lora: Lora): Promise<number> {
  const checkpoint = await openCheckpoint(base);
  const tensors = await adaptedTensors(adapter, checkpoint, lora);
  const options = {
    executor: await loadOnnxRuntime(1),
    cache: await mkdtemp(join(scratch, 'cache-')),
    memoryLimit: 2 ** 32,
  };
  const session = await loadAdapterSession(decoderNetwork(await openDecoder(checkpoint), lora), 12, options);
  const tokens = Int32Array.from({ length: 12 }, (_, at) => 5 + ((7 * at) % 90));
  const [losses] = session.outputs([{ tokens, predicted: Int32Array.from(tokens.keys()).slice(1) }], tensors);
  session.dispose();
  return losses![0]!;
}

describe.each(['llama', 'gpt2'] as const)('an adapter of %s', (name) => {
  it('has the loss that peft computes', async () => {
    const lora = servedLora((await pinOf(adapterFolder(name))).pin, undefined);
    expect(await lossOf(modelFolder(name), await read(name), lora)).toBeCloseTo(RECORDED[name].loss, 4);
  });

  it('keeps it with another rank and scale on all linear layers', async () => {
    const lora = { rank: 5, alpha: 7, targetModules: ['all-linear'] };
    expect(await lossOf(modelFolder(name), await read(name), lora)).toBeCloseTo(RECORDED[name].loss, 4);
  });

  it('is merged in pieces as by merge_and_unload', async () => {
    const folder = await copyOf(modelFolder(name));
    await mergeAdapter(await read(name), folder, { signal, pieceWeights: 150 });
    expect(await lossOf(folder, [], { rank: 1 })).toBeCloseTo(RECORDED[name].mergedLoss, 4);
  });
});

it.each([
  [1, []],
  [0.0003, [expect.stringMatching(/lacks \d\d % of it. Leave out --merge/)]],
])('warns if a merge into bfloat16 loses much of an adapter that is scaled by %f', async (factor, expected) => {
  const folder = await copyOf(adapterFolder('llama'));
  const file = join(folder, 'adapter_config.json');
  const config = JSON.parse(await readFile(file, 'utf8'));
  await writeFile(file, JSON.stringify({ ...config, alpha_pattern: {}, lora_alpha: factor * config.lora_alpha }));
  const warnings: string[] = [];
  const pulled = { folder, task: 'generation' } as Parameters<typeof mergePulled>[0];
  await mergePulled(pulled, await copyOf(modelFolder('llama')), { signal, warn: (message) => warnings.push(message) });
  expect(warnings).toEqual(expected);
});

it('adapts the layers with all-linear that peft does', async () => {
  const tensors = await adaptedTensors([], await openCheckpoint(modelFolder('llama')), {
    rank: 1,
    targetModules: ['all-linear'],
  });
  const ofPeft = (await read('llama')).map(({ module }) => module);
  expect(new Set(tensors.map(({ name }) => name.split('.lora_')[0]))).toEqual(new Set(ofPeft));
});

describe('an adapter is refused', () => {
  it.each([
    [{ use_dora: true }, 'use_dora'],
    [{ peft_type: 'IA3' }, 'peft_type "IA3"'],
    [{ init_lora_weights: 'pissa' }, 'pissa'],
    [{ alpha_pattern: { '(a+)*b': 2 } }, 'regular expression'],
    [{ lora_alpha: 'high' }, 'invalid lora_alpha'],
  ])('with %j', async (changes, message) => {
    const folder = await copyOf(adapterFolder('gpt2'));
    const file = join(folder, 'adapter_config.json');
    await writeFile(file, JSON.stringify({ ...JSON.parse(await readFile(file, 'utf8')), ...changes }));
    await expect(pinOf(folder)).rejects.toThrow(message);
  });

  it.each([
    [['base_model.model.lm_head.weight'], 0, /lm_head.*merge_and_unload/],
    [['q.lora_A.weight'], 0, 'no lora_A and lora_B'],
    [['q.lora_A.weight', 'q.lora_B.weight'], Number.NaN, 'not finite'],
    [[], 0, 'no matrices'],
  ])('with the tensors %j of %d', async (names, value, message) => {
    const folder = await copyOf(adapterFolder('gpt2'));
    await writeFile(
      join(folder, WEIGHTS),
      encodeSafetensors(names.map((name) => ({ name, shape: [1, 1], data: Float32Array.of(value) }))),
    );
    await expect(readAdapter({ folder })).rejects.toThrow(message);
  });

  it('without safetensors, and with others than were pinned', async () => {
    const folder = await copyOf(adapterFolder('gpt2'));
    const { files } = (await pinOf(folder)).pin;
    await rm(join(folder, WEIGHTS));
    await expect(pinOf(folder)).rejects.toThrow(`has no ${WEIGHTS}`);
    await cp(join(adapterFolder('llama'), WEIGHTS), join(folder, WEIGHTS));
    await expect(readAdapter({ folder, files })).rejects.toMatchObject({ reason: 'PretrainedDigestMismatch' });
  });

  it('if it names another base, but not for a copy of its own', async () => {
    const { config } = await pinOf(adapterFolder('llama'));
    expect(() => checkBaseName(config, 'test/llama-instruct')).toThrow('was trained on test/llama,');
    expect(() =>
      checkBaseName({ ...config, base_model_name_or_path: 'copies/Llama-bnb-4bit' }, 'test/llama'),
    ).not.toThrow();
  });

  it('if its layers or shapes are not those of the base', async () => {
    const wider = (await read('llama')).map((one) => ({ ...one, inputs: 2 * one.inputs }));
    for (const adapter of [wider, await read('gpt2')])
      await expect(lossOf(modelFolder('llama'), adapter, { rank: 4 })).rejects.toThrow('is of another base');
  });

  it.each([{ rank: 1 }, { rank: 2, targetModules: ['c_fc'] }])('if %j has no room for it', async (lora) => {
    await expect(lossOf(modelFolder('gpt2'), await read('gpt2'), lora)).rejects.toThrow(
      'lora: {rank: 2, targetModules: [c_attn]}',
    );
  });
});
