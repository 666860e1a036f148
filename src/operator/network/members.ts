import { isServer, PORTS, selectedLabels } from '../../api/index.ts';
import { parseQuantity } from '../../lib/base/index.ts';
import type { ConfigMap, Pod } from '../../lib/kube/index.ts';
import type { Member } from '../../network/membership/index.ts';
import type { Model, ValidatorNode } from '../kinds.ts';
import { isInLongGrace } from '../objects/pod.ts';
import { runsToHandOver } from '../objects/rest.ts';
import { withdrawn } from '../objects/stopped.ts';
import type { CharterPart } from './part.ts';
import { MAX_USERS, usersOf } from './users.ts';

/** A validator of a network. */
export interface NetworkNode {
  readonly node: ValidatorNode;
  readonly pod: Pod | undefined;
  /** No other ValidatorNode has ever used its stake key. */
  readonly hasOwnKey: boolean;
}

/** What the members of a charter depend on. */
export interface MemberWorld {
  /** What features contribute. */
  readonly parts?: readonly CharterPart[];
  readonly nodes: readonly NetworkNode[];
  readonly models: readonly Model[];
  /** ConfigMaps by which users join the network. */
  readonly users: readonly ConfigMap[];
  /** Unix seconds. */
  readonly nowSeconds: number;
  /** Peer id of the operator on the overlay. */
  readonly operator: string;
}

/** Maximum number of members that the charter schema allows, see src/network/membership. */
const MAX_MEMBERS = 2000;

/** The operator, the validators, the servers and the users of the next charter. */
export function membersOf({ nodes, models, users, nowSeconds, operator, parts = [] }: MemberWorld): readonly Member[] {
  const seen = new Set<string>([operator]);
  const ofNodes: Member[] = [];
  const specs = models.map(({ spec }) => spec);
  const stopped = withdrawn(nodes);
  for (const { node, pod, hasOwnKey } of [...nodes].sort((a, b) => byAge(a.node, b.node))) {
    const { peerId, stake } = node.status ?? {};
    const stakeKey = isServer(node) ? '' : stake?.reserved ? stake.publicKey : undefined;
    // A validator becomes a member before its pod is created, and stops being one when its pod is finally deleted.
    if (peerId === undefined || stakeKey === undefined || isLeaving(node, pod, nowSeconds)) continue;
    if (seen.has(peerId) || stopped.has(node)) continue;
    seen.add(peerId);
    const labels = selectedLabels(node.metadata.labels, specs);
    ofNodes.push({ ...memberOf(node, peerId, stakeKey, hasOwnKey), ...(labels && { labels }) });
  }
  const observer: Member = {
    peerId: operator,
    name: 'operator',
    stakeKey: '',
    weight: 0,
    role: 'observer',
    notAfter: 0,
    addresses: [],
    knowsUploads: true,
  };
  ofNodes.sort((a, b) => (a.name < b.name ? -1 : 1));
  const validators = ofNodes.filter(({ role }) => role === 'validator');
  const voting = parts.reduce<readonly Member[]>((some, part) => part.validators?.(some) ?? some, validators);
  // Neither too many servers, nor another owner who names one as its seat, may make the charter invalid.
  const taken = new Set(voting.map(({ peerId }) => peerId));
  const servers = ofNodes.filter(({ role, peerId }) => role === 'server' && !taken.has(peerId));
  const all = [...voting, ...servers.slice(0, Math.max(0, MAX_MEMBERS - 1 - voting.length))];
  for (const { peerId } of all) seen.add(peerId);
  const room = Math.max(0, Math.min(MAX_USERS, MAX_MEMBERS - 1 - all.length));
  return [observer, ...all, ...usersOf(users, seen, nowSeconds, room)];
}

/** If two ValidatorNodes have the same peer id, the older one keeps it. */
const byAge = (a: ValidatorNode, b: ValidatorNode): number =>
  (a.metadata.creationTimestamp ?? '') < (b.metadata.creationTimestamp ?? '') ? -1 : 1;

/** Streams that are forwarded to or by a validator need its membership. */
const isLeaving = (node: ValidatorNode, pod: Pod | undefined, nowSeconds: number): boolean =>
  node.metadata.deletionTimestamp !== undefined &&
  !runsToHandOver(node) &&
  (pod === undefined || (pod.metadata.deletionTimestamp !== undefined && !isInLongGrace(pod, 1000 * nowSeconds)));

function memberOf(node: ValidatorNode, peerId: string, stakeKey: string, hasOwnKey: boolean): Member {
  const { name, namespace = '', creationTimestamp } = node.metadata;
  // Other keys may have voted before.
  const since = hasOwnKey ? Math.floor(Date.parse(creationTimestamp ?? '') / 1000) : 0;
  return {
    peerId,
    name,
    stakeKey,
    weight: isServer(node) ? 0 : node.spec.stake.amount,
    role: node.spec.role ?? 'validator',
    notAfter: 0,
    ...(Number.isNaN(since) || isServer(node) ? {} : { since }),
    storage: Math.floor(parseQuantity(node.spec.storage.size)),
    addresses: [`/dns4/${name}.${namespace}.svc/tcp/${PORTS.p2p}`],
  };
}
