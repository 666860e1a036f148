import { describe, expect, it } from 'vitest';
import { type Model, ModelSpec } from '../../../../src/api/index.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { fleetLineText, fleetText, progress } from '../../../../src/cli/render/fleet.ts';
import { modelsText } from '../../../../src/cli/render/models.ts';
import { missingOf } from '../../../../src/cli/up/not-ready.ts';
import type { FoundModel } from '../../../../src/client/search/search-network.ts';
import { condition, model, now, readyNode, regressionModel } from '../fleet/objects.ts';

const nodes = [readyNode('flock-0', { models: [{ name: 'prices', age: 3000, loss: '0.190' }] })];
const stateOf = (one: Model) => fleetState({ fleets: [], nodes, models: [one], shards: [] }, now);
const plateau = { conditions: [condition('Improving', 'False', 'Plateau')] };

describe('the status of a model', () => {
  it('has the metrics of a regression, the served version and the URL, and no accuracy', () => {
    expect(fleetText(stateOf(regressionModel()), 200)).toEqual([
      'prices   R² 0.832  version 1000   learning',
      '  serving   best version 1000: RMSE 48 200, R² 0.832  (bafy…est, 800 updates)',
      '  training  RMSE 52 300, MAE 36 100, R² 0.801, loss 0.190',
      '  URL       http://prices.default.svc/v1/models/prices:predict',
      'VALIDATOR  READY  PEERS  CHUNKS          UPDATES  LOSS   REPUTATION  NODE',
      'flock-0    yes    3      ▕████████▏ 6/6  3 000    0.190  0.930       murmuration-worker',
    ]);
  });

  it('says whose figures those of code with several sites are', () => {
    const sites = [{ name: 'north' }, { name: 'south' }];
    const one = model({ updates: 9, metrics: { accuracy: '0.7', f1: '0.6', loss: '0.5' }, code: { sites } });
    const spec = ModelSpec.parse({ code: { runtime: 'torch' }, data: { partition: 'own' } });
    expect(fleetText(stateOf({ ...one, spec }), 200)).toContain(
      '  training  accuracy 0.700, F1 0.600 (worst site), loss 0.500 (mean)',
    );
  });

  it('has all metrics of a classifier, and says that the weights in training answer', () => {
    const metrics = { accuracy: '0.801', balancedAccuracy: '0.715', f1: '0.590', auc: '0.845' };
    const one = model(
      { updates: 9, metrics, serving: { policy: 'latest' } },
      { target: { metric: 'f1', value: '0.6' } },
    );
    expect(fleetText(stateOf(one), 200).slice(0, 3)).toEqual([
      expect.stringMatching(/^digits {3}F1 0\.590 of 0\.6 /),
      '  serving   the weights in training',
      '  training  accuracy 0.801, balanced accuracy 0.715, F1 0.590, AUC 0.845',
    ]);
  });

  it.each([
    [{ count: 2, positive: 'ok' }, { f1: '0.990', auc: '0.371' }, 'F1 of "ok" 0.990, AUC 0.371'],
    [{ count: 3 }, { f1: '0.990' }, 'macro F1 0.990'],
    [{ count: 3 }, { f1: '0.990', auc: '0.371' }, 'F1 0.990, AUC 0.371'],
  ])('says what F1 is about with the classes %j and the metrics %j', (classes, metrics, text) => {
    expect(fleetText(stateOf(model({ updates: 9, metrics, classes })), 200)).toContain(`  training  ${text}`);
  });

  it.each([
    ['rmse', '24100', {}, 0.5],
    ['r2', '0.9', {}, 0.924],
    ['r2', '0.9', { servedVersion: undefined }, 0.89],
    ['r2', '0.9', { servedVersion: undefined, metrics: { r2: '-0.3' } }, 0],
  ])('has the progress towards %s %s with %j', (metric, value, status, expected) => {
    const [line] = stateOf(regressionModel(status, { target: { metric, value } })).models;
    expect(line && progress(line)).toBeCloseTo(expected);
  });

  it('says that training has stopped helping, which is not a problem', () => {
    const state = stateOf(regressionModel(plateau, { earlyStopping: { enabled: false } }));
    expect(fleetText(state, 200)[0]).toMatch(/no longer improving$/);
    expect(state.problems).toEqual([]);
    const conditions = [...plateau.conditions, condition('Converged', 'True', 'TargetReached', 62)];
    expect(
      fleetText(stateOf(regressionModel({ conditions }, { target: { metric: 'r2', value: '0.8' } })), 200)[0],
    ).toMatch(/converged after 58 s, no longer improving$/);
  });

  it('says why a target is not reached after early stopping', () => {
    const state = stateOf(regressionModel(plateau, { earlyStopping: {}, target: { metric: 'mae', value: '30000' } }));
    expect(fleetLineText(state)).toContain('prices: MAE 36 100 of 30000, 3 000 updates');
    expect(missingOf(state, { models: ['prices'], fleets: [], nodes: [] })).toEqual([
      'model prices has MAE 36 100 of 30000 (after 3 000 updates, stopped early)',
    ]);
  });

  it('shows the privacy budget, and that it is spent', () => {
    const conditions = [condition('Learning', 'False', 'PrivacyBudgetSpent')];
    const model = regressionModel({
      conditions,
      privacy: { spentEpsilon: '2.998', spentSteps: 100, noiseMultiplier: '1' },
    });
    const privacy = { epsilon: '3', delta: '0.00001', clip: '1', steps: 100, samplingRate: '0.02' };
    const state = stateOf({ ...model, spec: { ...model.spec, learning: { ...model.spec.learning, privacy } } });
    expect(fleetText(state, 200)[0]).toMatch(/privacy budget spent$/);
    expect(fleetText(state, 200)).toContain('  privacy   epsilon 2.998 of 3 at delta 0.00001  (100 of 100 steps)');
    expect(state.problems).toEqual([]);
  });

  it('lists warnings, and a failure to serve as a problem', () => {
    const conditions = [condition('Serving', 'False', 'ApiKeyMissing', 1, 'Create the Secret.')];
    expect(
      fleetText(stateOf(regressionModel({ conditions, warnings: ['Set a learning rate.'] })), 200).slice(-2),
    ).toEqual(['! Model prices: Set a learning rate.', '✖ Model prices: ApiKeyMissing: Create the Secret.']);
    expect(stateOf(regressionModel({ conditions: [condition('Serving', 'False', 'Pending')] })).problems).toEqual([]);
  });
});

it('search results have columns for the metrics of their tasks', () => {
  const found = (task: string, measured: Partial<FoundModel>): FoundModel => ({
    ...{ namespace: 'default', network: 'default', name: 'one', architecture: 'mlp', labels: {}, updates: 9 },
    holders: { validators: 0, everyChunk: 0, names: [] },
    task,
    ...measured,
  });
  const regression = found('regression', { metrics: { rmse: 3.21, mae: 2.4, r2: 0.871 } });
  const cells = (models: readonly FoundModel[]) =>
    modelsText(models, false, 200).map((line) => line.split(/ +/).slice(3, -4));
  expect(cells([regression])).toEqual([
    ['RMSE', 'R²'],
    ['3.21', '0.871'],
  ]);
  expect(cells([found('classification', {})])).toEqual([['ACCURACY'], ['-']]);
});

it.each([
  [{ count: 2, positive: 'fraud' }, '"fraud"'],
  [{ count: 3 }, 'macro'],
])('wide search results say what F1 is about with the classes %j', (classes, text) => {
  const found: FoundModel = {
    ...{ namespace: 'default', network: 'default', name: 'one', task: 'classification', architecture: 'mlp' },
    ...{ labels: {}, updates: 9, holders: { validators: 0, everyChunk: 0, names: [] } },
    metrics: { f1: 0.5 },
    classes,
  };
  const [heads = [], cells = []] = modelsText([found], true, 200).map((line) => line.split(/ +/));
  expect([cells[heads.indexOf('F1')], cells[heads.indexOf('F1-CLASS')]]).toEqual(['0.500', text]);
});

it('search results count the base and the trained version of a pretrained model', () => {
  const found: FoundModel = {
    ...{ namespace: 'default', network: 'default', name: 'one', task: 'generation', architecture: 'gpt2' },
    ...{ labels: {}, updates: 9, holders: { validators: 0, everyChunk: 0, names: [] } },
    version: { cid: 'adapter', short: 'adapter', updates: 9, certifiedBy: 1, bytes: 100, chunks: 2 },
    base: { cid: 'base', short: 'base', bytes: 700, chunks: 40 },
  };
  expect(modelsText([found], true, 200)[1]).toMatch(/ 800 B +42 .* adapter$/);
  expect(modelsText([found], false, 200)[1]).toMatch(/ adapter +800 B /);
});
