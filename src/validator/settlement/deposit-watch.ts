import type { Logger } from 'pino';
import { errorMessage } from '../../lib/base/index.ts';
import { type Charter, depositIdentity } from '../../network/membership/index.ts';
import type { Report } from '../../network/overlay/index.ts';
import { consentDigest, type SignerClient, verifySignature } from '../../network/trust/index.ts';

export interface DepositWatchOptions {
  readonly signer: Pick<SignerClient, 'describe' | 'consent'>;
  readonly charter: () => Charter | undefined;
  /** Local peer id. */
  readonly self: string;
  /** Called when there is something new to report. */
  readonly onNews: () => void;
  readonly log: Logger;
}

/** Asks the signer for its consent to a deposit, and whether a gap in its history has stopped it. It asks nothing without a chain. */
export class DepositWatch {
  readonly #options: DepositWatchOptions;
  #gap: Report['gap'];
  /** The consent, and the stake key and digest that it was verified for. */
  #consent: { readonly of: string; readonly report: NonNullable<Report['consent']> } | undefined;
  #logged: string | undefined;

  constructor(options: DepositWatchOptions) {
    this.#options = options;
  }

  reported(): Pick<Report, 'consent' | 'gap'> {
    return { ...(this.#consent && { consent: this.#consent.report }), ...(this.#gap && { gap: this.#gap }) };
  }

  /** To be called about once a second. */
  async look(): Promise<void> {
    const charter = this.#options.charter();
    try {
      await this.#lookForGap(charter);
      await this.#askConsent(charter);
      this.#logged = undefined;
    } catch (error) {
      const reason = errorMessage(error);
      if (reason !== this.#logged)
        this.#options.log.warn({ reason }, 'could not ask the signer about the deposit; trying again');
      this.#logged = reason;
    }
  }

  async #lookForGap(charter: Charter | undefined): Promise<void> {
    const { signer, onNews, log } = this.#options;
    const gap = charter?.chain === undefined ? undefined : (await signer.describe()).gap;
    if (gap?.id === this.#gap?.id) return;
    this.#gap = gap;
    if (gap === undefined) log.info('the gap in the history of the stake key is closed');
    else log.error(gap, 'the signer has stopped: its key has a deposit, and its history may lack votes');
    onNews();
  }

  async #askConsent(charter: Charter | undefined): Promise<void> {
    const { signer, self, onNews } = this.#options;
    const stakeKey = charter?.members.find(({ peerId }) => peerId === self)?.stakeKey;
    if (charter?.chain?.withdrawal === undefined || stakeKey === undefined) {
      this.#consent = undefined;
      return;
    }
    const { chainId, stakes, withdrawal: owner } = charter.chain;
    const of = [stakeKey, chainId, stakes, owner].join();
    if (this.#consent?.of === of) return;
    this.#consent = undefined;
    const signature = await signer.consent();
    if (
      !verifySignature(consentDigest({ chainId, stakes, identity: depositIdentity(self), owner }), signature, stakeKey)
    )
      throw new Error('the signer still has an earlier charter');
    this.#consent = { of, report: { owner, signature } };
    onNews();
  }
}
