import { deepEqual } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import { forbiddenChange, invalidValue, required, tooLong } from '../../fields/schema/causes.ts';
import type { Metadata, OwnerReference } from '../../json.ts';
import type { Resource } from '../../resource.ts';
import {
  label1035Problems,
  labelProblems,
  labelValueProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from './names.ts';

const MAX_ANNOTATION_BYTES = 256 * 1024;

/** Checks a name by the rules of its kind. */
function nameProblems({ group, plural }: Resource, name: string): readonly string[] {
  if (group === '' && plural === 'namespaces') return labelProblems(name);
  if (group === '' && plural === 'services') return label1035Problems(name);
  return subdomainProblems(name);
}

/** Validates the metadata of an object. */
export function metadataCauses(resource: Resource, metadata: Metadata): readonly Cause[] {
  const { name, generateName, labels = {}, annotations = {}, ownerReferences = [], finalizers = [] } = metadata;
  const causes: Cause[] = [];
  const refuse = (field: string, value: unknown, problems: readonly string[]): void => {
    for (const problem of problems) causes.push(invalidValue(`metadata.${field}`, value, problem));
  };
  // A suffix is appended to it, so it may end with a dash.
  if (generateName) refuse('generateName', generateName, nameProblems(resource, generateName.replace(/-$/, 'a')));
  if (!name) causes.push(required('metadata.name', 'name or generateName is required'));
  else refuse('name', name, nameProblems(resource, name));
  for (const [key, value] of Object.entries(labels)) {
    refuse('labels', key, qualifiedNameProblems(key));
    refuse('labels', value, labelValueProblems(value));
  }
  for (const key of Object.keys(annotations)) refuse('annotations', key, qualifiedNameProblems(key.toLowerCase()));
  const bytes = Object.entries(annotations).flat().join('').length;
  if (bytes > MAX_ANNOTATION_BYTES) causes.push(tooLong('metadata.annotations', MAX_ANNOTATION_BYTES));
  causes.push(...ownerCauses(ownerReferences));
  for (const finalizer of finalizers) refuse('finalizers', finalizer, qualifiedNameProblems(finalizer));
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    refuse('finalizers', finalizers, ['finalizer orphan and foregroundDeletion cannot be both set']);
  }
  return causes;
}

function ownerCauses(owners: readonly OwnerReference[]): readonly Cause[] {
  const field = 'metadata.ownerReferences';
  const causes: Cause[] = [];
  for (const { apiVersion, kind, name, uid } of owners) {
    if (!apiVersion) causes.push(invalidValue(`${field}.apiVersion`, apiVersion ?? '', 'version must not be empty'));
    for (const [part, value] of Object.entries({ kind, name, uid })) {
      if (!value) causes.push(invalidValue(`${field}.${part}`, value ?? '', 'must not be empty'));
    }
  }
  const [first, ...more] = owners.filter(({ controller }) => controller === true);
  for (const other of more) {
    const both = `${first?.kind}/${first?.name} and ${other.kind}/${other.name}`;
    const why = `Only one reference can have Controller set to true. Found "true" in references for ${both}`;
    causes.push(invalidValue(field, owners, why));
  }
  return causes;
}

/** Validates a change of metadata. */
export function metadataChangeCauses(before: Metadata, after: Metadata): readonly Cause[] {
  const causes: Cause[] = [];
  if (before.deletionTimestamp !== undefined) {
    const added = (after.finalizers ?? []).filter((one) => before.finalizers?.includes(one) !== true).sort();
    const found = `[]string{${added.map((one) => JSON.stringify(one)).join(', ')}}`;
    const why = `no new finalizers can be added if the object is being deleted, found new finalizers ${found}`;
    if (added.length > 0) causes.push(forbiddenChange('metadata.finalizers', why));
  }
  for (const field of ['name', 'namespace', 'uid', 'deletionTimestamp', 'deletionGracePeriodSeconds'] as const) {
    if (deepEqual(before[field], after[field])) continue;
    causes.push(invalidValue(`metadata.${field}`, after[field], 'field is immutable'));
  }
  return causes;
}
