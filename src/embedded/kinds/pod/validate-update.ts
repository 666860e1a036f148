import { deepEqual } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import { forbiddenChange, invalidValue } from '../../fields/schema/causes.ts';
import type { Container, Pod, PodSpec } from '../../pod.ts';

const UPDATABLE_FIELDS = [
  '`spec.containers[*].image`',
  '`spec.initContainers[*].image`',
  '`spec.activeDeadlineSeconds`',
  '`spec.tolerations` (only additions to existing tolerations)',
  '`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)',
];

/** Rejects changes of pods, except for the few fields that may change. */
export function validatePodUpdate({ spec }: Pod, { spec: before }: Pod): readonly Cause[] {
  const causes: Cause[] = [];
  const { tolerations = [] } = spec;
  if (!(before.tolerations ?? []).every((old) => tolerations.some((one) => deepEqual(one, old)))) {
    causes.push(
      forbiddenChange('spec.tolerations', 'existing toleration can not be modified except its tolerationSeconds'),
    );
  }
  const [deadline, was] = [spec.activeDeadlineSeconds, before.activeDeadlineSeconds];
  if (typeof was === 'number' && (typeof deadline !== 'number' || deadline > was)) {
    const why = 'must be less than or equal to previous value';
    causes.push(invalidValue('spec.activeDeadlineSeconds', deadline ?? null, why));
  }
  for (const [index, { name }] of (spec.schedulingGates ?? []).entries()) {
    if (before.schedulingGates?.some((gate) => gate.name === name)) continue;
    const why = `only deletion is allowed, but found new scheduling gate '${name}'`;
    causes.push(forbiddenChange(`spec.schedulingGates[${index}].name`, why));
  }
  const [now, old] = [immutableFields(spec), immutableFields(before)];
  const changed = [...new Set([...Object.keys(now), ...Object.keys(old)])].filter(
    (name) => !deepEqual(now[name], old[name]),
  );
  if (changed.length === 0) return causes;
  const names = changed.map((name) => `spec.${name}`).join(', ');
  const why = `pod updates may not change fields other than ${UPDATABLE_FIELDS.join(',')}\nchanged: ${names}`;
  return [...causes, forbiddenChange('spec', why)];
}

/** The part of a spec that may not change. */
function immutableFields(spec: PodSpec): Readonly<Record<string, unknown>> {
  const {
    tolerations: _,
    activeDeadlineSeconds: __,
    schedulingGates: _gates,
    containers,
    initContainers = [],
    ...rest
  } = spec;
  const withoutImage = ({ image: ___, ...container }: Container): unknown => container;
  return { ...rest, containers: containers.map(withoutImage), initContainers: initContainers.map(withoutImage) };
}
