import { expect, it } from 'vitest';
import { charterHistoryOf } from '../../../../src/operator/objects/version-history.ts';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { four, GOOD, judged, keeping, modelWith } from './reporting-fleet.ts';

it('with own probes, the best version is in the charter, and stays in the status while new validators have not heard of it', () => {
  const before = judged(modelWith({ data: LOAN_DATA }), four(keeping([GOOD])));
  expect(charterHistoryOf(before)?.approved?.version).toBe(GOOD.cid);
  const { best: _best, ...undecided } = keeping([GOOD]);
  expect(judged(before, four({ ...undecided, isResuming: true })).status.bestVersion?.cid).toBe(GOOD.cid);
  expect(judged(before, four(undecided)).status.bestVersion).toBeUndefined();
});
