/** Finds the files that together are one table, as Spark, Dask, DuckDB, pyarrow and Hugging Face's datasets write them. Pure. */

import { unescape as percentDecoded } from 'node:querystring';
import { DataError } from '../errors.ts';
import { shownPath } from '../files/shown-path.ts';
import { type SafeText, safe } from '../safe-text.ts';

const PARTITION = /^([^=]+)=(.*)$/s;
/** The value of a partition with missing cells. */
const NULL_PARTITION = '__HIVE_DEFAULT_PARTITION__';
const SHARD = /-\d{1,9}-of-(\d{1,9})\b/;
/** Athena begins a name with the id of the query that has written the part. */
const ATHENA_QUERY = /^\d{8}_\d{6}_\d{5}_[a-z0-9]{5}_/;
/** Such files are versions or copies of each other. */
const COPY = /(^|[^a-z])v(ersion)?[-_ ]?\d|\(\d{1,9}\)/i;

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);
const foldersOf = (path: string): readonly string[] => path.split('/').slice(0, -1);

/** The columns and values that the folders of a part stand for, such as `year=2024`. */
export const partitionsOf = (path: string): readonly (readonly [string, string])[] =>
  foldersOf(path).flatMap((folder) => {
    const [, name, value = ''] = PARTITION.exec(folder) ?? [];
    return name === undefined
      ? []
      : [[percentDecoded(name), value === NULL_PARTITION ? '' : percentDecoded(value).trim()] as const];
  });

/** A path without what differs between the parts of a table: numbers, hashes and the values of partitions. */
const patternOf = (path: string): string =>
  [
    ...foldersOf(path).map((folder) => folder.replace(PARTITION, '$1=')),
    nameOf(path)
      .replace(ATHENA_QUERY, '')
      .replaceAll(/[-0-9a-f]{16,}|\d+/g, '#'),
  ].join('/');

/**
 * These files if they are the parts of one table; else none.
 * @param name of the folder or archive, for messages
 * @throws DataError if a part is missing
 */
export function partsAmong(parts: readonly string[], name: SafeText): readonly string[] {
  const [first = ''] = parts;
  if (
    new Set(parts.map(patternOf)).size > 1 ||
    (parts.length > 1 && COPY.test(nameOf(first).replace(ATHENA_QUERY, '')))
  )
    return [];
  const expected = Number(SHARD.exec(nameOf(first))?.[1] ?? 0);
  if (parts.length === 1 || parts.length >= expected) return parts;
  throw new DataError(
    'DataTruncated',
    safe`${name} has ${parts.length} of ${expected} parts such as ${shownPath(first)}. Copy the others, or rename these.`,
  );
}
