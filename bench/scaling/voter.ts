/** The real certifier of one simulated validator, with the product's rules for proposing and judging versions. */
import { pino } from 'pino';
import type { Snapshot } from '../../src/ml/learning/index.ts';
import { type BestVersion, type BuiltVersion, buildVersion } from '../../src/network/chunks/index.ts';
import type { TrainingModel } from '../../src/network/membership/index.ts';
import {
  type Certificate,
  Certifier,
  type CertifyingMember,
  type Proposal,
  votingSetOf,
} from '../../src/network/trust/index.ts';
import type { CommonRounds } from '../../src/validator/learn/loops/common-rounds/types.ts';
import { type TrainingRun, trainingRunOf } from '../../src/validator/learn/run/training-run.ts';
import { judge, type VoterContext } from '../../src/validator/versions/judge-version.ts';
import { contentOf } from '../../src/validator/versions/propose-version.ts';
import { contentOfRound } from '../../src/validator/versions/round-versions.ts';
import { votingRulesOf } from '../../src/validator/versions/voting-rules.ts';
import type { VirtualClock } from '../learning/clock.ts';
import type { Machine, Priced } from './machine.ts';
import { NETWORK_PRICES, type Prices } from './prices.ts';
import { BASE_CID, priced, type Trainer } from './trainer.ts';

export const NETWORK = 'bench/default';
const SILENT = pino({ enabled: false });

export interface Version extends BuiltVersion, Pick<Snapshot, 'tensors'> {
  /** Its evaluations by voters. They give all the same result, so each is computed once, and charged to all. */
  readonly evaluations: Map<string, Priced<unknown>>;
}

export interface VoterOptions {
  readonly self: CertifyingMember;
  readonly members: readonly CertifyingMember[];
  readonly model: TrainingModel;
  readonly trainer: Trainer;
  readonly prices: Prices;
  readonly machine: Machine;
  readonly clock: VirtualClock;
  /** All that were proposed in the fleet, by CID. */
  readonly versions: Map<string, Version>;
  readonly publish: (bytes: Uint8Array) => void;
  /** Takes the time of getting this many bytes from a peer. */
  readonly download: (peer: string, bytes: number) => Promise<void>;
  /** Undefined without common rounds. */
  readonly rounds: () => CommonRounds | undefined;
  readonly onCertified: (certificate: Certificate) => void;
  readonly onFailure: (error: unknown) => void;
}

export class Voter {
  readonly certifier: Certifier;
  readonly run: TrainingRun;
  readonly #options: VoterOptions;

  constructor(options: VoterOptions) {
    const { self, members, model, machine, clock } = options;
    const set = votingSetOf(members);
    if (set === undefined) throw new RangeError('A fleet needs at least one validator.');
    this.#options = options;
    this.run = trainingRunOf(model.spec, options.trainer.engine.input, '0'.repeat(64), BASE_CID);
    this.certifier = new Certifier({
      network: NETWORK,
      self,
      members: () => members,
      charterSeq: () => 1,
      rules: () => votingRulesOf(model.spec, false),
      votingSet: () => ({ kind: 'set', digest: set.digest, set }),
      // Signatures are only charged.
      sign: () => machine.onMain('votes', NETWORK_PRICES.sign).then(() => new Uint8Array(64)),
      verify() {
        void machine.onMain('votes', NETWORK_PRICES.verify);
        return true;
      },
      publish: async (bytes) => options.publish(bytes),
      propose: (_, height) => this.#propose(height),
      score: (proposal, isVouchedFor) => this.#judge(proposal, isVouchedFor),
      clock: { now: () => clock.now },
      onCertified: options.onCertified,
      onFailure: (_, error) => options.onFailure(error),
    });
  }

  /** Of the certified versions. */
  get newest(): Version | undefined {
    const { model, versions } = this.#options;
    return versions.get(this.certifier.latest(model.uid)?.version ?? '');
  }

  /** The best of the certified versions. */
  get best(): BestVersion | undefined {
    const { cid, manifest } = this.newest ?? {};
    if (cid === undefined || manifest?.v !== 2) return undefined;
    const { age, updates, validationLoss, best } = manifest;
    return validationLoss === undefined ? best : { cid, age, updates, validationLoss };
  }

  #context(): VoterContext {
    const { model, rounds } = this.#options;
    return {
      run: this.run,
      rounds: rounds(),
      newest: this.newest?.manifest,
      incumbent: this.best,
      needsFormat1: false,
      hasFormat2: true,
      certifiedAge: this.certifier.latest(model.uid)?.age ?? 0,
    };
  }

  async #contentOf(height: number): Promise<Awaited<ReturnType<typeof contentOf>> | undefined> {
    const { engine } = this.#options.trainer;
    const context = this.#context();
    const { rounds } = context;
    if (rounds === undefined) {
      const learner = {
        best: (limit: number) => this.#compute(() => engine.best(limit)),
        snapshot: () => this.#compute(() => engine.snapshot()),
      };
      return contentOf(height, learner, context);
    }
    const content = rounds.isDue(height) ? contentOfRound(height, context) : undefined;
    return (
      content && rounds.lend(content.weights, async ({ tensors }) => ({ tensors, provenance: content.provenance }))
    );
  }

  async #propose(height: number): Promise<string | undefined> {
    const { model, machine, versions } = this.#options;
    const content = await this.#contentOf(height);
    if (content === undefined) return undefined;
    const built = buildVersion({ model: model.uid, network: NETWORK, age: height, ...content });
    versions.set(built.cid.toString(), { ...built, tensors: content.tensors, evaluations: new Map() });
    await machine.onMain('votes', NETWORK_PRICES.version);
    return built.cid.toString();
  }

  async #judge(proposal: Proposal, isVouchedFor: boolean): ReturnType<typeof judge> {
    const { self, model, trainer, prices, machine, versions, download, rounds } = this.#options;
    const { engine } = trainer;
    const version = versions.get(proposal.version) as Version;
    const isOwn = proposal.proposer === self.peerId;
    if (!isOwn) {
      await download(proposal.proposer, version.manifestBlock.byteLength);
      if (rounds() === undefined) await download(proposal.proposer, version.manifest.bytes);
      await machine.onMain('votes', NETWORK_PRICES.version);
    }
    const evaluation =
      <Result>(name: string, evaluate: (snapshot?: Snapshot) => Result) =>
      (snapshot?: Snapshot): Promise<Result> => {
        if (snapshot === undefined || isOwn) return this.#compute(() => evaluate(snapshot));
        return machine.onTrainingThread(() => {
          const known = version.evaluations.get(name) ?? priced(trainer, prices, 'votes', () => evaluate(snapshot));
          version.evaluations.set(name, known);
          return known as Priced<Result>;
        });
      };
    return judge(proposal, {
      model: () => model,
      learner: () => ({
        code: undefined,
        score: evaluation('score', engine.score),
        validate: evaluation('validate', engine.validate),
        snapshot: async () => engine.snapshot(),
      }),
      context: async () => this.#context(),
      open: async () => ({
        manifest: version.manifest,
        snapshot: async () => ({ age: proposal.age, tensors: version.tensors }),
      }),
      isVouchedFor,
      log: SILENT,
    });
  }

  #compute<Result>(call: () => Result): Promise<Result> {
    const { machine, trainer, prices } = this.#options;
    return machine.onTrainingThread(() => priced(trainer, prices, 'votes', call));
  }
}
