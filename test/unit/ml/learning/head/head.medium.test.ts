import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../../src/api/index.ts';
import { headSettings } from '../../../../../src/ml/learning/head/head-settings.ts';
import { headOf } from '../../../../../src/ml/learning/head/predict-with-head.ts';
import { describeModel, type EmbeddingKeeper, type EmbeddingPlan } from '../../../../../src/ml/learning/index.ts';
import { createEngine, type Engine } from '../../../../../src/ml/learning/thread/engine.ts';
import type { EngineOptions } from '../../../../../src/ml/learning/thread/prepared.ts';
import { trainingRunOf } from '../../../../../src/validator/learn/run/training-run.ts';
import { png, zip } from '../../data/data-files.ts';
import { scratch } from '../../data/read-data.ts';
import { wasm } from '../fleet.ts';
import { tickets, ticketsCsv, tinyModel } from './tickets.ts';

const specOf = (data: object = { text: ['text'] }, more: object = {}) =>
  TrainingSpec.parse({
    architecture: { pretrained: { hub: 'tiny/model' } },
    data: { source: { configMap: { name: 'tickets', key: 'train' } }, ...data },
    serving: { version: 'best' },
    ...more,
  });

async function head(spec = specOf(), options: Partial<EngineOptions> = {}, family: 'bert' | 'vit' = 'bert') {
  const engine = await createEngine(wasm, {
    model: { uid: 'uid-1', name: 'tickets', spec, probeSeed: 7 },
    partition: { index: 0, of: 1 },
    data: ticketsCsv(60),
    base: { cid: family, folder: tinyModel(family), cache: scratch },
    ...options,
  });
  onTestFinished(() => engine.dispose());
  expect(engine.backend).toBe('wasm');
  return engine;
}

function trained(engine: Engine): Engine {
  for (let i = 0; i < 20; i++) engine.update();
  return engine;
}

/** Keeps parts in memory. @param sent what another validator sends for the first shared part */
function keeper(kept = new Map<string, Uint8Array>(), sent?: Uint8Array) {
  const calls: string[] = [];
  let plan: EmbeddingPlan;
  const embeddings: EmbeddingKeeper = {
    begin: async (given) => {
      plan = given;
    },
    next: async () => (kept.has(plan.shared[0]!.key) ? undefined : { index: 0, missing: 1, received: sent }),
    refuse: async () => void calls.push('refuse'),
    read: async (key) => kept.get(key),
    async write(key, bytes) {
      calls.push('write');
      kept.set(key, bytes);
    },
  };
  return { embeddings, kept, calls, first: () => kept.get(plan.shared[0]!.key)! };
}

const floatsOf = (bytes: Uint8Array): Float32Array => new Float32Array(new Uint8Array(bytes).buffer);
const changed = (bytes: Uint8Array, change: (value: number, i: number, all: Float32Array) => number): Uint8Array =>
  new Uint8Array(floatsOf(bytes).map(change).buffer);

describe('a head on frozen embeddings', () => {
  it('learns texts with the defaults, and predicts the same for embeddings of any length', async () => {
    const { embeddings, first } = keeper();
    const engine = trained(await head(specOf(), { embeddings }));
    expect(engine.evaluate().accuracy).toBe(1);
    expect(engine.input.notes?.[0]).toMatch(/^12 of the 60 rows are test rows/);
    const description = describeModel(specOf(), engine.input);
    expect(description).toMatchObject({ columns: 32, classes: 3, text: ['text'], scaling: { factor: 12 } });
    const predict = headOf(description, engine.snapshot().tensors);
    const rows = floatsOf(first());
    const predictions = predict(rows.map((value) => value * 20));
    const names = predictions.map((row) => description.schema?.classes?.[row.indexOf(Math.max(...row))]);
    expect(names).toEqual(tickets(60).map(([, topic]) => topic));
    expect(predictions[0]![1]).toBeCloseTo(engine.predict([[...rows.subarray(0, 32)]])[0]![1]!, 6);
  });

  it('learns with differential privacy', async () => {
    const privacy = { epsilon: '50', steps: 100, samplingRate: '1' };
    const spec = specOf({ text: ['text'], partition: 'own' }, { learning: { privacy } });
    const engine = await head(spec, { ownData: ticketsCsv(60) });
    while (engine.age < privacy.steps) engine.update(2);
    expect(engine.evaluate().accuracy).toBeGreaterThan(0.6);
  });

  it('learns a quantity', async () => {
    const data = Buffer.from(['text,days', ...tickets(60).map(([text], i) => `${text},${100 * (i % 3)}`)].join('\n'));
    const engine = trained(await head(specOf(undefined, { task: 'regression' }), { data }));
    expect(engine.evaluate().metrics?.r2).toBeGreaterThan(0.9);
  });

  it('learns images of any size, and leaves out a damaged one', async () => {
    const files = Object.fromEntries(
      Array.from({ length: 20 }, (_, i) => [
        `${i % 2 ? 'day' : 'night'}/${i}.png`,
        png(i + 1, 1, Array(i + 1).fill((i % 2) * 200 + i)),
      ]),
    );
    expect(trained(await head(specOf({}), { data: zip(files) }, 'vit')).evaluate().accuracy).toBe(1);
    const data = zip({ ...files, 'day/cut.png': files['day/1.png']!.subarray(0, 45) });
    const { embeddings, first } = keeper();
    const { input } = await head(specOf({}), { data, embeddings }, 'vit');
    expect(floatsOf(first())).toHaveLength(20 * input.columns);
    expect(input.notes).toContainEqual(expect.stringMatching(/^Damaged images are left out \(1\): day\/cut\.png\./));
  });

  it('refuses data of the other kind than its encoder', async () => {
    await expect(head(specOf({}))).rejects.toThrow(/reads texts\. Set data\.text/);
    await expect(head(specOf(), {}, 'vit')).rejects.toThrow(/reads images\. Remove data\.text/);
  });

  it('computes only what is not kept, and keeps own rows under other keys than the same shared ones', async () => {
    const spec = specOf({ text: ['text'], partition: 'own' });
    const start = async (kept: Map<string, Uint8Array>, ownData: Buffer) => {
      const { embeddings, calls } = keeper(kept);
      await head(spec, { embeddings, ownData });
      return calls.length;
    };
    const kept = new Map<string, Uint8Array>();
    expect(await start(kept, ticketsCsv(60))).toBe(2);
    expect(await start(kept, ticketsCsv(60))).toBe(0);
    expect(await start(kept, ticketsCsv(60, 1))).toBe(1);
  });

  it('takes embeddings that differ in their last bits, with the same description and validation rows', async () => {
    const here = keeper();
    const engine = trained(await head(specOf(), { embeddings: here.embeddings }));
    const sent = changed(here.first(), (value) => value * (1 + 1e-6));
    const there = keeper(new Map(), sent);
    const other = await head(specOf(), { embeddings: there.embeddings });
    expect([there.calls, there.first()]).toEqual([['write'], sent]);
    expect(other.input).toEqual(engine.input);
    expect(other.validate(engine.snapshot())! / engine.validate()!).toBeCloseTo(1, 4);
  });

  it.each<[string, Parameters<typeof changed>[1]]>([
    ['those of other rows', (_, i, all) => all[(i + 32) % all.length]!],
    ['one number that is not finite', (value, i) => (i === 100 ? Number.NaN : value)],
    ['one huge number', (value, i) => (i === 100 ? 1e9 : value)],
  ])('refuses embeddings with %s, and computes them', async (_what, change) => {
    const here = keeper();
    await head(specOf(), { embeddings: here.embeddings });
    const there = keeper(new Map(), changed(here.first(), change));
    await head(specOf(), { embeddings: there.embeddings });
    expect([there.calls, there.first()]).toEqual([['refuse', 'write'], here.first()]);
  });
});

describe('the settings of a head', () => {
  it('keep what the spec sets', () => {
    const learning = { optimizer: { learningRate: '0.1' } };
    const given = specOf({ text: ['text'], split: { testRows: 50 } }, { learning });
    const { spec, notes } = headSettings(given, 60);
    expect([spec.learning, spec.data, notes]).toEqual([given.learning, given.data, []]);
  });

  it('replace the learning rate that the API server fills in', () => {
    const given = specOf(undefined, { learning: { optimizer: { name: 'adam' } } });
    expect(headSettings(given, 60).spec.learning.optimizer).toEqual({ name: 'adam', learningRate: '0.001' });
  });

  it('validate on more shared rows if none is trained on', () => {
    const { split } = headSettings(specOf({ text: ['text'], partition: 'own' }), 1000).spec.data;
    expect(split).toMatchObject({ testRows: 360, validationRows: 440 });
  });
});

it('trains the same model whatever the endpoint and the token of the hub are', () => {
  const input = { columns: 32, classes: 3, scaling: { factor: 12 } };
  const runOf = (more: object) =>
    trainingRunOf(specOf(undefined, { architecture: { pretrained: { hub: 'a/b', ...more } } }), input, 'a');
  expect(runOf({ endpoint: 'https://mirror.example', tokenSecretRef: { name: 'hub' } })).toEqual(runOf({}));
  expect(runOf({ revision: 'v2' }).sha256.spec).not.toBe(runOf({}).sha256.spec);
});
