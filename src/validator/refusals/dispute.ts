/** Puts the refusals of this validator together with those that others report. Pure. */
import { gravestRefusals, type PeerRefusal } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { DisputeReport, ModelReport, RefusedPeer } from '../../network/overlay/index.ts';
import { cappedWeights } from '../../network/trust/index.ts';
import type { Topology } from '../topology.ts';
import { isDeadlocked } from './deadlock.ts';

export interface DisputeOptions extends Pick<CharterModel, 'uid' | 'spec'> {
  readonly self: {
    readonly peerId: string;
    /** Present in a joint network. */
    readonly owner: string | undefined;
    readonly refuses: readonly RefusedPeer[];
  };
  readonly topology: Pick<Topology, 'trainers' | 'partners' | 'voters' | 'ownerOf' | 'report'>;
  /** The age of the newest certified version, or 0. */
  readonly certified: number;
}

/** Undefined if there is nothing to tell. */
export function disputeOf(options: DisputeOptions): DisputeReport | undefined {
  const isBlocked = hasDeadlock(options);
  // A single rejection is ordinary, for example of a proposer that has not heard of the best version yet.
  const isNotable = ({ lasting, versions }: PeerRefusal): boolean => isBlocked || lasting || versions > 1;
  const refusals = gravestRefusals(namedRefusals(options).filter(isNotable));
  return refusals.length === 0 && !isBlocked ? undefined : { refusals, isDeadlocked: isBlocked };
}

const reportOf = ({ topology, uid }: DisputeOptions, peer: string): ModelReport | undefined =>
  topology.report(peer)?.models.find((model) => model.uid === uid);

const refusedBy = (options: DisputeOptions, peer: string): readonly RefusedPeer[] =>
  (peer === options.self.peerId ? options.self : reportOf(options, peer))?.refuses ?? [];

function hasDeadlock(options: DisputeOptions): boolean {
  const { uid, spec, self, topology, certified } = options;
  const members = topology.voters(uid);
  // Only seats hear other owners, so the rest of their fleet follows them.
  if (!members.some(({ peerId }) => peerId === self.peerId)) {
    const ownSeats = members.filter(({ peerId }) => topology.ownerOf(peerId) === undefined);
    return ownSeats.some(({ peerId }) => reportOf(options, peerId)?.dispute?.isDeadlocked);
  }
  if (members.every(({ peerId }) => refusedBy(options, peerId).length === 0)) return false;
  // The weights of seats are not capped.
  const weighted = self.owner === undefined ? cappedWeights(members) : members;
  const voters = weighted.map(({ peerId, weight }) => ({ peerId, weight, refuses: refusedBy(options, peerId) }));
  return isDeadlocked(voters, spec.versions, certified);
}

/** All names come from the charter, so another owner can speak only for itself, and can put no text into a status. */
function namedRefusals(options: DisputeOptions): readonly PeerRefusal[] {
  const { uid, self, topology } = options;
  const trainers = topology.trainers(uid);
  return [self, ...topology.partners()].flatMap(({ peerId }) =>
    refusedBy(options, peerId).flatMap(({ peer, height, ...counts }) => {
      const isInFleet = (topology.ownerOf(peerId) ?? topology.ownerOf(peer)) === undefined;
      const [by, of] = [peerId, peer].map((id) => {
        const member = trainers.find((one) => one.peerId === id);
        return member && (isInFleet ? member.name : (topology.ownerOf(id) ?? self.owner));
      });
      return by === undefined || of === undefined ? [] : { by, of, ...counts };
    }),
  );
}
