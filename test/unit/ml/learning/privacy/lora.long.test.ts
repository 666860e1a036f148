import { readFileSync } from 'node:fs';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { requiredAfter } from '../../../../../src/api/index.ts';
import { elementsOf, loadOnnxRuntime } from '../../../../../src/ml/graph/index.ts';
import { noiseOf } from '../../../../../src/ml/learning/privacy/budget.ts';
import { createEngine, type Engine, type EngineOptions } from '../../../../../src/ml/learning/thread/engine.ts';
import { AdamW } from '../../../../../src/ml/learning/thread/lora/adamw.ts';
import { LoraModel } from '../../../../../src/ml/learning/thread/lora/lora-model.ts';
import type { LoraTables } from '../../../../../src/ml/learning/thread/lora/lora-tables.ts';
import { rowClipping } from '../../../../../src/ml/learning/thread/lora/row-clipping.ts';
import { prepare } from '../../../../../src/ml/learning/thread/prepare.ts';
import * as pretrained from '../../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../../graph/executors.ts';
import { wasm } from '../fleet.ts';
import { jsonLines, loraSpec, modelFolder, TEXTS } from '../lora/engines.ts';

const cache = scratchFolder();
const nothing = (): void => undefined;
afterEach(() => void vi.restoreAllMocks());

describe('the sum of clipped gradients', () => {
  // Inputs and weights are those of record-opacus.py.
  const recorded: Record<string, { rows: number[][]; clip: number; sums: Record<string, [number, number]> }> =
    JSON.parse(readFileSync(new URL('recorded/opacus.json', import.meta.url), 'utf8'));
  const lora = { rank: 2, alpha: 6 };
  const pattern = (length: number, phase: number) =>
    Float32Array.from({ length }, (_, at) => 0.2 * Math.sin(at * at * 0.37 + phase));
  const open = (name: string) => pretrained.openCheckpoint(modelFolder(name));

  async function expectOpacus<Example>(
    name: string,
    network: pretrained.AdapterNetwork<Example>,
    exampleOf: (tokens: Int32Array, label: number) => Example,
  ): Promise<void> {
    const { rows, clip, sums } = recorded[name]!;
    const options = { executor: await loadOnnxRuntime(1), cache, memoryLimit: 2 ** 32 };
    const session = await pretrained.loadAdapterSession(network, 40, options);
    onTestFinished(() => session.dispose());
    const parameters = network.parameters.map(({ name, shape }) => {
      return { name, shape, data: pattern(elementsOf(shape), name.length) };
    });
    const tokensOf = (length: number) => Int32Array.from({ length }, (_, at) => 5 + ((7 * at + length) % 90));
    const trainer = rowClipping({
      gradients: (lengths, [label]) =>
        session.gradients(
          Array.from(lengths, (length) => exampleOf(tokensOf(length), label!)),
          parameters,
        ),
      headRows: name === 'bert' ? { features: Float32Array.of(3), labels: Int32Array.of(0) } : undefined,
      descend: nothing,
    });
    let sum = new Float64Array(parameters.reduce((all, { data }) => all + data.length, 0));
    for (const [at, row] of rows.entries())
      trainer.addClipped(Float32Array.from(row), new Int32Array(row.length).fill(at % 3), clip, sum);
    for (const { name, data } of parameters) {
      const [norm, product] = sums[name]!;
      expect(Math.hypot(...sum.subarray(0, data.length)) / norm, name).toBeCloseTo(1, 3);
      const ours = pattern(data.length, 1).reduce((all, x, at) => all + x * sum[at]!, 0);
      expect((ours - product) / norm, name).toBeCloseTo(0, 3);
      sum = sum.subarray(data.length);
    }
  }

  it('is that of Opacus for a language model, also with rows in pieces', async () => {
    const network = pretrained.decoderNetwork(await pretrained.openDecoder(await open('llama')), lora);
    await expectOpacus('llama', network, (tokens) => ({ tokens, predicted: Int32Array.from(tokens.keys()).slice(1) }));
  });

  it('is that of Opacus for an encoder with weighted classes', async () => {
    const model = await pretrained.openEncoder(await open('bert'));
    const network = pretrained.encoderNetwork(model, lora, { units: 3, loss: 'crossEntropy' });
    await expectOpacus('bert', network, (input, target) => ({ input, target, weight: [1, 2, 0.5][target]! }));
  });

  it.each([Number.NaN, Number.POSITIVE_INFINITY])('leaves out a row whose gradient has %d', (value) => {
    const gradients = () => ({ flat: Float32Array.of(1, value), weight: 1, embeddingNorm: 0 });
    const sum = Float64Array.of(3, 4);
    const trainer = rowClipping({ gradients, headRows: undefined, descend: nothing });
    trainer.addClipped(Float32Array.of(1), Int32Array.of(1), 1, sum);
    expect([...sum]).toEqual([3, 4]);
  });
});

describe('LoRA with learning.privacy', () => {
  const CLIP = 0.001;
  const privacy = { epsilon: '100', steps: 20, samplingRate: '1', clip: String(CLIP) };
  const changes = { data: { partition: 'own' }, learning: { privacy, optimizer: { learningRate: '0.02' } } };
  const OWN = TEXTS.map(({ text }) => ({ text: `${text} and` }));
  const PUBLIC = TEXTS.map(({ text }, at) => ({ text: `${text} ${at}` }));
  const LONG = { text: 'the owl and the crow sing '.repeat(100) };
  const labelled = (rows: typeof TEXTS) =>
    rows.map(({ text }, at) => ({ text: (at % 2 ? 'a ' : 'the ').repeat(20) + text, label: at % 2 }));

  function optionsOf(name: string, rows: typeof TEXTS): EngineOptions {
    const ofEncoder = {
      task: 'classification',
      data: { partition: 'own', text: ['text'], label: 'label' },
      learning: { privacy: { ...privacy, clip: '1' } },
    };
    const file = (some: typeof TEXTS) => jsonLines(name === 'bert' ? labelled(some) : some);
    return {
      model: { uid: 'uid', name, probeSeed: 1, spec: loraSpec(name === 'bert' ? ofEncoder : changes) },
      partition: { index: 0, of: 1 },
      data: file(PUBLIC),
      ownData: file(rows),
      base: { cid: name, folder: modelFolder(name), cache },
    };
  }

  async function start(name: string, rows: typeof TEXTS, options: Partial<EngineOptions> = {}): Promise<Engine> {
    const engine = await createEngine(wasm, { ...optionsOf(name, rows), ...options });
    onTestFinished(() => engine.dispose());
    return engine;
  }

  /** What each row adds to the first step, what the optimizer is given, and the length for which memory is planned. */
  async function firstStep(name: string, rows: typeof TEXTS) {
    const prepared = await prepare(wasm, optionsOf(name, rows));
    const trainer = prepared.compiled.clipping!;
    const { addClipped } = trainer;
    const added: { pieces: number; gradient: Float64Array }[] = [];
    trainer.addClipped = (features, labels, clip, sum) => {
      const before = sum.slice();
      addClipped(features, labels, clip, sum);
      added.push({ pieces: labels.length, gradient: sum.map((x, at) => x - before[at]!) });
    };
    const engine = await createEngine(wasm, prepared.options, async () => prepared);
    const step = vi.spyOn(AdamW.prototype, 'step');
    engine.update(1);
    engine.dispose();
    const [, gradient, ...others] = step.mock.lastCall!;
    return { added, gradient, others, longest: (prepared.tables as LoraTables).longest };
  }

  it.each(['llama', 'bert'])('trains %s for the leased steps, and returns no loss', async (name) => {
    const engine = await start(name, OWN.slice(0, 24));
    const before = engine.score().loss;
    expect(engine.update(0)).toEqual({ age: 0, loss: Number.NaN, isLeased: true });
    expect(engine.update(20)).toEqual({ age: 20, loss: Number.NaN, isLeased: true });
    engine.update(0);
    expect(engine.score().loss).toBeLessThan(before - 0.05);
  });

  it.each([
    ['', OWN.slice(0, 3)],
    [', also where held-out rows were removed', PUBLIC],
  ])('clips a text of many pieces once, and changes no other row by it%s', async (_, rows) => {
    const [without, withIt] = [await firstStep('llama', rows), await firstStep('llama', rows.toSpliced(-1, 0, LONG))];
    const { long = [], others = [] } = Object.groupBy(withIt.added, ({ pieces }) => (pieces > 1 ? 'long' : 'others'));
    expect(long.map(({ gradient }) => Math.hypot(...gradient) / CLIP)).toEqual([expect.closeTo(1, 6)]);
    expect(others.length).toBeLessThan(PUBLIC.length);
    expect(others).toHaveLength(without.added.length);
    for (const [row, { gradient }] of others.entries())
      expect(Math.hypot(...gradient.map((x, at) => x - without.added[row]!.gradient[at]!))).toBeLessThan(1e-9);
  });

  it('adds the noise of the accountant, and divides by a noisy count', async () => {
    const { gradient } = await firstStep('llama', [LONG, LONG]);
    const { noiseMultiplier, countNoise } = noiseOf(loraSpec(changes).learning.privacy!);
    const divisor = (noiseMultiplier * CLIP * Math.sqrt(gradient.length)) / Math.hypot(...gradient);
    // The first divisor is the count plus its deviation, and at least twice that.
    expect(divisor / countNoise).toBeGreaterThan(1.6);
    expect(divisor / countNoise).toBeLessThan(8);
  });

  it.each(['llama', 'bert'])('takes neither learning rates nor memory of %s from private rows', async (name) => {
    const [short, long] = [await firstStep(name, OWN.slice(0, 1)), await firstStep(name, [LONG])];
    expect([long.others, long.longest]).toEqual([short.others, short.longest]);
  });

  it('evaluates every received adapter, however many tokens it has trained on', async () => {
    const [a, b] = [await start('llama', OWN.slice(0, 1)), await start('llama', OWN.slice(1, 2))];
    for (const engine of [a, b]) engine.update(1);
    const evaluations = vi.spyOn(LoraModel.prototype, 'logits');
    for (let round = 0; round < 3; round++) {
      evaluations.mockClear();
      a.merge(b.message()!);
      expect(evaluations).toHaveBeenCalled();
    }
  });

  it('shows that it is alive within a long step', async () => {
    const log = vi.fn();
    let hours = 0;
    const engine = await start('llama', OWN.slice(0, 3), { log, now: () => 3_600_000 * hours++ });
    log.mockClear();
    engine.update(1);
    expect(log.mock.calls.length).toBeGreaterThan(1);
  });

  it('is refused by validators of release 0.3.0', () => {
    expect(requiredAfter('0.3.0', loraSpec(changes))).toEqual(['learning.privacy']);
  });
});
