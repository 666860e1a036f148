import type { Logger } from 'pino';
import { z } from 'zod';
import { type Clock, oneAtATime } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Disk, readIfThere, replaceFile } from '../../lib/disk/index.ts';
import { type PayrollReply, type PayrollRequest, payAmount } from '../../network/overlay/index.ts';

const content = z.object({
  contract: z.string(),
  /** `total` is the last that the operator was told, and `fresh` was earned since. */
  accounts: z.record(z.string(), z.object({ total: payAmount, fresh: payAmount })),
});
type Content = z.output<typeof content>;

/** Ends a reservation. Call it once. */
export type Release = (isEarned: boolean) => void;

/**
 * What enlisted workers have earned on this validator, and may still earn. It outlasts their Models.
 *
 * Guarantee: pay is added to a total once, and that is on disk before the operator hears of it. So an answer can be lost or repeated.
 * Caveat: the pay in a lost answer is lost too if the worker then earns on another host before this one is asked again.
 */
export class Payroll {
  readonly #write: (bytes: Uint8Array) => Promise<unknown>;
  readonly #clock: Clock;
  readonly #inTurn = oneAtATime();
  #content: Content;
  #saved: string;
  #grant: (PayrollRequest & { readonly until: number }) | undefined;
  /** Earned beyond the totals of the grant. */
  #uncounted = 0n;
  #reserved = 0n;

  constructor(write: (bytes: Uint8Array) => Promise<unknown>, clock: Clock, saved?: Uint8Array) {
    this.#write = write;
    this.#clock = clock;
    this.#content = jsonIfValid(saved, content) ?? { contract: '', accounts: {} };
    this.#saved = this.#text();
  }

  static async open(file: string, disk: Disk, clock: Clock, log: Logger): Promise<Payroll> {
    const bytes = await readIfThere(disk, file);
    if (bytes !== undefined && jsonIfValid(bytes, content) === undefined)
      log.warn({ file }, "the saved pay of workers cannot be read; starting from the operator's totals");
    return new Payroll((text) => replaceFile(disk, file, text), clock, bytes);
  }

  /** Undefined if this deposit may earn nothing now. `left` is for all workers together. */
  termsOf(model: string, key: string): { readonly price: bigint; readonly left: bigint } | undefined {
    const grant = this.#grant;
    if (grant === undefined || grant.price === 0n || this.#clock.monotonic() > grant.until) return undefined;
    if (!grant.models.includes(model) || grant.totals[key] === undefined) return undefined;
    return { price: grant.price, left: grant.allowance - this.#uncounted - this.#reserved };
  }

  reserve(key: string, amount: bigint): Release {
    this.#reserved += amount;
    return (isEarned) => {
      this.#reserved -= amount;
      const account = this.#content.accounts[key];
      if (!isEarned || account === undefined) return;
      account.fresh += amount;
      this.#uncounted += amount;
    };
  }

  async answer(request: PayrollRequest): Promise<Omit<PayrollReply, 'present'>> {
    const { contract } = request;
    const before = this.#content.contract === contract ? this.#content.accounts : {};
    const reply: Omit<PayrollReply, 'present'> = { totals: {}, reserved: this.#reserved };
    this.#content = { contract, accounts: {} };
    this.#uncounted = 0n;
    for (const [key, counted] of Object.entries(request.totals)) {
      const { total: told = 0n, fresh = 0n } = before[key] ?? {};
      // The operator's total is higher if the worker has had another host meanwhile.
      const total = (told > counted ? told : counted) + fresh;
      this.#content.accounts[key] = { total, fresh: 0n };
      this.#uncounted += total - counted;
      if (total > counted) reply.totals[key] = total;
    }
    this.#grant = { ...request, until: this.#clock.monotonic() + request.validMs };
    await this.save();
    return reply;
  }

  /** Writes it if it has changed. After a failure nothing is earned, since it could not be counted. */
  save(): Promise<void> {
    return this.#inTurn(async () => {
      const text = this.#text();
      try {
        if (text !== this.#saved) await this.#write(Buffer.from(text));
      } catch (error) {
        this.#grant = undefined;
        throw error;
      }
      this.#saved = text;
    });
  }

  #text(): string {
    return JSON.stringify(content.encode(this.#content));
  }
}
