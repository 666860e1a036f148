/** What `--group` and `--time` change in how a table is read, and in the Model. Pure. */
import { splitWayOf } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { TableSpec } from '../../ml/data/index.ts';

export interface SplitFlags {
  readonly group?: string;
  readonly time?: string;
}

export function withSplit(spec: TableSpec, { group, time }: SplitFlags): TableSpec {
  const splitWay = splitWayOf({ group, time });
  if (splitWay === undefined) return spec;
  const ignore = ignoredWithGroup(spec, group);
  return { ...spec, splitWay, ...(ignore && { ignore }) };
}

/**
 * The columns to leave out. That of the groups is no feature, unless the user keeps it: new groups have other names, and a schema would
 * have to list those of patients.
 */
export function ignoredWithGroup(
  { label, text, ignore, keep = [] }: Pick<TableSpec, 'label' | 'text' | 'ignore' | 'keep'>,
  group: string | undefined,
): TableSpec['ignore'] {
  // Beside texts, no column is a feature.
  if (group === undefined || text !== undefined) return ignore;
  // The reader refuses a group that is the label.
  const isSettled = [label, ...(ignore ?? []), ...keep].some((name) => name?.toLowerCase() === group.toLowerCase());
  return isSettled ? ignore : [...(ignore ?? []), group];
}

/** For data that have neither groups nor times. */
export const onlyForTables = ({ group }: SplitFlags): Error =>
  usageError(`--${group === undefined ? 'time' : 'group'} is for labelled tables.`, 'Leave it out.');

/** Replaces the two fields in a message with their flags. */
export const withSplitFlags = (note: string): string => note.replaceAll(/\bdata\.split\.(group|time)\b/g, '--$1');
