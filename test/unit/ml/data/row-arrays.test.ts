import fc from 'fast-check';
import { expect, it } from 'vitest';
import { rowsWhere, sortedRows } from '../../../../src/ml/data/row-arrays.ts';

it('filters and sorts rows as the methods of arrays do', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom(-1.5, -0, 0, 1, 7), { maxLength: 40 }), (list) => {
      const values = Float32Array.from(list);
      const all = Int32Array.from(values.keys()).reverse();
      const isKept = (row: number, at: number) => row % 3 > 0 && at !== 1;
      const rows = rowsWhere(all, isKept);
      expect(rows).toEqual(all.filter(isKept));
      expect(sortedRows(rows, values)).toEqual(rows.toSorted((a, b) => values[a]! - values[b]!));
    }),
  );
});
