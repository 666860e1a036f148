import { findCondition, isTrained, LABELS, maxUnavailableOf, NODE_CONDITIONS } from '../../api/index.ts';
import { type Existing, Pod, type Stores } from '../../lib/kube/index.ts';
import { cappedWeights } from '../../network/trust/index.ts';
import { type Network, ValidatorFleet, type ValidatorNode } from '../kinds.ts';
import { REPLACE_POD } from '../labels.ts';
import { minimumVotersOf, trustedVoters } from '../network/weights.ts';
import { isPodReady, isUnschedulable, podHashOf } from '../objects/pod.ts';
import { factorOf, isConvicted, stakeOf } from '../objects/stake.ts';
import { isStopped } from '../objects/stopped.ts';
import { lookup } from '../watch/watched.ts';
import type { Electorate, Voter } from './votes.ts';
import type { NetworkMember } from './world.ts';

/**
 * `namespace/name` of validators that a fleet is just allowing to be replaced, or uids of pods that are just being replaced. Fleets and
 * validators are reconciled at the same time.
 */
export type Leaving = Set<string>;

/** All voters of a network. */
export function electorateOf(
  stores: Stores,
  namespace: string,
  network: string,
  leaving: ReadonlySet<string>,
  now: number,
): Electorate {
  const members = lookup.nodesOf(stores, namespace, network).filter(hasVote);
  const seats = seatKeysOf(lookup.network(stores, namespace, network));
  // In a joint network only seats vote, with equal weights. Others may need them all, so they stop one at a time.
  const weighted = members.map((node) => ({
    node,
    weight: seats === undefined ? stakeOf(node) : Number(seats.has(node.status?.stake?.publicKey)),
  }));
  const minimumVoters = minimumVotersOf(
    lookup.modelsOf(stores, namespace, network).filter(({ spec }) => isTrained(spec)),
  );
  const trusted = new Set(trustedVoters(weighted, ({ node }) => isConvicted(node), minimumVoters));
  return {
    voters: cappedWeights(
      weighted.map((one) => ({
        ...voterOf(stores, one.node, leaving, now),
        weight: trusted.has(one) ? one.weight : 0,
      })),
    ),
    limits: new Map(
      stores
        .of(ValidatorFleet)
        .list(namespace)
        .filter(({ spec }) => spec.template.spec.network === network)
        .map(({ metadata, spec }) => [metadata.name, maxUnavailableOf(spec)]),
    ),
  };
}

/** The stake keys of our seats; undefined unless the network is joint. */
const seatKeysOf = (network: Network | undefined): ReadonlySet<string | undefined> | undefined =>
  network?.status?.agreement && new Set(network.status.card?.seats.map(({ stakeKey }) => stakeKey));

/** A validator that is silent for longer counts as long as its pod is ready: an update may be what repairs it. */
const SILENCE_MS = 5 * 60_000;

/** Whether a validator that has trained before stopped reporting a short time ago. */
function isSilent({ status }: ValidatorNode, now: number): boolean {
  const connected = findCondition({ status }, NODE_CONDITIONS.Connected);
  if (status?.updates === undefined || connected?.status !== 'False') return false;
  return now - Date.parse(connected.lastTransitionTime) < SILENCE_MS;
}

/** Whether the charter gives it a vote: see membersOf in network/members.ts. */
const hasVote = ({ metadata, status }: ValidatorNode): boolean =>
  metadata.deletionTimestamp === undefined &&
  status?.peerId !== undefined &&
  status.stake?.reserved === true &&
  !isStopped({ metadata, status });

export function networkMemberOf(
  stores: Stores,
  node: Existing<ValidatorNode>,
  leaving: ReadonlySet<string>,
): NetworkMember {
  const { name, namespace = '', annotations } = node.metadata;
  const pod = stores.of(Pod).get({ namespace, name });
  const permission = annotations?.[REPLACE_POD];
  const isReplaced =
    leaving.has(`${namespace}/${name}`) ||
    (pod !== undefined && leaving.has(pod.metadata.uid)) ||
    (!node.spec.paused && permission !== undefined && pod !== undefined && permission !== podHashOf(pod));
  return { node, pod, isReplaced };
}

function voterOf(
  stores: Stores,
  node: Existing<ValidatorNode>,
  leaving: ReadonlySet<string>,
  now: number,
): Omit<Voter, 'weight'> {
  const { name, namespace = '', labels } = node.metadata;
  const { pod, isReplaced } = networkMemberOf(stores, node, leaving);
  return {
    name,
    fleet: labels?.[LABELS.fleet],
    factor: factorOf(node),
    online: isPodReady(pod) && !isReplaced,
    silent: isSilent(node, now),
    unschedulable: isUnschedulable(pod),
    onCordonedNode: lookup.isOnCordonedNode(stores, namespace, name),
  };
}
