import {
  type Charter,
  type CharterModel,
  factorsOfHeight,
  type Member,
  trainersOf,
  votingRuleAt,
  wireName,
} from '../../network/membership/index.ts';
import type { CertifiedReport, Report } from '../../network/overlay/index.ts';
import {
  type Certificate,
  cappedWeights,
  hasMajority,
  median,
  reachesQuorum,
  type VotingSet,
  verifyCertificate,
  weightOf,
} from '../../network/trust/index.ts';

/** A version of a model that a quorum of the stake has certified. */
export interface CertifiedVersion {
  readonly cid: string;
  readonly age: number;
  readonly chunks: number;
  readonly bytes: number;
  /** When it was certified. Unix ms on the operator's clock. */
  readonly at: number;
  readonly voters: number;
  /** How many could vote for it; undefined if its voting set is not known. */
  readonly eligibleVoters?: number | undefined;
}

/** A report, and when it was received. Unix ms on the operator's clock. */
interface Received {
  readonly report: Report;
  readonly at: number;
}

/** A version, and the validators that report it as certified. */
interface Candidate {
  readonly version: CertifiedReport;
  readonly reporters: (Pick<Member, 'stakeKey' | 'weight'> & { readonly certifiedAt: number })[];
}

/**
 * The certified versions of one network's models. A version counts if a certificate with valid signatures names it, or if
 * validators with a quorum of the stake, and the majority by their factors, report it as certified.
 */
export class CertifiedVersions {
  /** The newest certificate of each model, by uid. */
  readonly #certificates = new Map<string, { readonly cid: string; readonly age: number; readonly at: number }>();

  /**
   * Keeps a certificate if it is valid and newer.
   * @param sets the voting sets that the charter names, by digest
   * @param now unix ms
   * @returns its model, or undefined if the certificate was not kept
   */
  add(
    certificate: Certificate,
    charter: Charter,
    sets: ReadonlyMap<string, VotingSet>,
    now: number,
  ): CharterModel | undefined {
    const { models, members } = charter;
    const model = models.find(({ uid }) => uid === certificate.model);
    const known = this.#certificates.get(certificate.model);
    if (model === undefined || certificate.network !== wireName(charter)) return undefined;
    if (known !== undefined && known.age >= certificate.age) return undefined;
    const voting = votingRuleAt(model.voting, certificate.age);
    const digest = certificate.v === 2 ? certificate.set : undefined;
    if (voting.kind === 'closed' || digest !== (voting.kind === 'set' ? voting.digest : undefined)) return undefined;
    const set = digest === undefined ? undefined : sets.get(digest);
    const voters = trainersOf(members, model);
    const factors = factorsOfHeight(charter, model, certificate.age);
    if (!verifyCertificate(certificate, voters, model.spec.versions, { set, factors }).ok) return undefined;
    this.#certificates.set(certificate.model, { cid: certificate.version, age: certificate.age, at: now });
    return model;
  }

  /** Forgets the certificates of deleted models, and of those that start again after their version was lost, since they would hide the new ones. */
  forgetLost(before: Charter, next: Charter): void {
    const uids = new Set(next.models.map(({ uid }) => uid));
    for (const uid of this.#certificates.keys()) if (!uids.has(uid)) this.#certificates.delete(uid);
    for (const { uid, certified } of next.models) {
      const named = before.models.find((model) => model.uid === uid)?.certified;
      if ((certified?.age ?? 0) < (named?.age ?? 0)) this.#certificates.delete(uid);
    }
  }

  /**
   * The newest certified version of a model.
   * @param sets the voting sets that the charter names, by digest
   * @param received last report of a peer
   */
  newest(
    uid: string,
    charter: Charter,
    sets: ReadonlyMap<string, VotingSet>,
    received: (peerId: string) => Received | undefined,
  ): CertifiedVersion | undefined {
    const model = charter.models.find((one) => one.uid === uid);
    if (model === undefined) return undefined;
    const candidates = new Map<string, Candidate>();
    const members = cappedWeights(trainersOf(charter.members, model));
    for (const { peerId, stakeKey, weight } of members) {
      const last = received(peerId);
      const version = last?.report.models.find((one) => one.uid === uid)?.certified;
      if (last === undefined || version === undefined) continue;
      const id = `${version.cid} ${version.age} ${version.chunks} ${version.bytes}`;
      const candidate = candidates.get(id) ?? { version, reporters: [] };
      candidate.reporters.push({ stakeKey, weight, certifiedAt: certifiedAt(version, last) });
      candidates.set(id, candidate);
    }
    const certificate = this.#certificates.get(uid);
    // The quorum of a joint network is about seats. Here our own validators count, by their stakes.
    const quorum = charter.joint === undefined ? model.spec.versions.quorum : '2/3';
    const isProven = ({ cid, age }: CertifiedReport): boolean => certificate?.cid === cid && certificate.age === age;
    const isCertified = ({ version, reporters }: Candidate): boolean => {
      if (isProven(version)) return true;
      const keys = new Set(reporters.map(({ stakeKey }) => stakeKey));
      const factors = charter.joint === undefined ? factorsOfHeight(charter, model, version.age) : [];
      return reachesQuorum(keys, members, { quorum, minimumVoters: 1 }) && hasMajority(keys, members, factors);
    };
    const [newest] = [...candidates.values()]
      .filter(isCertified)
      .sort((a, b) => b.version.age - a.version.age || Number(weightOf(b.reporters) - weightOf(a.reporters)));
    if (newest === undefined) return undefined;
    const { version, reporters } = newest;
    // A few validators must not decide on the time. While only they have reported the version, it has just been certified.
    const isAgreed = weightOf(reporters) * 2n > weightOf(members);
    const agreed = Math.floor(median(reporters.map(({ certifiedAt: value, weight }) => ({ value, weight }))));
    const voting = votingRuleAt(model.voting, version.age);
    return {
      ...version,
      at: !isAgreed && isProven(version) ? (certificate?.at ?? agreed) : agreed,
      eligibleVoters: voting.kind === 'set' ? sets.get(voting.digest)?.voters.length : undefined,
    };
  }
}

/** When a validator learned that a version is certified. Only differences of times on its clock count, since that clock may be wrong. */
const certifiedAt = ({ at }: CertifiedReport, { report, at: receivedAt }: Received): number =>
  at === 0 ? receivedAt : receivedAt - Math.max(0, report.at - at);
