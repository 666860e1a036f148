import type { CID } from 'multiformats/cid';
import { hasCommonRounds, hasOwnProbe } from '../../api/index.ts';
import { MalformedError, withTypes } from '../../lib/codec/index.ts';
import type { Learner } from '../../ml/learning/index.ts';
import {
  type Block,
  type BuiltVersion,
  buildVersionInSteps,
  buildVersionOfFile,
  type Manifest,
  parseBlockCid,
  type VersionOutline,
  weightsOfVersion,
} from '../../network/chunks/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { Certificate, Proposal, Verdict, VotingSet } from '../../network/trust/index.ts';
import { transferMs } from '../member-protocols.ts';
import { BestOffers } from './best-offers.ts';
import { JUDGE_MS, judge, type OpenedVersion, type VoterContext } from './judge-version.ts';
import { contentOf } from './propose-version.ts';
import { ProtectedBlocks } from './protected-blocks.ts';
import { contentOfRound, storeOwnChunks } from './round-versions.ts';
import { type JointVersions, versionContext } from './version-context.ts';

import type { VersionsOptions } from './versions-options.ts';

/** What {@link Proposals} needs from the versions of its validator. */
export interface ProposalsLinks {
  readonly model: (uid: string) => CharterModel | undefined;
  /** The newest certificate of a model. */
  readonly latest: (uid: string) => Certificate | undefined;
  /** A newer version that only the charter names. */
  readonly unproven: (uid: string) => CharterModel['certified'];
  readonly votingSet: (uid: string, height: number) => VotingSet | undefined;
  /** See OwnBest.lossOfBest. */
  readonly lossOfBest: (uid: string) => number | undefined;
  /** Aborted when the validator stops. */
  readonly signal: AbortSignal;
}

/** Versions that are not certified yet: builds those of this validator, and fetches and evaluates those of others. */
export class Proposals {
  /** Their blocks, which must not be deleted before the vote is decided. */
  readonly protected = new ProtectedBlocks();
  readonly #options: VersionsOptions;
  readonly #links: ProposalsLinks;
  readonly #offers = new BestOffers();
  /** By Model, the last version whose chunks were cut from an own result. A further vote need not hash them again. */
  readonly #cutFromResult = new Map<string, string>();

  constructor(options: VersionsOptions, links: ProposalsLinks) {
    this.#options = options;
    this.#links = links;
  }

  /** Builds a version from the local weights and stores it. Returns its CID; undefined if there is nothing to propose. */
  async propose(uid: string, height: number): Promise<string | undefined> {
    if (height <= (this.#links.unproven(uid)?.age ?? 0)) return undefined;
    const model = this.#links.model(uid);
    const context = await this.#context(uid);
    const learner = this.#options.task(uid)?.learner;
    if (model === undefined || context === undefined || learner === undefined) return undefined;
    if (this.#options.task(uid)?.loop?.hasReached?.(height) === false) return undefined;
    if (hasCommonRounds(model.spec)) return this.#ofRound(model, height, context);
    return this.#ofLearner(model, height, learner, context);
  }

  /** It needs neither the learner nor a copy of the weights, so the next round goes on meanwhile. */
  async #ofRound(model: CharterModel, height: number, context: VoterContext): Promise<string | undefined> {
    const { rounds } = context;
    const content = contentOfRound(height, context);
    using file = content && rounds?.open(content.weights.digest);
    if (rounds === undefined || content === undefined || file === undefined) return undefined;
    const tensors = withTypes(rounds.shapes, this.#options.task(model.uid)?.learner?.code?.types);
    const outline = { ...this.#headOf(model, height), tensors, provenance: content.provenance };
    const built = await buildVersionOfFile(outline, file);
    if (this.#options.task(model.uid)?.run !== context.run) return undefined;
    const version = await this.#store(model, height, built);
    if (version !== undefined) this.#cutFromResult.set(model.uid, version);
    return version;
  }

  async #ofLearner(
    model: CharterModel,
    height: number,
    learner: Learner,
    context: VoterContext,
  ): Promise<string | undefined> {
    const offer = () => this.#offers.next(learner, this.#links.lossOfBest(model.uid));
    const rules = { ...context, minDelta: model.spec.learning.earlyStopping?.minDelta };
    const content = await contentOf(height, learner, rules, hasOwnProbe(model.spec.data) ? offer : undefined);
    // The data may have been read again meanwhile.
    if (content === undefined || this.#options.task(model.uid)?.run !== context.run) return undefined;
    return this.#store(model, height, await buildVersionInSteps({ ...this.#headOf(model, height), ...content }));
  }

  #headOf({ uid, spec }: CharterModel, height: number): Omit<VersionOutline, 'tensors'> {
    const parent = parseBlockCid((this.#links.unproven(uid) ?? this.#links.latest(uid))?.version ?? '');
    return {
      model: uid,
      network: this.#options.network,
      age: height,
      // A spec may name any size, but a manifest only whole float32 numbers.
      chunkBytes: 4 * Math.floor(spec.shards.chunkBytes / 4),
      ...(parent === undefined ? {} : { parent }),
    };
  }

  async #store(model: CharterModel, height: number, built: BuiltVersion<Iterable<Block>>): Promise<string | undefined> {
    const { store, holdings, problems, metrics, world, log } = this.#options;
    const { uid } = model;
    this.protected.protect(uid, height, blocksOf(built.cid, built.manifest));
    const written = await problems.writing('proposal', () => store.putAll(withManifest(built)));
    if (!written) return undefined;
    holdings.follow(built.cid, built.manifest);
    metrics.certification.proposed(uid, height, world.monotonic());
    log.info({ model: model.name, age: height, version: built.cid.toString() }, 'proposed a version');
    return built.cid.toString();
  }

  /** Fetches the version of a proposal and evaluates it. @param isVouchedFor see JudgeOptions */
  async judge(proposal: Proposal, isVouchedFor: boolean): Promise<Verdict> {
    const { problems, task, metrics, world, log } = this.#options;
    metrics.certification.proposed(proposal.model, proposal.age, world.monotonic());
    const model = this.#links.model(proposal.model);
    const verdict = await judge(proposal, {
      model: () => model,
      learner: (uid) => task(uid)?.learner,
      context: (uid) => this.#context(uid),
      checks: this.#options.checks(),
      isVouchedFor,
      open: async () => {
        let opened: OpenedVersion | undefined;
        const maxBytes = task(proposal.model)?.learner?.maxMessageBytes;
        const limit = AbortSignal.any([this.#links.signal, AbortSignal.timeout(JUDGE_MS + transferMs(maxBytes ?? 0))]);
        await problems.writing('proposal', async () => {
          // At first only the proposer has it; others are asked too, as they receive it.
          opened = await this.open(proposal, [proposal.proposer], limit, maxBytes);
        });
        return opened;
      },
      log,
    });
    if (model !== undefined && verdict !== 'later') metrics.votes.inc({ model: model.name, verdict });
    if (verdict === 'reject') this.#options.onRejected?.(proposal.model, proposal.proposer, proposal.age);
    return verdict;
  }

  #context(uid: string): Promise<VoterContext | undefined> {
    return versionContext(uid, this.#options, this.#links.signal, this.#sinceAgreement(uid));
  }

  #sinceAgreement(uid: string): JointVersions | undefined {
    if (this.#options.charter()?.joint === undefined) return undefined;
    const latest = this.#links.latest(uid);
    return { hasCertificate: latest?.v === 2 && latest.set === this.#links.votingSet(uid, latest.age)?.digest };
  }

  /**
   * Fetches all of a version. Its blocks are protected from deletion until the vote on its age is decided.
   * @param maxBytes in a joint network, a larger version is refused before its chunks can fill the volume
   * @throws MalformedError, WrongBytesError, FetchStalledError, VolumeFullError
   */
  async open(
    { model, age, version }: Pick<Proposal, 'model' | 'age' | 'version'>,
    first: readonly string[],
    signal: AbortSignal,
    maxBytes = Number.POSITIVE_INFINITY,
  ): Promise<OpenedVersion> {
    const { charter, fetcher, store, peers, task } = this.#options;
    const cid = cidOfVersion(version);
    const sources = () => [...first, ...peers()];
    this.protected.protect(model, age, [version]);
    const manifest = await fetcher.manifest(cid, { sources, signal });
    if (charter()?.joint !== undefined && manifest.bytes > maxBytes)
      throw new MalformedError(`version ${version}`, `it has ${manifest.bytes} bytes, more than this model can have`);
    this.protected.protect(model, age, blocksOf(cid, manifest));
    const isOwnResult =
      this.#cutFromResult.get(model) === version ||
      (manifest.model === model && (await storeOwnChunks(manifest, task(model)?.loop?.common, store)));
    if (isOwnResult) this.#cutFromResult.set(model, version);
    if (manifest.model === model) await fetcher.fetch(cid, { chunks: 'all', sources, signal });
    const snapshot = async () => ({ age, ...(await weightsOfVersion(manifest, (chunk) => store.get(chunk))) });
    return { manifest, snapshot, isOwnResult };
  }
}

function* withManifest({ cid, manifestBlock, chunks }: BuiltVersion<Iterable<Block>>): Iterable<Block> {
  yield { cid, bytes: manifestBlock };
  yield* chunks;
}

const blocksOf = (cid: CID, manifest: Manifest): readonly string[] => [cid, ...manifest.chunks].map(String);

function cidOfVersion(version: string): CID {
  const cid = parseBlockCid(version);
  if (cid === undefined)
    throw new MalformedError(`version ${version.slice(0, 128)}`, 'it is not named by the CID of a block');
  return cid;
}
