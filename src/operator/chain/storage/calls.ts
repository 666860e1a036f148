import { randomInt } from 'node:crypto';
import { errorMessage } from '../../../lib/base/index.ts';
import type { Address, Call, Chain, JobResult } from '../../../market/chain/index.ts';
import { PIECE_PROTOCOL, type PieceProof, provesPiece } from '../../../network/chunks/index.ts';
import type { RequestOptions } from '../../../network/overlay/index.ts';
import { ask, type Requester } from '../../../network/protocol/index.ts';
import { type Round, spareTokens } from '../follower.ts';
import { holdCalls, planStorage, type StorageWorld } from './plan.ts';

/** A proof reads the whole version, so few are asked for at the same time. */
const MAX_REQUESTS = 4;
const TIMEOUT_MS = PIECE_PROTOCOL.timeoutMs;

/** One of our validators that reports. */
export interface Keeper {
  readonly name: string;
  readonly peerId: string;
  readonly key: Address;
  readonly address: string | undefined;
}

export interface StorageRound extends StorageWorld {
  readonly chain: Pick<Chain, 'balances'>;
  /** Tokens of the gas account that are not for these bonds. */
  readonly reserved?: bigint;
  readonly validators: readonly Keeper[];
  /** Unix ms. */
  readonly now: number;
  readonly signal: AbortSignal;
  readonly log: Round['log'];
}

export type AskKeeper = (
  to: Keeper,
  protocol: string,
  bytes: Uint8Array,
  options: RequestOptions,
) => Promise<Uint8Array>;

/** A piece that is needed. */
interface Need {
  readonly id: string;
  readonly job: number;
  readonly result: JobResult;
  readonly index: number;
  /** They are asked in turn. */
  readonly from: readonly Keeper[];
}

interface Attempt {
  /** Unix ms. */
  readonly at: number;
  readonly count: number;
  outcome: 'asking' | 'failed' | PieceProof;
}

/**
 * The calls for storage of one network. Pieces are fetched from validators between the rounds, so that no other call waits for them, and
 * checked against the root on the chain. A key takes an offer only after its own validator has proven a piece, which needs all bytes.
 */
export class StorageCalls {
  readonly #ask: AskKeeper;
  readonly #attempts = new Map<string, Attempt>();
  #requests = 0;

  constructor(ask: AskKeeper) {
    this.#ask = ask;
  }

  async calls(round: StorageRound): Promise<Call[]> {
    const { vacancies, questions, finishes } = planStorage(round);
    const { validators, view } = round;
    const own = (key: Address) => validators.filter((validator) => validator.key === key);
    const answerId = (job: number, index: number): string => `answer/${job}/${index}`;
    const holdId = (job: number, key: Address): string => `hold/${job}/${key}`;
    // Any validator can answer for a key, also for one that has lost its volume or has been removed.
    const needs = [
      ...questions.map(({ job, result, key, index }): Need => {
        const from = [...own(key), ...validators.filter((validator) => validator.key !== key)];
        return { id: answerId(job, index), job, result, index, from };
      }),
      ...vacancies.flatMap(({ job, result, keys }) =>
        keys.map(
          (key): Need => ({ id: holdId(job, key), job, result, index: randomInt(result.pieces), from: own(key) }),
        ),
      ),
    ];
    const ids = new Set(needs.map(({ id }) => id));
    // What a validator had a period ago, it may have lost.
    for (const [id, { at, outcome }] of this.#attempts)
      if (!ids.has(id) || (typeof outcome === 'object' && round.now - at > TIMEOUT_MS + view.periodSeconds * 1000))
        this.#attempts.delete(id);
    for (const need of needs) this.#fetch(need, round);

    const answers = questions.flatMap(({ job, key, index }): Call[] => {
      const proof = this.#proof(answerId(job, index));
      return proof === undefined ? [] : [{ do: 'answer', job, key, index, ...proof }];
    });
    const balance = vacancies.length === 0 ? 0n : (await round.chain.balances(round.account)).token;
    const tokens = spareTokens(balance, round.reserved);
    const holds = holdCalls(vacancies, (job, key) => this.#proof(holdId(job, key)) !== undefined, tokens);
    return [...answers, ...finishes, ...holds];
  }

  #proof(id: string): PieceProof | undefined {
    const outcome = this.#attempts.get(id)?.outcome;
    return typeof outcome === 'object' ? outcome : undefined;
  }

  #fetch({ id, job, result, index, from }: Need, { view, now, signal, log }: StorageRound): void {
    const last = this.#attempts.get(id);
    const count = last?.count ?? 0;
    const keeper = from[count % from.length];
    // When all have failed, they are asked again after a pause.
    const pauseMs = count % from.length === 0 ? Math.min(60_000, view.periodSeconds * 100) : 0;
    const isDue = last === undefined || (last.outcome === 'failed' && now - last.at >= pauseMs);
    if (keeper === undefined || !isDue || this.#requests >= MAX_REQUESTS) return;
    const attempt: Attempt = { at: now, count: count + 1, outcome: 'asking' };
    this.#attempts.set(id, attempt);
    this.#requests += 1;
    const timeoutMs = Math.min(TIMEOUT_MS, Math.max(5000, view.periodSeconds * 250));
    const network: Requester = { request: (_peer, ...request) => this.#ask(keeper, ...request) };
    void ask(network, keeper.peerId, PIECE_PROTOCOL, { job, index }, { timeoutMs, signal })
      .then((proof) => {
        if (!provesPiece(proof, index, result)) throw new Error('its proof does not fit the root on the chain');
        attempt.outcome = proof;
      })
      .catch((error: unknown) => {
        attempt.outcome = 'failed';
        const fields = { job, piece: index, node: keeper.name, reason: errorMessage(error) };
        const level = id.startsWith('answer') && count < from.length ? 'warn' : 'debug';
        log[level](fields, 'a validator cannot prove that it has the result of a job');
      })
      .finally(() => {
        this.#requests -= 1;
      });
  }
}
