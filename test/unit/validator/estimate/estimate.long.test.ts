import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { SHAPES, type ShapeName, tensorsOf } from '../../../../bench/large/shapes.ts';
import { findCondition, ModelSpec } from '../../../../src/api/index.ts';
import { layoutOfHeaders } from '../../../../src/ml/downloads/index.ts';
import { elementsOf } from '../../../../src/ml/graph/index.ts';
import { inspectCheckpoint } from '../../../../src/ml/pretrained/index.ts';
import type { Model } from '../../../../src/operator/kinds.ts';
import { stagesOf } from '../../../../src/operator/model/division.ts';
import { estimateOf, layerSizesOf } from '../../../../src/validator/estimate/estimate.ts';
import { NOW } from '../../operator/cluster.ts';
import { ShardFlock } from '../../operator/shard/flock.ts';
import { heldBase, modelFolder } from '../pretrained/held.ts';

const GIB = 2 ** 30;
const validatorOf = (memory: number, storage: number) => ({ memoryBytes: memory * GIB, storageBytes: storage * GIB });
const written = (pretrained: object, more: object = {}) => ({
  task: 'generation',
  architecture: { pretrained: { hub: 'a/b', ...pretrained } },
  data: 'lora' in pretrained ? { source: { configMap: { name: 'rows' } } } : undefined,
  ...more,
});
const specOf = (pretrained: object, more?: object): ModelSpec => ModelSpec.parse(written(pretrained, more));

async function headersOf(name: ShapeName) {
  let end = 8;
  const entries = tensorsOf(SHAPES[name]).map((tensor) => {
    const bytes = 2 * elementsOf(tensor.shape);
    end += bytes;
    return { ...tensor, dtype: 'BF16' as const, offset: end - bytes, bytes };
  });
  const pin = { files: [{ path: 'model.safetensors', bytes: end }] };
  return { pin, layout: await layoutOfHeaders(pin, async () => entries) };
}

it.each(['llama', 'gpt2', 'phi3', 'gemma3_text', 'bert'])(
  'the headers of %s give the sizes of its graph',
  async (name) => {
    const spec = specOf({}, name === 'bert' ? { task: 'embedding' } : {});
    const { base } = await heldBase(modelFolder(name));
    expect(layerSizesOf(spec, base.layout)).toEqual((await inspectCheckpoint(modelFolder(name), spec)).sizes);
  },
);

describe('a model of 70 billion weights', async () => {
  const headers = await headersOf('70b');

  /** Lets the operator divide and place it. */
  function plan(pretrained: object, validators: number, limits: ReturnType<typeof validatorOf>): ShardFlock {
    const [memory, size] = [String(limits.memoryBytes), String(limits.storageBytes)];
    const flock = new ShardFlock(NOW);
    const disk = { usedBytes: 0, freeBytes: 0.95 * limits.storageBytes };
    for (let at = 0; at < validators; at++) flock.add(`v${at}`, { size, memory, disk });
    flock.addModel('llama', 1, 1, written(pretrained, { pipeline: {} }));
    const { bytes, chunkBytes, layerStarts } = headers.layout;
    const sizes = layerSizesOf({ task: 'generation' }, headers.layout);
    const base = { cid: 'base', bytes, chunks: Math.ceil(bytes / chunkBytes), layerStarts, sizes };
    const model = { ...flock.models[0], status: { pretrained: { base } } } as unknown as Model;
    [flock.models, flock.shards] = [[model], []];
    const node = { spec: { resources: { limits: { memory } }, storage: { size } } };
    const stages = stagesOf({ model, models: [model], nodes: Array(validators).fill(node), shards: [] })!;
    for (const [index, layers] of stages.entries())
      flock.addShard(`llama-${index}`, 'llama', { index, of: stages.length, replicas: 1, layers });
    flock.look();
    return flock;
  }
  const holdersOf = (flock: ShardFlock) => flock.shards.flatMap(({ metadata }) => flock.wanted(metadata.name) ?? []);

  it.each([
    [{}, 32, 200],
    [{ quantize: 'int8' }, 16, 64],
    [{ quantize: 'int4' }, 16, 40],
  ])('with %o is placed in the estimated stages on %i GiB of memory and %i GiB of disk', (pretrained, memory, disk) => {
    const validator = validatorOf(memory, disk);
    const { stages = 0, ...need } = estimateOf({ ...headers, spec: specOf(pretrained, { pipeline: {} }), validator });
    expect(stages).toBeGreaterThan(4);
    expect(estimateOf({ ...headers, spec: specOf(pretrained), validator }).stages).toBe(stages);
    expect(new Set(holdersOf(plan(pretrained, stages, validator))).size).toBe(stages);
    // Validators of just the estimated size are enough.
    expect(new Set(holdersOf(plan(pretrained, stages, need))).size).toBe(stages);
    const tooFew = plan(pretrained, Math.floor(0.7 * stages), validator);
    expect(tooFew.shards.map((shard) => findCondition(shard, 'Ready')?.reason).join()).toMatch(/Capacity|Memory/);
  });

  it.each([{}, { pipeline: {} }])('has no stages where not even a layer fits, with %o', (more) => {
    const estimate = estimateOf({ ...headers, spec: specOf({}, more), validator: validatorOf(1, 1000) });
    expect(estimate).not.toHaveProperty('stages');
  });

  it('keeps the stages of its spec, or those that the operator has chosen', () => {
    const options = { ...headers, validator: validatorOf(1000, 1000) };
    expect(estimateOf({ ...options, spec: specOf({}, { pipeline: { stages: 3 } }) }).stages).toBe(3);
    expect(estimateOf({ ...options, spec: specOf({}, { pipeline: {} }), stages: 5 }).stages).toBe(5);
  });
});

it('docs/pretrained/sizes.md has the computed sizes (update them with -u)', async () => {
  const gib = (bytes: number): string => (bytes / GIB).toFixed(1);
  const rows: string[] = [];
  for (const name of ['1b', '3b', '8b', '70b'] as const) {
    const options = { ...(await headersOf(name)), validator: validatorOf(16, 64) };
    for (const quantize of [undefined, 'int8', 'int4']) {
      const served = estimateOf({ ...options, spec: specOf({ quantize }) });
      const lora = { rank: 8, ...(quantize && { quantizedBase: true }) };
      const trained = estimateOf({ ...options, spec: specOf({ quantize, lora }) });
      const sizes = [options.layout.bytes, served.diskBytes, served.memoryBytes, trained.memoryBytes].map(gib);
      rows.push(`| ${[name.toUpperCase(), quantize ?? 'none', ...sizes, served.stages].join(' | ')} |\n`);
    }
  }
  const page = 'docs/pretrained/sizes.md';
  const updated = readFileSync(page, 'utf8').replace(/(?:\| \d+B .*\n)+/, rows.join(''));
  expect(updated).toContain(rows.at(-1));
  await expect(updated).toMatchFileSnapshot(`../../../../${page}`);
});

describe('the estimate for 8 billion weights', async () => {
  const options = { ...(await headersOf('8b')), spec: specOf({}), validator: validatorOf(16, 64) };

  it('has no loaded or converted weights if vLLM answers, unless the validator trains', () => {
    const served = estimateOf({ ...options, vllm: { isTrainedHere: false } });
    expect([served.memoryBytes, served.diskBytes].map((bytes) => Math.round(bytes / GIB))).toEqual([0, 15]);
    const trained = { ...options, spec: specOf({ lora: { rank: 8 } }) };
    expect(estimateOf({ ...trained, vllm: { isTrainedHere: true } }).memoryBytes).toBeCloseTo(
      estimateOf(trained).memoryBytes,
      -1,
    );
  });

  it('counts the copy that replays the tasks of workers', () => {
    const memoryOf = (learning: object): number =>
      estimateOf({ ...options, spec: specOf({ lora: { rank: 8 } }, { learning }) }).memoryBytes;
    expect(memoryOf({ workers: { admit: 'Invited' } }) / memoryOf({})).toBeCloseTo(2, 1);
  });

  it('counts an existing adapter', () => {
    const adapter = { files: [{ path: 'adapter_model.safetensors', bytes: GIB }] } as never;
    const [plain, adapted] = [estimateOf(options), estimateOf({ ...options, adapter })];
    expect(adapted.diskBytes - plain.diskBytes).toBe(GIB);
    expect(adapted.memoryBytes - plain.memoryBytes).toBeGreaterThan(GIB);
  });
});
