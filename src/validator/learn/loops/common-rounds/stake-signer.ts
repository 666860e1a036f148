import type { Logger } from 'pino';
import { type SetVote, SignerRefusedError, SignerUnavailableError } from '../../../../network/trust/index.ts';
import type { World } from '../../../world.ts';

const RETRY_MS = 1000;

export interface StakeSignerOptions extends Pick<World, 'sleep'> {
  /** See Voting.signNote. */
  readonly signNote: (vote: SetVote, signal: AbortSignal) => Promise<Uint8Array>;
  readonly log: Pick<Logger, 'warn'>;
}

/** Has the stake key sign the notes of a seat on a chain, and waits while it cannot. */
export class StakeSigner {
  readonly #options: StakeSignerOptions;
  #problem: string | undefined;

  constructor(options: StakeSignerOptions) {
    this.#options = options;
  }

  get isWaiting(): boolean {
    return this.#problem !== undefined;
  }

  /** See Keys.signVote. */
  async sign(vote: SetVote, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { signNote, sleep, log } = this.#options;
    try {
      while (!signal.aborted) {
        try {
          return await signNote(vote, signal);
        } catch (error) {
          if (signal.aborted) break;
          if (!(error instanceof SignerRefusedError || error instanceof SignerUnavailableError)) throw error;
          const { code, message: reason } = error;
          if (code === 'DoubleVote') {
            log.warn({ reason }, 'a note is not sent, since the stake key has signed another for its turn');
            break;
          }
          if (code !== this.#problem) log.warn({ reason }, 'the round waits for the signer; trying again');
          this.#problem = code;
        }
        await sleep(RETRY_MS, signal).catch(() => undefined);
      }
      return undefined;
    } finally {
      this.#problem = undefined;
    }
  }
}
