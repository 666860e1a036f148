import type { JsonSchema } from '../structural.ts';

/** A field of a kind, as a row of a table. */
export interface Field {
  /** Path such as `storage.size`. `[]` stands for the entries of a list. */
  readonly path: string;
  readonly type: string;
  /** Markdown, or nothing. */
  readonly byDefault: string;
  readonly meaning: string;
}

interface Validation {
  readonly rule: string;
  readonly message: string;
}

/** A rule that each value of a single field has to follow belongs to the field, all others to the kind. */
const belongsToField = (schema: JsonSchema): boolean => schema.type === 'string';

const validationsOf = (schema: JsonSchema): readonly Validation[] =>
  (schema['x-kubernetes-validations'] as readonly Validation[] | undefined) ?? [];

/**
 * The fields of an object, each with those inside it. A structure that occurs again refers to its first place.
 * @param described paths that are described elsewhere: path to text
 */
export function fieldsOf(schema: JsonSchema, described: ReadonlyMap<string, string> = new Map()): readonly Field[] {
  const firstPlaces = new Map<string, string>();

  /** A sentence that stands for the rows of these fields, if they need none. */
  const inShort = ({ properties = {} }: JsonSchema, path: string): string | undefined => {
    const names = Object.keys(properties);
    if (names.length < 2) return undefined;
    const first = firstPlaces.get(JSON.stringify(properties));
    if (first !== undefined) return `Fields as in \`${first}\`.`;
    firstPlaces.set(JSON.stringify(properties), path);
    const arePlain = Object.values(properties).every((field) => typeOf(field) === 'text' && meaningOf(field) === '');
    return arePlain ? `Text fields: ${codeList(names)}.` : undefined;
  };

  const rowsOf = (object: JsonSchema, at: string): readonly Field[] =>
    Object.entries(object.properties ?? {}).flatMap(([name, field]) => {
      const path = `${at}${name}`;
      const isRequired = (object.required as readonly string[] | undefined)?.includes(name);
      const row = { path, type: typeOf(field), byDefault: isRequired ? 'required' : defaultOf(field) };
      const inner = field.items ?? field;
      const short = described.get(path) ?? inShort(inner, path);
      if (short !== undefined) return [{ ...row, meaning: `${meaningOf(field)} ${short}` }];
      return [{ ...row, meaning: meaningOf(field) }, ...rowsOf(inner, `${path}${field.items ? '[]' : ''}.`)];
    });
  return rowsOf(schema, '');
}

export const codeList = (names: readonly unknown[]): string => names.map((name) => `\`${name}\``).join(', ');

/** Rules about several fields, or about changes, as the API server says them. */
export function rulesOf(
  schema: JsonSchema,
  described: ReadonlyMap<string, string> = new Map(),
  at = '',
): readonly string[] {
  const own = belongsToField(schema) ? [] : validationsOf(schema).map(({ message }) => message);
  const inner = Object.entries(schema.properties ?? {}).flatMap(([name, field]) =>
    described.has(`${at}${name}`) ? [] : rulesOf(field, described, `${at}${name}.`),
  );
  const items = schema.items === undefined ? [] : rulesOf(schema.items, described, at);
  return [...new Set([...own, ...inner, ...items])];
}

/** Rules for names, numbers, digests, paths and addresses, which kinds.md says once. */
const COMMON_RULE =
  /must be (the name of an? (object|repository)|lower-case letters|a decimal number|a number of tokens|64 lower|the path of|an address:)/;

function meaningOf(schema: JsonSchema): string {
  const described = typeof schema.description === 'string' ? [schema.description] : [];
  const rules = belongsToField(schema) ? validationsOf(schema).map(({ message }) => message) : [];
  const own = rules.filter((rule) => !COMMON_RULE.test(rule)).map((rule) => rule.replace(/^.*?\bmust /, 'Must '));
  return [...described, ...own].join(' ');
}

function typeOf(schema: JsonSchema): string {
  if (Array.isArray(schema.enum)) return codeList(schema.enum);
  if (schema['x-kubernetes-int-or-string'] === true) return 'integer or text';
  if (schema.items !== undefined) {
    return schema.items.properties === undefined ? `list: ${typeOf(schema.items)}` : 'list';
  }
  if (schema.type === 'string') return schema.format === 'date-time' ? 'time' : 'text';
  if (schema.type === 'integer') return `integer${boundsOf(schema)}`;
  if (schema.type === 'object' && schema.additionalProperties !== undefined) return 'map';
  return String(schema.type ?? 'any');
}

const boundsOf = ({ minimum, maximum }: JsonSchema): string =>
  minimum === undefined || maximum === undefined ? '' : `, ${minimum} to ${maximum}`;

/** The defaults of an object with known fields are those of its fields. */
function defaultOf(schema: JsonSchema): string {
  if (schema.default === undefined || schema.properties !== undefined) return '';
  if (typeof schema.default === 'object' && Object.keys(schema.default ?? {}).length === 0) return '';
  return `default \`${typeof schema.default === 'string' ? schema.default : JSON.stringify(schema.default)}\``;
}
