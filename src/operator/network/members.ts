import { PORTS } from '../../api/index.ts';
import { parseQuantity } from '../../base/index.ts';
import type { ConfigMap, Pod } from '../../kube/index.ts';
import type { Member } from '../../membership/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { isInLongGrace } from '../node/grace-period.ts';
import { withdrawn } from '../node/stopped.ts';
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
  /** ConfigMaps by which users join the network. */
  readonly users: readonly ConfigMap[];
  /** Unix seconds. */
  readonly nowSeconds: number;
  /** Peer id of the operator on the overlay. */
  readonly operator: string;
}

/** Maximum number of members that the charter schema allows, see src/membership. */
const MAX_MEMBERS = 2000;

/** The operator, the validators and the users of the next charter. */
export function membersOf({ nodes, users, nowSeconds, operator, parts = [] }: MemberWorld): readonly Member[] {
  const seen = new Set<string>([operator]);
  const validators: Member[] = [];
  const stopped = withdrawn(nodes);
  for (const { node, pod, hasOwnKey } of [...nodes].sort((a, b) => byAge(a.node, b.node))) {
    const { peerId, stake } = node.status ?? {};
    // A validator becomes a member before its pod is created, and stops being one when its pod is finally deleted.
    if (peerId === undefined || stake?.publicKey === undefined || !stake.reserved || isLeaving(node, pod, nowSeconds))
      continue;
    if (seen.has(peerId) || stopped.has(node)) continue;
    seen.add(peerId);
    validators.push(memberOf(node, peerId, stake.publicKey, hasOwnKey));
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
  validators.sort((a, b) => (a.name < b.name ? -1 : 1));
  const all = parts.reduce<readonly Member[]>((some, part) => part.validators?.(some) ?? some, validators);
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
  (pod === undefined || (pod.metadata.deletionTimestamp !== undefined && !isInLongGrace(pod, 1000 * nowSeconds)));

function memberOf(node: ValidatorNode, peerId: string, stakeKey: string, hasOwnKey: boolean): Member {
  const { name, namespace = '', creationTimestamp } = node.metadata;
  // Other keys may have voted before.
  const since = hasOwnKey ? Math.floor(Date.parse(creationTimestamp ?? '') / 1000) : 0;
  return {
    peerId,
    name,
    stakeKey,
    weight: node.spec.stake.amount,
    role: 'validator',
    notAfter: 0,
    ...(Number.isNaN(since) ? {} : { since }),
    storage: Math.floor(parseQuantity(node.spec.storage.size)),
    addresses: [`/dns4/${name}.${namespace}.svc/tcp/${PORTS.p2p}`],
  };
}
