/** Checks the PodSecurity level, the quotas and the LimitRanges of a namespace. Pure. */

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

/** Running pods are not affected by a new LimitRange, so its harm may show only at the next restart or wake. */
export function checkLimitRanges({ limitRanges, namespace }: Facts): readonly Finding[] {
  const { ok, error, unknown } = findingsOf('limits');
  if ('unknown' in limitRanges)
    return limitRanges.unknown === 'NotServed' ? [] : [unknown(`You may not list limitranges in ${namespace}.`)];
  const { names, refused } = limitRanges.value;
  if (names.length === 0) return [];
  const ranges = `LimitRange ${names.join(' with ')}`;
  if (refused.length === 0) return [ok(`${ranges} refuses no validator of ${namespace}.`)];
  return refused.map(({ of, fix }) =>
    error(`${ranges} refuses new pods or volumes of ${of}.`, `${fix} In a fleet, that spec is spec.template.spec.`),
  );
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

function checkQuota(
  { metadata, status }: ResourceQuota,
  { of, spec, missing, missingVolumes }: SpecUse,
): readonly Finding[] {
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
  // For each resource of a quota: what a validator needs, and the field that sets it.
  const need: Readonly<Record<string, readonly [string | number | undefined, string]>> = {
    pods: [1, 'replicas'],
    'count/pods': [1, 'replicas'],
    persistentvolumeclaims: [1, 'replicas'],
    'requests.storage': [spec.storage.size, 'storage.size'],
    cpu: [requests.cpu, 'resources.requests.cpu'],
    'requests.cpu': [requests.cpu, 'resources.requests.cpu'],
    memory: [requests.memory, 'resources.requests.memory'],
    'requests.memory': [requests.memory, 'resources.requests.memory'],
    'limits.cpu': [limits.cpu, 'resources.limits.cpu'],
    'limits.memory': [limits.memory, 'resources.limits.memory'],
  };
  const short = Object.entries(need).flatMap(([resource, [amount, field]]) => {
    const limit = hard[resource];
    const count = resource === 'requests.storage' || resource === 'persistentvolumeclaims' ? missingVolumes : missing;
    if (limit === undefined || amount === undefined || count === 0) return [];
    const free = parseQuantity(limit) - parseQuantity(used[resource] ?? 0);
    return free < parseQuantity(amount)
      ? [{ field, count, text: `${resource} (${used[resource] ?? 0} of ${limit} used)` }]
      : [];
  });
  if (short.length === 0) return [];
  const validators = plural(Math.max(...short.map(({ count }) => count)), 'missing validator');
  return [
    error(
      `Quota ${metadata.name} has no room for ${validators} of ${of}: ${short.map(({ text }) => text).join(', ')}.`,
      `Raise the quota, or lower ${[...new Set(short.map(({ field }) => field))].join(' and ')} of ${of}.`,
    ),
  ];
}
