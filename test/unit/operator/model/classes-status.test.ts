import { describe, expect, it } from 'vitest';
import type { ClassSummary, ModelStatus } from '../../../../src/api/index.ts';
import { classesStatus } from '../../../../src/operator/model/data-status.ts';

const BEFORE = { classes: { count: 2, positive: 'yes' } } as ModelStatus;
const saying = (classes: ClassSummary | undefined, weight = 1) => ({
  node: 'flock-0',
  weight,
  report: { notes: [], ...(classes && { classes }) },
});

describe('the classes in the status', () => {
  it('are those with the most votes, and cannot move the cursor of a terminal', () => {
    const reports = [saying({ count: 3 }), saying({ count: 3 }), saying({ count: 2, positive: 'o\u001bk' }, 3)];
    expect(classesStatus(reports, BEFORE)).toEqual({ classes: { count: 2, positive: 'o k' } });
  });

  it('stay while validators load their data', () => {
    expect(classesStatus([{ node: 'flock-0', weight: 1, report: {} }], BEFORE)).toEqual(BEFORE);
  });

  it('are removed if only validators of an earlier release have read the data', () => {
    expect(classesStatus([saying(undefined)], BEFORE)).toEqual({});
  });
});
