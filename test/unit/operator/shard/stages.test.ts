import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { driverBytes, fewestStages } from '../../../../src/ml/pipeline/index.ts';
import { shardRange } from '../../../../src/network/chunks/index.ts';
import { modelProblems } from '../../../../src/network/joint/index.ts';
import type { Model, ModelShard, ValidatorNode } from '../../../../src/operator/kinds.ts';
import { stagesOf, tooFewLayers } from '../../../../src/operator/model/division.ts';
import { type Demand, type Place, planShards } from '../../../../src/operator/shard/plan.ts';

/** Of SmolLM2-135M. */
const sizes = { layers: 30, layerBytes: 14_155_776, headBytes: 113_246_208 };
const base = {
  sizes,
  bytes: 267 * 2 ** 20,
  chunks: 267,
  layerStarts: Array.from({ length: 30 }, (_, at) => 57 + 7 * at),
};
const given = (pipeline: object, more: object = {}) => ({
  task: 'generation',
  architecture: { pretrained: { hub: 'a/b' } },
  pipeline,
  ...more,
});
const modelOf = (pipeline: object) =>
  ({ spec: ModelSpec.parse(given(pipeline)), status: { pretrained: { base } } }) as Model;

function cutsOf(pipeline: object, memory = '8Gi', shards: readonly object[] = []) {
  const model = modelOf(pipeline);
  const nodes = [
    { spec: { resources: { limits: { memory } }, storage: { size: '8Gi' } } },
  ] as unknown as ValidatorNode[];
  return stagesOf({ model, models: [model], nodes, shards: shards as ModelShard[] })?.map(
    ({ from, to }) => `${from}-${to}`,
  );
}

describe('the layers of a model', () => {
  it('are divided by work, in which the head counts', () => {
    expect(cutsOf({ stages: 3 })).toEqual(['0-13', '13-26', '26-30']);
    expect(cutsOf({ stages: 2, split: true })).toEqual(['1-15', '15-29']);
  });

  it('are divided into as few stages as fit, which are not joined again', () => {
    expect(['8Gi', '768Mi', '640Mi'].map((memory) => cutsOf({}, memory)?.length)).toEqual([1, 2, 3]);
    expect(cutsOf({}, '8Gi', [{ spec: { of: 3, layers: {} } }])).toHaveLength(3);
  });

  it('are the chunks of their shards', () => {
    const ranges = [
      { from: 1, to: 2 },
      { from: 2, to: 3 },
    ].map((layers, index) => shardRange(50, index, 2, [10, 20, 30, 40], layers));
    expect(ranges).toEqual([
      [0, 30],
      [30, 50],
    ]);
  });

  it('must be as many as the stages', () => {
    expect(cutsOf({ stages: 29, split: true })).toEqual([]);
    expect(tooFewLayers(modelOf({ stages: 29, split: true }))[0]?.message).toContain(
      'with at most 28 as pipeline.stages',
    );
  });
});

it('refuses a pipeline with receipts, or with several owners', () => {
  expect(ModelSpec.safeParse(given({}, { serving: { receipts: 'always' } })).error?.message).toContain(
    'serving.receipts cannot be always with pipeline',
  );
  expect(modelProblems(given({})).join()).toContain('pipeline cannot be used in a joint network');
});

describe('stages', () => {
  const placesOf = (memories: readonly number[]): Place[] =>
    memories.map((memory, at) => ({
      ...{ node: `v${at}`, weight: 1, machine: 'one', zone: undefined, labels: undefined, grade: 0 },
      ...{ capacity: 100, reserve: 0, isOpen: true, memory },
    }));
  const demandsOf = (count: number, replicas: number): Demand[] =>
    Array.from({ length: count }, (_, at) => ({
      ...{ name: `s${at}`, key: `s${at}`, group: 'model', replicas, bytes: 1, memory: 10, spread: 'host' },
      ...{ nodeSelector: undefined, live: 0, isPlaced: false, isSteady: false, holders: [] },
    }));

  /** Carries out plans until nothing changes. */
  function settled(start: readonly Demand[], places: readonly Place[]) {
    let demands = start;
    for (let round = 0; round < 20; round++) {
      const plan = planShards(demands, places);
      const next = demands.map((one) => ({
        ...one,
        isPlaced: true,
        holders: plan
          .get(one.name)!
          .wanted.toSorted()
          .map((node) => ({ node, stays: true })),
      }));
      if (JSON.stringify(next) === JSON.stringify(demands)) return { demands, plan };
      demands = next;
    }
    throw new Error('the plan does not converge');
  }
  const holdersOf = (demands: readonly Demand[]) => demands.map(({ holders }) => holders.map(({ node }) => node));

  it('get no validator without memory for them, and each has a holder if that is possible', () => {
    const memories = fc.array(fc.integer({ min: 0, max: 35 }), { minLength: 1, maxLength: 8 });
    fc.assert(
      fc.property(
        memories,
        fc.integer({ min: 1, max: 5 }),
        fc.integer({ min: 1, max: 3 }),
        (limits, count, replicas) => {
          const holders = holdersOf(settled(demandsOf(count, replicas), placesOf(limits)).demands);
          for (const [at, memory] of limits.entries())
            expect(10 * holders.flat().filter((node) => node === `v${at}`).length).toBeLessThanOrEqual(memory);
          const slots = limits.reduce((sum, memory) => sum + Math.floor(memory / 10), 0);
          expect(holders.filter(({ length }) => length > 0)).toHaveLength(Math.min(count, slots));
        },
      ),
    );
  });

  it('are spread over validators that have memory for all, also over new ones', () => {
    const { demands } = settled(demandsOf(3, 1), placesOf([100]));
    expect(
      holdersOf(settled(demands, placesOf([100, 100, 100])).demands)
        .flat()
        .toSorted(),
    ).toEqual(['v0', 'v1', 'v2']);
  });

  it('go to the validators that have downloaded them', () => {
    const near = [['v2'], ['v0'], ['v3'], ['v1']];
    const demands = demandsOf(4, 1).map((one, at) => ({ ...one, near: near[at] }));
    expect(holdersOf(settled(demands, placesOf([100, 100, 100, 100])).demands)).toEqual(near);
  });

  it('give up a replica for one that has lost all holders, and say that memory is short', () => {
    const places = placesOf([10, 10, 10, 10, 10, 10]);
    const before = settled(demandsOf(3, 2), places).demands;
    const { demands, plan } = settled(
      before,
      places.filter(({ node }) => !holdersOf(before)[1]!.includes(node)),
    );
    expect(
      holdersOf(demands)
        .map(({ length }) => length)
        .toSorted(),
    ).toEqual([1, 1, 2]);
    expect([...plan.values()].flatMap(({ shortage }) => shortage?.of ?? [])).toEqual(['memory', 'memory']);
  });
});

it.each([
  { hidden: 4096, inner: 11_008, keys: 4096, layers: 32, memory: '8Gi', stages: 4 },
  { hidden: 8192, inner: 28_672, keys: 1024, layers: 80, memory: '64Gi', stages: 5 },
])(
  'divides a Llama of $layers layers as the documentation calculates',
  ({ hidden, inner, keys, layers, memory, stages }) => {
    const layerBytes = 4 * hidden * (2 * hidden + 2 * keys + 3 * inner);
    const room = parseQuantity(memory) - driverBytes([]);
    expect(fewestStages(modelOf({}).spec, { layers, layerBytes, headBytes: 4 * 32_000 * hidden }, room)).toBe(stages);
  },
);
