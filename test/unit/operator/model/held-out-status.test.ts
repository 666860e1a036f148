import { expect, test } from 'vitest';
import { type HeldOutReport, heldOutWarnings } from '../../../../src/api/index.ts';
import { heldOutCondition, heldOutStatus } from '../../../../src/operator/model/held-out-status.ts';
import { updateConditions } from '../../../../src/operator/reconcile/conditions.ts';

const reportsWith = (last: Partial<HeldOutReport>) =>
  [{}, {}, last].map((changes, at) => ({
    ...{ node: `flock-${at}`, weight: 1, trainedAt: 0 },
    report: {
      uid: 'uid',
      age: 1,
      loss: null,
      accuracy: null,
      divergence: null,
      heldOut: { testRows: 160, validationRows: 64, ...changes },
    },
  }));

test.each<[Partial<HeldOutReport>, string, string, RegExp]>([
  [{}, 'True', 'NeverTrainedOn', /^$/],
  [{ isShort: true, testRows: 70 }, 'True', 'SplitKept', /Only 70 test rows/],
  [{ keptSeed: 0 }, 'True', 'SplitKept', /seed stays 0/],
  [{ leak: 'SplitChanged' }, 'False', 'SplitChanged', /may be too good/],
  [{ leak: 'StartModel' }, 'Unknown', 'StartModel', /architecture.from/],
])('if one validator reports %o, HeldOut is %s with reason %s', (last, status, reason, warning) => {
  const conditions = updateConditions([], [heldOutCondition({ learners: [] }, reportsWith(last))!], 1, 0);
  expect(conditions).toMatchObject([{ status, reason }]);
  expect(heldOutWarnings({ status: { conditions } }).join()).toMatch(warning);
});

test('the status has the fewest held-out rows, and keeps them while nobody reports', () => {
  const status = heldOutStatus(reportsWith({ testRows: 70 }), undefined);
  expect(status).toEqual({ heldOut: { testRows: 70, validationRows: 64 } });
  expect(heldOutStatus([], status)).toEqual(status);
});
