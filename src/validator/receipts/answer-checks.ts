import { hasOwnProbe } from '../../api/index.ts';
import type { Log, Random } from '../../lib/base/index.ts';
import { LearnerStoppedError } from '../../ml/learning/index.ts';
import { type Call, type Forwarder, type ModelServer, signsAlways, type VersionStore } from '../../ml/serving/index.ts';
import {
  type ForgedAnswer,
  MAX_RECEIPT_INPUT_BYTES,
  repetitionOf,
  type SignedReceipt,
} from '../../network/audit/index.ts';
import type { CharterModel } from '../../network/membership/index.ts';
import type { World } from '../world.ts';
import { testRequest } from './test-request.ts';

const second = 1000;
/** A check loads a version twice on both validators, so checks are rare. The pause is between this and three times as long. */
export const MIN_CHECK_PAUSE_MS = 5 * 60 * second;
/** The share of its turns in which a pretrained model is checked, unless it signs every answer and so is loaded anyway. */
const PRETRAINED_SHARE = 1 / 6;
/** A validator may have to load the version first. After this time its receipt is missing. */
const RECEIPT_MS = 120 * second;
const ASK_AGAIN_MS = 2 * second;

/** Whether validators check each other's answers of a model. */
export const isChecked = (model: CharterModel): boolean =>
  signsAlways(model) || model.spec.learning.audit !== undefined;

/** `skipped`: the two answers cannot be compared. */
export type CheckOutcome = 'right' | 'forged' | 'missing' | 'skipped';

export interface AnswerChecksOptions extends Pick<World, 'sleep' | 'monotonic'> {
  readonly models: () => readonly CharterModel[];
  /** The connected validators and seats that are not convicted. */
  readonly peers: () => readonly string[];
  /** See ModelReport.serves. */
  readonly servedBy: (peer: string, uid: string) => string | undefined;
  readonly stored: Pick<VersionStore, 'list' | 'served'>;
  /** The unscaled features of a validation row. @param at 0..1 */
  readonly validationRow: (uid: string, at: number) => Promise<Float32Array | undefined> | undefined;
  readonly server: Pick<ModelServer, 'answerAlone'>;
  readonly forwarder: Pick<Forwarder, 'ask'>;
  readonly accuse: (accusation: ForgedAnswer) => Promise<void>;
  readonly onOutcome: (peer: string, model: CharterModel, outcome: CheckOutcome) => void;
  readonly random: Random;
  readonly log: Log;
}

/**
 * Now and then asks a random validator for a signed answer, as if it forwarded a client's request, and compares it with its own. The
 * input becomes public if the answer is forged, so it is never that of a user, and never a private row.
 */
export class AnswerChecks {
  readonly #options: AnswerChecksOptions;

  constructor(options: AnswerChecksOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  async run(until: AbortSignal): Promise<void> {
    const { sleep, random, log } = this.#options;
    while (!until.aborted) {
      try {
        await sleep(MIN_CHECK_PAUSE_MS * (1 + 2 * random()), until);
        await this.checkOne(until);
      } catch (error) {
        if (!until.aborted) log.error({ err: error }, 'could not check the answer of a neighbour');
      }
    }
  }

  async checkOne(signal: AbortSignal): Promise<void> {
    const { models, peers, servedBy, random, onOutcome } = this.#options;
    const pick = <T>(from: readonly T[]): T | undefined => from[Math.floor(random() * from.length)];
    const model = pick(models().filter(isChecked));
    const peer = model && pick(peers().filter((one) => servedBy(one, model.uid) !== undefined));
    if (model === undefined || peer === undefined) return;
    const isCostly = model.spec.architecture.pretrained !== undefined && !signsAlways(model);
    if (isCostly && random() >= PRETRAINED_SHARE) return;
    const outcome = await this.#check(peer, model, signal);
    if (!signal.aborted) onOutcome(peer, model, outcome);
  }

  async #check(peer: string, model: CharterModel, signal: AbortSignal): Promise<CheckOutcome> {
    const { server, stored, servedBy, accuse, random } = this.#options;
    const { uid, name } = model;
    const cid = [servedBy(peer, uid), stored.served(model)?.cid, stored.list(uid)[0]?.cid].find((one) =>
      this.#knows(model, one),
    );
    if (cid === undefined) return 'skipped';
    const metadata = await server.answerAlone(uid, { verb: 'metadata', cid, body: '', needsReceipt: true, signal });
    if (metadata?.status !== 200) return 'skipped';
    const request = testRequest({ name, metadata: metadata.body, features: await this.#row(model), random });
    const input = new TextEncoder().encode(request.body);
    if (input.byteLength > MAX_RECEIPT_INPUT_BYTES) return 'skipped';
    const call = { ...request, cid, needsReceipt: true };
    // First here: nobody is blamed for what this validator cannot sign either.
    const own = (await server.answerAlone(uid, { ...call, signal }))?.receipt;
    if (own === undefined) return 'skipped';
    const theirs = await this.#receiptOf(peer, model, call, signal);
    if (typeof theirs === 'string') return theirs;
    const repetition = repetitionOf(theirs.receipt);
    // Nobody could prove such a receipt wrong, so it is worth as much as none.
    if (repetition === undefined) return 'missing';
    const isAlike = theirs.receipt.arithmetic === own.receipt.arithmetic;
    const right = isAlike ? own : (await server.answerAlone(uid, { ...call, ...repetition, signal }))?.receipt;
    if (right === undefined) return 'skipped';
    if (theirs.receipt.output === right.receipt.output) return 'right';
    await accuse({ v: 1, reason: 'ForgedAnswer', receipt: theirs, input });
    return 'forged';
  }

  async #receiptOf(
    peer: string,
    model: CharterModel,
    call: Call,
    signal: AbortSignal,
  ): Promise<SignedReceipt | 'missing' | 'skipped'> {
    const { forwarder, peers, servedBy, sleep, monotonic } = this.#options;
    for (const end = monotonic() + RECEIPT_MS; monotonic() < end; await sleep(ASK_AGAIN_MS, signal)) {
      const answer = await forwarder.ask(peer, model, call, signal);
      if (answer?.receipt !== undefined) return answer.receipt;
      // It may have been stopped, and the version may have been replaced by newer ones.
      const isOwed = peers().includes(peer) && servedBy(peer, model.uid) !== undefined && this.#knows(model, call.cid);
      if (!isOwed) return 'skipped';
    }
    return 'missing';
  }

  #knows({ uid, base }: CharterModel, cid: string | undefined): boolean {
    return cid !== undefined && (cid === base?.cid || this.#options.stored.list(uid).some((one) => one.cid === cid));
  }

  async #row({ uid, spec: { data, learning } }: CharterModel): Promise<Float32Array | undefined> {
    if (data === undefined || data.partition === 'own' || hasOwnProbe(data) || learning.privacy !== undefined)
      return undefined;
    try {
      return await this.#options.validationRow(uid, this.#options.random());
    } catch (error) {
      if (error instanceof LearnerStoppedError) return undefined;
      throw error;
    }
  }
}
