import { setTimeout as sleep } from 'node:timers/promises';
import type { LearnerLog } from '../../ml/learning/index.ts';
import { UserError, type UserOffer } from '../../ml/user-protocol/index.ts';
import type { CharterModel, Member } from '../../network/membership/index.ts';
import { type Overlay, providerKey, type Report } from '../../network/overlay/index.ts';
import { askValidator, connectTo, type Dialer, failureText, validatorsOf } from './ask-validator.ts';
import { type Candidate, neutralReputation, reputationsOf } from './choose.ts';

const second = 1000;
const LOOK_UP_MS = 5 * second;
/** Validators announce themselves in the DHT some seconds after they start, so a user waits this long for the first one. */
const DISCOVERY_TIMEOUT_MS = 60 * second;
/** Validators to connect to before the DHT is asked: a single one may know of no others. */
const MIN_PEERS = 3;
/** Maximum number of validators to ask for an offer. */
const MAX_ASKED = 16;

export interface FinderOptions extends Dialer {
  readonly overlay: Dialer['overlay'] & Pick<Overlay, 'charter' | 'findProviders' | 'subscribe'>;
  readonly log?: LearnerLog | undefined;
  /** Milliseconds to wait for the first validator that takes users of the model. Default: 60 000. */
  readonly patienceMilliseconds?: number | undefined;
  /** Unix milliseconds. */
  readonly now: () => number;
}

/** A validator that takes users of a model, with what it offers. */
export interface FoundValidator extends Candidate {
  readonly member: Member;
  readonly offer: UserOffer;
}

/** Finds the validators that take users of a model. */
export class ValidatorFinder {
  readonly #options: FinderOptions;
  readonly #reports = new Map<string, Report>();
  readonly #unsubscribe: () => void;

  constructor(options: FinderOptions) {
    this.#options = options;
    this.#unsubscribe = options.overlay.subscribe('reports', (report, from) => this.#reports.set(from, report));
  }

  /**
   * Looks validators up in the DHT and asks what they offer.
   * @param known peer ids of validators that are asked even if the DHT does not name them
   * @throws UserError `no-validator`
   */
  async find(model: CharterModel, known: readonly string[], signal: AbortSignal): Promise<readonly FoundValidator[]> {
    const { overlay, now } = this.#options;
    const announced = new Set([...(await this.#lookUp(model.uid, known.length > 0, signal)), ...known]);
    const validators = validatorsOf(overlay.charter, now());
    const members = validators.filter(({ peerId }) => announced.has(peerId));
    const reputations = reputationsOf(this.#reports, validators);
    const refusals: string[] = [];
    const answers = await Promise.all(
      members.slice(0, MAX_ASKED).map(async (member): Promise<FoundValidator | undefined> => {
        const { peerId } = member;
        try {
          await connectTo(this.#options, member, signal);
          const offer = await askValidator(overlay, peerId, { v: 1, k: 'offer', model: model.uid }, signal);
          const { rowsFree, rowsHeld } = offer;
          const reputation = reputations.get(peerId) ?? neutralReputation;
          return { peerId, member, offer, rowsFree, rowsHeld, reputation };
        } catch (error) {
          signal.throwIfAborted();
          refusals.push(`${member.name}: ${failureText(error)}`);
          return undefined;
        }
      }),
    );
    const found = answers.filter((one) => one !== undefined);
    if (found.length > 0) return found;
    const why = refusals.length === 0 ? 'no validator has announced that it does' : refusals.join('; ');
    throw new UserError('no-validator', `No validator takes users of model ${model.name}: ${why}.`);
  }

  /** Stops listening to reports. */
  close(): void {
    this.#unsubscribe();
  }

  async #lookUp(uid: string, hasKnown: boolean, signal: AbortSignal): Promise<readonly string[]> {
    const { overlay, patienceMilliseconds = DISCOVERY_TIMEOUT_MS } = this.#options;
    const end = performance.now() + patienceMilliseconds;
    for (;;) {
      await this.#connect(signal);
      const until = AbortSignal.any([signal, AbortSignal.timeout(LOOK_UP_MS)]);
      const found = await overlay.findProviders(providerKey.data(uid), until);
      if (found.length > 0 || hasKnown || performance.now() >= end) return found;
      await sleep(second, undefined, { signal });
    }
  }

  /** Connects to a few validators, starting with a random one, to bootstrap DHT queries. */
  async #connect(signal: AbortSignal): Promise<void> {
    const { overlay, now, log } = this.#options;
    const members = validatorsOf(overlay.charter, now());
    const first = Math.floor(Math.random() * members.length);
    for (const member of [...members.slice(first), ...members.slice(0, first)]) {
      if (overlay.peers().length >= MIN_PEERS) return;
      try {
        await connectTo(this.#options, member, signal);
      } catch (error) {
        signal.throwIfAborted();
        log?.('debug', 'a validator cannot be reached', { peer: member.peerId, reason: failureText(error) });
      }
    }
  }
}
