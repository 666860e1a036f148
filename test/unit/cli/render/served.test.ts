import { describe, expect, it } from 'vitest';
import { checkModels } from '../../../../src/cli/doctor/check-models.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { fleetLineText, fleetText } from '../../../../src/cli/render/fleet.ts';
import { modelsText } from '../../../../src/cli/render/models.ts';
import type { Listed } from '../../../../src/client/cluster/list.ts';
import type { FoundModel } from '../../../../src/client/search/search-network.ts';
import { badExportStatus, condition, lostStatus, model, now } from '../fleet/objects.ts';

const listedWith = (status: object): Listed => ({ fleets: [], nodes: [], models: [model(status)], shards: [] });
const stateOf = (status: object) => fleetState(listedWith(status), now);
const linesOf = (status: object) => fleetText(stateOf(status), 200).filter((line) => !line.startsWith('VALIDATOR'));
const findingsOf = (status: object) => checkModels({ serverNow: 0, where: '', listed: { value: listedWith(status) } });

describe('a held-back version', () => {
  const status = badExportStatus('heldBack');

  it('is a problem, and its figures come after those of the served version', () => {
    expect(linesOf(status)).toEqual([
      'digits   accuracy 0.860 of 0.95  ▕██████████████████  ▏  version 1000 certified by 3   learning',
      '  serving   earlier version 1000: accuracy 0.860, loss 0.326  (bafy…ood, 800 updates)',
      '  held back version 3000: accuracy 0.440, loss 0.701  (bafy…bad, 2 900 updates)',
      '  training  accuracy 0.430, loss 0.713',
      expect.stringMatching(/^✖ Model digits: HeldBack: .* needs 0\.680\. .*murmur promote digits$/),
    ]);
    expect(fleetLineText(stateOf(status))).toContain(
      'digits: version 1000 has accuracy 0.860 of 0.95, in training accuracy 0.430 after 3 200 updates;',
    );
  });

  it('is in the JSON, where accuracy stays that of the weights in training', () => {
    expect(stateOf(status).models[0]).toMatchObject({
      ready: true,
      accuracy: 0.43,
      metrics: { accuracy: 0.43 },
      servedVersion: { age: 1000, updates: 800, metrics: { accuracy: 0.86 } },
      heldBack: { age: 3000, comparison: { metric: 'balancedAccuracy', value: 0.44, needed: 0.68 } },
      versions: [{ age: 3000, voters: 4 }, { roles: ['served'] }, { metrics: {} }],
      serving: { validators: { ready: 4, total: 4 } },
    });
  });

  it('is only a warning of doctor, since the Model answers', () => {
    expect(findingsOf(status)).toMatchObject([{ level: 'warning', message: expect.stringContaining('needs 0.680') }]);
  });

  it('is no problem while it is being measured', () => {
    const measuring = { ...status, conditions: [condition('Promoted', 'Unknown', 'InProgress')] };
    expect([stateOf(measuring).problems, findingsOf(measuring)]).toEqual([[], []]);
  });
});

describe('a pinned version', () => {
  const status = badExportStatus('pinned');

  it('is shown with the version that it replaces, and is no problem', () => {
    expect(linesOf(status)).toEqual([
      expect.stringMatching(/^digits {3}accuracy 0\.860 of 0\.95 .* pinned to version 1000 /),
      '  serving   pinned version 1000: accuracy 0.860, loss 0.326  (bafy…ood, 800 updates)',
      '  pinned    instead of best version 3000: accuracy 0.440, loss 0.701  (bafy…bad, 2 900 updates)',
      '  training  accuracy 0.430, loss 0.713',
    ]);
  });

  it('says on how many validators it is loaded, until it is on all', () => {
    const loading = { ...status, serving: { policy: 'pinned', validators: { ready: 1, total: 4 } } };
    expect(linesOf(loading)).toContain('  loaded    on 1 of 4 validators');
  });

  it('that is not found is not replaced by the weights in training', () => {
    expect(linesOf({ ...status, servedVersion: undefined })[1]).toBe('  serving   no version');
  });
});

it('a lost version is not shown as served, and is an error of doctor', () => {
  expect(linesOf(lostStatus())).toEqual([
    expect.stringMatching(/^digits {3}accuracy 0\.610 of 0\.95 in training .* version 1000 is lost /),
    '  serving   no version',
    '  lost      version 1000 (bafy…ood)',
    expect.stringContaining('✖ Model digits: VersionLost'),
  ]);
  expect(stateOf(lostStatus()).models[0]).not.toHaveProperty('servedVersion');
  expect(findingsOf(lostStatus())).toMatchObject([{ level: 'error' }]);
});

it('the figures of the weights in training say so while the served version is not measured', () => {
  const [first] = linesOf({ ...badExportStatus('heldBack'), versions: undefined });
  expect(first).toMatch(/^digits {3}accuracy 0\.430 of 0\.95 in training .* version 1000 /);
});

it('search results have the metrics of the served version first, and say whose they are', () => {
  const training: FoundModel = {
    ...{ namespace: 'default', network: 'default', name: 'one', architecture: 'mlp', labels: {}, updates: 9 },
    ...{ task: 'classification', accuracy: 0.43, holders: { validators: 0, everyChunk: 0, names: [] } },
  };
  const served = { ...training, servedVersion: { cid: 'a', short: 'a', age: 1000, metrics: { accuracy: 0.86 } } };
  expect(modelsText([served, training], false, 200).map((line) => line.split(/ {2,}/).slice(3, -4))).toEqual([
    ['WEIGHTS', 'ACCURACY', 'IN-TRAINING'],
    ['version 1000', '0.860', 'accuracy 0.430'],
    ['in training', '0.430', '-'],
  ]);
});
