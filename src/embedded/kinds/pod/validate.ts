import type { Cause } from '../../cause.ts';
import { duplicate, forbiddenChange, invalidValue, required, unsupported } from '../../fields/schema/causes.ts';
import type { KubeObject } from '../../json.ts';
import type { Container, Pod, Volume } from '../../pod.ts';
import { labelProblems } from '../../store/write/names.ts';
import { containerCauses } from './validate-container.ts';
import { validatePodUpdate } from './validate-update.ts';

const RESTART_POLICIES = ['Always', 'OnFailure', 'Never'];
const DNS_POLICIES = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None'];

/** Validates a new or changed pod. */
export function validatePod(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const { spec } = object as Pod;
  const { containers = [], initContainers = [], volumes = [], restartPolicy, dnsPolicy } = spec;
  const causes: Cause[] = [...volumeCauses(volumes)];
  if (containers.length === 0) causes.push(required('spec.containers'));
  const names = new Set<string>();
  const inspect = (list: readonly Container[], path: string): void =>
    list.forEach((container, index) => {
      const at = `${path}[${index}]`;
      causes.push(...containerCauses(container, at, volumes));
      if (names.has(container.name)) causes.push(duplicate(`${at}.name`, container.name));
      names.add(container.name);
    });
  inspect(containers, 'spec.containers');
  inspect(initContainers, 'spec.initContainers');
  if (!RESTART_POLICIES.includes(String(restartPolicy)))
    causes.push(unsupported('spec.restartPolicy', restartPolicy, RESTART_POLICIES));
  if (!DNS_POLICIES.includes(String(dnsPolicy))) causes.push(unsupported('spec.dnsPolicy', dnsPolicy, DNS_POLICIES));
  for (const name of ['hostname', 'subdomain'] as const) {
    const value = spec[name];
    if (typeof value !== 'string' || value === '') continue;
    causes.push(...labelProblems(value).map((problem) => invalidValue(`spec.${name}`, value, problem)));
  }
  const grace = spec.terminationGracePeriodSeconds;
  if (typeof grace === 'number' && grace < 0) {
    causes.push(invalidValue('spec.terminationGracePeriodSeconds', grace, 'must be greater than or equal to 0'));
  }
  return before === undefined || causes.length > 0 ? causes : validatePodUpdate(object as Pod, before as Pod);
}

const volumeCauses = (volumes: readonly Volume[]): readonly Cause[] =>
  volumes.flatMap(({ name, ...sources }, index) => {
    const path = `spec.volumes[${index}]`;
    const causes = labelProblems(name).map((problem) => invalidValue(`${path}.name`, name, problem));
    if (volumes.slice(0, index).some((one) => one.name === name)) causes.push(duplicate(`${path}.name`, name));
    const [, second] = Object.keys(sources);
    if (second === undefined) return causes;
    return [...causes, forbiddenChange(`${path}.${second}`, 'may not specify more than 1 volume type')];
  });
