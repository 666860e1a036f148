import type { Logger } from 'pino';
import { oneAtATime, shortErrorMessage } from '../../lib/base/index.ts';
import type { Charter } from './charter.ts';
import { type Head, replaces } from './charter.ts';
import type { CharterStore } from './charter-store.ts';
import { cidOf, openCharter, type SignedCharter } from './signed-charter.ts';

/** The active charter. */
export interface ActiveCharter {
  readonly charter: Charter;
  readonly signed: SignedCharter;
  readonly head: Head;
}

export interface CharterKeeperOptions {
  readonly network: string;
  readonly authority: string;
  readonly store: CharterStore;
  readonly log: Logger;
  /** Called once for each charter that becomes active, in order. */
  readonly apply: (active: ActiveCharter) => void;
}

/**
 * Keeps the newest charter. An older one never replaces it, also after a restart if the charter was stored. A charter is applied even when it
 * cannot be stored, so that a full disk does not keep a removed member in the network. `retrySave` tries to store it again.
 */
export class CharterKeeper {
  readonly #options: CharterKeeperOptions;
  #active: ActiveCharter | undefined;
  #unsaved = false;
  /** Charters are verified one after another, because two may arrive at the same time. */
  readonly #serially = oneAtATime();

  constructor(options: CharterKeeperOptions) {
    this.#options = options;
  }

  get active(): ActiveCharter | undefined {
    return this.#active;
  }

  /** Whether the active charter is stored, so that it applies after a restart too. */
  get isSaved(): boolean {
    return this.#active !== undefined && !this.#unsaved;
  }

  /** Apply the stored charter, if there is one and it is valid. */
  async load(): Promise<void> {
    const { store, log } = this.#options;
    const signed = await store.load();
    if (signed === undefined) return;
    try {
      await this.#serially(() => this.#accept(signed, false));
    } catch (error) {
      log.warn(
        { reason: shortErrorMessage(error) },
        'the stored charter is not valid, waiting for a new one from the operator',
      );
    }
  }

  /** @throws InvalidCharterError */
  async adopt(signed: SignedCharter): Promise<'adopted' | 'known' | 'older'> {
    return this.#serially(() => this.#accept(signed, true));
  }

  async retrySave(): Promise<void> {
    if (this.#unsaved) await this.#serially(() => this.#save());
  }

  async #accept(signed: SignedCharter, save: boolean): Promise<'adopted' | 'known' | 'older'> {
    const { network, authority, apply, log } = this.#options;
    const charter = await openCharter(signed, { authority, network });
    const head = { seq: charter.seq, charter: (await cidOf(signed.root)).toString() };
    const present = this.#active?.head;
    if (present?.charter === head.charter) return 'known';
    if (!replaces(head, present)) return 'older';
    if (present?.seq === head.seq) {
      log.warn(
        { seq: head.seq, kept: head.charter, dropped: present.charter },
        'the authority signed two charters with the same number',
      );
    }
    this.#active = { charter, signed, head };
    this.#unsaved = save;
    apply(this.#active);
    if (save) await this.#save();
    return 'adopted';
  }

  async #save(): Promise<void> {
    const { store, log } = this.#options;
    if (this.#active === undefined) return;
    try {
      await store.save(this.#active.signed);
      this.#unsaved = false;
    } catch (error) {
      log.error(
        { seq: this.#active.head.seq, reason: shortErrorMessage(error) },
        'the charter is in force but could not be stored, trying again; is the volume full?',
      );
    }
  }
}
