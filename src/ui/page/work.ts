/** Audited work in words. */
import type { WorkStatus } from '../page-state.ts';
import { count, plural } from './format.ts';

/** `5,000 steps claimed, 60 audited, 10 failed, 3,300 credited`, or why the work is not audited. */
export function workText({ claimed, audited, failed, credited, unaudited }: Omit<WorkStatus, 'model'>): string {
  if (unaudited !== undefined) return `unaudited: ${unaudited.message}`;
  const failures = failed === 0 ? '' : `${count(failed)} failed, `;
  return `${plural(claimed, 'step')} claimed, ${count(audited)} audited, ${failures}${count(credited)} credited`;
}

/** The sums of several validators; undefined if no model has audits. */
export function totalWorkText(all: readonly WorkStatus[]): string | undefined {
  if (all.length === 0) return undefined;
  if (all.every(({ unaudited }) => unaudited !== undefined)) return 'unaudited';
  const sum = (field: 'claimed' | 'audited' | 'failed' | 'credited'): number =>
    all.reduce((total, work) => total + work[field], 0);
  return workText({
    claimed: sum('claimed'),
    audited: sum('audited'),
    failed: sum('failed'),
    credited: sum('credited'),
  });
}
