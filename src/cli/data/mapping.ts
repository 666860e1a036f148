/** Turns the flags with which an owner adapts its table into a mapping, and back. Pure. */
import { type MappedColumn, Mapping } from '../../api/index.ts';
import { usageError } from '../../client/errors.ts';
import { printable } from '../../client/pod/exchange.ts';
import { defined } from '../../lib/base/index.ts';
import { flagsOfMapping } from '../../ml/data/index.ts';

/** The flags of `withMapping`. */
export interface MappingFlags {
  readonly header?: readonly string[];
  readonly rename?: readonly string[];
  readonly map?: readonly string[];
  readonly factor?: readonly string[];
  readonly unknown?: readonly string[];
  readonly absent?: readonly string[];
  /** False with --no-mapping. */
  readonly mapping?: boolean;
}

const EXAMPLES = {
  header: 'age,sex,disease',
  rename: 'Gewicht=weight',
  map: 'disease:1,2,3=ill',
  factor: 'weight=0.45359',
  unknown: 'chol=0',
  absent: 'chol',
} as const;
type Flag = keyof typeof EXAMPLES;

/** What one flag says about one column or value. */
type Change = { readonly name: string } & (
  | { readonly kind: 'from' | 'factor'; readonly to: string }
  | { readonly kind: 'absent' }
  /** `to` is absent for a missing cell. */
  | { readonly kind: 'value'; readonly value: string; readonly to?: string }
);

/**
 * The mapping that the flags give. They add to the entries of `earlier`, or replace them. Undefined if it has none.
 * @throws CommandError if a flag is malformed, or contradicts another
 */
export function mappingOf(flags: MappingFlags, earlier?: Mapping): Mapping | undefined {
  const kept = flags.mapping === false ? undefined : earlier;
  const changes = changesOf(flags);
  checkConsistent(changes);
  const header = flags.header?.flatMap((text) => namesIn(text, 'header')) ?? kept?.header;
  const columns = changes.reduce(changed, kept?.columns ?? []).flatMap(tidied);
  if (header === undefined && columns.length === 0) return undefined;
  const sorted = columns.length === 0 ? undefined : columns.toSorted((a, b) => (a.name < b.name ? -1 : 1));
  const { data, error } = Mapping.safeParse(defined({ header, columns: sorted }));
  if (data !== undefined) return data;
  const [{ path = [], message = '' } = {}] = error.issues;
  const place =
    path[0] === 'header' ? '--header' : `The ${String(path[2])} of column ${sorted?.[Number(path[1])]?.name}`;
  throw usageError(printable(`${place}: ${message}.`), 'See kubectl explain model.spec.data.ownFiles.mapping');
}

/** The words for a shell that give a mapping. */
export const mappingWords = (mapping: Mapping | undefined): string[] =>
  flagsOfMapping(mapping).flatMap((flag) => flag.split(/ (.*)/s, 2));

function changesOf({ absent = [], rename = [], unknown = [], map = [], factor = [] }: MappingFlags): readonly Change[] {
  return [
    ...absent.flatMap((text) => namesIn(text, 'absent').map((name): Change => ({ kind: 'absent', name }))),
    ...rename.map((text): Change => {
      const [mine, models] = sidesOf(text, 'rename');
      return { kind: 'from', name: nameIn(models, 'rename', text), to: nameIn(mine, 'rename', text) };
    }),
    ...unknown.flatMap((text) => {
      const [column, values] = sidesOf(text, 'unknown');
      const name = nameIn(column, 'unknown', text);
      return split(values, ',').map((one): Change => ({ kind: 'value', name, value: nameIn(one, 'unknown', text) }));
    }),
    ...map.flatMap((text) => {
      const [left, right] = sidesOf(text, 'map');
      const [column = '', ...values] = split(left, ':');
      if (values.length === 0) throw malformed('map', text);
      const [name, to] = [nameIn(column, 'map', text), nameIn(right, 'map', text)];
      return split(values.join(':'), ',').map((one): Change => ({ kind: 'value', name, value: unescaped(one), to }));
    }),
    ...factor.map((text): Change => {
      const [column, value] = sidesOf(text, 'factor');
      return { kind: 'factor', name: nameIn(column, 'factor', text), to: value.trim().replace(/^\./, '0.') };
    }),
  ];
}

function checkConsistent(changes: readonly Change[]): void {
  const said = new Map<string, string>();
  for (const change of changes) {
    const claims: readonly (readonly [subject: unknown, claim: unknown])[] = [
      [['absent', change.name], change.kind === 'absent'],
      [[change.kind, change.name, 'value' in change && change.value], 'to' in change && change.to],
      ...(change.kind === 'from' ? [[['mine', change.to], change.name] as const] : []),
    ];
    for (const [subject, claim] of claims.map((pair) => pair.map((one) => JSON.stringify(one)))) {
      if ((said.get(subject ?? '') ?? claim) !== claim)
        throw usageError(
          printable(`The flags for column ${change.name} contradict each other.`),
          'Remove one of them.',
        );
      said.set(subject ?? '', claim ?? '');
    }
  }
}

function changed(columns: readonly MappedColumn[], change: Change): readonly MappedColumn[] {
  const { name } = change;
  const { absent: _, ...column } = columns.find((one) => one.name === name) ?? { name };
  const others = columns.filter((one) => one.name !== name);
  switch (change.kind) {
    case 'absent':
      return [...others, { name, absent: true }];
    case 'factor':
      return [...others, { ...column, factor: change.to }];
    case 'from': {
      const released = others.map((one) => (one.from === change.to ? { ...one, from: undefined } : one));
      return [...released, { ...column, from: change.to }];
    }
    case 'value': {
      const { value, to } = change;
      const without = (cells: readonly string[] = []): string[] => cells.filter((cell) => cell !== value);
      const values = (column.values ?? []).map((rule) => ({ ...rule, from: without(rule.from) }));
      return to === undefined
        ? [...others, { ...column, values, unknown: [...without(column.unknown), value] }]
        : [...others, { ...column, values: [...values, { from: [value], to }], unknown: without(column.unknown) }];
    }
  }
}

/** In one form and without what changes nothing, since another mapping counts as new data. */
function tidied({ name, from, unknown = [], values = [], factor, absent }: MappedColumn): readonly MappedColumn[] {
  const rules = [...Map.groupBy(values, ({ to }) => to)]
    .map(([to, group]) => ({ from: group.flatMap((rule) => rule.from).sort(), to }))
    .filter((rule) => rule.from.length > 0)
    .sort((a, b) => (a.to < b.to ? -1 : 1));
  const fields = defined({
    from: from === name ? undefined : from,
    unknown: unknown.length === 0 ? undefined : unknown.toSorted(),
    values: rules.length === 0 ? undefined : rules,
    factor: Number(factor) === 1 ? undefined : factor,
    absent: absent || undefined,
  });
  return Object.keys(fields).length === 0 ? [] : [{ name, ...fields }];
}

const malformed = (flag: Flag, text: string): Error =>
  usageError(
    printable(`--${flag} cannot be "${text}".`),
    `Write it like --${flag} ${EXAMPLES[flag]}. In a name or value, write \\, \\: and \\= for these signs, inside single quotes.`,
  );

/** Splits at the signs without a backslash before them. The parts keep their backslashes. */
function split(text: string, sign: string): readonly string[] {
  const parts: string[] = [];
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '\\') at++;
    else if (text[at] === sign) {
      parts.push(text.slice(start, at));
      start = at + 1;
    }
  }
  return [...parts, text.slice(start)];
}

/** Cells are trimmed too. Messages show invisible characters like \u200c. A backslash before another character stays, as in \N. */
const unescaped = (part: string): string =>
  part
    .replaceAll(
      /\\(?:([\\,:=])|u([\da-f]{4}))/g,
      (_, sign, code) => sign ?? String.fromCharCode(Number.parseInt(code, 16)),
    )
    .trim();

function sidesOf(text: string, flag: Flag): readonly [string, string] {
  const [left = '', right, more] = split(text, '=');
  if (right === undefined || more !== undefined) throw malformed(flag, text);
  return [left, right];
}

function nameIn(part: string, flag: Flag, text: string): string {
  if (unescaped(part) === '') throw malformed(flag, text);
  return unescaped(part);
}

const namesIn = (text: string, flag: Flag): readonly string[] =>
  split(text, ',').map((part) => nameIn(part, flag, text));
