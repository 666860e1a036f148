/** Divides a table into the file that `murmur train` gets, and the fresh rows that it never sees. Pure. */
import { seeded, shuffled } from '../../src/lib/base/index.ts';
import type { Cells, PublicTable } from './public-tables.ts';

/**
 * About half of the rows are fresh. They are five times as many as `train` holds out of the other half, so that a metric which
 * misses its interval is rarely a matter of their own chance.
 */
export function divided({ header, rows }: Cells, { group, time, hasNewInputs }: PublicTable, seed: number) {
  const random = seeded(seed);
  if (time !== undefined) {
    // The seed moves the cut, since all runs would otherwise have the same rows.
    const cut = Math.round(rows.length * (0.4 + 0.2 * random()));
    return { given: rows.slice(0, cut), fresh: rows.slice(cut) };
  }
  // Rows of one unit stay together.
  const units = rows.map((row, number) => {
    if (group !== undefined) return row[header.indexOf(group)];
    return hasNewInputs ? JSON.stringify(row.slice(0, -1)) : number;
  });
  const distinct = shuffled([...new Set(units)], random);
  const isGiven = new Set(distinct.slice(0, distinct.length / 2));
  return {
    given: rows.filter((_, number) => isGiven.has(units[number])),
    fresh: rows.filter((_, number) => !isGiven.has(units[number])),
  };
}
