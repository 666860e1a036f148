import { unescape as unescapeUri } from 'node:querystring';
import { z } from 'zod';
import { deepEqual, isRecord } from '../../../../lib/base/index.ts';
import { SchemaError } from './rules.ts';

/** Of schemas within each other, and of references. */
const MAX_DEPTH = 32;
/** A definition counts each time that it is used. */
const MAX_SUBSCHEMAS = 10_000;

const type = z.enum(['object', 'array', 'string', 'number', 'integer', 'boolean', 'null']);
const count = z.int().min(0);
const list = z.array(z.unknown());
/** The keywords that are enforced. Parsing drops the others. */
const keywords = z
  .object({
    type: z.union([type.transform((one) => [one]), z.array(type)], `expected ${type.options.join(', ')}`),
    enum: list,
    const: z.unknown(),
    $ref: z.string(),
    allOf: list,
    anyOf: list,
    oneOf: list,
    properties: z.custom<Readonly<Record<string, unknown>>>(isRecord, 'expected an object'),
    required: z.array(z.string()),
    additionalProperties: z.unknown(),
    propertyNames: z.unknown(),
    items: z.unknown(),
    prefixItems: list,
    additionalItems: z.unknown(),
    minItems: count,
    maxItems: count,
    minLength: count,
    maxLength: count,
    pattern: z.string(),
    format: z.string(),
    minimum: z.number(),
    maximum: z.number(),
    exclusiveMinimum: z.number(),
    exclusiveMaximum: z.number(),
  })
  .partial();

/** The other assertions of JSON Schema. All remaining keywords are annotations. */
const UNSUPPORTED = [
  ...['not', 'if', '$dynamicRef', '$recursiveRef', 'multipleOf', 'uniqueItems', 'contains', 'unevaluatedItems'],
  ...['patternProperties', 'minProperties', 'maxProperties', 'unevaluatedProperties'],
  ...['dependencies', 'dependentRequired', 'dependentSchemas'],
];

/** These depend on their neighbours, so they change their meaning if two schemas are merged. */
const GROUPS = [
  ['properties', 'additionalProperties'],
  ['items', 'prefixItems', 'additionalItems'],
];

export type Schema = Readonly<z.infer<typeof keywords>>;
export type JsonType = z.infer<typeof type>;

export interface GivenSchema {
  /** For messages, such as "The schema of the tool x". */
  readonly title: string;
  readonly schema: object;
  /** Whether what cannot be enforced is refused, or else ignored. */
  readonly isStrict: boolean;
}

export interface Place {
  /** A JSON Pointer. */
  readonly path: string;
  /** The number of schemas around it, also through references. */
  readonly depth: number;
}

/** A schema without `$ref` and `allOf`. */
export interface Subschema extends Place {
  readonly schema: Schema;
}

/** Checks the parts of one JSON Schema, and follows its references. Methods throw SchemaError. */
export class SchemaReader {
  readonly #given: GivenSchema;
  #subschemas = 0;

  constructor(given: GivenSchema) {
    this.#given = given;
  }

  root(): Subschema {
    return this.#read(this.#given.schema, { path: '#', depth: 0 });
  }

  /** @param raw undefined allows everything */
  child({ path, depth }: Place, step: string, raw: unknown = true): Subschema {
    return this.#read(raw, { path: `${path}/${step}`, depth });
  }

  /** The schema for values that are valid by both. */
  merged(part: Subschema, more: Schema): Subschema {
    const members = joinedMembers(part.schema, more);
    const [one, other] = [part.schema, more].map((schema): Record<string, unknown> => ({ ...schema, ...members }));
    for (const group of [...GROUPS, ...Object.keys(more).map((name) => [name])]) {
      const values = [one, other].map((schema) => group.map((name) => schema?.[name]));
      if (values.every((some) => some.some((value) => value !== undefined)) && !deepEqual(values[0], values[1]))
        this.unsupported(part, `a combination of schemas that differ in "${group[0]}"`);
    }
    return { ...part, schema: { ...part.schema, ...more, ...members } };
  }

  unsupported(place: Place, what: string): void {
    if (this.#given.isStrict)
      throw this.error(place, `has ${what}`, 'That cannot be enforced while decoding. Remove it.');
  }

  error({ path }: Place, fault: string, fix: string): SchemaError {
    return new SchemaError(`${this.#given.title} ${fault} at ${path.slice(0, 200)}. ${fix}`);
  }

  #read(raw: unknown, outer: Place): Subschema {
    if (typeof raw === 'boolean') return { ...outer, schema: raw ? {} : { type: [] } };
    if (outer.depth >= MAX_DEPTH) throw this.error(outer, `exceeds ${MAX_DEPTH} levels`, 'Flatten it.');
    if (++this.#subschemas > MAX_SUBSCHEMAS)
      throw this.error(outer, `exceeds ${MAX_SUBSCHEMAS} subschemas`, 'Shorten it.');
    const place = { ...outer, depth: outer.depth + 1 };
    const { $ref, allOf = [], ...schema } = this.#checked(raw, place);
    const parts = allOf.map((one, at) => this.child(place, `allOf/${at}`, one));
    if ($ref !== undefined) parts.push(this.#read(this.#target($ref, place), { ...place, path: $ref }));
    return parts.reduce<Subschema>((all, part) => this.merged(part, all.schema), { ...place, schema });
  }

  #checked(raw: unknown, place: Place): Schema {
    if (!isRecord(raw)) throw this.error(place, 'has a value that is no schema', 'Give an object.');
    for (const name of UNSUPPORTED)
      if (name in raw && !(name === 'uniqueItems' && raw[name] === false)) this.unsupported(place, `"${name}"`);
    const { data, error } = keywords.safeParse(raw);
    if (data !== undefined) return data;
    const [issue] = error.issues;
    throw this.error(place, `has a wrong "${String(issue?.path[0])}" (${issue?.message})`, 'Correct it.');
  }

  #target(reference: string, place: Place): unknown {
    const [start, ...steps] = reference.split('/');
    let found: unknown = start === '#' ? this.#given.schema : undefined;
    for (const step of steps) {
      const key = unescapeUri(step).replaceAll('~1', '/').replaceAll('~0', '~');
      found = Object.getOwnPropertyDescriptor(found ?? {}, key)?.value;
    }
    if (found !== undefined) return found;
    throw this.error(place, 'has a "$ref" to no part of itself', 'Use one such as "#/$defs/name".');
  }
}

/** `required` and `properties` of two schemas together, as far as both have them. */
function joinedMembers(one: Schema, other: Schema): Schema {
  const required = one.required && other.required && { required: [...one.required, ...other.required] };
  const areOpen = one.additionalProperties === undefined && other.additionalProperties === undefined;
  if (!areOpen || one.properties === undefined || other.properties === undefined) return { ...required };
  const all = new Map(Object.entries(one.properties));
  for (const [name, raw] of Object.entries(other.properties)) all.set(name, { allOf: [all.get(name) ?? true, raw] });
  return { ...required, properties: Object.fromEntries(all) };
}
