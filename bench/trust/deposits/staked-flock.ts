import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pino } from 'pino';
import { CONFIRMATION_FILE, SET_FILE } from '../../../src/api/index.ts';
import { addressOfKey } from '../../../src/market/chain/index.ts';
import { depositIdentity, mountedTerms, type TrainingModel } from '../../../src/network/membership/index.ts';
import { encodeVotingSet, SignerClient, votingSetOf } from '../../../src/network/trust/index.ts';
import { deployForTest, type TestMarket, TOKEN } from '../../../test/unit/market/chain/anvil.ts';
import { digits, eventually, Flock, NETWORK } from '../../../test/unit/validator/flock.ts';
import { Signatures } from './signatures.ts';

/** Short, so that each fault meets a statement. */
const PERIOD_SECONDS = 1;

/** A validator's keys and volume, and the uids that Kubernetes would give its pod and its claim. */
export interface Staker extends Awaited<ReturnType<Flock['hatch']>> {
  pod: string;
  volume: string;
  /** Reaches its signer as the validator does. */
  readonly signer: SignerClient;
}

/** Real validators and signers in this process, and contracts on Anvil. It plays the operator: it reads the chain and signs charters. */
export class StakedFlock implements AsyncDisposable {
  readonly flock: Flock;
  readonly market: TestMarket;
  readonly signatures = new Signatures();
  readonly stakers: Staker[] = [];
  model: TrainingModel = digits({
    architecture: { preset: 'logistic' },
    learning: { waitMilliseconds: 200 },
    versions: { everyAge: 100, minimumVoters: 2, keep: 100 },
  });
  readonly #opened: AsyncDisposableStack;

  private constructor(flock: Flock, market: TestMarket, opened: AsyncDisposableStack) {
    this.flock = flock;
    this.market = market;
    this.#opened = opened;
  }

  /** Starts the validators. Their charter names no chain yet. */
  static async start(count: number): Promise<StakedFlock> {
    await using opened = new AsyncDisposableStack();
    const flock = opened.use(await Flock.make());
    const birds = await Promise.all(Array.from({ length: count }, (_, index) => flock.hatch(`flock-${index}`)));
    const founders = birds.map(({ member }) => member.stakeKey);
    const market = await deployForTest({ founders, periodSeconds: PERIOD_SECONDS });
    opened.defer(() => market.stop());
    const staked = new StakedFlock(flock, market, opened.move());
    try {
      await staked.#begin(birds);
    } catch (error) {
      await staked[Symbol.asyncDispose]();
      throw error;
    }
    return staked;
  }

  async #begin(birds: readonly Awaited<ReturnType<Flock['hatch']>>[]): Promise<void> {
    const { flock } = this;
    for (const bird of birds) this.stakers.push(await this.staker(bird));
    flock.signerOptions = (name) => this.signerOptions(this.stakers.find((one) => one.name === name) as Staker);
    const set = votingSetOf(birds.map(({ member }) => member));
    if (set === undefined) throw new Error('the validators have no weight');
    await writeFile(join(dirname(flock.charterFile), `${SET_FILE}${set.digest}`), encodeVotingSet(set));
    this.model = { ...this.model, voting: [{ from: 0, set: set.digest }] };
    await this.#charter();
    await Promise.all(this.stakers.map((one) => flock.start(one)));
  }

  /** Begins to record what the signer in a folder signs. */
  async staker(bird: Awaited<ReturnType<Flock['hatch']>>): Promise<Staker> {
    const socket = join(bird.folder, 'signer.sock');
    this.#opened.use(await this.signatures.listen(socket, join(bird.folder, 'real.sock')));
    const signer = new SignerClient({ socket, timeoutMs: 60_000 });
    this.#opened.defer(() => signer.close());
    return { ...bird, pod: randomUUID(), volume: randomUUID(), signer };
  }

  /** What the operator puts into the signer's container. */
  signerOptions({ folder, pod, volume }: Staker) {
    const { charterFile: file, authority } = this.flock;
    return {
      socket: join(folder, 'real.sock'),
      terms: mountedTerms({ file, authority, network: NETWORK, log: pino({ level: 'silent' }) }),
      confirmationFile: join(folder, CONFIRMATION_FILE),
      pod,
      volume,
    };
  }

  /** Issues a charter with the finalized state of the chain. The campaign asks for statements itself, so it says that none counts yet. */
  async followChain(): Promise<void> {
    const { chain, deployment, network, genesis, owner, finalize } = this.market;
    await finalize();
    const { keys } = await chain.view();
    const { stakes, jobs } = deployment.contracts;
    this.flock.chain = {
      ...{ chainId: deployment.chainId, stakes, jobs, network, genesis, periodSeconds: PERIOD_SECONDS },
      ...{ nextPeriod: 0, isOpen: false, withdrawal: owner.address, snapshots: [], work: [], hosts: [] },
      keys: keys.map(({ key, limit, deposit }) => ({
        key,
        limit,
        wanted: limit,
        ...(deposit && { state: deposit.state }),
      })),
    };
    await this.#charter();
  }

  /** Makes a deposit for each key, with the consent that its validator has asked for. */
  async deposit(): Promise<void> {
    const { owner } = this.market;
    for (const { name, folder, member } of this.stakers) {
      const signature = await eventually(`the consent of ${name}`, 60, async () =>
        this.signatures.consents.get(join(folder, 'signer.sock')),
      );
      const { stakeKey, peerId } = member;
      const deposit = { stakeKey, identity: depositIdentity(peerId), operator: owner.address, amount: 100n * TOKEN };
      await owner.sender.sendAndWait({ do: 'deposit', ...deposit, signature });
    }
    await this.followChain();
  }

  /** Waits for a certificate under a name. @returns the CID of its version */
  certified(network: string): Promise<string> {
    return eventually(`a version to be certified in ${network}`, 120, async () => {
      const { cid } = (await this.flock.status('flock-0')).models[0]?.certified ?? {};
      const votes = this.signatures.votes.filter(({ vote }) => vote.version === cid);
      return votes.length > 0 && votes.every(({ vote }) => vote.network === network) ? cid : undefined;
    });
  }

  /** Submits all double votes that were signed. @returns the names of the validators whose deposits are not active any more */
  async slash(): Promise<readonly string[]> {
    const { chain, owner } = this.market;
    const isActive = async (stakeKey: string): Promise<boolean> =>
      (await chain.view({ at: 'latest' })).keys.find(({ key }) => key === addressOfKey(stakeKey))?.deposit?.state ===
      'Active';
    for (const evidence of this.signatures.conflicts())
      if (await isActive(evidence.a.vote.voter)) await owner.sender.sendAndWait({ do: 'slash', evidence });
    const slashed = [];
    for (const { name, member } of this.stakers) if (!(await isActive(member.stakeKey))) slashed.push(name);
    return slashed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#opened.disposeAsync();
  }

  #charter(): Promise<void> {
    // The keys are new, so the validators vote from the first height on.
    const since = Math.floor(Date.now() / 1000);
    return this.flock.charter(
      this.stakers.map(({ member }) => ({ ...member, since })),
      [this.model],
    );
  }
}
