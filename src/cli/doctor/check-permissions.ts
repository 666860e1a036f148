/** Checks the user's RBAC permissions. Pure. */
import { GROUP } from '../../api/index.ts';
import { quoted } from '../../client/repeated-flags.ts';
import type { Facts } from './facts.ts';
import { type Finding, findingsOf } from './finding.ts';
import { COMMANDS, type Permission, permissionsOf, TRAINING_COMMANDS } from './permissions.ts';

/** A WebSocket is opened with GET. From this minor version of Kubernetes, a port forward needs `create` as well. */
const createsFromMinor = 35;

function isNeeded(permission: Permission, version: string): boolean {
  const isOlder = Number(/^v?1\.(\d+)/.exec(version)?.[1]) < createsFromMinor;
  return !(isOlder && permission === 'create pods/portforward');
}

const commandsWhere = (holds: (needs: readonly Permission[]) => boolean): string =>
  Object.entries(COMMANDS)
    .flatMap(([command, needs]) => (holds(needs) ? command : []))
    .join(', ');

/** Whoever may train but not change fleets has nothing to fix. */
export function checkPermissions(facts: Facts): readonly Finding[] {
  const { ok, error, warning } = findingsOf('rights');
  const { namespace, version } = facts;
  const denied = facts.denied.filter((permission) => isNeeded(permission, version));
  const usable = commandsWhere((needs) => !needs.some((permission) => denied.includes(permission)));
  const may = `In namespace ${namespace} you may use: ${usable}.`;
  if (denied.length === 0) return [ok(may)];
  const byUse = Map.groupBy(denied, (permission) => commandsWhere((needs) => needs.includes(permission)));
  const list = [...byUse].map(([use, permissions]) => `${permissions.join(', ')} (for ${use})`).join('; ');
  if (!permissionsOf(TRAINING_COMMANDS).some((permission) => denied.includes(permission)))
    return [ok(`${may} You may not: ${list}.`)];
  const finding = denied.includes(`list validatornodes.${GROUP}`) ? error : warning;
  return [finding(`In namespace ${namespace} you may not: ${list}.`, howToBind(facts))];
}

function howToBind({ user = 'USER', namespace }: Facts): string {
  const binding = `train-${user.toLowerCase().replaceAll(/[^a-z0-9]/g, '-')}`;
  return (
    "Ask an administrator for the chart's role for training, which reads no Secret and changes no fleet. If the release is named murmuration: " +
    `kubectl create rolebinding ${binding} -n ${namespace} --clusterrole murmuration-train --user ${quoted(user)}`
  );
}
