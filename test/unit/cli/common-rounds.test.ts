import { describe, expect, it } from 'vitest';
import { API_VERSION, hasCommonRounds, Model, ModelSpec, settingsOf } from '../../../src/api/index.ts';
import { withRoundsFlags } from '../../../src/cli/common-rounds/choice.ts';
import { memberLines } from '../../../src/cli/common-rounds/lines.ts';
import { commonResultLines, commonRoundsWarnings, misfitWarnings } from '../../../src/cli/common-rounds/result.ts';
import { firstAgreement, successorOf } from '../../../src/cli/network/proposal.ts';
import { nextModel } from '../../../src/cli/network/study/next-model.ts';
import { hasStopped } from '../../../src/cli/train/ending.ts';
import { versionsTable } from '../../../src/cli/versions/listing.ts';
import { agreedSpecOf } from '../../../src/network/joint/index.ts';
import { a, b, first, MODEL, SPEC } from '../network/joint/owners.ts';
import { condition, convergedModel } from './fleet/objects.ts';

const manifestWith = (learning: object, name = 'sepsis') => ({
  apiVersion: API_VERSION,
  kind: 'Model',
  metadata: { name },
  spec: { ...SPEC, learning },
});

describe('the choice of common rounds', () => {
  it('is none for code', () => {
    const manifest = { ...manifestWith({}), spec: { code: { runtime: 'local' } } };
    expect(() => withRoundsFlags(manifest, { commonRounds: false })).toThrow('Code always trains in common rounds.');
  });

  it('gives an agreement them unless the flag or the manifest chooses gossip', () => {
    const isCommon = (learning: object, flags = {}) =>
      hasCommonRounds(ModelSpec.parse(agreedSpecOf(withRoundsFlags(manifestWith(learning), flags).spec).spec));
    expect([isCommon({}), isCommon({}, { commonRounds: false }), isCommon({ merge: 'mean' })]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it('refuses a flag that contradicts the manifest', () => {
    expect(() => withRoundsFlags(manifestWith({ commonRounds: {} }), { commonRounds: false })).toThrow(
      'sets learning.commonRounds',
    );
  });

  it.each([
    [{ strategy: 'gossip' }, { commonRounds: {} }],
    [{}, { strategy: 'gossip' }],
  ])('cannot go from %j to %j in a proposal, but under another name', (before, now) => {
    const newUid = () => crypto.randomUUID();
    const { agreement } = firstAgreement('ward', { cards: [a.card, b.card], models: [manifestWith(before)] }, newUid);
    const propose = (name: string) => successorOf(agreement, 2, { models: [manifestWith(now, name)] }, newUid);
    expect(() => propose('sepsis')).toThrow('cannot be added or removed');
    expect(propose('again').agreement.models).toHaveLength(2);
  });
});

describe('the end of common rounds', () => {
  const best = { cid: 'bafybest', short: 'best', age: 500, updates: 480 };
  const north = { name: 'north', rounds: 20, share: '0.5' };
  const modelWith = (rounds: object, figures: object = {}) =>
    Model.parse({
      ...manifestWith({ commonRounds: {}, earlyStopping: {} }),
      status: {
        version: convergedModel().status?.version,
        bestVersion: best,
        versions: [{ ...best, ...figures }],
        conditions: [condition('Improving', 'False', 'Plateau')],
        commonRounds: { round: 20, members: [north], final: true, ...rounds },
      },
    });

  it('is not reached at a plateau that is not final', () => {
    expect([hasStopped(modelWith({ final: false })), hasStopped(modelWith({}))]).toEqual([false, true]);
  });

  it('names the version and its CID, without a warning if all have counted', () => {
    expect(commonResultLines(modelWith({}))).toEqual(['The common result is version 500, CID bafybest']);
    expect(commonRoundsWarnings(modelWith({}), { own: 'north', all: ['north'] })).toEqual([]);
  });

  it.each([
    [{ shortened: 3 }, 'north was shortened in 3 of 20'],
    [{ refused: 20, rounds: 0 }, 'north were refused in 20 of 20'],
    [{ limited: true }, 'maxShare limits it'],
    [{ rounds: 2 }, 'only 2 of 20'],
  ])('names a member with %j', (more, words) => {
    expect(commonRoundsWarnings(modelWith({ members: [{ ...north, ...more }] }), undefined)).toEqual([
      expect.stringContaining(words),
    ]);
  });

  it('says that a server optimizer has lost its moments', () => {
    expect(commonRoundsWarnings(modelWith({ optimizerBeganAgain: 6 }), undefined)).toEqual([
      expect.stringContaining('new moments in round 6'),
    ]);
  });

  it('gives the loss by which the result was chosen, and names a member that its round lacked', () => {
    const model = modelWith({ best: { round: 3, loss: '0.25', without: ['north'] } });
    expect(commonResultLines(model)[1]).toMatch(/round 3, whose loss is 0.25 in the mean/);
    expect(commonRoundsWarnings(model, undefined)).toEqual([
      expect.stringContaining('round 3, which added no change of north.'),
    ]);
  });

  it('says that a member which the best round lacked has lost its share for harm', () => {
    const model = modelWith({ members: [{ ...north, lowered: 2 }], best: { round: 3, without: ['north'] } });
    expect(commonRoundsWarnings(model, undefined)).toContain(
      'The best weights are those of round 3, which added no change of north. The share of north was lowered for harm in 2 rounds, and at the share 0 a change is left out.',
    );
  });

  it('lists a version with its common loss, and with the round of its weights', () => {
    const { spec, status, ...rest } = modelWith({});
    const versions = [
      { cid: 'bafy', short: 'bafy', age: 40, updates: 25, metrics: { loss: '1.42' }, commonLoss: '1.21' },
    ];
    const model = {
      ...rest,
      spec: { ...spec, code: {} },
      status: { ...status, versions, code: { firstAge: 0, round: 29 } },
    };
    const text = versionsTable(model, { now: 0 }).join('\n');
    expect(text).toMatch(/COMMON LOSS.*\n40 +25 .* 1\.21 /);
    expect(text).not.toContain('1.42');
  });

  it('does not call the figure of a private classifier its loss, which is higher', () => {
    const { spec, status, ...rest } = modelWith({ best: { round: 3, loss: '0.25', without: [] } });
    const learning = { ...spec.learning, privacy: { epsilon: '3' } };
    const versions = [{ cid: 'bafy', short: 'bafy', age: 40, updates: 25, commonLoss: '0.25' }];
    const model = { ...rest, spec: { ...spec, learning }, status: { ...status, versions } } as Model;
    expect(commonResultLines(model)[1]).toContain('whose loss if calibrated is 0.25');
    expect(versionsTable(model, { now: 0 }).join('\n')).toContain('COMMON LOSS IF CALIBRATED');
  });

  it('advises no further rounds to an owner whose share was lowered', () => {
    const members = [{ name: 'harmful', rounds: 2, lowered: 18, share: '0' }];
    expect(commonRoundsWarnings(modelWith({ members }), { own: 'harmful', all: ['harmful'] }).join()).not.toContain(
      'More rounds',
    );
  });

  it('tells a late owner that more rounds are needed, and lists it', () => {
    const all = ['north', 'late'];
    expect(commonRoundsWarnings(modelWith({}), { own: 'late', all }).join()).toMatch(
      /late \(you\) .* none of 20.*More rounds are needed/,
    );
    expect(memberLines(modelWith({}), all).join('\n')).toMatch(/north +20 of 20 +50.0 %\s+late +0 of 20/);
  });

  it.each([
    [{ metrics: { auc: '0.2' } }, 1],
    [{ lead: { metric: 'loss', value: '2', baseline: '1' } }, 1],
    [{ lead: { metric: 'loss', value: '0.3', baseline: '1' }, metrics: { auc: '0.9' } }, 0],
    [{ lead: { metric: 'balancedAccuracy', value: '0.9', baseline: '1' } }, 0],
  ])('judges whether %j is bad on the own rows', (figures, warnings) => {
    expect(misfitWarnings(modelWith({}, figures))).toHaveLength(warnings);
  });

  it.each([
    [{ lead: { metric: 'loss', value: '0.577', baseline: '0.562' }, metrics: { auc: '0.45' } }, 0],
    [{ lead: { metric: 'loss', value: '1.2', baseline: '0.562' } }, 1],
    [{ metrics: { auc: '0.2' } }, 1],
  ])('allows for chance if %j is measured on 28 rows', (figures, warnings) => {
    const model = modelWith({}, figures);
    const status = { ...model.status, heldOut: { testRows: 28, validationRows: 20 } };
    expect(misfitWarnings({ ...model, status } as Model)).toHaveLength(warnings);
  });
});

it.each([
  [{}, undefined, 'set learning.compression.bits: 8'],
  [{ code: { upload: {} } }, undefined, 'add --bits 8'],
  [{}, { own: 'a', all: [] }, '--set learning.compression.bits=8'],
])('a slow exchange of %j, with the owners %j, gets the advice: %s', (spec, owners, advice) => {
  const model = convergedModel();
  const status = { commonRounds: { round: 3, members: [], slowExchange: true } };
  const slow = { ...model, spec: { ...model.spec, ...spec }, status } as Model;
  expect(commonRoundsWarnings(slow, owners)).toEqual([expect.stringContaining(advice)]);
});

it('an experiment gives few bits to a Model that was agreed without them', () => {
  const { spec } = agreedSpecOf({ ...SPEC, learning: { commonRounds: {} } });
  const set = new Map([['learning.compression.bits', '8']]);
  const next = nextModel({ ...first(a, b), models: [{ ...MODEL, spec }] }, { set });
  const both = [spec, agreedSpecOf(next.spec, 'agreement', next.metadata).spec];
  expect(both.map((one) => settingsOf(ModelSpec.parse(one)).bits)).toEqual([32, 8]);
});
