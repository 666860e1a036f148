import { isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import { duplicateCauses } from '../../fields/index.ts';
import { invalidValue } from '../../fields/schema/causes.ts';
import type { Fields, KubeObject } from '../../json.ts';
import type { Resource, Scale, Schema } from '../../resource.ts';
import { ALL_VERBS } from '../../resource.ts';
import { metadataSchema } from '../schemas/schemas.ts';
import { customColumns } from './custom-columns.ts';
import { jsonPath } from './json-path.ts';
import { murmurationValidator } from './murmuration-kinds.ts';

interface Names {
  readonly plural: string;
  readonly singular?: string;
  readonly kind: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
}

interface Version {
  readonly name: string;
  readonly served?: boolean;
  readonly schema?: { readonly openAPIV3Schema?: Schema };
  readonly subresources?: { readonly status?: Fields; readonly scale?: Scale };
  readonly additionalPrinterColumns?: readonly Fields[];
  readonly selectableFields?: readonly { readonly jsonPath: string }[];
}

interface Definition extends KubeObject {
  readonly spec: {
    readonly group: string;
    readonly scope: string;
    readonly names: Names;
    readonly versions: readonly Version[];
  };
}

/** The resources of a CustomResourceDefinition, one for each served version. */
export function resourcesOf(definition: KubeObject): readonly Resource[] {
  const { group, scope, names, versions } = (definition as Definition).spec;
  return versions
    .filter(({ served }) => served === true)
    .map((version): Resource => {
      const { scale, status } = version.subresources ?? {};
      const schema = withMetadata(version.schema?.openAPIV3Schema ?? {});
      const rules = murmurationValidator(group, version.name, names.kind, schema);
      return {
        group,
        version: version.name,
        kind: names.kind,
        plural: names.plural,
        singular: names.singular ?? names.kind.toLowerCase(),
        shortNames: names.shortNames ?? [],
        categories: names.categories ?? [],
        namespaced: scope === 'Namespaced',
        verbs: ALL_VERBS,
        schema,
        columns: customColumns(version.additionalPrinterColumns),
        hasStatus: status !== undefined,
        ...(scale === undefined ? {} : { scale }),
        check: (object, before) => [
          ...scaleCauses(scale, object),
          ...duplicateCauses(schema, object),
          ...(rules?.(object, before) ?? []),
        ],
        selectable: (version.selectableFields ?? []).map(({ jsonPath }) => jsonPath.replace(/^\./, '')),
      };
    });
}

/** The replicas field must be a non-negative integer, even if the schema allows more. */
function scaleCauses(scale: Scale | undefined, object: KubeObject): readonly Cause[] {
  const path = scale?.specReplicasPath ?? '';
  const [replicas] = jsonPath(path)?.(object) ?? [];
  if (path === '' || typeof replicas !== 'number' || replicas >= 0) return [];
  return [invalidValue(path, replicas, 'should be a non-negative integer')];
}

const TEXT: Schema = { type: 'string' };

/** Adds apiVersion, kind and metadata to the schema of an object. */
function withMetadata(schema: Schema): Schema {
  const properties = Object.entries(schema.properties ?? {}).map(([name, field]) => [name, embedded(field)]);
  const own = { apiVersion: TEXT, kind: TEXT, metadata: metadataSchema() };
  return { ...schema, type: 'object', properties: { ...Object.fromEntries(properties), ...own } };
}

/** Does the same for embedded objects, which have their own metadata. */
function embedded(schema: Schema): Schema {
  const { properties, items, additionalProperties: others } = schema;
  const inner = {
    ...schema,
    ...(items === undefined ? {} : { items: embedded(items) }),
    ...(isRecord(others) ? { additionalProperties: embedded(others) } : {}),
    ...(properties === undefined
      ? {}
      : { properties: Object.fromEntries(Object.entries(properties).map(([name, field]) => [name, embedded(field)])) }),
  };
  if (schema['x-kubernetes-embedded-resource'] !== true) return inner;
  const required = new Set([...(schema.required ?? []), 'apiVersion', 'kind']);
  const own = { apiVersion: TEXT, kind: TEXT, metadata: metadataSchema() };
  return { ...inner, type: 'object', required: [...required], properties: { ...inner.properties, ...own } };
}

/** Warnings about parts of a definition that this cluster ignores. */
export function definitionWarnings(definition: KubeObject): readonly string[] {
  const { group, names, versions } = (definition as Definition).spec;
  const isUnchecked = versions.some(({ name, schema }) => {
    const root = schema?.openAPIV3Schema;
    return root !== undefined && hasRules(root) && murmurationValidator(group, name, names.kind, root) === undefined;
  });
  if (!isUnchecked) return [];
  return [`the embedded cluster does not check x-kubernetes-validations of ${names.plural}.${group}`];
}

function hasRules(schema: Schema): boolean {
  const { properties = {}, items, additionalProperties: others } = schema;
  const inner = [...Object.values(properties), items, others].filter((one): one is Schema => isRecord(one));
  return (schema['x-kubernetes-validations'] ?? []).length > 0 || inner.some(hasRules);
}
