import { isRecord } from '../../../lib/base/index.ts';
import type { FieldManager } from '../../field-functions.ts';
import type { ManagedFields } from '../../json.ts';
import { type FieldSet, isEmpty } from './field-set.ts';
import { fromFieldsV1, toFieldsV1 } from './fields-v1.ts';

/** A manager and the fields that it owns: one entry of `managedFields`. */
export interface Owner {
  readonly manager: string;
  readonly operation: 'Apply' | 'Update';
  readonly apiVersion: string;
  readonly subresource: string;
  readonly time: string | undefined;
  readonly fields: FieldSet;
}

/** Owners by {@link ownerId}. */
export type Owners = ReadonlyMap<string, Owner>;

/** Identifies an owner. For updates the API version is part of the identity, for applies it is not. */
export const ownerId = ({ manager, operation, apiVersion, subresource }: Omit<Owner, 'fields' | 'time'>): string =>
  JSON.stringify([manager, operation, operation === 'Apply' ? '' : apiVersion, subresource]);

export const ownerOf = (writer: FieldManager, operation: Owner['operation'], fields: FieldSet): Owner => ({
  manager: writer.manager === '' ? 'unknown' : writer.manager,
  operation,
  apiVersion: writer.apiVersion,
  subresource: writer.subresource ?? '',
  time: writer.time,
  fields,
});

/** Reads `managedFields`. Undefined if a client wrote something invalid. */
export function readOwners(entries: unknown): Owners | undefined {
  if (!Array.isArray(entries)) return undefined;
  const owners = entries.map(readOwner);
  return owners.every((owner) => owner !== undefined)
    ? new Map(owners.map((owner) => [ownerId(owner), owner]))
    : undefined;
}

const textOr = <T>(value: unknown, other: T): string | T => (typeof value === 'string' ? value : other);

function readOwner(entry: unknown): Owner | undefined {
  if (!isRecord(entry) || entry.fieldsType !== 'FieldsV1') return undefined;
  const { operation, apiVersion } = entry;
  if (operation !== 'Apply' && operation !== 'Update') return undefined;
  if (typeof apiVersion !== 'string' || apiVersion === '') return undefined;
  return {
    manager: textOr(entry.manager, ''),
    operation,
    apiVersion,
    subresource: textOr(entry.subresource, ''),
    time: textOr(entry.time, undefined),
    fields: fromFieldsV1(entry.fieldsV1),
  };
}

/** Writes `managedFields`: appliers first, then by time, without managers that own no field. */
export function writeOwners(owners: Iterable<Owner>): readonly ManagedFields[] {
  const order = ({ operation, time = '', manager, apiVersion, subresource }: Owner): readonly string[] => [
    operation,
    time,
    manager,
    apiVersion,
    subresource,
  ];
  return [...owners]
    .filter(({ fields }) => !isEmpty(fields))
    .toSorted((a, b) => compareTexts(order(a), order(b)))
    .map(({ manager, operation, apiVersion, subresource, time, fields }) => ({
      manager,
      operation,
      apiVersion,
      ...(time === undefined ? {} : { time }),
      fieldsType: 'FieldsV1',
      fieldsV1: toFieldsV1(fields),
      ...(subresource === '' ? {} : { subresource }),
    }));
}

export function compareTexts(a: readonly string[], b: readonly string[]): number {
  for (const [index, text] of a.entries()) {
    const other = b[index] ?? '';
    if (text !== other) return text < other ? -1 : 1;
  }
  return 0;
}
