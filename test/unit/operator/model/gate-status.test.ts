import { Registry } from 'prom-client';
import { describe, expect, it } from 'vitest';
import { Model } from '../../../../src/api/index.ts';
import { planPromotion } from '../../../../src/cli/versions/plans.ts';
import type { HeldBackReport, ModelReport } from '../../../../src/network/overlay/index.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { modelEvents } from '../../../../src/operator/model/events.ts';
import type { ModelWorld } from '../../../../src/operator/model/status.ts';
import { effectiveSpec } from '../../../../src/operator/objects/effective-spec.ts';
import { charterHistoryOf } from '../../../../src/operator/objects/version-history.ts';
import { NOW } from '../cluster.ts';
import {
  BAD,
  edited,
  four,
  GOOD,
  judged,
  keeping,
  LEAD,
  listOf,
  messageOf,
  modelWith,
  stateOf,
} from './reporting-fleet.ts';

const COMPARISON = { served: LEAD, value: 0.48, baseline: 0.5, needed: 0.68 };
const PASSING = { ...keeping([GOOD]), approves: GOOD.age };

function holding(state: HeldBackReport['state'], generation = 1): Partial<ModelReport> {
  const isCompared = state !== 'measuring' && state !== 'incomparable';
  const approved = { cid: GOOD.cid, age: GOOD.age };
  const heldBack = { cid: BAD.cid, age: BAD.age, state, approved, ...(isCompared && { comparison: COMPARISON }) };
  return { ...keeping([BAD, GOOD], GOOD.cid), approves: GOOD.age, heldBack, generation };
}

const open = judged(modelWith({ serving: { gate: {} } }), four(PASSING));
const held = judged(open, four(holding('worse')));

describe('a version that is worse', () => {
  it('is held back with its figures, while the Model stays ready', () => {
    expect([stateOf(held, 'Promoted'), held.status.ready]).toEqual(['False HeldBack', 'yes']);
    expect(messageOf(held, 'Promoted')).toBe(
      'Version 1500 is held back: its balanced accuracy is 0.48, where the trivial baseline has 0.5. It needs 0.68, since version 700 ' +
        'has 0.86 against 0.5. Version 700 still answers. Check the new data, or serve it anyway: murmur promote loans -n garden',
    );
    expect(Model.parse(held).status?.heldBack).toMatchObject({
      age: 1500,
      comparison: { value: '0.48', needed: '0.68' },
    });
    expect(listOf(held)).toEqual(['1500 heldBack best newest', '700 served']);
    expect(held.status.servedMetrics?.accuracy).toBe('0.87');
  });

  it('has a warning, and its figures in Prometheus', async () => {
    expect(modelEvents(open.status, held.status).filter(({ type }) => type === 'Warning')).toMatchObject([
      { reason: 'HeldBack', note: messageOf(held, 'Promoted') },
    ]);
    const metrics = operatorMetrics(new Registry());
    metrics.observeModel({ model: held, learners: [], now: NOW } as unknown as ModelWorld, held.status);
    const text = await metrics.registry.metrics();
    expect(text).toMatch(/^murmuration_model_held_back_bool{.*} 1$/m);
    expect(text).toMatch(/^murmuration_held_back_version_test_metric{.*figure="needed"} 0.68$/m);
  });

  it('is in the history of the charter', () => {
    expect(charterHistoryOf(held)).toEqual({
      approved: { version: GOOD.cid, age: 700, lead: LEAD },
      isHeld: true,
      earlier: [],
    });
  });

  it.each([
    ['one validator lets it pass', four(holding('worse'), { ...keeping([BAD, GOOD]), approves: BAD.age })],
    ['the validators are silent', four(undefined)],
    ['the validators are stopped', four(undefined).map((one) => ({ ...one, stopped: true }))],
  ])('stays held back when %s', (_, learners) => {
    const later = judged(held, learners);
    expect([later.status.heldBack, messageOf(later, 'Promoted')]).toEqual([
      held.status.heldBack,
      messageOf(held, 'Promoted'),
    ]);
  });

  it('is not judged by the reports from before its promotion', () => {
    const promoted = judged(edited(held, { serving: { gate: { promoted: 1500 } } }), four(holding('worse')));
    expect([stateOf(promoted, 'Promoted'), promoted.status.heldBack?.age]).toEqual(['Unknown InProgress', 1500]);
    const served = judged(promoted, four({ ...keeping([BAD, GOOD]), approves: BAD.age, generation: 2 }));
    expect([messageOf(served, 'Promoted'), served.status.heldBack]).toEqual(['No version is held back.', undefined]);
  });

  it.each([
    [700, 'has no effect'],
    [15_000, 'no version has this number yet'],
  ])('is not promoted by the number %d, and the message says so', (promoted, words) => {
    const model = judged(edited(held, { serving: { gate: { promoted } } }), four(holding('worse', 2)));
    expect([stateOf(model, 'Promoted'), messageOf(model, 'Promoted')]).toEqual([
      'False HeldBack',
      expect.stringContaining(words),
    ]);
  });

  it.each([
    ['a pin', { gate: {}, version: '700' }, 'True Reconciled'],
    ['no gate', { gate: { enabled: false } }, 'undefined undefined'],
  ])('is not held back with %s', (_, serving, state) => {
    const model = judged(edited(held, { serving }), four(holding('worse')));
    expect([stateOf(model, 'Promoted'), model.status.heldBack]).toEqual([state, undefined]);
  });

  it('is forgotten with the volumes', () => {
    const lost = judged(held, []);
    expect([lost.status.heldBack, charterHistoryOf(lost)]).toEqual([undefined, undefined]);
  });
});

describe('before the gate has anything to judge, condition Promoted', () => {
  const changed = edited(open, { learning: { batchSize: 8 }, serving: { gate: {} } });
  const reading = judged(changed, four({ ...PASSING, generation: 2, awaits: 'data' }));

  it('is unknown from a change until the new data have a version', () => {
    const training = judged(reading, four({ ...PASSING, generation: 2, awaits: 'version' }));
    expect([reading, training].map((model) => [stateOf(model, 'Promoted'), messageOf(model, 'Promoted')])).toEqual([
      ['Unknown InProgress', 'Trainers are reading the data.'],
      ['Unknown InProgress', 'No version of the new data is certified yet.'],
    ]);
  });

  it('is true again if the data are the same, since no better version may ever come', () => {
    expect(stateOf(judged(reading, four({ ...PASSING, generation: 2 })), 'Promoted')).toBe('True Reconciled');
  });

  it('stays true while the trainers restart', () => {
    expect(stateOf(judged(open, four({ ...PASSING, awaits: 'data' })), 'Promoted')).toBe('True Reconciled');
  });
});

it.each([
  ['measuring', {}, 'Unknown InProgress', 'Trainers are measuring version 1500'],
  ['passed', {}, 'Unknown InProgress', 'is about to answer'],
  ['incomparable', {}, 'False PromotionRequired', 'cannot be compared with version 700'],
  ['manual', { promotion: 'Manual' }, 'False PromotionRequired', 'is Manual: its balanced accuracy is 0.48'],
] as const)('condition Promoted explains the state %s', (state, gate, expected, words) => {
  const model = judged(edited(open, { serving: { gate } }), four(holding(state, 2)));
  expect([stateOf(model, 'Promoted'), messageOf(model, 'Promoted')]).toEqual([
    expected,
    expect.stringContaining(words),
  ]);
});

it('condition Promoted names reversed labels', () => {
  const report = holding('incomparable');
  const heldBack = { ...report.heldBack!, state: 'worse', reversed: { ...LEAD, value: 0.14 } } as const;
  expect(messageOf(judged(open, four({ ...report, heldBack })), 'Promoted')).toContain(
    'held back: the labels seem to be reversed. On the new test rows, version 700 has a balanced accuracy of 0.14, where guessing has 0.5.',
  );
});

it('a version is held back while the trainers are evenly divided', () => {
  const model = judged(open, [...four(holding('worse')).slice(0, 2), ...four(holding('passed')).slice(2)]);
  expect(messageOf(model, 'Promoted')).toContain('have no majority');
});

it('one validator cannot say that a version is held back', () => {
  const model = judged(open, four(PASSING, holding('worse')));
  expect([stateOf(model, 'Promoted'), model.status.heldBack]).toEqual(['True Reconciled', undefined]);
});

it('lets the charter vouch for a pinned version without a gate, if that is known to be certified', () => {
  const pinning = (voters: number | undefined) =>
    charterHistoryOf({
      ...modelWith({ serving: { version: '100', gate: { enabled: false } } }),
      status: { versions: [{ cid: 'old', age: 100, voters }] },
    } as never);
  expect([pinning(3)?.approved, pinning(undefined)]).toEqual([{ version: 'old', age: 100 }, undefined]);
});

describe('the number in serving.gate.promoted', () => {
  const promoting = { serving: { gate: { promoted: BAD.age } } };
  const toValidators = (model: Model) => effectiveSpec(model).serving?.gate;
  const retrained = (model: Model) => {
    const { generation = 1 } = model.metadata;
    return judged(judged(model, four({ ...PASSING, generation })), four(holding('worse', generation)));
  };
  const promoted = judged(edited(held, promoting), four({ ...keeping([BAD, GOOD]), approves: BAD.age, generation: 2 }));
  const anew = retrained(modelWith(promoting));

  it('reaches validators if its version was there when it was set', () => {
    expect([edited(held, promoting), promoted].map(toValidators)).toEqual(Array(2).fill({ promoted: BAD.age }));
  });

  it.each([
    ['in a Model that is made anew', () => anew],
    ['that did not exist when it was set', () => retrained(edited(open, promoting))],
    ['after a loss', () => retrained(judged(promoted, four({ inventory: [], generation: 2 })))],
  ])('does not promote a version with that number %s', (_, make) => {
    const model = make();
    expect([model.status.heldBack?.age, toValidators(model)]).toEqual([BAD.age, {}]);
    expect(messageOf(model, 'Promoted')).toContain('It lets no version pass, so remove it.');
  });

  it('counts again after it was removed', () => {
    const removed = judged(edited(anew, { serving: { gate: {} } }), four(holding('worse', 2)));
    expect(messageOf(removed, 'Promoted')).not.toContain('serving.gate.promoted');
    expect(toValidators(edited(removed, promoting))).toEqual({ promoted: BAD.age });
  });

  it('counts again after murmur promote, but not with the CID of another version', () => {
    const { patch } = planPromotion(anew, { where: '', now: NOW });
    const marked = (annotations: object) => ({ ...anew, metadata: { ...anew.metadata, annotations } }) as typeof anew;
    const model = judged(marked(patch!.metadata!.annotations), four(holding('worse')));
    expect([model.status.stalePromotion, toValidators(model)]).toEqual([undefined, { promoted: BAD.age }]);
    expect(toValidators(marked({ 'murmuration.dev/promoted-version': GOOD.cid }))).toEqual({});
  });
});
