/** Reads JSON Lines, or a JSON array of records, as a table. */
import { isRecord } from '../../../lib/base/index.ts';
import type { ReadContext } from '../dataset.ts';
import { DataError } from '../errors.ts';
import type { ByteSource } from '../files/byte-source.ts';
import { concat, fromData, type SafeText, safe } from '../safe-text.ts';
import {
  checkWidth,
  type IsIgnored,
  itemNames,
  listAdvice,
  nestedColumn,
  shownName,
  type TypedRow,
  type TypedTable,
  unevenList,
  type Value,
} from '../typed/typed-table.ts';
import { type JsonText, jsonTexts, keysInOrder, parseRecord, RECORDS_ADVICE } from './json-values.ts';

/** A key of the records. Keys form a list, so that one that the first rows lack can be put in its place. */
interface Key {
  readonly name: string;
  readonly isIgnored: boolean;
  /** The length of its lists, or `single` for other values. Absent as long as all values are null. */
  length?: number | 'single';
  next: Key | undefined;
}

const MAX_NAME_CHARACTERS = 8 * 1024 * 1024;

const isValue = (value: unknown): value is Value => value === null || typeof value !== 'object';

/**
 * Records are objects, whose keys are the columns, or lists of values. A key that a record lacks is a missing value.
 * @throws DataError
 */
export async function openJson(
  source: ByteSource,
  isIgnored: IsIgnored,
  context: ReadContext,
  keepsDigits = false,
): Promise<TypedTable> {
  const { name: file } = source;
  const keys = await keysOf(source, isIgnored, context);
  function* rowsIn(texts: readonly JsonText[]): Generator<TypedRow> {
    for (const text of texts) {
      const record = parseRecord(text, file, keepsDigits);
      const values = keys === undefined ? record : isRecord(record) && valuesOf(record, keys);
      if (!Array.isArray(values) || !values.every(isValue)) throw otherRecord(text.row, file);
      checkWidth(values.length, file, context);
      yield { row: text.row, values };
    }
  }
  const found = { isDamaged: false };
  return {
    names: keys?.flatMap(({ name, length }) => (typeof length === 'number' ? itemNames(name, length) : name)),
    notes: [],
    isValidText: () => !found.isDamaged,
    async *rows() {
      for await (const texts of jsonTexts(source, context, found)) yield rowsIn(texts);
    },
  };
}

function valuesOf(record: Readonly<Record<string, unknown>>, keys: readonly Key[]): unknown[] {
  const values: unknown[] = [];
  for (const { name, length, isIgnored } of keys) {
    const value = isIgnored || !Object.hasOwn(record, name) ? null : record[name];
    if (typeof length !== 'number') values.push(value);
    else for (let i = 0; i < length; i++) values.push(Array.isArray(value) ? value[i] : null);
  }
  return values;
}

/** Reads all records to find their keys; undefined if the records are lists. */
async function keysOf(source: ByteSource, isIgnored: IsIgnored, context: ReadContext): Promise<Key[] | undefined> {
  const { name: file } = source;
  const known = new Map<string, Key>();
  const start: Pick<Key, 'next'> = { next: undefined };
  let [rows, items, characters] = [0, 0, 0];
  for await (const texts of jsonTexts(source, context)) {
    for (const text of texts) {
      const record = parseRecord(text, file);
      if (rows++ === 0 && Array.isArray(record)) return undefined;
      if (!isRecord(record)) throw otherRecord(text.row, file);
      const hasNewKeys = Object.keys(record).some((name) => !known.has(name));
      let previous = start;
      for (const name of hasNewKeys ? keysInOrder(record, text.text) : Object.keys(record)) {
        let key = known.get(name);
        if (key === undefined) {
          key = { name, isIgnored: isIgnored(name), next: previous.next };
          previous.next = key;
          known.set(name, key);
          characters += name.length;
        }
        if (!key.isIgnored) items += measure(key, record[name], text.row, file);
        checkWidth(characters > MAX_NAME_CHARACTERS ? Number.POSITIVE_INFINITY : known.size + items, file, context);
        previous = key;
      }
    }
  }
  const keys: Key[] = [];
  for (let key = start.next; key !== undefined; key = key.next) keys.push(key);
  return keys;
}

/** Checks a value against the earlier ones of its key. @returns the length of its list, if it is the first */
function measure(key: Key, value: unknown, row: number, file: SafeText): number {
  if (value === null) return 0;
  if (!isValue(value) && !(Array.isArray(value) && value.every(isValue))) {
    const nested = nestedColumn(key.name, file);
    // By default, pandas writes one object with an object for each column.
    throw row === 1 ? new DataError(nested.reason, safe`${nested.message} ${RECORDS_ADVICE}`) : nested;
  }
  const length = Array.isArray(value) ? value.length : 'single';
  if (key.length === undefined) {
    key.length = length;
    return length === 'single' ? 0 : length;
  }
  if (length === key.length) return 0;
  if (length !== 'single' && key.length !== 'single') throw unevenList(row, file, key.name, length, key.length);
  throw new DataError(
    'DataMalformed',
    concat(
      safe`Row ${row} of ${file} has ${length === 'single' ? 'no' : 'a'} list in column "${fromData(shownName(key.name))}", unlike the rows above. `,
      listAdvice(length === 'single' ? Number(key.length) : length, safe`fix or remove the row`),
    ),
  );
}

const otherRecord = (row: number, file: SafeText): DataError =>
  new DataError(
    'DataMalformed',
    safe`Row ${row} of ${file} is not a record: all rows must be objects, or all must be flat lists. Fix or remove the row.`,
  );
