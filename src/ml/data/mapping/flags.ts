/** Writes the flags that set a mapping, for messages that advise one. Pure. */
import type { Mapping } from '../../../api/index.ts';
import { quoted } from '../../../lib/base/index.ts';

/** A backslash keeps a character of a name from separating. */
const escaped = (name: string): string => name.replaceAll(/[\\,:=]/g, '\\$&');
const list = (names: readonly string[]): string => names.map(escaped).join(',');

/** Each returns a flag with its value, which is quoted for a shell. */
export const mappingFlags = {
  header: (names: readonly string[]): string => `--header ${quoted(list(names))}`,
  rename: (mine: string, models: string): string => `--rename ${quoted(`${escaped(mine)}=${escaped(models)}`)}`,
  map: (column: string, from: readonly string[], to: string): string =>
    `--map ${quoted(`${escaped(column)}:${list(from)}=${escaped(to)}`)}`,
  factor: (column: string, factor: string): string => `--factor ${quoted(`${escaped(column)}=${factor}`)}`,
  unknown: (column: string, value: string): string => `--unknown ${quoted(`${escaped(column)}=${escaped(value)}`)}`,
  absent: (column: string): string => `--absent ${quoted(escaped(column))}`,
} as const;

/** All flags of a mapping. */
export const flagsOfMapping = ({ header, columns = [] }: Mapping = {}): readonly string[] => [
  ...(header === undefined ? [] : [mappingFlags.header(header)]),
  ...columns.flatMap(({ name, from, unknown = [], values = [], factor, absent }) => [
    ...(from === undefined ? [] : [mappingFlags.rename(from, name)]),
    ...unknown.map((value) => mappingFlags.unknown(name, value)),
    ...values.map((rule) => mappingFlags.map(name, rule.from, rule.to)),
    ...(factor === undefined ? [] : [mappingFlags.factor(name, factor)]),
    ...(absent === true ? [mappingFlags.absent(name)] : []),
  ]),
];
