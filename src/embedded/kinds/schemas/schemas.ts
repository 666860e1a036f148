import { isRecord } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import { asRecord } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { CODE_DEFAULTS } from './code-defaults.ts';
import { kubernetesData, reachableSchemas, refName, refsIn } from './data.ts';

const QUANTITY = 'io.k8s.apimachinery.pkg.api.resource.Quantity';
const INT_OR_STRING = 'io.k8s.apimachinery.pkg.util.intstr.IntOrString';
const MICRO_TIME = 'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime';
const METADATA = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

type Mutable = { -readonly [Key in keyof Schema]: Schema[Key] };

/** Resolved schemas by name. A schema may refer to itself, so it is added before its fields are resolved. */
const resolved = new Map<string, Mutable>();
/** Schemas that only occur in statuses, which are not validated. */
let statuses: ReadonlySet<string> | undefined;

/** The schema of a built-in kind, with every reference resolved. */
export function schemaOf(apiVersion: string, kind: string): Schema {
  const name = kubernetesData().roots[apiVersion]?.[kind];
  if (name === undefined)
    throw new Error(`The built-in kind ${kind} of ${apiVersion} has no schema. See schemas/built-in-kinds.ts.`);
  const { properties = {}, ...schema } = named(name);
  // the initial status is set by the kind, not by the schema
  const { default: _, ...status } = properties.status ?? {};
  return {
    ...schema,
    properties: { ...properties, ...(properties.status === undefined ? {} : { status }) },
    blank: blankOf(kubernetesData().schemas[name] ?? {}),
  };
}

/** The schema of metadata. */
export const metadataSchema = (): Schema => named(METADATA);

function named(name: string): Mutable {
  const known = resolved.get(name);
  if (known !== undefined) return known;
  const source = kubernetesData().schemas[name];
  if (source === undefined) throw new Error(`The schema ${name} is missing in data/kubernetes.json.gz.`);
  const description = typeof source.description === 'string' ? { description: source.description } : {};
  const schema: Mutable = description;
  resolved.set(name, schema);
  if (name === QUANTITY) return Object.assign(schema, { format: 'quantity' });
  if (name === INT_OR_STRING) return Object.assign(schema, { 'x-kubernetes-int-or-string': true });
  if (name === MICRO_TIME) return Object.assign(schema, { type: 'string', format: 'micro-time' });
  const { properties, ...rest } = source;
  if (isRecord(properties)) {
    // all references share this object, which is filled in below
    const fields: Record<string, Schema> = {};
    schema.properties = fields;
    Object.assign(schema, inline(rest));
    const [zeros, required] = [kubernetesData().omitted[name] ?? [], namesIn(source.required)];
    const defaults = CODE_DEFAULTS[name] ?? {};
    for (const [field, value] of Object.entries(properties)) {
      const { default: written, ...found } = inline(value);
      const fieldDefault = defaults[field] ?? written;
      const isMissing = fieldDefault === '' && required.includes(field) && !isOfStatus(name);
      fields[field] = {
        ...found,
        ...(fieldDefault === undefined || isMissing ? {} : { default: fieldDefault }),
        ...(zeros.includes(field) ? { omitsZero: true } : {}),
      };
    }
    return schema;
  }
  return Object.assign(schema, inline(rest));
}

const namesIn = (list: unknown): readonly unknown[] => (Array.isArray(list) ? list : []);

/** Resolves a nested schema: a reference, with or without a description, or an inline schema. */
function inline(source: unknown): Schema {
  if (!isRecord(source)) return {};
  const { $ref: _, allOf, oneOf: __, items, additionalProperties: others, ...own } = source;
  const [first] = Array.isArray(allOf) ? allOf : [source];
  const name = isRecord(first) ? refName(first) : undefined;
  return {
    ...(name === undefined ? {} : named(name)),
    ...own,
    ...(items === undefined ? {} : { items: inline(items) }),
    ...(others === undefined ? {} : { additionalProperties: typeof others === 'boolean' ? others : inline(others) }),
  };
}

function isOfStatus(name: string): boolean {
  statuses ??= statusSchemas();
  return statuses.has(name);
}

function statusSchemas(): ReadonlySet<string> {
  const { roots, schemas } = kubernetesData();
  const kinds = Object.values(roots).flatMap((byKind) => Object.values(byKind));
  const wanted = kinds.flatMap((kind) => {
    const properties = schemas[kind]?.properties;
    const { status: _, ...others } = asRecord(properties);
    return refsIn(others);
  });
  const inSpecs = reachableSchemas(wanted);
  return new Set([...reachableSchemas(kinds)].filter((name) => !inSpecs.has(name)));
}

/**
 * An empty object of the kind as Go encodes it: empty structs, and zeros and nulls for fields without `omitempty`.
 */
function blankOf({ properties, required }: Fields): Fields {
  const fields = Object.entries(asRecord(properties)).flatMap(([name, field]) => {
    if (!isRecord(field)) return [];
    if (isRecord(field.default)) return [[name, blankOf(referred(field))] as const];
    if (field.default !== undefined) return [[name, field.default] as const];
    const isList = field.type === 'array' || (field.type === 'object' && field.properties === undefined);
    return isList && namesIn(required).includes(name) ? [[name, null] as const] : [];
  });
  return Object.fromEntries(fields);
}

function referred({ allOf }: Fields): Fields {
  const [first] = Array.isArray(allOf) ? allOf : [];
  const name = isRecord(first) ? refName(first) : undefined;
  return name === undefined ? {} : (kubernetesData().schemas[name] ?? {});
}
