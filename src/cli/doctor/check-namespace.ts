/** Checks the PodSecurity level and the quotas of a namespace. Pure. */

import { plural } from '../../client/numbers.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { Facts, ResourceQuota } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';
import { type SpecUse, specsOf } from './validator-specs.ts';

const ENFORCE_LABEL = 'pod-security.kubernetes.io/enforce';
/** Fields of a podTemplate that the levels baseline and restricted forbid. */
const forbiddenFields = ['hostNetwork', 'hostPID', 'hostIPC', 'hostPath', 'privileged'] as const;

/** Validators meet the strictest level, unless their podTemplate changes that. */
export function checkPodSecurity({ ownNamespace, listed, namespace }: Facts): readonly Finding[] {
  const { ok, error, unknown } = findingsOf('pod-security');
  if ('unknown' in ownNamespace) return [unknown(`You may not read namespace ${namespace}.`)];
  const level = ownNamespace.value.metadata.labels?.[ENFORCE_LABEL] ?? 'privileged';
  const all = 'value' in listed ? specsOf(listed.value) : [];
  const bad = all.flatMap(({ of, spec }) => {
    const template = JSON.stringify(spec.podTemplate?.spec ?? {});
    const fields = forbiddenFields.filter((field) => new RegExp(`"${field}":(?!false|null)`).test(template));
    return fields.length === 0 ? [] : [`${of} (${fields.join(', ')})`];
  });
  if (level === 'privileged' || bad.length === 0) {
    return [ok(`Namespace ${namespace} enforces the level ${level}, which validators meet.`)];
  }
  return [
    error(
      `Namespace ${namespace} enforces the level ${level}, which refuses pods of ${bad.join('; ')}.`,
      `Remove these fields from podTemplate, or allow them: kubectl label namespace ${namespace} ${ENFORCE_LABEL}=privileged --overwrite`,
    ),
  ];
}

export function checkQuotas({ quotas, listed, namespace }: Facts): readonly Finding[] {
  const { ok, unknown } = findingsOf('quotas');
  if ('unknown' in quotas) {
    return quotas.unknown === 'NotServed' ? [] : [unknown(`You may not list resourcequotas in ${namespace}.`)];
  }
  // Scopes choose pods by priority or lifetime, which cannot be evaluated here.
  const plain = quotas.value.filter(({ spec }) => spec?.scopes === undefined && spec?.scopeSelector === undefined);
  const all = 'value' in listed ? specsOf(listed.value) : [];
  const findings = plain.flatMap((quota) => all.flatMap((use) => checkQuota(quota, use)));
  if (findings.length > 0) return findings;
  return [ok(plain.length === 0 ? `Namespace ${namespace} has no quotas.` : `The quotas of ${namespace} leave room.`)];
}

function checkQuota({ metadata, status }: ResourceQuota, { of, spec, missing }: SpecUse): readonly Finding[] {
  const { error } = findingsOf('quotas');
  const { hard = {}, used = {} } = status ?? {};
  const { requests, limits } = spec.resources;
  for (const resource of ['cpu', 'memory'] as const) {
    if (hard[`limits.${resource}`] === undefined || limits[resource] !== undefined) continue;
    return [
      error(
        `Quota ${metadata.name} demands a limit on ${resource}, which ${of} does not have.`,
        `Set resources.limits.${resource}.`,
      ),
    ];
  }
  const need: Readonly<Record<string, string | number | undefined>> = {
    pods: 1,
    'count/pods': 1,
    persistentvolumeclaims: 1,
    'requests.storage': spec.storage.size,
    cpu: requests.cpu,
    'requests.cpu': requests.cpu,
    memory: requests.memory,
    'requests.memory': requests.memory,
    'limits.cpu': limits.cpu,
    'limits.memory': limits.memory,
  };
  const short = Object.entries(need).flatMap(([resource, amount]) => {
    const limit = hard[resource];
    if (limit === undefined || amount === undefined) return [];
    const free = parseQuantity(limit) - parseQuantity(used[resource] ?? 0);
    return free < parseQuantity(amount) ? [`${resource} (${used[resource] ?? 0} of ${limit} used)`] : [];
  });
  if (short.length === 0 || missing === 0) return [];
  return [
    error(
      `Quota ${metadata.name} has no room for ${plural(missing, 'missing validator')} of ${of}: ${short.join(', ')}.`,
      `Raise the quota, or lower replicas or resources of ${of}.`,
    ),
  ];
}
