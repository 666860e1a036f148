import { agreedUidOf, hasSecureSum, type JointSpec, REASONS, secureSumProblem } from '../../api/index.ts';
import {
  type AgreedChain,
  type AgreedModel,
  type AgreedSeat,
  type Agreement,
  agreementDigest,
  quorumOf,
  seatsOf,
  spentSeats,
  votingSetOfAgreement,
} from '../../network/joint/index.ts';
import { type Charter, type JointCharter, jobOf, multiaddrsOf } from '../../network/membership/index.ts';
import { exactVotingSet, type VotingSet } from '../../network/trust/index.ts';
import { jobIdOf } from '../jobs/models.ts';
import type { Model } from '../kinds.ts';
import type { FixedVoting } from '../network/part.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import { earlierSeatsOf } from './earlier-voting.ts';
import { inForce } from './hand-over.ts';
import type { AgreementRecord } from './record.ts';

/** What makes a charter joint. */
export interface Terms {
  readonly joint: JointCharter;
  /** Of all owners, with the addresses that our seats dial. */
  readonly seats: readonly AgreedSeat[];
  readonly models: readonly TermsModel[];
  /** The voting set of the seats. */
  readonly voting: FixedVoting;
  /** That of the agreement; `unknown` if these terms come from the last charter. */
  readonly chain?: AgreedChain | 'unknown' | undefined;
  /** Stake keys of seats that have served another deployment. */
  readonly spentKeys?: readonly string[];
  /** We are no longer an owner. The models are kept and served, but nobody else is connected to. */
  readonly hasLeft: boolean;
}

export interface TermsModel extends AgreedModel {
  readonly quorum: string;
}

/** What the terms of a network depend on. */
export interface TermsWorld {
  /** Undefined if there is no Network object. */
  readonly spec: JointSpec | undefined;
  readonly record: AgreementRecord;
  /** Peer id of our authority. */
  readonly authority: string;
  /** The Models of the network. */
  readonly models: readonly Model[];
  /** The last charter, and the voting sets that it names. */
  readonly charter: Charter | undefined;
  readonly sets: ReadonlyMap<string, VotingSet>;
}

/** The agreement in force, if it lists us. */
export function ourAgreement({
  spec,
  record,
  authority,
}: Pick<TermsWorld, 'spec' | 'record' | 'authority'>): Agreement | undefined {
  const current = inForce(record);
  const isListed = current?.owners.some((one) => one.authority === authority && one.owner === spec?.owner);
  return record.isSealed && isListed ? current : undefined;
}

/**
 * The first agreement for which our seats collect signatures: we have approved and signed it, so we have reviewed whom they admit. A joint
 * charter has no other Models than agreed ones, so a network with Models collects none.
 */
export function awaitedAgreement({
  spec,
  record: { resolved },
  authority,
  models,
}: Pick<TermsWorld, 'spec' | 'record' | 'authority' | 'models'>): Agreement | undefined {
  if (spec?.collectSignatures !== true || resolved.current !== undefined || models.length > 0) return undefined;
  return resolved.pending.find(
    ({ digest, agreement, signedBy }) =>
      spec.approved?.includes(digest) &&
      signedBy.includes(spec.owner) &&
      agreement.owners.some((one) => one.authority === authority && one.owner === spec.owner),
  )?.agreement;
}

/**
 * The terms of a network; undefined if it has one owner. Validators drop the versions of a model that leaves the charter, so a network keeps
 * its last terms without a Network, a record or a place in the agreement, until a user has deleted their Models.
 */
export function termsOf(world: TermsWorld): Terms | undefined {
  const { spec, record, charter } = world;
  const agreement = ourAgreement(world);
  const { id } = record.resolved;
  const awaited = awaitedAgreement(world);
  if (awaited !== undefined && spec !== undefined)
    return { ...agreedTerms(awaited, agreementDigest(awaited), spec), models: [] };
  if (agreement === undefined || spec === undefined || id === undefined) return lastTerms(world);
  const earlier = record.resolved.chain.map((one) => one.agreement).filter(({ number }) => number < agreement.number);
  const spentKeys = spentSeats(agreement, earlier).map(({ stakeKey }) => stakeKey);
  const terms = agreedTerms(agreement, id, spec);
  const agreed = { ...terms, spentKeys, voting: { ...terms.voting, earlier: earlierSeatsOf(agreement, earlier) } };
  // The record was lost, and the other owners have not sent the later agreements yet.
  if (charter?.joint?.id === id && charter.joint.number > agreement.number) return lastTerms(world) ?? agreed;
  return agreed;
}

function agreedTerms(agreement: Agreement, id: string, spec: JointSpec): Terms {
  const seats = withOverrides(seatsOf(agreement), spec);
  const set = votingSetOfAgreement(agreement);
  return {
    joint: {
      id,
      owner: spec.owner,
      number: agreement.number,
      blocked: blockedOf(seats, spec.owner, spec.blocked ?? []),
      ...(agreement.chain && { isOnChain: true }),
    },
    seats,
    models: modelsOf(agreement),
    voting: { digest: set.digest, set },
    chain: agreement.chain,
    hasLeft: false,
  };
}

/** Also those that this release cannot read, since validators drop the versions of a model that leaves the charter. */
export const modelsOf = (agreement: Agreement): readonly TermsModel[] =>
  agreement.models.map((model) => ({ ...model, quorum: quorumOf(agreement) }));

function lastTerms({ spec, record, authority, models, charter, sets }: TermsWorld): Terms | undefined {
  if (charter?.joint === undefined) return undefined;
  const kept = charter.models.filter((one) => models.some((model) => standsFor(model, one)));
  const { joint } = charter;
  const { id, current } = record.resolved;
  const isRemoved =
    id === joint.id &&
    current !== undefined &&
    current.number > joint.number &&
    !current.owners.some((one) => one.authority === authority);
  const hasLeft =
    spec?.owner !== joint.owner || isRemoved || (id ?? joint.id) !== joint.id || (id === undefined && isAlone(charter));
  // A network that only trains jobs has no agreed model. It stays joint while its Network exists.
  const isMarket = charter.chain !== undefined && !hasLeft;
  const named = charter.models[0]?.voting?.[0]?.set ?? [...sets.keys()][0];
  const digest = kept[0]?.voting?.[0]?.set ?? (isMarket ? named : undefined);
  if (digest === undefined) return undefined;
  const seats = charter.members.flatMap(({ owner, name, peerId, stakeKey, weight, factor, addresses }) =>
    owner === undefined ? [] : [{ owner, name, peerId, stakeKey, weight, ...(factor && { factor }), addresses }],
  );
  const blocked = hasLeft ? seats.map(({ owner }) => owner) : (spec?.blocked ?? []);
  const set = [sets.get(digest), exactVotingSet(seats)].find((one) => one?.digest === digest);
  return {
    joint: { ...joint, blocked: blockedOf(seats, joint.owner, blocked) },
    seats: spec === undefined ? seats : withOverrides(seats, spec),
    models: kept
      .filter(({ uid }) => jobOf(charter, uid) === undefined)
      .map(({ uid, name, spec: agreed }) => ({ uid, name, spec: agreed, quorum: agreed.versions.quorum })),
    voting: { digest, set },
    chain: 'unknown',
    hasLeft,
  };
}

/** Whether a charter blocks all other owners. A Network that is created again must not undo that before it has the agreement. */
const isAlone = ({ members, joint }: Charter): boolean =>
  members.every(({ owner }) => owner === undefined || owner === joint?.owner || joint?.blocked.includes(owner));

const blockedOf = (seats: readonly AgreedSeat[], ours: string, wanted: readonly string[]): readonly string[] =>
  [...new Set(seats.map(({ owner }) => owner))].filter((owner) => owner !== ours && wanted.includes(owner)).sort();

const withOverrides = (seats: readonly AgreedSeat[], { addresses }: JointSpec): readonly AgreedSeat[] =>
  seats.map((seat) => {
    const override = addresses?.find(({ owner }) => owner === seat.owner);
    return override === undefined ? seat : { ...seat, addresses: override.addresses.flatMap(multiaddrsOf) };
  });

/** Whether a Model is the object of an agreed model. */
export const standsFor = (model: Model, { uid, name }: Pick<AgreedModel, 'uid' | 'name'>): boolean =>
  model.metadata.name === name && agreedUidOf(model) === uid;

/** The error for a Model that is left out of the charter, since the network has only the models of its agreement. */
export function notAgreed(model: Model, terms: Terms | undefined): readonly Refusal[] {
  const { network } = model.spec;
  const isAgreed = agreedUidOf(model) !== undefined;
  if (jobIdOf(model) !== undefined && isAgreed === (terms !== undefined)) return [];
  if (terms === undefined ? !isAgreed : terms.models.some((one) => standsFor(model, one))) return [];
  const why =
    terms === undefined
      ? `This Model belongs to an agreement, but network ${network} has none. Join with murmur network join, or delete the Model.`
      : terms.hasLeft
        ? `Network ${network} still has the models of a joint network that it has left. Delete these, or create this Model in another network.`
        : `Agreement ${terms.joint.number} of network ${network} does not have this model. Propose it with murmur network propose, or create it in another network.`;
  return [{ reason: REASONS.NotInAgreement, message: `${why} Validators do not train, store or serve it.` }];
}

/** The error for a Model that is left out of the charter, since it asks for a secure sum in a network of one owner. */
export function withoutOwners({ spec }: Model, terms: Terms | undefined): readonly Refusal[] {
  if (terms !== undefined || !hasSecureSum(spec)) return [];
  const message = `${secureSumProblem(undefined)} Validators do not train, store or serve it.`;
  return [{ reason: REASONS.SpecInvalid, message }];
}

/** The warning for the Models of a joint network that we have left. */
export const leftWarning = (terms: Terms | undefined): string | undefined =>
  terms?.hasLeft
    ? 'We have left the joint network of this model. Its versions are kept and served, but no new ones are certified. ' +
      'Once all its Models are deleted, the network is an ordinary one again.'
    : undefined;
