import { MIN_DEPOSIT_PRICES, payFor } from '../api/index.ts';
import { type Clock, pause, sleep } from '../lib/base/index.ts';
import { type Address, type Chain, ChainError, formatAmount, type WorkersView } from '../market/chain/index.ts';
import { printable } from '../network/joint/index.ts';
import type { WorkerPlace } from '../network/membership/index.ts';
import { LEAVE, OfferClosedError, TELL_OWNER, WorkerError } from './errors.ts';
import { EMPTY_LEDGER, earnedOf, type Ledger, unpaidBefore, withPaid, withWork, writeOff } from './ledger.ts';
import { keyOfWork, type WorkFile } from './work-file.ts';

const second = 1000;
const MAX_POLL_MS = 60 * second;
/** Pay is due half a period after its period. With short periods, an operator still gets the time to restart. */
const MIN_GRACE_SECONDS = 600;
/** A host reports the last work of a period with the next. */
const REPORT_SECONDS = 120;

export interface EmploymentOptions {
  readonly chain: Pick<Chain, 'workers'>;
  readonly file: WorkFile;
  /** The lowest price at which to work. */
  readonly minPrice: bigint;
  /** Gives up the pay that is overdue at the start. */
  readonly writeOff: boolean;
  /** Keeps the ledger for the next run. */
  readonly store: { ledger: Ledger | undefined };
  readonly clock: Clock;
  readonly note: (line: string) => void;
}

interface Terms {
  readonly place: WorkerPlace;
  readonly price: bigint;
}

/**
 * Follows the deposit, the offer and the pay of an enlisted worker, and says when it must stop.
 *
 * It reads finalized blocks, as the operator does. So pay that a reorganization takes back never counts, and an endpoint that lags makes no pay
 * overdue.
 */
export class Employment {
  readonly #options: EmploymentOptions;
  readonly #key: Address;
  #view: WorkersView;
  #terms: Terms | undefined;
  /** Wall clock, in ms, of the first and the last task since the newest block was read. */
  #unchecked: { readonly from: number; readonly to: number } | undefined;

  /** @param latest a view of the latest block, with the deposit */
  constructor(options: EmploymentOptions, latest: WorkersView) {
    this.#options = options;
    this.#key = keyOfWork(options.file);
    this.#view = latest;
  }

  /** In whole tokens. */
  get pay(): { readonly earned: string; readonly paid: string; readonly symbol: string } {
    const { decimals, symbol } = this.#view.token;
    const ledger = this.#ledger;
    return { earned: formatAmount(earnedOf(ledger), decimals), paid: formatAmount(ledger.paid, decimals), symbol };
  }

  get payText(): string {
    const { earned, paid, symbol } = this.pay;
    return `Earned ${earned} ${symbol}, and was paid ${paid}.`;
  }

  /** Where the host is now. */
  get place(): WorkerPlace | undefined {
    return this.#terms?.place ?? this.#view.offers.find(({ model }) => model === this.#options.file.model)?.place;
  }

  /** Waits until the deposit is final. @throws WorkerError, ChainError, or the signal's reason */
  async begin(signal: AbortSignal): Promise<WorkerPlace> {
    const { clock, note } = this.#options;
    for (let isFirst = true; ; isFirst = false) {
      const view = await this.#read('finalized', signal).catch((error: unknown) => {
        if (error instanceof ChainError && error.reason === 'Behind') return undefined;
        throw error;
      });
      if (view !== undefined && view.deposits.length > 0) return this.#apply(view, this.#options.writeOff).place;
      if ((await this.#read('latest', signal)).deposits.length === 0) throw noDeposit();
      if (isFirst) note('Waiting until the deposit is in a final block.');
      await sleep(clock, Math.min(this.#pollMs, 5 * second), signal);
    }
  }

  /** Counts an accepted task. */
  earn(rows: number): void {
    const { clock, store } = this.#options;
    const now = clock.now();
    const { block, periodSeconds } = this.#view;
    // The block lags, but a wrong clock must not put off the day of payment.
    const time = Math.min(Math.max(now / second, block.time), block.time + periodSeconds);
    store.ledger = withWork(
      this.#ledger,
      this.#periodAt(time + REPORT_SECONDS),
      payFor(rows, this.#terms?.price ?? 0n),
    );
    this.#unchecked = { from: this.#unchecked?.from ?? now, to: now };
  }

  /** Resolves when the signal is aborted. @throws WorkerError when the worker must stop */
  async watch(signal: AbortSignal): Promise<void> {
    const { clock, note } = this.#options;
    for (let hasFailed = false; ; ) {
      await pause(clock, this.#pollMs, signal);
      if (signal.aborted) return;
      try {
        const [view, { paid }] = [await this.#read('finalized', signal), this.#ledger];
        if (view.block.number > this.#view.block.number) this.#apply(view, false);
        if (paid !== this.#ledger.paid) note(this.payText);
        hasFailed = false;
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof ChainError)) throw error;
        if (!hasFailed) note(`The pay cannot be checked: ${printable(error.message)}. Trying again.`);
        hasFailed = true;
      }
      const { from = 0, to = 0 } = this.#unchecked ?? {};
      if (to - from > 2 * this.#graceSeconds * second) {
        throw new WorkerError(
          'The endpoint has given no new final block for more than a period, so the pay cannot be checked.',
          'Choose another endpoint with --rpc.',
        );
      }
    }
  }

  get #ledger(): Ledger {
    return this.#options.store.ledger ?? EMPTY_LEDGER;
  }

  get #pollMs(): number {
    return Math.min((this.#view.periodSeconds * second) / 4, MAX_POLL_MS);
  }

  get #graceSeconds(): number {
    return Math.max(this.#view.periodSeconds / 2, MIN_GRACE_SECONDS);
  }

  #periodAt(time: number): number {
    return Math.floor((time - this.#view.genesis) / this.#view.periodSeconds);
  }

  #read(at: 'finalized' | 'latest', signal: AbortSignal): Promise<WorkersView> {
    const { chain, file } = this.#options;
    return chain.workers(file.contract, { at, keys: [this.#key], signal });
  }

  #apply(view: WorkersView, forgives: boolean): Terms {
    const { store, minPrice } = this.#options;
    this.#view = view;
    this.#unchecked = undefined;
    const due = this.#periodAt(view.block.time - this.#graceSeconds);
    const { paid } = view.deposits[0] ?? this.#ledger;
    const window = Math.ceil(this.#graceSeconds / view.periodSeconds);
    store.ledger = writeOff(withPaid(this.#ledger, paid), due, forgives ? 'all' : 'small', window);
    this.#terms = termsOf(view, minPrice);
    const overdue = unpaidBefore(this.#ledger, due);
    if (overdue === 0n) return this.#terms;
    throw new WorkerError(
      `Pay of ${formatAmount(overdue, view.token.decimals)} ${view.token.symbol} is overdue, so the worker stops.`,
      `Start it again once the Model's owner has paid, or with --write-off to work anyway. ${LEAVE}`,
    );
  }
}

const noDeposit = (): Error =>
  new WorkerError('This worker has no deposit.', 'Run murmur worker enlist again, with this file as --out.');

/** @throws WorkerError if there is no work on terms that the lender has accepted */
function termsOf({ deposits: [deposit], offers, token }: WorkersView, minPrice: bigint): Terms {
  if (deposit === undefined) throw noDeposit();
  if (deposit.state === 'Slashed') {
    throw new WorkerError(
      'The validators have convicted this worker of a forged result, and its deposit is burned.',
      'If you have used a GPU, test it with murmur check-gpu before you enlist again.',
    );
  }
  if (deposit.state === 'Withdrawn')
    throw new WorkerError('The deposit of this worker was withdrawn.', 'Enlist again, with another file.');
  if (deposit.state === 'Leaving') throw new WorkerError("You or the Model's owner have given notice.", LEAVE);
  const { place, price = 0n } = offers.find(({ model }) => model === deposit.model) ?? {};
  if (price === 0n) throw new OfferClosedError('The offer of work is closed.', LEAVE);
  if (place === undefined) throw new WorkerError('The offer of work names no valid host.', TELL_OWNER);
  if (deposit.amount < MIN_DEPOSIT_PRICES * price)
    throw new WorkerError(
      'The price has risen, and needs a larger deposit.',
      `Enlist again, with another file. ${LEAVE}`,
    );
  if (price >= minPrice) return { place, price };
  const [now, least] = [price, minPrice].map((it) => formatAmount(it, token.decimals));
  throw new WorkerError(
    `The price is now ${now} ${token.symbol}, and you work for at least ${least}.`,
    `To accept it, add --min-price ${now}. ${LEAVE}`,
  );
}
