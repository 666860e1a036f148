/** Validation and columns of CustomResourceDefinitions. */

import type { Cause } from '../cause.ts';
import { invalidValue, required, unsupported } from '../fields/schema/causes.ts';
import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { as, NAME, text } from './columns.ts';

interface Definition {
  readonly spec: {
    readonly group?: string;
    readonly scope?: string;
    readonly names: {
      readonly plural?: string;
      readonly singular?: string;
      readonly kind?: string;
      readonly listKind?: string;
    };
    readonly versions?: readonly {
      readonly name: string;
      readonly storage?: boolean;
      readonly schema?: { readonly openAPIV3Schema?: object };
    }[];
    readonly conversion?: object;
  };
}

const SCOPES = ['Cluster', 'Namespaced'];

export function setDefinitionDefaults(object: KubeObject): KubeObject {
  const { spec } = as<Definition>(object);
  const { kind = '' } = spec.names;
  const names = { singular: kind.toLowerCase(), ...(kind === '' ? {} : { listKind: `${kind}List` }), ...spec.names };
  return { ...object, spec: { conversion: { strategy: 'None' }, ...spec, names } };
}

export function validateDefinition(object: KubeObject): readonly Cause[] {
  const { metadata, spec } = as<Definition>(object);
  const { group = '', scope, names, versions = [] } = spec;
  const causes: Cause[] = [];
  if (metadata.name !== `${names.plural}.${group}`) {
    causes.push(invalidValue('metadata.name', metadata.name, 'must be spec.names.plural+"."+spec.group'));
  }
  if (scope !== undefined && !SCOPES.includes(scope)) causes.push(unsupported('spec.scope', scope, SCOPES));
  versions.forEach(({ schema }, index) => {
    const path = `spec.versions[${index}].schema.openAPIV3Schema`;
    if (schema?.openAPIV3Schema === undefined) causes.push(required(path, 'schemas are required'));
  });
  if (versions.filter(({ storage }) => storage === true).length !== 1) {
    causes.push(invalidValue('spec.versions', versions, 'must have exactly one version marked as storage version'));
  }
  return causes;
}

export const definitionColumns: readonly Column[] = [
  NAME,
  {
    ...text('Created At', 'Creation time of the definition.', ({ metadata }) => metadata.creationTimestamp ?? null),
    type: 'date',
  },
];
