import { type ChainSpec, REASONS } from '../../api/index.ts';
import { type Clock, deepEqual, type Log, sleep } from '../../lib/base/index.ts';
import type { Client, EventRecorder, Existing } from '../../lib/kube/index.ts';
import {
  type Address,
  addressOfAccount,
  type Call,
  type Chain,
  ChainError,
  type ChainView,
  type ConnectOptions,
  type Deployment,
  deploymentOf,
  type Outcome,
  type Sender,
} from '../../market/chain/index.ts';
import type { AccusedDeposit } from '../../network/membership/index.ts';
import type { Network } from '../kinds.ts';
import { type BondRecord, lossText, NO_BONDS, readBonds, withCalls, withView } from './bonds.ts';
import { type Earnings, NO_EARNINGS, readEarnings, withPay } from './earnings.ts';
import { outcomeEvent } from './events.ts';
import { type Problem, problemOf } from './problem.ts';
import { ChainRecord, RecordTakenError } from './record.ts';
import { ChainSecrets, SecretError } from './secrets.ts';

/** How often the Secrets are read while all is well. */
const SECRETS_MS = 30_000;
/** How often a chain is probed after it has passed. Finality can slow down, and an endpoint can drop old logs. */
const PROBE_MS = 600_000;
const FIRST_RETRY_MS = 1_000;
const MAX_WAIT_MS = 30_000;

/** What is known of one deployment. */
export interface Followed {
  readonly deployment: Deployment;
  /** The last finalized block that was read. It stays while the chain cannot be read. */
  readonly view?: ChainView | undefined;
  /** Why the last attempt to read failed. */
  readonly problem?: Problem | undefined;
  /** What the last probe found. The follower then takes no offer for storage, but still serves the bonds that it has. */
  readonly unsupported?: Problem | undefined;
  /** The balance is in wei. `tokens` are for bonds. */
  readonly gas?: { readonly address: Address; readonly balance: bigint; readonly tokens?: bigint } | undefined;
  /** Why transactions cannot be sent. */
  readonly sendProblem?: Problem | undefined;
  readonly pending: number;
  readonly earnings: Earnings;
  readonly bonds?: BondRecord | undefined;
  readonly accused?: readonly AccusedDeposit[] | undefined;
  /** Whether workers have pay to get, or can earn some. Undefined until the first round of sending. */
  readonly owesWorkers?: boolean | undefined;
}

/** One round of sending. */
export interface Round {
  readonly chain: Chain;
  readonly view: ChainView;
  /** The gas account. */
  readonly account: Address;
  /** What became of the calls of the last round. */
  readonly outcomes: readonly Outcome[];
  readonly signal: AbortSignal;
  readonly log: Log;
}

/** What the network needs of its follower. It is asked in each round. */
export interface Duties {
  /** The keys whose limits are needed, also without a deposit. */
  keys(): Promise<readonly Address[]>;
  /** The accepted jobs, which spam must not push out of a view. */
  jobs(): Promise<readonly number[]>;
  /** The jobs that cannot be loaded, which must push no other out of a view. */
  stuckJobs?(): Promise<readonly number[] | undefined>;
  /** The keys whose pay is ours. */
  ours(view: ChainView): ReadonlySet<Address>;
  calls(round: Round): Promise<readonly Call[]>;
  /** The tokens that the last round has kept from bonds. */
  reserved?(): bigint;
  /** The deposits of workers that the last round has found accused. */
  accused?(): Followed['accused'];
  owesWorkers?(): Followed['owesWorkers'];
}

export interface FollowerTools {
  readonly client: Pick<Client, 'find' | 'create' | 'patch'>;
  readonly events: EventRecorder;
  readonly clock: Clock;
  readonly log: Log;
  readonly connect: (options: ConnectOptions) => Promise<Chain>;
}

export interface FollowerOptions extends FollowerTools {
  readonly network: Existing<Network>;
  readonly spec: ChainSpec;
  readonly duties: Duties;
  /** What an earlier follower knew of this deployment. */
  readonly known: Followed | undefined;
  readonly onChange: (before: Followed, next: Followed) => void;
  readonly signal: AbortSignal;
}

/** A twentieth of a period, within half a second and half a minute. */
export const pollMs = (periodSeconds: number): number => Math.min(MAX_WAIT_MS, Math.max(500, periodSeconds * 50));

/** What is left of a balance for bonds. */
export const spareTokens = (balance: bigint, reserved = 0n): bigint => (balance > reserved ? balance - reserved : 0n);

/** A handler for `catch`. Sending reports a foreign record. */
function ifTaken(error: unknown): undefined {
  if (!(error instanceof RecordTakenError)) throw error;
}

/** Reads the finalized blocks of one Network's deployment, and sends its transactions. Controllers only read `state`, so they never wait. */
export class ChainFollower {
  readonly #options: FollowerOptions;
  readonly #secrets: ChainSecrets;
  readonly #record: ChainRecord;
  #state: Followed;
  #connection: { readonly rpc: string; readonly chain: Chain } | undefined;
  #sending: { readonly chain: Chain; readonly account: Uint8Array; readonly sender: Sender } | undefined;
  /** Monotonic ms. */
  #secretsAt = Number.NEGATIVE_INFINITY;
  #savedEarnings: Earnings | undefined;
  #savedBonds: BondRecord | undefined;
  /** The last probe that passed, in monotonic ms. */
  #probed: { readonly chain: Chain; readonly at: number } | undefined;
  #outcomes: readonly Outcome[] = [];

  constructor(options: FollowerOptions) {
    const { client, network, spec, known, signal } = options;
    const deployment = deploymentOf(spec);
    this.#options = options;
    this.#secrets = new ChainSecrets(client, network.metadata.namespace ?? '');
    this.#record = new ChainRecord(client, network, deployment, signal);
    this.#state = known ?? { deployment, pending: 0, earnings: NO_EARNINGS };
  }

  get state(): Followed {
    return this.#state;
  }

  /** Resolves when the signal is aborted, and never rejects. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options;
    for (let failures = 0; !signal.aborted; ) {
      await this.#step();
      const { view, problem } = this.#state;
      failures = problem === undefined ? 0 : failures + 1;
      const longest = Math.min(MAX_WAIT_MS, Math.max(FIRST_RETRY_MS, (view?.periodSeconds ?? 40) * 250));
      const wait =
        view !== undefined && failures === 0
          ? pollMs(view.periodSeconds)
          : Math.min(longest, FIRST_RETRY_MS * 2 ** (failures - 1));
      await sleep(clock, wait, signal).catch(() => undefined);
    }
  }

  async #step(): Promise<void> {
    const now = this.#options.clock.monotonic();
    const { problem, sendProblem } = this.#state;
    const isDue = (problem ?? sendProblem) !== undefined || now - this.#secretsAt >= SECRETS_MS;
    if (isDue) this.#secretsAt = now;
    const read = await this.#read(isDue).catch((error: unknown) => this.#fail('problem', error));
    if (read === undefined) return;
    await this.#send(read.chain, read.view, isDue).catch((error: unknown) => this.#fail('sendProblem', error));
  }

  async #read(isDue: boolean): Promise<{ readonly chain: Chain; readonly view: ChainView }> {
    const { spec, duties, connect, clock, events, network, log, signal } = this.#options;
    const rpc = isDue || this.#connection === undefined ? await this.#secrets.rpc(spec) : this.#connection.rpc;
    if (this.#connection?.rpc !== rpc)
      this.#connection = { rpc, chain: await connect({ rpc, deployment: this.#state.deployment, clock, signal }) };
    const { chain } = this.#connection;
    await this.#probe(chain);
    this.#savedBonds ??= await this.#record.bonds.load().then(readBonds, ifTaken);
    const before = this.#state.bonds ?? this.#savedBonds ?? NO_BONDS;
    const jobs = [...new Set([...(await duties.jobs()), ...before.jobs])];
    const accounts = this.#sending === undefined ? [] : [this.#sending.sender.address];
    const lastJobs = await duties.stuckJobs?.();
    const view = await chain.view({ keys: await duties.keys(), jobs, lastJobs, accounts, signal });
    const last = this.#state.view?.block.number ?? 0;
    if (view.block.number < last)
      throw new ChainError('Behind', `the endpoint has finalized block ${view.block.number}, but ${last} was final`);
    // The record is read before the first view is shown, or the earnings would seem to fall.
    this.#savedEarnings ??= await this.#record.earnings.load().then(readEarnings, ifTaken);
    const ours = duties.ours(view);
    const earnings = withPay(this.#savedEarnings ?? NO_EARNINGS, view, ours);
    const bonds = withView(before, view, ours, clock.now());
    for (const loss of bonds.losses.filter((it) => !before.losses.includes(it))) {
      events.record(network, { type: 'Warning', reason: REASONS.BondLost, action: 'Observe', note: lossText(loss) });
      log.warn({ job: loss.job, key: loss.key }, lossText(loss));
    }
    this.#set({ view, earnings, bonds, problem: undefined });
    return { chain, view };
  }

  async #probe(chain: Chain): Promise<void> {
    const at = this.#options.clock.monotonic();
    if (this.#probed?.chain === chain && at - this.#probed.at < PROBE_MS) return;
    try {
      await chain.probe();
      this.#probed = { chain, at };
      this.#set({ unsupported: undefined });
    } catch (error) {
      if (!(error instanceof ChainError)) throw error;
      // Reading reports other faults of the endpoint, if they last.
      if (error.reason === 'Unsupported') this.#fail('unsupported', error);
    }
  }

  async #saveBonds(calls: readonly Call[]): Promise<void> {
    const bonds = withCalls(this.#state.bonds ?? NO_BONDS, calls);
    if (deepEqual(bonds, this.#savedBonds)) return;
    await this.#record.bonds.save(JSON.stringify(bonds));
    this.#savedBonds = bonds;
    this.#set({ bonds });
  }

  async #send(chain: Chain, view: ChainView, isDue: boolean): Promise<void> {
    const { duties, events, network, log, signal } = this.#options;
    const { earnings } = this.#state;
    if (!deepEqual(earnings, this.#savedEarnings)) {
      await this.#record.earnings.save(JSON.stringify(earnings));
      this.#savedEarnings = earnings;
    }
    await this.#saveBonds([]);
    const sender = await this.#sender(chain, isDue);
    const { address } = sender;
    const { gas: balance, token } = await chain.balances(address);
    const tokens = spareTokens(token, duties.reserved?.());
    this.#set({ gas: { address, balance, tokens } });
    const wanted = await duties.calls({ chain, view, account: address, outcomes: this.#outcomes, signal, log });
    this.#set({ accused: duties.accused?.(), owesWorkers: duties.owesWorkers?.() });
    // Few transactions can be pending, and a late answer costs a bond.
    const calls = wanted
      .filter((call) => call.do !== 'hold' || this.#state.unsupported === undefined)
      .sort((a, b) => Number(b.do === 'answer') - Number(a.do === 'answer'));
    await this.#saveBonds(calls);
    signal.throwIfAborted();
    const outcomes = await sender.send(calls);
    for (const outcome of outcomes) {
      const before = this.#outcomes.find(({ id }) => id === outcome.id);
      const event = before?.state === outcome.state ? undefined : outcomeEvent(outcome, view);
      if (event === undefined) continue;
      events.record(network, event);
      log[event.type === 'Warning' ? 'warn' : 'info']({ call: outcome.id, hash: outcome.hash }, event.note);
    }
    this.#outcomes = outcomes;
    const unpaid = outcomes.find(({ error }) => error?.reason === 'NoGas')?.error;
    this.#set({ pending: sender.pending, sendProblem: unpaid && problemOf(unpaid) });
  }

  async #sender(chain: Chain, isDue: boolean): Promise<Sender> {
    const { spec, clock } = this.#options;
    const last = this.#sending;
    const account = isDue || last === undefined ? await this.#secrets.account(spec) : last.account;
    if (last?.chain === chain && last.account === account) return last.sender;
    const sender = chain.sender({ account, clock, journal: this.#record.journal(addressOfAccount(account)) });
    this.#sending = { chain, account, sender };
    return sender;
  }

  #fail(field: 'problem' | 'sendProblem' | 'unsupported', error: unknown): undefined {
    const { signal, log } = this.#options;
    if (signal.aborted) return;
    const found = problemOf(error);
    if (this.#state[field]?.reason !== found.reason) log.warn({ reason: found.reason }, found.message);
    const isKeyLost = field === 'sendProblem' && error instanceof SecretError;
    this.#set({ [field]: found, ...(isKeyLost && { gas: undefined }) });
  }

  #set(change: Partial<Followed>): void {
    const before = this.#state;
    this.#state = { ...before, ...change };
    if (!this.#options.signal.aborted) this.#options.onChange(before, this.#state);
  }
}
