import { type Call, callId } from '../calls.ts';
import type { Outcome } from '../chain.ts';
import type { ChainError } from '../errors.ts';
import { chunksOf, range } from '../rpc/batches.ts';
import type { Spender } from '../types.ts';
import type { AccountState } from './account.ts';
import type { Entry } from './journal.ts';
import type { Request } from './requests.ts';
import { type Fees, noGas, raised, type Signed, sign, tooDear, withMargin } from './transactions.ts';
import { type Trial, type TrialContext, tryCall } from './trial.ts';

/** Nodes keep at least 16 transactions of an account in their pool. */
const MAX_UNMINED = 16;
const MAX_ENTRIES = 256;
const MAX_HASHES = 8;
const EMPTY_GAS = 21_000n;

export type Result = Omit<Outcome, 'id' | 'call'>;

/** What is known about an entry besides the journal. A restart loses it. */
export interface Draft {
  readonly call: Call | undefined;
  readonly evenIfDone: boolean;
  readonly signed: Signed;
}

export interface StepInput extends TrialContext {
  readonly secret: Uint8Array;
  readonly account: AccountState;
  readonly ceiling: bigint;
  readonly now: number;
  /** A transaction that waits longer is replaced. */
  readonly stuckMs: number;
  /** The journal, without what is final. */
  readonly entries: readonly Entry[];
  readonly drafts: ReadonlyMap<number, Draft>;
  /** Nonces whose transaction the endpoint will never take. */
  readonly rejected: ReadonlySet<number>;
}

/** Decides what one step of a sender records and sends. It only reads the chain. */
export class Step {
  readonly entries: Map<number, Entry>;
  /** What is to be sent, by nonce. */
  readonly outbox = new Map<number, Draft>();
  /** By the id of the call. */
  readonly results = new Map<string, Result>();
  readonly #in: StepInput;

  constructor(input: StepInput) {
    this.#in = input;
    this.entries = new Map(input.entries.map((entry) => [entry.nonce, entry]));
  }

  get unmined(): readonly Entry[] {
    return [...this.entries.values()].filter(({ nonce }) => nonce >= this.#in.account.minedNonce);
  }

  get nextNonce(): number {
    return Math.max(this.#in.account.minedNonce, ...[...this.entries.keys()].map((nonce) => nonce + 1));
  }

  /** Sends again what the endpoint lacks, and replaces what is stuck. A nonce never changes its call, so no call is mined twice. */
  async follow(asked: ReadonlyMap<string, Call>): Promise<void> {
    const { account, reader, now } = this.#in;
    if (this.nextNonce - account.minedNonce > MAX_ENTRIES + MAX_UNMINED)
      throw reader.rpc.endpoint.behind('it lacks transactions of the gas account');
    // A transaction of somebody else that vanished leaves a gap, which would block all later ones.
    for (const nonce of range(account.minedNonce, this.nextNonce - 1).filter((it) => !this.entries.has(it))) {
      const empty = { id: '', nonce, hashes: [], gas: EMPTY_GAS, ...account.fees };
      this.entries.set(nonce, { ...empty, sentAt: now, sentIn: reader.block.number });
    }
    await Promise.all(this.unmined.map((entry) => this.#renew(entry, asked.get(entry.id))));
  }

  /** Starts calls in their order, as far as nonces, gas and tokens go. */
  async start(calls: readonly Call[], evenIfDone: boolean): Promise<void> {
    const unapproved = new Map<Spender, { amount: bigint; ids: string[] }>();
    for (const some of chunksOf(calls, MAX_UNMINED)) {
      if (!this.#hasRoom()) break;
      const tried = some.map(async (call) => ({ call, trial: await tryCall(this.#in, call, evenIfDone) }));
      for (const { call, trial } of await Promise.all(tried)) {
        this.results.set(callId(call), this.#start(call, trial, evenIfDone));
        if (trial.is !== 'unapproved' || trial.request.spends === undefined) continue;
        const { contract, amount } = trial.request.spends;
        const sum = unapproved.get(contract) ?? { amount: 0n, ids: [] };
        unapproved.set(contract, { amount: sum.amount + amount, ids: [...sum.ids, callId(call)] });
      }
    }
    for (const [contract, { amount, ids }] of unapproved) {
      const error = await this.#approve(contract, amount);
      if (error !== undefined) for (const id of ids) this.results.set(id, { state: 'Failed', error });
    }
  }

  async #renew(entry: Entry, asked: Call | undefined): Promise<void> {
    const { account, reader, now, stuckMs, ceiling, drafts, rejected } = this.#in;
    const draft = drafts.get(entry.nonce);
    const isRejected = rejected.has(entry.nonce);
    const isStuck = isRejected || (Math.abs(now - entry.sentAt) >= stuckMs && reader.block.number !== entry.sentIn);
    const isLost = entry.nonce >= account.poolNonce;
    const higher = isStuck ? raised(entry, account.fees, ceiling) : undefined;
    if (higher === undefined && !isRejected) {
      if (isStuck && reader.block.baseFee > entry.maxFee)
        this.results.set(entry.id, { state: 'Pending', error: tooDear(reader.block.baseFee, ceiling) });
      if (!isLost) return;
      if (draft !== undefined) return void this.outbox.set(entry.nonce, draft);
      if (asked === undefined && !isStuck) return;
    }
    const call = isRejected ? undefined : (draft?.call ?? asked);
    const evenIfDone = draft?.evenIfDone ?? false;
    const trial = call === undefined ? undefined : await tryCall(this.#in, call, evenIfDone);
    if (trial?.is !== 'ready' && !isStuck) return;
    // A call that is no longer needed, or would now fail, gives way to an empty transaction.
    const [request, gas] = trial?.is === 'ready' ? [trial.request, withMargin(trial.gas)] : [undefined, EMPTY_GAS];
    const fees = higher ?? entry;
    if (gas * fees.maxFee > account.balance && request !== undefined) {
      const error = noGas(this.#in.from, account.balance, gas * fees.maxFee);
      return void this.results.set(entry.id, { state: 'Pending', error });
    }
    this.#put(entry, request, gas, fees, { call, evenIfDone });
  }

  #hasRoom(): boolean {
    return this.unmined.length < MAX_UNMINED && this.entries.size < MAX_ENTRIES;
  }

  #start(call: Call, trial: Trial, evenIfDone: boolean): Result {
    const { account, reader, ceiling, from } = this.#in;
    if (trial.is === 'done') return { state: 'Skipped' };
    if (trial.is === 'refused') return { state: 'Failed', error: trial.error };
    if (trial.is === 'unapproved' || !this.#hasRoom()) return { state: 'Waiting' };
    const { spends } = trial.request;
    const promised = this.unmined
      .map((it) => (it.spends?.contract === spends?.contract ? (it.spends?.amount ?? 0n) : 0n))
      .reduce((sum, amount) => sum + amount, 0n);
    if (spends !== undefined && promised > 0n && promised + spends.amount > trial.spendable)
      return { state: 'Waiting' };
    if (reader.block.baseFee > ceiling) return { state: 'Failed', error: tooDear(reader.block.baseFee, ceiling) };
    const gas = withMargin(trial.gas);
    const needed = this.unmined.reduce((sum, it) => sum + it.gas * it.maxFee, gas * account.fees.maxFee);
    if (needed > account.balance) return { state: 'Failed', error: noGas(from, account.balance, needed) };
    const entry = { id: callId(call), nonce: this.nextNonce, hashes: [] };
    return { state: 'Sent', hash: this.#put(entry, trial.request, gas, account.fees, { call, evenIfDone }).hash };
  }

  /** Approves what the waiting calls need, and no more. */
  async #approve(contract: Spender, amount: bigint): Promise<ChainError | undefined> {
    const call = { do: 'approve', contract, amount } as const;
    const last = [...this.entries.values()]
      .filter((it) => it.spends?.contract === contract || it.id.startsWith(`approve/${contract}/`))
      .sort((a, b) => a.nonce - b.nonce)
      .at(-1);
    // An approval that had no effect is repeated only when it is final.
    if (last !== undefined && (last.nonce >= this.#in.account.minedNonce || last.id === callId(call))) return undefined;
    const trial = await tryCall(this.#in, call, false);
    if (trial.is !== 'refused') return this.#start(call, trial, false).error;
    // Some tokens change an allowance only from or to 0.
    const reset = { ...call, amount: 0n };
    const second = await tryCall(this.#in, reset, false);
    return second.is === 'ready' ? this.#start(reset, second, false).error : trial.error;
  }

  #put(
    { id, nonce, hashes }: Pick<Entry, 'id' | 'nonce' | 'hashes'>,
    request: Request | undefined,
    gas: bigint,
    { maxFee, tip }: Fees,
    draft: Omit<Draft, 'signed'>,
  ): Signed {
    const { secret, setup, from, now, reader } = this.#in;
    const { to = from, data = '0x', spends } = request ?? {};
    const signed = sign(secret, { chainId: setup.deployment.chainId, nonce, gas, to, data, maxFee, tip });
    const all = [...new Set([...hashes, signed.hash])].slice(-MAX_HASHES);
    this.entries.set(nonce, {
      id,
      nonce,
      hashes: all,
      gas,
      maxFee,
      tip,
      sentAt: now,
      sentIn: reader.block.number,
      spends,
    });
    this.outbox.set(nonce, { ...draft, signed });
    return signed;
  }
}
