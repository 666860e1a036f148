import { hash } from 'node:crypto';
import { deepEqual, isRecord } from '../../../../lib/base/index.ts';
import { anyString } from './characters.ts';
import { FORMATS, ZOD_EMAIL } from './formats.ts';
import { numbersOf } from './numbers.ts';
import { PatternError, Patterns } from './patterns.ts';
import { EMPTY, literal, type Range, type Rules } from './rules.ts';
import { type GivenSchema, type JsonType, type Schema, SchemaReader, type Subschema } from './schema-reader.ts';

const ALL_TYPES: readonly JsonType[] = ['object', 'array', 'string', 'number', 'boolean', 'null'];

/**
 * Writes a JSON Schema as rules. All that they match is valid, but they do not match all that is valid: a value is on one line, and an
 * object has only the properties that the schema lists, in their order. Methods throw SchemaError.
 */
export class JsonRules {
  readonly #rules: Rules;
  readonly #reader: SchemaReader;
  readonly #patterns: Patterns;
  readonly #comma: string;
  readonly #colon: string;
  /** By `keyOf` a schema: its rule. While that is being written, it has a name only if the schema has turned out to contain itself. */
  readonly #known = new Map<string, string | undefined>();

  constructor(rules: Rules, given: GivenSchema) {
    this.#rules = rules;
    this.#reader = new SchemaReader(given);
    this.#patterns = new Patterns(rules);
    const space = rules.choice([EMPTY, '" "']);
    this.#comma = `"," ${space}`;
    this.#colon = `":" ${space}`;
  }

  /** @param only the one type that the value may have */
  root(only?: JsonType): string {
    return this.#value(this.#reader.root(), only);
  }

  #value(part: Subschema, only?: JsonType): string {
    const key = keyOf(part, only);
    if (this.#known.has(key)) return this.#known.get(key) ?? this.#recursion(part, key);
    this.#known.set(key, undefined);
    const alternatives = this.#alternatives(part, only);
    if (alternatives.length === 0)
      throw this.#reader.error(part, `allows no ${only ?? 'value'}`, 'Check its type and its bounds.');
    const declared = this.#known.get(key);
    const rule = declared === undefined ? this.#rules.choice(alternatives) : this.#rules.define(declared, alternatives);
    this.#known.set(key, rule);
    return rule;
  }

  #recursion(part: Subschema, key: string): string {
    if (this.#isEndless(part, []))
      throw this.#reader.error(part, 'contains itself without an end', 'Allow null or an empty list there.');
    const rule = this.#rules.declare();
    this.#known.set(key, rule);
    return rule;
  }

  /** Whether each value would need another one inside of it. @param around the keys of the schemas that require this one */
  #isEndless(part: Subschema, around: readonly string[]): boolean {
    const key = keyOf(part);
    if (around.includes(key)) return true;
    const isEndless = (inner: Subschema): boolean => this.#isEndless(inner, [...around, key]);
    const { type: types = ALL_TYPES, required = [], minItems = 0, items, prefixItems = [] } = part.schema;
    const [firstItem] = [...prefixItems, items].flat();
    const needsMore = (type: JsonType): boolean =>
      type === 'object'
        ? required.some((name) => isEndless(this.#property(part, name)))
        : type === 'array' && minItems > 0 && isEndless(this.#reader.child(part, 'items', firstItem));
    return this.#branches(part)?.every(isEndless) ?? types.every(needsMore);
  }

  #alternatives(part: Subschema, only?: JsonType): readonly string[] {
    const { schema } = part;
    if (only === undefined && Object.keys(schema).length === 0) return [this.#anything()];
    const branches = this.#branches(part);
    if (branches !== undefined) return branches.flatMap((one) => this.#alternatives(one, only));
    const types = (schema.type ?? ALL_TYPES).filter((type) => only === undefined || type === only);
    const constants = constantsOf(schema);
    if (constants === undefined) return types.flatMap((type) => this.#ofType(part, type));
    const other = Object.keys(schema).find((name) => !['type', 'enum', 'const', 'format'].includes(name));
    if (other !== undefined) this.#reader.unsupported(part, `"${other}" beside "enum" or "const"`);
    return constants.filter((value) => types.some((type) => hasType(value, type))).map(constant);
  }

  #branches(part: Subschema): readonly Subschema[] | undefined {
    const keyword = part.schema.anyOf === undefined ? 'oneOf' : 'anyOf';
    const { [keyword]: given, ...shared } = part.schema;
    const reader = this.#reader;
    const branches = given?.map((one, at) => reader.merged(reader.child(part, `${keyword}/${at}`, one), shared));
    if (
      keyword === 'oneOf' &&
      branches?.some((one, at) => branches.slice(0, at).some((other) => !this.#differ(one, other)))
    )
      reader.unsupported(part, '"oneOf" with schemas that may overlap (use "anyOf")');
    return branches;
  }

  /** Whether types, constants or a required property show that no value is valid by both. */
  #differ(one: Subschema, other: Subschema): boolean {
    const [some, others] = [constantsOf(one.schema), constantsOf(other.schema)];
    if (some && others) return !some.some((value) => others.some((that) => deepEqual(value, that)));
    const typesOf = ({ schema }: Subschema) =>
      (schema.type ?? ALL_TYPES).map((type) => (type === 'integer' ? 'number' : type));
    const tells = (name: string): boolean => this.#differ(this.#property(one, name), this.#property(other, name));
    const required = [one, other].flatMap(({ schema }) => schema.required ?? []);
    return typesOf(one).every((type) => !typesOf(other).includes(type) || (type === 'object' && required.some(tells)));
  }

  #ofType(part: Subschema, type: JsonType): readonly string[] {
    if (type === 'object') return [`"{" ${this.#members(part)} "}"`];
    if (type === 'array') return this.#arrays(part);
    if (type === 'string') return this.#strings(part);
    if (type === 'boolean') return [true, false].map(constant);
    return type === 'null' ? [constant(null)] : numbersOf(this.#rules, part.schema, type === 'integer');
  }

  #strings(part: Subschema): readonly string[] {
    const { minLength = 0, maxLength = Infinity, format, pattern: given } = part.schema;
    if (minLength > maxLength) return [];
    const lengths: Range = [minLength, maxLength];
    const pattern = given === ZOD_EMAIL ? FORMATS.get('email') : given || FORMATS.get(format ?? '');
    try {
      if (pattern !== undefined) return this.#patterns.stringsOf(pattern, lengths);
      if (format !== undefined) this.#reader.unsupported(part, `the format ${JSON.stringify(format.slice(0, 40))}`);
    } catch (error) {
      if (!(error instanceof PatternError)) throw error;
      this.#reader.unsupported(part, error.message);
    }
    return [anyString(this.#rules, lengths)];
  }

  #arrays(part: Subschema): readonly string[] {
    const { items, prefixItems = [], additionalItems, minItems = 0, maxItems = Infinity } = part.schema;
    // Before draft 2020-12, a list in `items` was a tuple.
    const [tuple, others]: [unknown[], unknown] = Array.isArray(items)
      ? [items, additionalItems]
      : [prefixItems, items];
    const most = others === false ? Math.min(maxItems, tuple.length) : maxItems;
    if (minItems > most) return [];
    const first = tuple
      .slice(0, most)
      .map((one, at) => this.#value(this.#reader.child(part, `prefixItems/${at}`, one)));
    let rest = EMPTY;
    if (most > first.length) {
      const item = this.#value(this.#reader.child(part, 'items', others));
      first.push(item);
      rest = this.#rules.repeat(
        [`${this.#comma} ${item}`],
        [Math.max(0, minItems - first.length), most - first.length],
      );
    }
    for (const [at, item] of [...first.entries()].reverse())
      rest = this.#rules.choice([`${at > 0 ? this.#comma : ''} ${item} ${rest}`, ...(at >= minItems ? [EMPTY] : [])]);
    return [`"[" ${rest} "]"`];
  }

  #members(part: Subschema): string {
    const { properties, required = [], additionalProperties, propertyNames } = part.schema;
    const listed = Object.keys(properties ?? {}).filter((name) => properties?.[name] !== false);
    const names = [...new Set([...listed, ...required])];
    const keys = this.#reader.child(part, 'propertyNames', propertyNames);
    const isOpen = Object.keys(properties ?? {}).length === 0 && (additionalProperties ?? properties === undefined);
    if (names.length === 0 && isOpen) {
      const value = this.#value(this.#reader.child(part, 'additionalProperties', additionalProperties));
      return this.#list(`${this.#value(keys, 'string')} ${this.#colon} ${value}`);
    }
    if (propertyNames !== undefined && !names.every((name) => allowsName(keys.schema, name)))
      this.#reader.unsupported(part, '"propertyNames" beside named properties');
    // The rest of the object, if it has no member yet, and if it has one.
    let [start, rest] = [EMPTY, EMPTY];
    for (const name of names.reverse()) {
      const member = this.#rules.choice([
        `${constant(name)} ${this.#colon} ${this.#value(this.#property(part, name))} ${rest}`,
      ]);
      const isOptional = !required.includes(name);
      start = isOptional ? this.#rules.choice([member, start]) : member;
      rest = this.#rules.choice([`${this.#comma} ${member}`, ...(isOptional ? [rest] : [])]);
    }
    return start;
  }

  #property(part: Subschema, name: string): Subschema {
    const { properties = {}, additionalProperties } = part.schema;
    const raw = Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
    return this.#reader.child(part, `properties/${name}`, raw);
  }

  #anything(): string {
    const text = anyString(this.#rules);
    const simple = [text, ...numbersOf(this.#rules, {}, false), ...[true, false, null].map(constant)];
    return this.#rules.recursive((self) => [
      ...simple,
      `"[" ${this.#list(self)} "]"`,
      `"{" ${this.#list(`${text} ${this.#colon} ${self}`)} "}"`,
    ]);
  }

  #list(item: string): string {
    return `(${item} (${this.#comma} ${item})*)?`;
  }
}

const keyOf = ({ schema }: Subschema, only?: JsonType): string => hash('sha256', JSON.stringify([schema, only]));

const constant = (value: unknown): string => literal(JSON.stringify(value));

function constantsOf({ enum: values, const: value }: Schema): readonly unknown[] | undefined {
  return value === undefined ? values : (values ?? [value]).filter((one) => deepEqual(one, value));
}

function hasType(value: unknown, type: JsonType): boolean {
  if (type === 'object') return isRecord(value);
  if (type === 'array') return Array.isArray(value);
  if (type === 'integer') return Number.isInteger(value);
  return type === 'null' ? value === null : typeof value === type;
}

/** False also if that is not known. */
const allowsName = ({ type = ['string'], enum: names, ...others }: Schema, name: string): boolean =>
  type.includes('string') && names?.includes(name) !== false && Object.keys(others).length === 0;
