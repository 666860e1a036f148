/** Checks the user's RBAC permissions. Pure. */
import type { Facts, Permission } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

const forwarding = 'pull, user, and where the pod proxy cannot reach pods';

/** The permissions that commands need. All commands need the first one. */
export const neededPermissions = [
  { verb: 'list', group: 'murmuration.dev', resource: 'validatornodes', use: 'every command' },
  { verb: 'get', group: '', resource: 'pods', subresource: 'log', use: 'logs' },
  { verb: 'get', group: '', resource: 'pods', subresource: 'proxy', use: 'pull, plot, search, peers, evidence' },
  { verb: 'create', group: '', resource: 'pods', subresource: 'proxy', use: 'predict' },
  { verb: 'get', group: '', resource: 'pods', subresource: 'portforward', use: forwarding },
  { verb: 'create', group: '', resource: 'pods', subresource: 'portforward', use: forwarding },
  { verb: 'patch', group: 'murmuration.dev', resource: 'validatornodes', use: 'drain' },
  { verb: 'patch', group: 'murmuration.dev', resource: 'validatorfleets', use: 'up, upgrade' },
] as const;

/** A WebSocket is opened with GET. From this minor version of Kubernetes, a port forward needs `create` as well. */
const createsFromMinor = 35;

function isNeeded({ verb, resource }: Permission, version: string): boolean {
  const isOlder = Number(/^v?1\.(\d+)/.exec(version)?.[1]) < createsFromMinor;
  return !(isOlder && verb === 'create' && resource === 'pods/portforward');
}

export function checkPermissions({ permissions, namespace, version }: Facts): readonly Finding[] {
  const { ok, error, warning } = findingsOf('rights');
  const denied = permissions.filter((permission) => !permission.isAllowed && isNeeded(permission, version));
  if (denied.length === 0) return [ok(`You may use all commands in namespace ${namespace}.`)];
  const list = denied.map(({ verb, resource, use }) => `${verb} ${resource} (for ${use})`).join(', ');
  const message = `In namespace ${namespace} you may not: ${list}.`;
  const fix = 'Ask an administrator for a role with these permissions, such as the ClusterRole edit.';
  return [denied.some(({ use }) => use === neededPermissions[0].use) ? error(message, fix) : warning(message, fix)];
}
