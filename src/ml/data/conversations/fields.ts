import { folded } from '../names.ts';

/** The values of a row or a message, by `keyOf` their names. */
export type Fields = ReadonlyMap<string, unknown>;

export const keyOf = (name: string): string => folded(name.trim());
export const fieldsOf = (record: object): Fields =>
  new Map(Object.entries(record).map(([name, value]) => [keyOf(name), value]));

export const firstOf = (fields: Fields, keys: readonly string[]): unknown =>
  keys.map((key) => fields.get(key)).find((value) => (value ?? '') !== '');
