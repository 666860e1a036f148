/** Finds the patients or times of a table for a new Model, as its validators would, and says what follows from them. */
import {
  applied,
  type DataFile,
  findColumns,
  ORDER_NOTE,
  type ReadContext,
  type TableSpec,
} from '../../ml/data/index.ts';

export interface Found {
  /** It names the way and the columns, so that a Model need not find them again. */
  readonly spec: TableSpec;
  readonly isWayFound: boolean;
  /** Adds its notes to those of the table. */
  readonly notes: (others: readonly string[]) => readonly string[];
}

export async function foundIn(file: DataFile, name: string, given: TableSpec, context: ReadContext): Promise<Found> {
  const findings = await findColumns(file, name, given, context);
  const { spec: found } = applied(given, findings, { isApplied: true, ways: ['group', 'time'] });
  const { isWayFound = false, alsoIgnored = [], groupColumn: _, ...spec } = found;
  const { group, time, drift, ignored = [] } = findings;
  // A Model leaves out the column of its groups, but this one has amounts.
  const keep = isWayFound && group !== undefined && !ignored.includes(group) && [...(spec.keep ?? []), group];
  const notes = [
    isWayFound &&
      group !== undefined &&
      `Column ${group} tells patients or the like apart, so the metrics are for new ones, as with data.split.group ${group}.`,
    alsoIgnored.length > 0 &&
      `Left out, since they name patients or the like: ${alsoIgnored.join(', ')}. If new rows have the same values, add them to data.keep.`,
    isWayFound &&
      time !== undefined &&
      `Rows that are close in ${time} have similar labels, so the metrics are for the newest rows, as with data.split.time ${time}.`,
    given.splitWay === undefined &&
      drift !== undefined &&
      `Rows that are close in ${drift} have somewhat similar labels, and held-out rows will lie between training rows. ` +
        `To measure the model on the newest rows, set data.split.time to ${drift}.`,
  ].filter((note) => note !== false);
  return {
    spec: { ...spec, ...(keep && { keep }) },
    isWayFound,
    notes: (others) => [...notes, ...others.filter((note) => drift === undefined || note !== ORDER_NOTE)],
  };
}
