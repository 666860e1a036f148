import { KINDS, type Kind, type KindName } from '../../../src/api/index.ts';
import { type JsonSchema, structuralSchema } from '../../../src/api/structural.ts';

/** Type of a field. Values for text, map, list and open are in samples.ts, others are generated. */
export type FieldType = 'boolean' | 'integer' | 'enum' | 'intOrString' | 'text' | 'map' | 'list' | 'open' | 'object';

/** A field of a spec. */
export interface Field {
  readonly kind: KindName;
  /** Path below `spec`; `0` is the first item of a list. */
  readonly path: readonly string[];
  readonly type: FieldType;
  readonly schema: JsonSchema;
  /** Key in samples.ts. A fleet's template uses the samples of a ValidatorNode. */
  readonly sample: string;
}

const TEMPLATE = ['template', 'spec'];

/** All fields of the kind's spec, including objects and lists, from its zod schema. */
export function fieldsOf(kind: KindName): readonly Field[] {
  const of: Kind = KINDS[kind];
  const spec = structuralSchema(of.schema).properties?.spec;
  if (spec === undefined) throw new Error(`${kind} has no spec`);
  return below(kind, spec, []);
}

/** Whether a field has a value of its own. Objects are only tested with wrong types. */
export const isLeaf = ({ type }: Field): boolean => type !== 'object';

function below(kind: KindName, schema: JsonSchema, path: readonly string[]): readonly Field[] {
  const type = typeOf(schema);
  const own: readonly Field[] = path.length === 0 ? [] : [{ kind, path, type, schema, sample: sampleOf(kind, path) }];
  if (schema.properties !== undefined) {
    return [
      ...own,
      ...Object.entries(schema.properties).flatMap(([name, field]) => below(kind, field, [...path, name])),
    ];
  }
  // The list itself and its first item.
  if (schema.items?.properties !== undefined) {
    return [...own, ...below(kind, schema.items, [...path, '0']).filter(({ path: at }) => at.length > path.length + 1)];
  }
  return own;
}

function typeOf(schema: JsonSchema): FieldType {
  if (schema['x-kubernetes-int-or-string'] === true) return 'intOrString';
  if (Array.isArray(schema.enum)) return 'enum';
  if (schema.properties !== undefined) {
    // An object that takes no fields is a switch, and so has a value of its own.
    const isSwitch = Object.keys(schema.properties).length === 0 && !schema['x-kubernetes-preserve-unknown-fields'];
    return isSwitch ? 'open' : 'object';
  }
  switch (schema.type) {
    case 'boolean':
    case 'integer':
      return schema.type;
    case 'string':
      return 'text';
    case 'array':
      return 'list';
    case 'object':
      return typeof schema.additionalProperties === 'object' ? 'map' : 'open';
    default:
      throw new Error(`a field of type ${String(schema.type)} is not known here: say in fields.ts how it is mutated`);
  }
}

function sampleOf(kind: KindName, path: readonly string[]): string {
  const inTemplate = kind === 'ValidatorFleet' && TEMPLATE.every((step, at) => path[at] === step);
  return inTemplate && path.length > TEMPLATE.length
    ? `ValidatorNode.${path.slice(TEMPLATE.length).join('.')}`
    : `${kind}.${path.join('.')}`;
}
