import type { Fields, KubeObject } from '../../json.ts';
import type { Schema } from '../../resource.ts';
import { difference, type FieldSet, fieldSet } from './field-set.ts';
import { fieldStep } from './fields-v1.ts';

/** Fields of metadata that only the API server sets. They have no owner. */
const SERVER_FIELDS = [
  'name',
  'namespace',
  'creationTimestamp',
  'selfLink',
  'uid',
  'clusterName',
  'generation',
  'managedFields',
  'resourceVersion',
];
const UNOWNED = fieldSet([
  [fieldStep('apiVersion')],
  [fieldStep('kind')],
  [fieldStep('metadata')],
  ...SERVER_FIELDS.map((name) => [fieldStep('metadata'), fieldStep(name)]),
]);

export const ownable = (fields: FieldSet): FieldSet => difference(fields, UNOWNED);

/** The object without `managedFields`, which have no owner themselves. */
export function withoutManagedFields(object: KubeObject): KubeObject {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/** An object of the kind before any field is set. */
export const blankOf = (schema: Schema, { apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): Fields => ({
  ...schema.blank,
  apiVersion,
  kind,
});
