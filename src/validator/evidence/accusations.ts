import type { Logger } from 'pino';
import type { SplitRecord } from '../../api/index.ts';
import { MalformedError } from '../../lib/codec/index.ts';
import {
  type Accusation,
  type AccusationReason,
  type Accused,
  accusedBy,
  type Check,
  decodeAccusation,
  encodeAccusation,
  type Finding,
  isSignedByAccused,
} from '../../network/audit/index.ts';
import { type Charter, isForeign, type Member, wireName } from '../../network/membership/index.ts';
import type { Problems } from '../problems.ts';
import type { Conviction, ConvictionStore } from './conviction-store.ts';
import { publicModel } from './public-model.ts';

export interface AccusationsOptions {
  readonly store: ConvictionStore;
  readonly charter: () => Charter | undefined;
  /** Those who repeat an update offline need the split of its model to find the training rows. */
  readonly splitOf: (uid: string) => SplitRecord | undefined;
  readonly problems: Pick<Problems, 'keeping'>;
  readonly log: Logger;
}

/** What a validator makes of an accusation, and why, as a sentence. */
export interface Judgement {
  readonly finding: Finding;
  readonly why: string;
}

type Of<R extends AccusationReason> = Extract<Accusation, { readonly reason: R }>;

const WHY: Readonly<Record<Finding, string>> = {
  proven: 'Computing it again gives another result than the one that was signed.',
  refuted: 'Computing it again shows no fault of the validator.',
  undecided: 'It cannot be computed again here: the spec, the data or the version differ, or are not loaded yet.',
};

const WHY_OF_ROUND = 'What the seat has signed contradicts itself.';

/** Decides about accusations, and convicts. A validator believes only what it has checked itself. */
export class Accusations {
  readonly #options: AccusationsOptions;
  readonly #checks = new Map<AccusationReason, Check<Accusation>>();

  constructor(options: AccusationsOptions) {
    this.#options = options;
  }

  /** Sets the costly check of one kind. It gets only accusations that a member has signed in this network, about a model of the charter. */
  checkWith<R extends AccusationReason>(reason: R, check: Check<Of<R>>): void {
    this.#checks.set(reason, check as Check<Accusation>);
  }

  /** Convicts the signer of what this validator has found and checked itself. Does nothing unless that is a member. Never rejects. */
  async add(accusation: Accusation): Promise<void> {
    const accused = accusedBy(accusation);
    const member = this.memberOf(accused);
    if (member === undefined || this.against(member) !== undefined || !isSignedByAccused(accusation)) return;
    const { store, problems, log } = this.#options;
    const { reason } = accusation;
    const { pin } = this.#options.charter()?.models.find(({ uid }) => uid === accused.model) ?? {};
    const split = this.#options.splitOf(accused.model);
    const kept =
      reason === 'FalseClaim'
        ? { ...accusation, model: { ...publicModel(accusation.model, pin?.commit), ...(split && { split }) } }
        : accusation;
    log.warn({ validator: member.name, reason, model: accused.model }, 'a validator has cheated; the evidence is kept');
    await problems
      .keeping('accusations', () => store.add({ ...accused, ...this.#keyOf(member), reason }, encodeAccusation(kept)))
      .catch((error: unknown) => log.error({ err: error }, 'could not save evidence'));
  }

  /** The conviction of a member's present stake key. */
  against(member: Member): Conviction | undefined {
    return this.#options.store.against(this.#keyOf(member));
  }

  /** The validator with both keys. Anybody can name a stake key, so one of them is not enough. */
  memberOf({ peerId, stakeKey, network }: Omit<Accused, 'network' | 'model'> & Partial<Accused>): Member | undefined {
    const charter = this.#options.charter();
    if (charter === undefined || (network !== undefined && network !== wireName(charter))) return undefined;
    return charter.members.find(
      (member) => member.role === 'validator' && member.peerId === peerId && member.stakeKey === stakeKey,
    );
  }

  /**
   * Checks an accusation from somebody else, the cheap things first, and convicts if it is proven. What may be due to another charter is
   * undecided, so that honest senders are not blamed. The caller limits how often this runs.
   * @param announced whom the sender has said it is against
   */
  async judge(bytes: Uint8Array, signal: AbortSignal, announced?: Pick<Accused, 'stakeKey'>): Promise<Judgement> {
    let accusation: Accusation;
    try {
      accusation = decodeAccusation(bytes);
    } catch (error) {
      if (error instanceof MalformedError) return { finding: 'refuted', why: `It is malformed: ${error.message}.` };
      throw error;
    }
    const accused = accusedBy(accusation);
    if (announced !== undefined && announced.stakeKey !== accused.stakeKey)
      return { finding: 'refuted', why: 'It is against another key than was announced.' };
    if (!isSignedByAccused(accusation))
      return { finding: 'refuted', why: 'The accused validator has not signed what it contains.' };
    const member = this.memberOf(accused);
    if (member === undefined)
      return { finding: 'undecided', why: 'No validator of this network has both keys that it names.' };
    if (this.against(member) !== undefined)
      return { finding: 'proven', why: 'There is evidence against this stake key already.' };
    const model = this.#options.charter()?.models.find(({ uid }) => uid === accused.model);
    const check = this.#checks.get(accusation.reason);
    if (model === undefined || check === undefined)
      return { finding: 'undecided', why: 'This network does not have the model that it names.' };
    // Nobody has signed this part. A sender could otherwise spoil the proof for those who verify it offline.
    const { name, spec, probeSeed } = model;
    if (accusation.reason === 'FalseClaim') accusation = { ...accusation, model: { name, spec, probeSeed } };
    const finding = await check(accusation, signal);
    if (finding === 'proven') await this.add(accusation);
    return { finding, why: 'seat' in accusation && finding === 'proven' ? WHY_OF_ROUND : WHY[finding] };
  }

  #keyOf(member: Member): Pick<Conviction, 'stakeKey' | 'owner'> {
    const { stakeKey, owner } = member;
    return owner !== undefined && isForeign(this.#options.charter() ?? {}, member) ? { stakeKey, owner } : { stakeKey };
  }
}
