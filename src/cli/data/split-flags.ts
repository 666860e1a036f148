/** What `--group` and `--time` of `murmur data` change in how a table is read, and in the Model. Pure. */
import { splitWayOf } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import type { TableSpec } from '../../ml/data/index.ts';

export interface SplitFlags {
  readonly group?: string;
  readonly time?: string;
}

/** The column of the groups is no feature. New groups have other names, and a schema would have to list those of patients. */
export function withSplit(spec: TableSpec, { group, time }: SplitFlags): TableSpec {
  const splitWay = splitWayOf({ group, time });
  if (splitWay === undefined) return spec;
  // The reader refuses a group that is the label. Beside texts, no column is a feature.
  const others = [spec.label, ...(spec.ignore ?? [])].map((name) => name?.toLowerCase());
  if (group === undefined || spec.text !== undefined || others.includes(group.toLowerCase()))
    return { ...spec, splitWay };
  return { ...spec, splitWay, ignore: [...(spec.ignore ?? []), group] };
}

/** For data that have neither groups nor times. */
export const onlyForTables = ({ group }: SplitFlags): Error =>
  usageError(`--${group === undefined ? 'time' : 'group'} is for labelled tables.`, 'Leave it out.');

/** Replaces the two fields in a message with their flags. */
export const withSplitFlags = (note: string): string => note.replaceAll(/\bdata\.split\.(group|time)\b/g, '--$1');
