import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { elementsOf } from '../../../../src/ml/graph/index.ts';
import {
  type AdapterNetwork,
  DECODER_FAMILIES,
  decoderNetwork,
  encoderNetwork,
  loadAdapterSession,
  openCheckpoint,
  openDecoder,
  openEncoder,
} from '../../../../src/ml/pretrained/index.ts';
import { microBatches } from '../../../../src/ml/pretrained/lora/session.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';

interface Recorded {
  readonly loss: number;
  readonly gradients: Readonly<Record<string, readonly [norm: number, product: number]>>;
  readonly targetModules?: string[] | null;
}

// Inputs and weights are those of record-lora.py.
const RECORDED: Record<string, Recorded> = JSON.parse(
  readFileSync(new URL('recorded/lora.json', import.meta.url), 'utf8'),
);
const LENGTHS = [60, 9, 7, 3];
const WEIGHTS = [1, 2, 0.5, 1];
const LORA = { rank: 2, alpha: 6 };
const pattern = (length: number, phase: number) =>
  Float32Array.from({ length }, (_, at) => 0.2 * Math.sin(at * at * 0.37 + phase));
const tokensOf = (length: number) => Int32Array.from({ length }, (_, at) => 5 + ((7 * at + length) % 90));
/** Reorders [channel, y, x] of 16 x 16 pixels to [patch, channel, y, x] with patches of 4 x 4. */
const patchesOf = (pixels: Float32Array) =>
  pixels.map((_, at) => {
    const [patch, channel, y, x] = [Math.floor(at / 48), (at >> 4) % 3, (at >> 2) % 4, at % 4];
    return pixels[channel * 256 + ((patch >> 2) * 4 + y) * 16 + (patch % 4) * 4 + x]!;
  });
const open = (name: string) => openCheckpoint(fileURLToPath(new URL(`models/${name}`, import.meta.url)));

describe.each(EXECUTORS)('LoRA on %s', (_name, load) => {
  const cache = scratchFolder();

  async function expectRecorded<Example>(name: string, network: AdapterNetwork<Example>, examples: Example[]) {
    const session = await loadAdapterSession(network, 60, { executor: await load(), cache, memoryLimit: 2 ** 32 });
    const parameters = network.parameters.map(({ name, shape }) => {
      return { name, shape, data: pattern(elementsOf(shape), name.length) };
    });
    const { loss, flat } = session.gradients(examples, parameters);
    const outputs = session.outputs(examples, parameters);
    session.dispose();
    const recorded = RECORDED[name]!;
    expect(loss / recorded.loss).toBeCloseTo(1, 4);
    expect(parameters.map(({ name }) => name).sort()).toEqual(Object.keys(recorded.gradients).sort());
    let end = 0;
    for (const { name, data } of parameters) {
      const gradient = flat.subarray(end, end + data.length);
      end += data.length;
      const [norm, product] = recorded.gradients[name]!;
      const probe = pattern(data.length, 1);
      expect(Math.hypot(...gradient) / norm, name).toBeCloseTo(1, 3);
      expect((gradient.reduce((sum, x, at) => sum + x * probe[at]!, 0) - product) / norm, name).toBeCloseTo(0, 3);
    }
    return { outputs, loss };
  }

  it.each(DECODER_FAMILIES)('has the loss and the gradients of peft for %s', async (name) => {
    const lora = { ...LORA, targetModules: RECORDED[name]!.targetModules ?? undefined };
    const examples = LENGTHS.map(tokensOf)
      .map((tokens) => ({ tokens, predicted: Int32Array.from(tokens.keys()).filter((at) => at > 0 && at % 3 !== 1) }))
      .reverse();
    const network = decoderNetwork(await openDecoder(await open(name)), lora);
    const { outputs, loss } = await expectRecorded(name, network, examples);
    const evaluated = examples.reduce((sum, { predicted }, at) => sum + outputs[at]![0]! * predicted.length, 0);
    expect(evaluated / loss).toBeCloseTo(1, 4);
  });

  it('has the loss and the gradients of peft for a classifier of texts', async () => {
    const network = encoderNetwork(await openEncoder(await open('bert')), LORA, { units: 3, loss: 'crossEntropy' });
    const examples = LENGTHS.map((length, row) => {
      return { input: tokensOf(Math.min(length, 48)), target: row % 3, weight: WEIGHTS[row]! };
    });
    await expectRecorded('bert', network, examples);
  });

  it('has the loss and the gradients of peft for a regression on images', async () => {
    const network = encoderNetwork(await openEncoder(await open('vit')), LORA, { units: 1, loss: 'meanSquaredError' });
    const examples = LENGTHS.map((phase, row) => {
      return { input: patchesOf(pattern(3 * 16 * 16, phase)), target: row % 3, weight: WEIGHTS[row]! };
    });
    const { outputs, loss } = await expectRecorded('vit', network, examples);
    const evaluated = examples.reduce(
      (sum, { target, weight }, at) => sum + weight * (outputs[at]![0]! - target) ** 2,
      0,
    );
    expect(evaluated / loss).toBeCloseTo(1, 4);
  });

  it('refuses rows whose activations do not fit into the memory limit', async () => {
    const network = decoderNetwork(await openDecoder(await open('gpt2')), LORA);
    const loading = loadAdapterSession(network, 16_384, { executor: await load(), cache, memoryLimit: 2 ** 30 });
    await expect(loading).rejects.toThrow(/limit of 1024Mi.*at least \d+Mi/);
  });
});

describe('microBatches', () => {
  const split = (lengths: number[], tokenBytes: number) =>
    microBatches(
      lengths,
      (length) => length,
      (rows, tokens) => rows * tokens * tokenBytes <= 192 * 2 ** 20,
    );

  it('groups rows of similar length', () => {
    expect(split([5, 100, 7, 98], 1)).toEqual([
      [100, 98],
      [7, 5],
    ]);
  });

  it('bounds the memory of a batch, but takes at least one row', () => {
    expect(split([90, 90, 90, 300], 2 ** 20)).toEqual([[300], [90, 90], [90]]);
  });
});
