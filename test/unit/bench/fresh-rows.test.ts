import { describe, expect, it } from 'vitest';
import { divided } from '../../../bench/quality/fresh-rows.ts';

const TABLE = { path: 'visits.csv', label: 'y', task: 'regression' } as const;
const CELLS = {
  header: ['day', 'patient', 'y'],
  rows: Array.from({ length: 100 }, (_, row) => [String(row), `p${row % 10}`, '1']),
};
const columnOf = (rows: readonly (readonly string[])[], at: number) => rows.map((row) => row[at]);

describe('the fresh rows of the quality benchmark', () => {
  it('are the half that train does not get, and depend on the seed', () => {
    const { given, fresh } = divided(CELLS, TABLE, 1);
    expect(fresh).toHaveLength(50);
    expect(columnOf([...given, ...fresh], 0).sort()).toEqual(columnOf(CELLS.rows, 0).sort());
    expect(divided(CELLS, TABLE, 2).fresh).not.toEqual(fresh);
  });

  it('are those of other groups', () => {
    const { given, fresh } = divided(CELLS, { ...TABLE, group: 'patient' }, 1);
    const patients = new Set(columnOf(fresh, 1));
    expect(patients.size).toBe(5);
    expect(columnOf(given, 1).filter((patient) => patients.has(patient))).toEqual([]);
  });

  it('are the later ones', () => {
    const { given, fresh } = divided(CELLS, { ...TABLE, time: 'day' }, 1);
    expect([...given, ...fresh]).toEqual(CELLS.rows);
    expect(fresh.length).toBeGreaterThanOrEqual(40);
  });
});
