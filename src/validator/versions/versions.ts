import { hasCommonRounds } from '../../api/index.ts';
import type { Snapshot } from '../../ml/learning/index.ts';
import { parseBlockCid, versionOfDigest } from '../../network/chunks/index.ts';
import type { Charter, Member } from '../../network/membership/index.ts';
import {
  type CharterModel,
  factorsOfHeight,
  firstHeightOf,
  heightAfterLoss,
  isVersionName,
  isWithdrawn,
  startAgeOf,
} from '../../network/membership/index.ts';
import { type ModelReport, serve } from '../../network/overlay/index.ts';
import {
  type Certificate,
  Certifier,
  cappedWeights,
  encodeCertificate,
  VOTES_TOPIC,
  type Vote,
  type VotingSet,
} from '../../network/trust/index.ts';
import { VERSIONS_PROTOCOL } from '../member-protocols.ts';
import type { StoredVersions } from '../replicas/stored-versions.ts';
import { Wakeup } from '../wakeup.ts';
import { absentProposers } from './absent-proposers.ts';
import { askLatest } from './ask-latest.ts';
import { awaitedVoters } from './awaited-voters.ts';
import { catchUp } from './catch-up.ts';
import { decidableHeight } from './decidable-height.ts';
import { NotVotingError } from './doppelganger.ts';
import { CertificateWaits, fetchFirstCertificates } from './first-certificates.ts';
import { OwnBest } from './own-best.ts';
import { Proposals } from './proposals.ts';
import { VersionReports } from './version-reports.ts';
import type { VersionsOptions } from './versions-options.ts';
import { votingRulesOf } from './voting-rules.ts';

/** Versions of this validator's models: proposes them, evaluates and votes on those of others, and fetches certified ones. */
export class Versions {
  readonly stored: StoredVersions;
  readonly reports: VersionReports;
  /** Woken by each new certificate, and at the end of a run. */
  readonly toMeasure: Wakeup;
  readonly #options: VersionsOptions;
  readonly #certifier: Certifier;
  readonly #proposals: Proposals;
  readonly #waits: CertificateWaits;
  readonly #stop = new AbortController();
  /** Files that are being written. */
  readonly #writes = new Set<Promise<unknown>>();

  constructor(options: VersionsOptions) {
    this.#options = options;
    this.stored = options.stored;
    this.toMeasure = new Wakeup(options.world.sleep);
    this.#waits = new CertificateWaits(options.world.monotonic);
    const ownBest = new OwnBest(options);
    this.reports = new VersionReports({ ...options, ownBest, monotonic: options.world.monotonic });
    this.#proposals = new Proposals(options, {
      model: (uid) => this.#model(uid),
      latest: (uid) => this.latest(uid),
      unproven: (uid) => this.#unproven(uid),
      votingSet: (uid, height) => this.votingSet(uid, height),
      lossOfBest: (uid) => ownBest.lossOfBest(uid),
      signal: this.#stop.signal,
    });
    const { overlay, charter, key, topology, certificates, world, log } = options;
    this.#certifier = new Certifier({
      get network() {
        return options.network;
      },
      // Only up to the age that the charter vouches for: a double vote under another name would cost no deposit.
      isFromBefore: ({ network, model, age }) => {
        const active = charter();
        return (
          active !== undefined && isVersionName(active, network) && age <= (this.#model(model)?.certified?.age ?? 0)
        );
      },
      isRelay: () => topology().isRelay(),
      self: {
        peerId: overlay.peerId,
        get stakeKey() {
          return key?.stakeKey() ?? '';
        },
      },
      members: (uid) => topology().voters(uid),
      charterSeq: () => charter()?.seq ?? 0,
      rules: (uid) => {
        const spec = this.#model(uid)?.spec;
        return spec && votingRulesOf(spec, (charter()?.joint ?? charter()?.chain) !== undefined);
      },
      ...(options.votingSet === undefined ? {} : { votingSet: options.votingSet }),
      ...(options.isOfEarlierSet && { isOfEarlierSet: options.isOfEarlierSet }),
      factors: (uid, height) => {
        const model = this.#model(uid);
        const active = charter();
        return model && active ? factorsOfHeight(active, model, height) : [];
      },
      absent: (uid) => this.#absent(uid),
      onOwnVote: (vote) => key?.onOwnVote(vote),
      sign: (vote) => this.#sign(vote),
      publish: (bytes) => overlay.publish(VOTES_TOPIC, bytes),
      propose: (uid, height) => this.#proposals.propose(uid, height),
      score: (proposal, isVouchedFor) => this.#proposals.judge(proposal, isVouchedFor),
      clock: { now: world.monotonic },
      onCertified: (certificate) => this.#certified(certificate),
      onEvidence: (found) => {
        const { voter, model, age } = found.a.vote;
        log.warn({ voter, model, age }, 'a validator has voted for two versions of one age; the evidence is kept');
        this.#keep('evidence', async () => void (await options.evidence.add(found)));
      },
      fetch: (peer, uid) => askLatest(overlay, peer, uid, this.#stop.signal),
      onForged: (peer) => options.reputation.interaction(peer, 'malformed'),
      onFailure: (what, error) => {
        // Doppelganger protection has already logged why the validator does not vote.
        const level = error instanceof NotVotingError ? 'debug' : 'warn';
        log[level]({ err: error }, `could not ${what}; trying again`);
      },
      known: certificates.list(),
    });
    overlay.subscribe(VOTES_TOPIC, (bytes, author) => {
      const outcome = this.#certifier.handle(bytes, author);
      if (outcome === 'malformed' || outcome === 'forged') {
        log.warn({ peer: author, outcome }, 'received an invalid message about votes');
        options.reputation.interaction(author, 'malformed');
      }
    });
    serve(overlay, VERSIONS_PROTOCOL, ({ model }, from) => {
      const certificate = this.#offered(model);
      const mayGet = certificate && topology().mayRead(from, { kind: 'certificate', network: certificate.network });
      return mayGet ? { certificate: encodeCertificate(certificate) } : {};
    });
  }

  /** Forgets the models that have left the charter. */
  follow({ models, unreadable = [] }: Charter): void {
    this.stored.prune();
    // A vote that is being signed can still certify a version of a Model that has become unreadable.
    this.#proposals.protected.keepOnly(new Set([...models, ...unreadable].map(({ uid }) => uid)));
  }

  /** Forgets the votes on a model whose certificates were deleted. */
  forget(uid: string): void {
    this.#certifier.forget(uid);
    this.#options.metrics.certification.forget(uid);
  }

  /** The newest certificate of a model. */
  latest(uid: string): Certificate | undefined {
    return this.#certifier.latest(uid);
  }

  /** The voting set of a height, where the charter names one and it is known here. */
  votingSet(uid: string, height: number): VotingSet | undefined {
    const rule = this.#options.votingSet?.(uid, height);
    return rule?.kind === 'set' ? rule.set : undefined;
  }

  /** The highest height ever voted for; undefined while it is not known what was voted for before the start. */
  async votedUpTo(uid: string): Promise<number | undefined> {
    const before = await this.#options.key?.votedBefore(uid);
    return before === undefined ? undefined : Math.max(before, this.#certifier.votedAge(uid));
  }

  /** When this validator learned that a version is certified, in unix milliseconds; 0 where that is not known. */
  certifiedAt(version: string): number {
    return this.#options.times.of(version);
  }

  /** Blocks in use that belong to no certified version yet, that are being read, or that hold embeddings. */
  inUse(): ReadonlySet<string> {
    return new Set([
      ...this.#proposals.protected.blocks(),
      ...this.stored.inUse(),
      ...this.#options.embeddings.inUse(),
    ]);
  }

  /**
   * The age of a model has grown: a new version may be due. In a joint network the local age alone opens no height, but the open ones go on
   * without waiting for the next tick.
   */
  advance(uid: string, age: number): void {
    if (this.#options.charter()?.joint !== undefined && !this.#hasCommonAge(uid)) this.#certifier.advance(uid, 0);
    else if (age >= this.#firstHeight(uid)) this.#certifier.advance(uid, age);
  }

  /**
   * Has the last weights of a run certified at a height that no update will reach: at this one, or above a version that is lost. Weights
   * that were not trained since a loss are not certified.
   */
  certifyLast(uid: string, height: number): void {
    const model = this.#model(uid);
    const isCommon = this.#hasCommonAge(uid);
    if (model === undefined || (height <= startAgeOf(model) && !isCommon)) return;
    // Owners end at different ages, and VotingAges brings them to one height.
    if (this.#options.charter()?.joint !== undefined && !isCommon) return;
    const lost = this.stored.needsNewVersion(uid) ? (this.#unproven(uid) ?? this.latest(uid)) : undefined;
    const lowest = lost === undefined ? 0 : heightAfterLoss(lost.age, model.spec);
    const first = Math.max(height, lowest, firstHeightOf(model));
    const isCertified = first <= Math.max(this.latest(uid)?.age ?? 0, model.certified?.age ?? 0);
    const voters = this.#options.topology().voters(uid);
    this.#certifier.conclude(
      uid,
      isCertified ? first : decidableHeight(first, model.voting, this.votingSet(uid, first), voters),
    );
  }

  /** A quorum of the seats has reached this age. */
  advanceSeat(uid: string, age: number): void {
    if (!this.#hasCommonAge(uid)) this.#certifier.advance(uid, age);
  }

  /** Asks neighbours for the certificates of the versions that the charter names, also while no learner runs. Gossip brings the later ones. */
  async fetchFirstCertificates(signal: AbortSignal): Promise<void> {
    const { overlay, charter, peers, stored, world, log } = this.#options;
    const uids = (charter()?.models ?? []).flatMap(({ uid }) => (this.#unproven(uid) === undefined ? [] : uid));
    const ask = async (uid: string) => {
      const known = this.latest(uid)?.age ?? 0;
      const ahead = peers().filter((peer) => (this.#reportOf(peer, uid)?.certified?.age ?? 0) > known);
      // Those that do not train a model have its certificate too, but do not report it.
      const candidates = ahead.length > 0 ? ahead : peers();
      const peer = candidates[Math.floor(world.random() * candidates.length)];
      return peer === undefined ? undefined : askLatest(overlay, peer, uid, signal);
    };
    await fetchFirstCertificates(uids, { ask, stored, accept: (one) => this.#certifier.accept(one), log }, signal);
  }

  /** See ModelReport.awaitsCertificate. The time limit begins with the manifest, which shows that a holder is connected. */
  awaitsCertificate(uid: string): boolean {
    const version = this.#unproven(uid)?.version;
    return version !== undefined && (!this.#hasManifest(version) || this.#waits.isWaiting(version));
  }

  /** Whether this validator skips heights, and whether versions wait for those that do. */
  describeVoting({ uid, spec }: CharterModel): Pick<ModelReport, 'votesFrom' | 'awaitedVoters'> {
    const { key, overlay } = this.#options;
    const own = key?.votesFrom(uid);
    const reported = (peer: string): number | undefined => {
      const report = this.#reportOf(peer, uid);
      return report && (report.votesFrom ?? 0);
    };
    const awaited = awaitedVoters({
      voters: this.#voters(uid),
      rules: spec.versions,
      certified: this.latest(uid)?.age ?? 0,
      votesFrom: (peer) => (peer === overlay.peerId ? (own ?? 0) : reported(peer)),
    });
    return { ...(own !== undefined && { votesFrom: own }), ...(awaited.length > 0 && { awaitedVoters: awaited }) };
  }

  /** To be called about once a second: repeats and ends votes. */
  tick(): void {
    this.#certifier.tick();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#certifier.stop();
    await Promise.all(this.#writes);
  }

  /** The newest certified version above `age`, see catch-up.ts. */
  catchUp(model: CharterModel, age: number, signal: AbortSignal): Promise<Snapshot | undefined> {
    const { overlay, topology, peers, world, log } = this.#options;
    return catchUp(
      model,
      age,
      {
        overlay,
        latest: (uid) => this.latest(uid),
        onNewer: (certificate) => void this.#certifier.accept(certificate),
        validators: () => topology().trainers(model.uid),
        keepers: this.#options.keepers,
        votingSet: (uid, height) => this.votingSet(uid, height),
        isOfEarlierSet: this.#options.isOfEarlierSet,
        peers,
        isLost: (version) => {
          const cid = parseBlockCid(version);
          return cid !== undefined && this.stored.isLost(cid);
        },
        named: () => this.#named(model.uid),
        hasManifest: (version) => this.#hasManifest(version),
        mayStartWithout: () => this.#mayStartWithoutVersion(model),
        open: async ({ version, age }, until) => {
          const { manifest, snapshot } = await this.#proposals.open({ model: model.uid, version, age }, [], until);
          return isWithdrawn(model, manifest) ? undefined : snapshot();
        },
        sleep: world.sleep,
        monotonic: world.monotonic,
        log,
      },
      signal,
    );
  }

  /** It may if its weights come from another version, or from neighbours that train. */
  #mayStartWithoutVersion({ uid, spec }: CharterModel): boolean {
    const { charter, peers } = this.#options;
    // Other owners do not say what they hold. There, the operator learns of a loss only from such a start, and then reports it.
    if (charter()?.joint !== undefined || spec.learning.resumeFrom !== undefined) return true;
    return peers()
      .flatMap((peer) => this.#reportOf(peer, uid) ?? [])
      .some(({ age, loss, isAtRest }) => age > 0 && loss !== null && !isAtRest);
  }

  #named(uid: string): CharterModel['certified'] {
    const model = this.#model(uid);
    return model?.isLost ? undefined : model?.certified;
  }

  /** The version that the charter names, if it is newer than all certificates here. */
  #unproven(uid: string): CharterModel['certified'] {
    const named = this.#named(uid);
    return named !== undefined && named.age > (this.latest(uid)?.age ?? 0) ? named : undefined;
  }

  #hasManifest(version: string): boolean {
    const cid = parseBlockCid(version);
    return cid !== undefined && this.#options.store.has(cid);
  }

  #reportOf(peer: string, uid: string): ModelReport | undefined {
    const { models } = this.#options.topology().report(peer) ?? {};
    return models?.find((one) => one.uid === uid);
  }

  /** One that does not train a model learns of versions before it has them. It offers the newest that it can send. */
  #offered(uid: string): Certificate | undefined {
    const { task, certificates } = this.#options;
    const held = task(uid) === undefined ? this.stored.newest(uid)?.cid.toString() : undefined;
    return certificates.list(uid).find(({ version }) => version === held) ?? this.latest(uid);
  }

  /** The records of earlier votes were lost with the versions. A key that is only minutes old would not skip those heights by itself. */
  async #sign(vote: Vote): Promise<Uint8Array> {
    const { key } = this.#options;
    if (key === undefined) throw new Error('this validator has no signer');
    if (vote.age < this.#firstHeight(vote.model))
      throw new NotVotingError('DoubleVote', 'this key may have voted for the height before the versions were lost');
    return key.sign(vote);
  }

  #absent(uid: string): ReadonlySet<string> {
    const { overlay, topology } = this.#options;
    const rules = this.#model(uid)?.spec.versions;
    if (rules === undefined) return new Set();
    const voters = this.#voters(uid);
    return absentProposers(uid, { self: overlay.peerId, voters, rules, reportOf: (peer) => topology().report(peer) });
  }

  /** With the weights that count in certificates. Those of seats are not capped. */
  #voters(uid: string): readonly Member[] {
    const members = this.#options.topology().voters(uid);
    return this.#options.charter()?.joint === undefined ? cappedWeights(members) : members;
  }

  /** In common rounds a quorum has signed each age, so it opens heights at once, also in a joint network. */
  #hasCommonAge(uid: string): boolean {
    const model = this.#model(uid);
    return model !== undefined && hasCommonRounds(model.spec);
  }

  #firstHeight(uid: string): number {
    const model = this.#model(uid);
    return model === undefined ? 0 : firstHeightOf(model);
  }

  #certified(certificate: Certificate): void {
    const { certificates, times, onCertified, metrics, world, log } = this.#options;
    const { model: uid, age, version, signatures } = certificate;
    const model = this.#model(uid);
    times.record(version, world.now());
    if (model !== undefined) metrics.certification.certified(uid, age, model.name, world.monotonic());
    log.info({ model: model?.name, age, version, voters: signatures.length }, 'a version is certified');
    this.#keep('certificates', async () => {
      const work = this.#options.charter()?.chain?.work ?? [];
      const results = work.flatMap(({ result }) => (result === undefined ? [] : [versionOfDigest(result.version)]));
      const selected = [...this.stored.selected().map(({ cid }) => cid), ...results].map(String);
      await certificates.add(certificate, model?.spec.versions.keep ?? Number.POSITIVE_INFINITY, selected);
      await times.keepOnly(new Set(certificates.list().map((kept) => kept.version)));
    });
    this.#proposals.protected.decided(uid, age);
    this.toMeasure.wake();
    onCertified(certificate);
  }

  /** Writes in the background; a failure is logged, and a full volume is set as a problem. */
  #keep(what: 'evidence' | 'certificates', write: () => Promise<void>): void {
    const { problems, log } = this.#options;
    const writing: Promise<unknown> = problems
      .keeping(what, write)
      .catch((error: unknown) => log.error({ err: error }, `could not save ${what}`))
      .finally(() => this.#writes.delete(writing));
    this.#writes.add(writing);
  }

  #model(uid: string): CharterModel | undefined {
    return this.#options.charter()?.models.find((model) => model.uid === uid);
  }
}
