import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import { everyAgeOf } from '../../api/index.ts';
import {
  assemble,
  buildVersion,
  type ChunkFetcher,
  type ChunkStore,
  type Holdings,
  type Manifest,
  parseBlockCid,
} from '../../chunks/index.ts';
import { MalformedError } from '../../codec/index.ts';
import type { Snapshot } from '../../learning/index.ts';
import { type CharterModel, factorsOfHeight } from '../../membership/index.ts';
import type { Overlay } from '../../overlay/index.ts';
import {
  type Certificate,
  Certifier,
  type CertifyingMember,
  type EvidenceStore,
  encodeCertificate,
  type Proposal,
  type ReputationBook,
  type Verdict,
  VOTES_TOPIC,
  type Vote,
  type VotingRule,
  type VotingSet,
} from '../../trust/index.ts';
import type { EmbeddingStore } from '../learn/embeddings/embedding-store.ts';
import type { ModelTask } from '../learn/model-task.ts';
import { decodeLatest, encodeLatestReply, VERSIONS_PROTOCOL } from '../member-protocols.ts';
import type { Problems } from '../problems.ts';
import type { ValidatorMetrics } from '../report/metrics.ts';
import type { Roster } from '../roster.ts';
import type { World } from '../world.ts';
import { askLatest } from './ask-latest.ts';
import { catchUp } from './catch-up.ts';
import type { CertificateStore } from './certificates.ts';
import type { CertifiedTimes } from './certified-times.ts';
import { NotVotingError } from './doppelganger.ts';
import { JUDGE_MS, judge, type OpenedVersion, type VoterContext } from './judge-version.ts';
import { OwnBest, type OwnBestOptions } from './own-best.ts';
import { contentOf } from './propose-version.ts';
import { ProtectedBlocks } from './protected-blocks.ts';
import type { StoredVersions } from './stored-versions.ts';
import { type JointVersions, versionContext } from './version-context.ts';
import { VersionReports } from './version-reports.ts';

export interface VersionsOptions extends Pick<OwnBestOptions, 'colleagues'> {
  readonly overlay: Overlay;
  /** The name in votes and manifests. Read each time, since it changes when the network becomes joint. */
  readonly network: string;
  /** Stake public key of this validator in the active charter; empty while it is not a member. */
  readonly stakeKey: () => string;
  /** Whose votes count for a height. Default: always those of the members. */
  readonly votingSet?: (uid: string, height: number) => VotingRule;
  /** Highest age of a model for which the stake key may have voted before this start; undefined while that is not known. */
  readonly votedBefore: (uid: string) => Promise<number | undefined>;
  /** A vote of the local stake key came from a peer. */
  readonly onOwnVote?: (vote: Pick<Vote, 'model' | 'age' | 'version'>) => void;
  /** Called about once a second, before there is a vote to sign. */
  readonly prepareKey: () => void;
  /** Signs through the signer. */
  readonly sign: (vote: Vote) => Promise<Uint8Array>;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: ChunkFetcher;
  readonly certificates: CertificateStore;
  readonly stored: StoredVersions;
  readonly embeddings: Pick<EmbeddingStore, 'inUse'>;
  /** The newest format of manifests that all members can read. */
  readonly manifestFormat: () => number;
  readonly times: CertifiedTimes;
  readonly evidence: EvidenceStore;
  /** Penalises the authors of invalid vote messages. */
  readonly reputation: Pick<ReputationBook, 'interaction'>;
  readonly task: (uid: string) => ModelTask | undefined;
  /** Those that propose and vote. */
  readonly validators: () => readonly CertifyingMember[];
  readonly roster: Pick<Roster, 'validators' | 'partners' | 'isSeat' | 'isOutsider'>;
  readonly peers: () => readonly string[];
  readonly onCertified: (certificate: Certificate) => void;
  readonly problems: Problems;
  readonly world: Pick<World, 'now' | 'monotonic' | 'sleep'>;
  readonly metrics: ValidatorMetrics;
  readonly log: Logger;
}

/** Versions of this validator's models: proposes them, evaluates and votes on those of others, and fetches certified ones. */
export class Versions {
  readonly stored: StoredVersions;
  readonly reports: VersionReports;
  readonly #options: VersionsOptions;
  readonly #certifier: Certifier;
  readonly #protected = new ProtectedBlocks();
  readonly #stop = new AbortController();
  /** Files that are being written. */
  readonly #writes = new Set<Promise<unknown>>();

  constructor(options: VersionsOptions) {
    this.#options = options;
    this.stored = options.stored;
    this.reports = new VersionReports({ ...options, ownBest: new OwnBest(options) });
    const { overlay, stakeKey, sign, validators, roster, certificates, world, log } = options;
    this.#certifier = new Certifier({
      get network() {
        return options.network;
      },
      isRelay: () => roster.isSeat(),
      self: {
        peerId: overlay.peerId,
        get stakeKey() {
          return stakeKey();
        },
      },
      members: validators,
      charterSeq: () => overlay.charter?.seq ?? 0,
      rules: (uid) => {
        const spec = this.#model(uid)?.spec;
        const isSlow = spec?.architecture.pretrained?.lora !== undefined;
        return spec && { ...spec.versions, everyAge: everyAgeOf(spec), isSlow };
      },
      ...(options.votingSet === undefined ? {} : { votingSet: options.votingSet }),
      factors: (uid, height) => {
        const model = this.#model(uid);
        return model && overlay.charter ? factorsOfHeight(overlay.charter, model, height) : [];
      },
      onOwnVote: (vote) => options.onOwnVote?.(vote),
      sign,
      publish: (bytes) => overlay.publish(VOTES_TOPIC, bytes),
      propose: (uid, height) => this.#propose(uid, height),
      score: (proposal) => this.#judge(proposal),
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
    overlay.handle(
      VERSIONS_PROTOCOL,
      { maxRequestBytes: 1024, timeoutMs: 5_000, isJoint: true },
      async (request, from) => {
        const certificate = this.#certifier.latest(decodeLatest(request).model);
        const mayGet = !roster.isOutsider(from) || certificate?.network === overlay.charter?.joint?.id;
        return encodeLatestReply(certificate && mayGet ? encodeCertificate(certificate) : undefined);
      },
    );
    overlay.onCharter(({ models }) => this.#protected.keepOnly(new Set(models.map(({ uid }) => uid))));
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

  /** The highest height that this validator has voted for since it was started, or is about to. */
  votedAge(uid: string): number {
    return this.#certifier.votedAge(uid);
  }

  /** The highest height ever voted for; undefined while it is not known what was voted for before the start. */
  async votedUpTo(uid: string): Promise<number | undefined> {
    const before = await this.#options.votedBefore(uid);
    return before === undefined ? undefined : Math.max(before, this.votedAge(uid));
  }

  /** When this validator learned that a version is certified, in unix milliseconds; 0 where that is not known. */
  certifiedAt(version: string): number {
    return this.#options.times.of(version);
  }

  /** Blocks in use that belong to no certified version yet, that are being read, or that hold embeddings. */
  inUse(): ReadonlySet<string> {
    return new Set([...this.#protected.blocks(), ...this.stored.inUse(), ...this.#options.embeddings.inUse()]);
  }

  /** The age of a model has grown: a new version may be due. In a joint network the local age alone opens no height. */
  advance(uid: string, age: number): void {
    if (this.#options.overlay.charter?.joint === undefined) this.#certifier.advance(uid, age);
  }

  /** A quorum of the seats has reached this age. */
  advanceSeat(uid: string, age: number): void {
    this.#certifier.advance(uid, age);
  }

  /** To be called about once a second: repeats and ends votes. */
  tick(): void {
    this.#options.prepareKey();
    this.#certifier.tick();
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#certifier.stop();
    await Promise.all(this.#writes);
  }

  /** The newest certified version above `age`, see catch-up.ts. */
  catchUp(model: CharterModel, age: number, signal: AbortSignal): Promise<Snapshot | undefined> {
    const { overlay, roster, peers, world, log } = this.#options;
    return catchUp(
      model,
      age,
      {
        overlay,
        latest: (uid) => this.latest(uid),
        onNewer: (certificate) => void this.#certifier.accept(certificate),
        validators: () => [...roster.validators(), ...roster.partners()],
        votingSet: (uid, height) => this.votingSet(uid, height),
        peers,
        open: async (certificate, until) => (await this.#open(certificate, [], until)).snapshot(),
        sleep: world.sleep,
        monotonic: world.monotonic,
        log,
      },
      signal,
    );
  }

  async #propose(uid: string, height: number): Promise<string | undefined> {
    const { store, holdings, problems, network, metrics, world, log } = this.#options;
    const model = this.#model(uid);
    const context = await this.#context(uid);
    const learner = this.#options.task(uid)?.learner;
    if (model === undefined || context === undefined || learner === undefined) return undefined;
    const content = await contentOf(height, learner, context);
    // The data may have been read again meanwhile.
    if (this.#options.task(uid)?.run !== context.run) return undefined;
    const parent = parseBlockCid(this.latest(uid)?.version ?? '');
    const built = buildVersion({
      model: uid,
      network,
      age: height,
      ...content,
      chunkBytes: model.spec.shards.chunkBytes,
      ...(parent === undefined ? {} : { parent }),
    });
    this.#protected.protect(uid, height, blocksOf(built.cid, built.manifest));
    const written = await problems.writing('proposal', async () => {
      await store.putAll([{ cid: built.cid, bytes: built.manifestBlock }, ...built.chunks]);
    });
    if (!written) return undefined;
    holdings.follow(built.cid, built.manifest);
    metrics.certification.proposed(uid, height, world.monotonic());
    log.info({ model: model.name, age: height, version: built.cid.toString() }, 'proposed a version');
    return built.cid.toString();
  }

  async #judge(proposal: Proposal): Promise<Verdict> {
    const { problems, task, metrics, world, log } = this.#options;
    metrics.certification.proposed(proposal.model, proposal.age, world.monotonic());
    const model = this.#model(proposal.model);
    const verdict = await judge(proposal, {
      model: () => model,
      learner: (uid) => task(uid)?.learner,
      context: (uid) => this.#context(uid),
      open: async () => {
        let opened: OpenedVersion | undefined;
        const limit = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(JUDGE_MS)]);
        await problems.writing('proposal', async () => {
          // At first only the proposer has it; others are asked too, as they receive it.
          opened = await this.#open(
            proposal,
            [proposal.proposer],
            limit,
            task(proposal.model)?.learner?.maxMessageBytes,
          );
        });
        return opened;
      },
      log,
    });
    if (model !== undefined && verdict !== 'later') metrics.votes.inc({ model: model.name, verdict });
    return verdict;
  }

  #context(uid: string): Promise<VoterContext | undefined> {
    return versionContext(uid, this.#options, this.#stop.signal, this.#sinceAgreement(uid));
  }

  #sinceAgreement(uid: string): JointVersions | undefined {
    if (this.#options.overlay.charter?.joint === undefined) return undefined;
    const latest = this.latest(uid);
    return { hasCertificate: latest?.v === 2 && latest.set === this.votingSet(uid, latest.age)?.digest };
  }

  /**
   * Fetches all of a version. Its blocks are protected from deletion until the vote on its age is decided.
   * @param maxBytes in a joint network, a larger version is refused before its chunks can fill the volume
   * @throws MalformedError, FetchStalledError, VolumeFullError
   */
  async #open(
    { model, age, version }: Pick<Proposal, 'model' | 'age' | 'version'>,
    first: readonly string[],
    signal: AbortSignal,
    maxBytes = Number.POSITIVE_INFINITY,
  ): Promise<OpenedVersion> {
    const { overlay, fetcher, store, peers } = this.#options;
    const cid = cidOfVersion(version);
    const sources = () => [...first, ...peers()];
    this.#protected.protect(model, age, [version]);
    const manifest = await fetcher.manifest(cid, { sources, signal });
    if (overlay.charter?.joint !== undefined && manifest.bytes > maxBytes)
      throw new MalformedError(`version ${version}`, `it has ${manifest.bytes} bytes, more than this model can have`);
    this.#protected.protect(model, age, blocksOf(cid, manifest));
    if (manifest.model === model) await fetcher.fetch(cid, { chunks: 'all', sources, signal });
    const snapshot = async () => ({ age, tensors: await assemble(manifest, (chunk) => store.get(chunk)) });
    return { manifest, snapshot };
  }

  #certified(certificate: Certificate): void {
    const { certificates, times, onCertified, metrics, world, log } = this.#options;
    const { model: uid, age, version, signatures } = certificate;
    const model = this.#model(uid);
    times.record(version, world.now());
    if (model !== undefined) metrics.certification.certified(uid, age, model.name, world.monotonic());
    log.info({ model: model?.name, age, version, voters: signatures.length }, 'a version is certified');
    const selected = this.stored.selected().map(({ cid }) => cid.toString());
    this.#keep('certificates', async () => {
      await certificates.add(certificate, model?.spec.versions.keep ?? 1, selected);
      await times.keepOnly(new Set(certificates.list().map((kept) => kept.version)));
    });
    this.#protected.decided(uid, age);
    onCertified(certificate);
  }

  /** Writes in the background; a failure is logged, and a full volume is set as a problem. */
  #keep(what: 'evidence' | 'certificates', write: () => Promise<void>): void {
    const { problems, log } = this.#options;
    const writing: Promise<unknown> = problems
      .writing(what, write)
      .catch((error: unknown) => log.error({ err: error }, `could not save ${what}`))
      .finally(() => this.#writes.delete(writing));
    this.#writes.add(writing);
  }

  #model(uid: string): CharterModel | undefined {
    return this.#options.overlay.charter?.models.find((model) => model.uid === uid);
  }
}

const blocksOf = (cid: CID, manifest: Manifest): readonly string[] => [cid, ...manifest.chunks].map(String);

function cidOfVersion(version: string): CID {
  const cid = parseBlockCid(version);
  if (cid === undefined)
    throw new MalformedError(`version ${version.slice(0, 128)}`, 'it is not named by the CID of a block');
  return cid;
}
