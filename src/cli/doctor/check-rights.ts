/** Checks what the user may do. Pure. */
import type { Facts, Right } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';

const forwarding = 'pull, user, and where the pod proxy cannot reach pods';

/** What commands need. The first one is needed by all. */
export const neededRights = [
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

function isNeeded({ verb, resource }: Right, version: string): boolean {
  const isOlder = Number(/^v?1\.(\d+)/.exec(version)?.[1]) < createsFromMinor;
  return !(isOlder && verb === 'create' && resource === 'pods/portforward');
}

export function checkRights({ rights, namespace, version }: Facts): readonly Finding[] {
  const { ok, error, warning } = findingsOf('rights');
  const denied = rights.filter((right) => !right.isAllowed && isNeeded(right, version));
  if (denied.length === 0) return [ok(`You may use all commands in namespace ${namespace}.`)];
  const list = denied.map(({ verb, resource, use }) => `${verb} ${resource} (for ${use})`).join(', ');
  const message = `In namespace ${namespace} you may not: ${list}.`;
  const fix = 'Ask an administrator for a role with these rights, such as the ClusterRole edit.';
  return [denied.some(({ use }) => use === neededRights[0].use) ? error(message, fix) : warning(message, fix)];
}
