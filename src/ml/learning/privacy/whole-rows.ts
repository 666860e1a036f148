import { allRows, type Dataset, Sample, type Scaling } from '../../data/index.ts';

/** The rows of the file that a table was made of, which are the unit of privacy. `at` returns all their pieces. */
export function wholeRows(table: Dataset, scaling: Scaling): Pick<Sample, 'size' | 'at'> {
  const { pieceOf } = table;
  const all = allRows(table);
  const pieces = new Sample(table, all, scaling);
  if (pieceOf === undefined) return pieces;
  const starts = all.filter((piece) => pieceOf[piece] !== pieceOf[piece - 1]);
  return {
    size: starts.length,
    at: (rows) =>
      pieces.at(Int32Array.from([...rows].flatMap((row) => [...all.subarray(starts[row], starts[row + 1])]))),
  };
}
