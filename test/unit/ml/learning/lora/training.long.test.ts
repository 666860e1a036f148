import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { everyAgeOf, loraSettingsOf } from '../../../../../src/api/index.ts';
import { loadOnnxRuntime } from '../../../../../src/ml/graph/index.ts';
import { headOf } from '../../../../../src/ml/learning/head/predict-with-head.ts';
import { describeModel, peftFiles } from '../../../../../src/ml/learning/index.ts';
import type { Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import { LoraModel } from '../../../../../src/ml/learning/thread/lora/lora-model.ts';
import {
  isAdapterTensor,
  loadEncoder,
  openCheckpoint,
  openEncoder,
  readSafetensorsHeader,
} from '../../../../../src/ml/pretrained/index.ts';
import { scratchFolder } from '../../graph/executors.ts';
import { digitsSpec, wasm } from '../fleet.ts';
import { jsonLines, loraEngine, loraSpec, modelFolder, TEXTS } from './engines.ts';

const cache = scratchFolder();
const learning = { optimizer: { learningRate: '0.02' }, batchSize: 2 };

async function start(...[name, changes, options]: DropCache): Promise<Engine> {
  const engine = await loraEngine(name, cache, changes, options);
  onTestFinished(() => engine.dispose());
  return engine;
}
type DropCache = [string, Parameters<typeof loraEngine>[2], Parameters<typeof loraEngine>[3]?];
const train = (engine: Engine, rounds: number) => Array.from({ length: rounds }, () => engine.update());

describe('LoRA of a language model', () => {
  it('has the base model as its baseline', async () => {
    const engine = await start('llama', { learning });
    const base = engine.evaluate().loss;
    train(engine, 3);
    const { metrics, baseline } = engine.analyze(engine.snapshot());
    expect(baseline.metrics.loss).toBeCloseTo(base, 5);
    expect(metrics.loss).toBeLessThan(base);
  });

  it('lowers the perplexity in a fleet, and judges with less than a fifth of the work', async () => {
    const fleet = [0, 1].map((index) => start('llama', { learning }, { partition: { index, of: 2 } }));
    const [a, b] = (await Promise.all(fleet)) as [Engine, Engine];
    expect(a.snapshot()).toEqual(b.snapshot());
    const before = a.evaluate();
    expect(before.metrics).toEqual({ loss: before.loss, perplexity: Math.exp(before.loss) });
    const [steps, evaluations] = [vi.spyOn(LoraModel.prototype, 'step'), vi.spyOn(LoraModel.prototype, 'logits')];
    onTestFinished(() => void vi.restoreAllMocks());
    let merged = 0;
    for (let round = 0; round < 30; round++) {
      a.update();
      b.update();
      const [fromA, fromB] = [a.message()!, b.message()!];
      merged += Number(a.merge(fromB).accepted) + Number(b.merge(fromA).accepted);
    }
    const rows = (calls: [Float32Array, ...unknown[]][]) => calls.reduce((sum, [{ length }]) => sum + length, 0);
    // Training a row takes at least twice as long as evaluating it.
    const judging = rows(evaluations.mock.calls);
    expect(judging / (judging + 2 * rows(steps.mock.calls))).toBeLessThan(0.2);
    expect(judging).toBeGreaterThan(0);
    expect(merged).toBeGreaterThan(50);
    expect(a.evaluate().loss).toBeLessThan(before.loss - 0.3);
    expect(a.snapshot().tensors.every(isAdapterTensor)).toBe(true);
  });

  it('refuses a harmful adapter, within the budget and beyond it', async () => {
    const [honest, attacker] = [await start('llama', { learning }), await start('llama', { learning })];
    train(honest, 20);
    const { age, tensors } = honest.snapshot();
    attacker.load({ age, tensors: tensors.map((one) => ({ ...one, data: one.data.map((_, at) => Math.sin(at)) })) });
    const own = honest.frame();
    const outcomes = [0, 1, 2].map(() => honest.merge(attacker.message()!));
    expect(outcomes[0]).toMatchObject({ accepted: false, reason: expect.stringContaining('gives a loss of') });
    expect(outcomes[2]).toMatchObject({ accepted: false, reason: expect.stringContaining('budget') });
    expect(honest.frame()).toEqual(own);
  });

  it('evaluates fewer adapters only with pooled merges within one owner', async () => {
    const evaluated = async (merge: string, from = {}): Promise<number> => {
      const engine = await start('llama', { learning: { ...learning, merge, batchSize: 8 } });
      const gains = Array.from({ length: 20 }, () => {
        engine.update();
        return engine.merge(engine.message()!, { relation: 'peer', trust: 1, peer: 'a', ...from }).gain;
      });
      return gains.filter(Number.isFinite).length;
    };
    const calm = await evaluated('pooled');
    expect(await evaluated('ageWeighted')).toBeGreaterThan(calm);
    expect(await evaluated('pooled', { foreign: { provenAge: 0 } })).toBeGreaterThan(calm);
  });

  it('validates only for versions, and all validators measure the same loss', async () => {
    const changes = { learning: { ...learning, batchSize: 6 }, versions: { everyAge: 10 } };
    const [a, b] = [await start('gpt2', changes), await start('gpt2', changes, { partition: { index: 1, of: 2 } })];
    train(a, 4);
    expect(a.best(Number.POSITIVE_INFINITY)).toBeUndefined();
    train(a, 2);
    const best = a.best(Number.POSITIVE_INFINITY)!;
    expect(best.age).toBe(10);
    expect(b.validate(best)).toBe(best.validationLoss);
  });

  it('trains on the own rows of a validator', async () => {
    const ownData = jsonLines([{ text: 'zzzz zzzz' }, { text: '' }]);
    const engine = await start('gpt2', { learning, data: { partition: 'own' } }, { ownData });
    const shared = await start('gpt2', { learning });
    expect(engine.inputWithNotes.ownNotes).toEqual([expect.stringContaining('left out')]);
    train(engine, 10);
    train(shared, 10);
    expect(shared.evaluate().loss).toBeLessThan(engine.evaluate().loss);
  });

  it.each([
    [undefined, 'onnxruntime', 0],
    ['wasm', 'wasm', 1],
  ] as const)('with MURMURATION_BACKEND %s, names and loads only %s', async (wantedBackend, name, loads) => {
    const load = vi.fn(wasm);
    const engine = await loraEngine('gpt2', cache, {}, { wantedBackend }, load);
    onTestFinished(() => engine.dispose());
    expect([engine.backend, load.mock.calls.length]).toEqual([name, loads]);
  });

  it('refuses partition: own on a validator without data', async () => {
    await expect(start('gpt2', { data: { partition: 'own' } })).rejects.toThrow(/no data of its own/);
  });

  it('names the row that the chat template refuses', async () => {
    const messages = ['robot', 'assistant'].map((role) => ({ role, content: 'hi' }));
    await expect(start('llama', {}, { data: jsonLines([...TEXTS, { messages }]) })).rejects.toThrow(
      /Row 61 of rows.jsonl.*Unknown role/,
    );
  });
});

describe('LoRA of an encoder', () => {
  it.each([
    ['classification', ['no', 'yes'], [0, 1]],
    ['regression', [100, 300], [300]],
  ])('learns a %s, and its versions predict the same when they are served', async (task, labels, expected) => {
    const data = jsonLines(TEXTS.map(({ text }, row) => ({ text: row % 2 ? text : 'a a a', y: labels[row % 2] })));
    const changes = { task, data: { text: ['text'], label: 'y' }, learning: { batchSize: 8 } };
    const engine = await start('bert', changes, { data });
    const before = engine.evaluate().loss;
    train(engine, 25);
    expect(engine.evaluate().loss).toBeLessThan(before / 4);

    const { tensors } = engine.snapshot();
    const description = describeModel(loraSpec(changes), engine.input);
    const model = await openEncoder(await openCheckpoint(modelFolder('bert')));
    const options = { executor: loadOnnxRuntime(1), cache, memoryLimit: 2 ** 32, lora: { rank: 4 } };
    const encoder = await loadEncoder(model, options);
    const embeddings = encoder.run([await model.prepare(TEXTS[1]!.text)], tensors.filter(isAdapterTensor));
    encoder.dispose();
    const [prediction] = headOf(description, tensors)(embeddings);
    for (const [at, value] of expected.entries())
      expect(Math.abs(prediction![at]! - value)).toBeLessThan(0.25 * Math.max(...expected));

    const files = peftFiles(description, tensors, { repository: 'a/b', commit: 'c' });
    const header = async (name: string) => {
      writeFileSync(join(cache, name), files[name]!);
      return (await readSafetensorsHeader(join(cache, name))).map(({ name, shape }) => `${name} ${shape}`);
    };
    expect(await header('head.safetensors')).toEqual([`weight ${expected.length},32`, `bias ${expected.length}`]);
    expect(await header('adapter_model.safetensors')).toContain(
      'base_model.model.encoder.layer.0.attention.self.query.lora_A.weight 4,32',
    );
    expect(JSON.parse(Buffer.from(files['adapter_config.json']!).toString())).toMatchObject({
      ...{ base_model_name_or_path: 'a/b', revision: 'c', r: 4, lora_alpha: 8 },
      target_modules: expect.arrayContaining(['encoder.layer.0.attention.self.query']),
    });
  });
});

describe('the defaults of LoRA', () => {
  it('replace those that the API server has stored, and are shown in a note', async () => {
    const { learningRate } = loraSettingsOf(loraSpec());
    expect([1, 2, 4, 16].map(learningRate)).toEqual([0.002, 0.004, 0.008, 0.008]);
    expect(everyAgeOf(loraSpec())).toBe(100);
    const [note] = (await start('gpt2', {})).input.notes!;
    expect(note).toMatch(/AdamW, learningRate 0.00\d.*everyAge 100, testRows 6\./);
    expect(note!.length).toBeLessThanOrEqual(200);
  });

  it('leave other values and other models as they are', () => {
    const spec = loraSpec({ learning, versions: { everyAge: 7 }, data: { split: { testRows: 9 } } });
    expect(loraSettingsOf(spec)).toMatchObject({ batchSize: 2, everyAge: 7, testRows: 9 });
    expect(loraSettingsOf(spec).learningRate(4)).toBe(0.02);
    expect(everyAgeOf({ ...digitsSpec(), versions: { everyAge: 500 } })).toBe(500);
  });
});
