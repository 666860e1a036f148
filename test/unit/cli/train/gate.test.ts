import { describe, expect, it } from 'vitest';
import type { Model, ModelEvaluation } from '../../../../src/api/index.ts';
import { exitCodeOf, explain } from '../../../../src/cli/errors.ts';
import { hasOutdatedResume, rollbackToEnd } from '../../../../src/cli/train/after-rollback.ts';
import { type FollowOptions, followTraining, type Trained } from '../../../../src/cli/train/follow.ts';
import { printResult } from '../../../../src/cli/train/print-result.ts';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import { fakeIo } from '../fake-io.ts';
import { condition, readyNode } from '../fleet/objects.ts';
import { BAD, clusterWith, FIXED, GOOD, list, modelAt, PATH, ROLLED_BACK, type Stage } from '../versions/objects.ts';

const evaluationOf = ({ cid, age }: typeof BAD): ModelEvaluation => ({
  version: { cid, age },
  rows: 100,
  isOwn: false,
  metrics: { accuracy: 0.44 },
  baseline: { metrics: { accuracy: 0.5, loss: 1 }, answer: 'no' },
});

/** Follows the stages, one for each look. Only `present` was trained on the data that the validator has. */
async function follow(stages: readonly Stage[], present: typeof BAD, options: Partial<FollowOptions> = {}) {
  const models = stages.map(modelAt);
  let at = -1;
  const { kubeconfig, patches } = await clusterWith(models[0]!, [], {
    [`GET ${PATH}/models`]: () => {
      at = Math.min(at + 1, models.length - 1);
      return list([models[at]!]);
    },
    [`GET ${PATH}/models/rows`]: () => models[at]!,
    [`GET ${PATH}/validatornodes`]: list([readyNode('flock-0')]),
    [`GET ${PATH}/validatorfleets`]: list([]),
    [`GET ${PATH}/modelshards`]: list([]),
    'GET /api/v1/namespaces/default/pods/flock-0:8080/proxy/v1/models/rows/evaluation': ({ searchParams }) =>
      searchParams.get('version') === present.cid ? evaluationOf(present) : 404,
  });
  const io = fakeIo();
  const trained = await withConnection({ kubeconfig }, io, (connection) =>
    followTraining(connection, models[0]!, { timeout: 10_000, ...options }, io),
  );
  return { ...trained, patches: patches() };
}

describe('following a new export', () => {
  const fixed: Stage = { served: FIXED, best: FIXED };

  it('ends when all validators serve the version from the new data, with its figures', async () => {
    const earlierVerdict = Array.from({ length: 8 }, (): Stage => ({ served: GOOD }));
    const { ending, model, evaluation } = await follow([...earlierVerdict, { ...fixed, ready: 1 }, fixed], FIXED);
    expect([ending, evaluation?.version.age, model.status?.serving?.validators?.ready]).toEqual(['served', 4000, 2]);
  });

  it('takes a verdict of the gate only if it lasts', async () => {
    expect((await follow([{ served: GOOD }], BAD)).ending).toBe('heldBack');
    expect((await follow([{ served: GOOD }, {}], BAD)).ending).toBe('served');
  });

  it('says which validators it has waited for', async () => {
    await expect(follow([{ ready: 1 }], BAD)).rejects.toThrow('1 of 2 validators serve version 2400');
  });

  it('ends a rollback once the new data have a version, and promotes nothing', async () => {
    const rollback = { pin: GOOD.cid, avoided: BAD.cid };
    const { ending, patches } = await follow([ROLLED_BACK, { ...ROLLED_BACK, best: FIXED }, fixed], FIXED, {
      rollback,
    });
    expect({ ending, specs: patches.map(({ spec }) => spec) }).toEqual({
      ending: 'served',
      specs: [{ serving: { version: 'best' } }],
    });
  });

  it('leaves a pin that the user has written', async () => {
    expect(await follow([{ served: GOOD, serving: { version: '700' } }], BAD)).toMatchObject({
      ending: 'pinned',
      patches: [],
    });
  });

  it('gives up on validators that cannot read the Model', async () => {
    const conditions = [
      condition('Ready', 'False', 'ValidatorsOutdated', 0, 'serving.gate is unknown to this release.'),
    ];
    const failure = follow([{ status: { conditions, version: undefined } }], BAD, { timeout: 60_000 });
    await expect(failure).rejects.toMatchObject({ fix: expect.stringContaining('Upgrade') });
  });
});

it('ends only a rollback, and only with new data', () => {
  const withNewData = modelAt({ spec: { data: { source: { builtin: 'digits' } } } });
  expect(rollbackToEnd(modelAt(ROLLED_BACK), withNewData)).toEqual({ pin: GOOD.cid, avoided: BAD.cid });
  expect(rollbackToEnd(modelAt(ROLLED_BACK), modelAt(ROLLED_BACK))).toBeUndefined();
  expect(rollbackToEnd(modelAt({ ...ROLLED_BACK, serving: { version: '200' } }), withNewData)).toBeUndefined();
});

it('keeps learning.resumeFrom only while that version is pinned', () => {
  const spec = { learning: { resumeFrom: '700' } };
  expect([{ ...ROLLED_BACK, spec }, { earlier: [GOOD], spec }, {}].map(modelAt).map(hasOutdatedResume)).toEqual([
    false,
    true,
    false,
  ]);
});

describe('the result', () => {
  function print(model: Model, ending: Trained['ending'], flags: { output?: 'json' } = {}) {
    const io = fakeIo();
    const found = { kind: 'table', task: 'classification', data: {}, rows: 600, notes: [], classes: [] } as const;
    const run = {
      settings: { file: 'march.csv', ...flags },
      cluster: { flags: {}, isNew: false },
      earlier: model,
      found,
      isPretrained: false,
    };
    try {
      printResult(run, { model, ending, evaluation: evaluationOf(BAD), seconds: {} }, io);
      return { code: 0, out: io.written.out(), err: '' };
    } catch (error) {
      return { code: exitCodeOf(error), out: io.written.out(), err: explain(error, false) };
    }
  }

  it('is an error with the figures and both ways on if the version is held back, also as JSON', () => {
    const { code, out, err } = print(modelAt({ served: GOOD }), 'heldBack', { output: 'json' });
    expect(code).toBe(1);
    expect(err).toMatch(/is 0\.440.*700 still answers.*murmur train NEW_FILE --name rows.*murmur promote rows 2400/s);
    expect(JSON.parse(out)).toMatchObject({
      version: { age: 2400, updates: 2400 },
      servedVersion: { age: 700 },
      heldBack: { reason: 'HeldBack' },
    });
  });

  it('is an error too if the version waits for a promotion', () => {
    const conditions = [condition('Promoted', 'False', 'PromotionRequired')];
    const { code, err } = print(modelAt({ served: GOOD, status: { conditions } }), 'heldBack');
    expect({ code, err }).toEqual({ code: 1, err: expect.stringMatching(/waits for a promotion.*Fix: To serve it/s) });
  });

  it('names promote if another version is pinned, and rollback after a new export', () => {
    expect(print(modelAt(ROLLED_BACK), 'pinned').out).toMatch(/! Version 2400 does not answer.*murmur promote rows/);
    expect(print(modelAt({ earlier: [GOOD] }), 'served').out).toMatch(/versions rows.*rollback rows/s);
    expect(print(modelAt({}), 'served').out).not.toContain('rollback');
  });
});
