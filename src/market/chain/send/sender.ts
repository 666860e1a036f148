import { z } from 'zod';
import { type Clock, defined, oneAtATime } from '../../../lib/base/index.ts';
import { decodeEvent } from '../abi.ts';
import { type Call, callId } from '../calls.ts';
import type { Journal, Outcome, Receipt, Sender, SenderOptions } from '../chain.ts';
import { ChainError } from '../errors.ts';
import { addressOfAccount } from '../keys.ts';
import type { Reader } from '../read/reader.ts';
import * as record from '../read/records.ts';
import type { Setup } from '../read/setup.ts';
import type { Views } from '../read/views.ts';
import type { Endpoint } from '../rpc/endpoint.ts';
import type { Address } from '../types.ts';
import { readAccount } from './account.ts';
import { type Entry, readJournal, writeJournal } from './journal.ts';
import { type Draft, type Result, Step } from './step.ts';
import { broadcast, DEFAULT_CEILING, findReceipt, type Mined } from './transactions.ts';
import { waitFor } from './wait-for.ts';

/** A transaction counts as stuck after a quarter of a period, within these bounds. */
const MIN_STUCK_MS = 5000;
const MAX_STUCK_MS = 180_000;

const occupied = (account: Address, nonce: number): ChainError =>
  new ChainError(
    'Behind',
    `the account ${account} has a pending transaction with the nonce ${nonce}; wait for it, or replace it with your wallet`,
  );

/**
 * Sends the calls of one account.
 *
 * Guarantees:
 * - A transaction is in the journal before it is sent, and stays there until its nonce is used in a finalized block. Its call gets no
 *   second nonce during that time.
 * - A call is sent only if it would succeed and change something at the latest block. That also covers a journal that was lost.
 *
 * Caveat: transactions of others from the same account delay calls. `send` replaces them if they are stuck, and `sendAndWait` never.
 */
export class JournalSender implements Sender {
  readonly address: Address;
  pending = 0;
  readonly #secret: Uint8Array;
  readonly #endpoint: Endpoint;
  readonly #views: Views;
  readonly #setup: Setup;
  readonly #journal: Journal | undefined;
  readonly #clock: Clock;
  readonly #ceiling: bigint;
  readonly #inTurn = oneAtATime();
  #entries: readonly Entry[] | undefined;
  readonly #drafts = new Map<number, Draft>();
  readonly #receipts = new Map<number, Mined>();
  readonly #rejected = new Set<number>();
  /** Since when the pool has had a transaction with the next nonce that is not in the journal. */
  #stranger: { readonly nonce: number; readonly since: number } | undefined;

  constructor(endpoint: Endpoint, views: Views, setup: Setup, options: SenderOptions) {
    this.address = addressOfAccount(options.account);
    this.#secret = Uint8Array.from(options.account);
    this.#endpoint = endpoint;
    this.#views = views;
    this.#setup = setup;
    this.#journal = options.journal;
    this.#clock = options.clock ?? endpoint.clock;
    this.#ceiling = options.maxFeePerGas ?? DEFAULT_CEILING;
  }

  send(calls: readonly Call[]): Promise<Outcome[]> {
    return this.#inTurn(async () => {
      const { results } = await this.#step(calls, undefined, undefined);
      return calls.map((call) => ({ id: callId(call), call, ...(results.get(callId(call)) ?? { state: 'Waiting' }) }));
    });
  }

  async sendAndWait(call: Call, { signal }: { signal?: AbortSignal | undefined } = {}): Promise<Receipt> {
    const id = callId(call);
    const command: Command = { nonce: undefined };
    const mined = await waitFor(this.#endpoint, signal, {
      what: call.do,
      sent: () => this.#entries?.find(({ nonce }) => nonce === command.nonce)?.hashes.at(-1),
      poll: () =>
        this.#inTurn(async () => {
          const { results, receipts } = await this.#step([call], command, signal);
          const result = results.get(id);
          if (result?.state === 'Failed') return result.error;
          return result?.state === 'Mined' ? receipts.get(id) : undefined;
        }),
    });
    const { jobs, governance } = this.#setup.addresses;
    const first = <T>(address: Address, decode: (log: Mined['logs'][number]) => T | undefined): T | undefined =>
      mined.logs.flatMap((log) => (log.address === address ? (decode(log) ?? []) : []))[0];
    const [submitted, proposed] = [z.object({ id: record.number }), z.object({ proposalId: z.bigint() })];
    const job = first(jobs, (log) => submitted.safeParse(decodeEvent('jobs', 'Submitted', log)).data?.id);
    const proposal = first(
      governance,
      (log) => proposed.safeParse(decodeEvent('governance', 'ProposalCreated', log)).data?.proposalId,
    );
    return {
      hash: mined.hash,
      block: mined.blockNumber,
      gasUsed: mined.gasUsed,
      fee: mined.gasUsed * (mined.effectiveGasPrice ?? 0n),
      ...defined({ job, proposal }),
    };
  }

  async #step(calls: readonly Call[], command: Command | undefined, signal: AbortSignal | undefined) {
    const name = `${this.#setup.deployment.chainId}/${this.#setup.addresses.stakes}/${this.address}`;
    this.#entries ??= readJournal(name, await this.#journal?.load());
    const before = this.#entries;
    const receipts = new Map<string, Mined>();
    if (calls.length === 0 && before.length === 0) return { results: new Map<string, Result>(), receipts };
    const reader = await this.#views.reader({ at: 'latest', signal });
    const account = await readAccount(reader, this.address, this.#ceiling);
    const entries = before.filter(({ nonce }) => nonce >= account.finalNonce || nonce === command?.nonce);
    for (const known of [this.#drafts, this.#receipts, this.#rejected])
      for (const nonce of known.keys()) if (!entries.some((it) => it.nonce === nonce)) known.delete(nonce);
    for (const nonce of this.#receipts.keys()) if (nonce >= account.minedNonce) this.#receipts.delete(nonce);

    const now = this.#clock.now();
    const stuckMs = Math.min(Math.max(this.#setup.periodSeconds * 250, MIN_STUCK_MS), MAX_STUCK_MS);
    const known = { entries, drafts: this.#drafts, rejected: this.#rejected };
    const own = { from: this.address, secret: this.#secret, ceiling: this.#ceiling };
    const step = new Step({ reader, setup: this.#setup, account, now, stuckMs, ...own, ...known });
    const asked = new Map(calls.map((call) => [callId(call), call]));
    // A command means its call even if the same was mined before.
    const entryOf = (id: string): Entry | undefined =>
      [...step.entries.values()].findLast(
        (it) => it.id === id && (command === undefined || it.nonce === command.nonce || it.nonce >= account.minedNonce),
      );
    await step.follow(asked);
    const fresh = [...asked].filter(([id]) => entryOf(id) === undefined).map(([, call]) => call);
    // Transactions in the pool that the journal lacks may be the same calls, from before it was restored. They get time to be mined.
    const strangerMs = this.#ageOfStranger(step.nextNonce, account.poolNonce, now);
    const mayStart = strangerMs === undefined || (command === undefined && strangerMs >= stuckMs);
    if (mayStart) await step.start(fresh, command !== undefined);
    else if (fresh.length > 0 && strangerMs >= MAX_STUCK_MS) throw occupied(this.address, step.nextNonce);

    const after = [...step.entries.values()].sort((a, b) => a.nonce - b.nonce);
    const text = writeJournal(name, after);
    if (text !== writeJournal(name, before)) await this.#journal?.save(text);
    this.#entries = after;
    this.pending = step.unmined.length;
    for (const id of asked.keys()) if (command !== undefined) command.nonce = entryOf(id)?.nonce;
    await this.#broadcast(reader, step);

    const report = async (id: string): Promise<void> => {
      const entry = entryOf(id);
      const hash = entry?.hashes.at(-1);
      if (entry === undefined || hash === undefined) return;
      if (entry.nonce >= account.minedNonce)
        return void step.results.set(id, { state: 'Pending', hash, ...step.results.get(id) });
      const receipt = this.#receipts.get(entry.nonce) ?? (await findReceipt(reader.rpc, entry.hashes));
      if (receipt !== undefined) {
        this.#receipts.set(entry.nonce, receipt);
        receipts.set(id, receipt);
      }
      step.results.set(id, this.#resultOf(id, receipt, entry.nonce < account.finalNonce));
    };
    await Promise.all([...asked.keys()].map(report));
    return { results: step.results, receipts };
  }

  #ageOfStranger(nonce: number, poolNonce: number, now: number): number | undefined {
    if (poolNonce <= nonce) return undefined;
    if (this.#stranger?.nonce !== nonce) this.#stranger = { nonce, since: now };
    return now - this.#stranger.since;
  }

  async #broadcast({ rpc }: Reader, step: Step): Promise<void> {
    const outbox = [...step.outbox].sort(([a], [b]) => a - b);
    for (const [nonce, draft] of outbox) {
      this.#drafts.set(nonce, draft);
      this.#rejected.delete(nonce);
    }
    for (const [nonce, { signed, call }] of outbox) {
      const error = await broadcast(rpc, signed);
      if (error === undefined) continue;
      // Fees and funds can change. Any other refusal would block the nonce for good.
      const isFinal = error.reason !== 'NoGas' && !/underpriced|fee|nonce|pool|price/i.test(error.text);
      if (isFinal && call !== undefined) this.#rejected.add(nonce);
      const state = isFinal || error.reason === 'NoGas' ? 'Failed' : 'Pending';
      const id = step.entries.get(nonce)?.id ?? '';
      step.results.set(id, { state, error: step.results.get(id)?.error ?? error });
    }
  }

  #resultOf(id: string, receipt: Mined | undefined, isFinal: boolean): Result {
    // Either the receipt is late, or another transaction has the nonce.
    if (receipt === undefined && !isFinal) return { state: 'Waiting' };
    const failed = (why: string): Result => ({ state: 'Failed', error: new ChainError('Reverted', `${id} ${why}`) });
    if (receipt === undefined || receipt.to === this.address) return failed('was replaced by another transaction');
    const { hash } = receipt;
    return receipt.status === 1 ? { state: 'Mined', hash } : { ...failed(`failed in the transaction ${hash}`), hash };
  }
}

/** A call of `sendAndWait`, and the nonce that it got. */
interface Command {
  nonce: number | undefined;
}
