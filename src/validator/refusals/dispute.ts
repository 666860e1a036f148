/** Puts the refusals of this validator together with those that others report. Pure. */
import { everyAgeOf, gravestRefusals, type PeerRefusal } from '../../api/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { DisputeReport, ModelReport, RefusedPeer } from '../../network/overlay/index.ts';
import { cappedWeights } from '../../network/trust/index.ts';
import type { Topology } from '../topology.ts';
import { isDeadlocked, isHopeless } from './deadlock.ts';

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
  /** The age of the weights, once all rounds of code are trained. */
  readonly lastAge: number | undefined;
  /** For how long they have been, with all voters at work and no further rejection. */
  readonly quietMs: number;
}

/** Undefined if there is nothing to tell. */
export function disputeOf(options: DisputeOptions): DisputeReport | undefined {
  const verdict = verdictOf(options);
  const isBlocked = verdict.isDeadlocked || verdict.hasGivenUp;
  // A single rejection is ordinary, for example of a proposer that has not heard of the best version yet.
  const isNotable = ({ weights, lasting, versions }: PeerRefusal): boolean =>
    isBlocked || lasting || versions > 1 || (options.spec.code !== undefined && weights > 0);
  const refusals = gravestRefusals(namedRefusals(options).filter(isNotable));
  return refusals.length === 0 && !isBlocked ? undefined : { refusals, ...verdict };
}

const reportOf = ({ topology, uid }: DisputeOptions, peer: string): ModelReport | undefined =>
  topology.report(peer)?.models.find((model) => model.uid === uid);

const refusedBy = (options: DisputeOptions, peer: string): readonly RefusedPeer[] =>
  (peer === options.self.peerId ? options.self : reportOf(options, peer))?.refuses ?? [];

function verdictOf(options: DisputeOptions): Omit<DisputeReport, 'refusals'> {
  const { uid, spec, self, topology, certified, lastAge } = options;
  const members = topology.voters(uid);
  // Only seats hear other owners, so the rest of their fleet follows them.
  if (!members.some(({ peerId }) => peerId === self.peerId)) {
    const ownSeats = members.filter(({ peerId }) => topology.ownerOf(peerId) === undefined);
    const said = ownSeats.flatMap(({ peerId }) => reportOf(options, peerId)?.dispute ?? []);
    return { isDeadlocked: said.some((one) => one.isDeadlocked), hasGivenUp: said.some((one) => one.hasGivenUp) };
  }
  if (members.every(({ peerId }) => refusedBy(options, peerId).length === 0))
    return { isDeadlocked: false, hasGivenUp: false };
  // The weights of seats are not capped.
  const weighted = self.owner === undefined ? cappedWeights(members) : members;
  const everyAge = everyAgeOf(spec);
  const voters = weighted.map(({ peerId, weight }) => {
    const age = peerId === self.peerId ? lastAge : reportOf(options, peerId)?.age;
    const lastHeight = everyAge * Math.ceil(Math.max(age ?? 0, certified + 1) / everyAge);
    return { peerId, weight, lastHeight, refuses: refusedBy(options, peerId) };
  });
  return {
    isDeadlocked: isDeadlocked(voters, spec.versions, certified),
    hasGivenUp: lastAge !== undefined && isHopeless(voters, { ...spec.versions, everyAge }, options),
  };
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
