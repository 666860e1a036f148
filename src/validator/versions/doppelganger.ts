import type { Logger } from 'pino';
import { REASONS } from '../../api/index.ts';
import { oneAtATime } from '../../lib/base/index.ts';
import { type SignerClient, type SignerHistory, SignerRefusedError, type Vote } from '../../network/trust/index.ts';
import type { Problems } from '../problems.ts';
import type { DoppelgangerState, DoppelgangerStateFile } from './doppelganger-state.ts';
import type { VoteFloor } from './vote-floor.ts';

/** A validator that is a member for longer than this may have voted before. */
const NEW_SECONDS = 600;
const PROBLEM = 'stake key';
const ELSEWHERE = 'this validator does not vote: its stake key is in use elsewhere';

export interface DoppelgangerOptions {
  readonly signer: Pick<SignerClient, 'describe' | 'history' | 'sign'>;
  readonly floor: Pick<VoteFloor, 'of' | 'reset'>;
  readonly file: DoppelgangerStateFile;
  /** uids of the models in the charter. */
  readonly models: () => readonly string[];
  readonly model: (uid: string) => { readonly name: string; readonly everyAge: number } | undefined;
  /** Unix seconds since this validator may have used its key, from the charter; undefined where it does not matter. */
  readonly since: () => number | undefined;
  /** Unix milliseconds on the local clock. */
  readonly now: () => number;
  /** Network time in unix milliseconds. Undefined while too few have reported. */
  readonly networkNow: () => number | undefined;
  /** Number of heights at which the validator listens for its own key before it votes. */
  readonly listenHeights: number;
  readonly problems: Problems;
  readonly log: Logger;
}

/** The validator does not vote for this height, or not yet. */
export class NotVotingError extends Error {
  override readonly name = 'NotVotingError';
  /** The certifier gives up a height after `DoubleVote`, and retries after any other code. */
  readonly code: 'DoubleVote' | 'NotYet';

  constructor(code: 'DoubleVote' | 'NotYet', message: string) {
    super(message);
    this.code = code;
  }
}

type HeardVote = Pick<Vote, 'network' | 'model' | 'age' | 'version'>;

/**
 * Doppelganger protection: signs with the stake key only where no other vote of it can exist.
 *
 * If the signer cannot be sure that it knows all votes of the key, this validator first skips the heights for which the key may have voted before
 * ({@link VoteFloor}). At the next heights it only listens. If it then hears a vote of its own key, the key is in use elsewhere, and the
 * validator stops voting until it is restarted. The same holds for every later vote that its signer has not made.
 */
export class DoppelgangerProtection {
  readonly #options: DoppelgangerOptions;
  #state: DoppelgangerState | undefined;
  /** Whether the state is on disk. A full volume can delay that. */
  #isSaved = true;
  readonly #inTurn = oneAtATime();
  /** The last vote of each model that was signed or looked up. */
  readonly #last = new Map<string, HeardVote>();
  /** By model, the height at which this validator votes again, while it skips those below. */
  readonly #votesFrom = new Map<string, number>();

  constructor(options: DoppelgangerOptions) {
    this.#options = options;
  }

  /**
   * Signs a vote.
   * @throws NotVotingError, SignerRefusedError, SignerUnavailableError
   */
  async sign(vote: Vote): Promise<Uint8Array> {
    const unsureUpTo = await this.#inTurn(() => this.#unsureUpTo(vote));
    const signature = await this.#options.signer.sign(vote, unsureUpTo).catch((error: unknown) => {
      if (error instanceof SignerRefusedError && error.code === 'HistoryGap')
        throw new NotVotingError('NotYet', error.message);
      const isExpected = error instanceof SignerRefusedError && vote.age <= unsureUpTo;
      throw isExpected ? new NotVotingError('DoubleVote', error.message) : error;
    });
    this.#last.set(vote.model, vote);
    return signature;
  }

  /**
   * Signs the vote for a note of a common round. No heights are skipped: a seat asks the others which turns are fresh.
   * @throws SignerRefusedError, SignerUnavailableError
   */
  async signNote(vote: Vote, signal: AbortSignal): Promise<Uint8Array> {
    if (this.#state?.publicKey === vote.voter && this.#state.elsewhere !== undefined)
      throw new SignerRefusedError('NotReady', ELSEWHERE);
    return this.#options.signer.sign(vote, 0, signal);
  }

  /**
   * Determines the key's possible earlier votes before there is something to sign, so that fewer heights are skipped, and saves it again if that has
   * failed. To be called about once a second.
   */
  async prepare(voter: string): Promise<void> {
    if (voter === '') return;
    if (this.#state?.publicKey !== voter) await this.#inTurn(() => this.#stateOf(voter));
    else if (!this.#isSaved) await this.#inTurn(async () => this.#state && this.#save(this.#state));
  }

  /** Resolves when the calls so far have ended, with their writes. */
  async settled(): Promise<void> {
    await this.#inTurn(async () => undefined);
  }

  /** Handles a valid vote of the local stake key that came from a peer. */
  async heard(vote: HeardVote): Promise<void> {
    if (isKnown(this.#last.get(vote.model), vote)) return;
    await this.#inTurn(() => this.#check(vote));
  }

  /** Forgets a model that is gone, as a restart would. The signer still knows its votes. */
  forget(model: string): void {
    this.#last.delete(model);
    this.#votesFrom.delete(model);
  }

  /** The first height at which this validator votes again. Undefined unless it is skipping heights. */
  votesFrom(model: string): number | undefined {
    return this.#votesFrom.get(model);
  }

  /** The highest age of a model for which the key may have voted; undefined while that is not known. */
  async votedUpTo(model: string, voter: string): Promise<number | undefined> {
    return this.#inTurn(async () => {
      const past = await this.#stateOf(voter).catch((error: unknown) => {
        if (error instanceof NotVotingError) return undefined;
        throw error;
      });
      if (past === undefined) return undefined;
      const { votes } = await this.#options.signer.history();
      const known = past.models[model] === null ? this.#options.floor.of(model) : (past.models[model] ?? 0);
      if (known === undefined) return undefined;
      return Math.max(known, ...votes.filter((one) => one.model === model).map(({ age }) => age));
    });
  }

  async #unsureUpTo({ model, age, voter }: Vote): Promise<number> {
    const past = await this.#stateOf(voter);
    if (past.elsewhere !== undefined) throw new NotVotingError('DoubleVote', ELSEWHERE);
    const recorded = past.models[model];
    if (recorded === undefined) return 0;
    const upTo = recorded ?? this.#options.floor.of(model);
    if (upTo === undefined)
      throw new NotVotingError(
        'NotYet',
        'the signer may not know all votes of this key, and too few validators have reported their age; waiting for more reports',
      );
    const { name, everyAge } = this.#options.model(model) ?? { name: model, everyAge: 1 };
    const listening = upTo + past.listen * everyAge;
    const next = (Math.floor(listening / everyAge) + 1) * everyAge;
    if (age > listening) this.#votesFrom.delete(model);
    else if (this.#votesFrom.get(model) !== next) {
      this.#votesFrom.set(model, next);
      this.#options.log.info({ model: name }, `votes again from age ${next} on`);
    }
    if (age > listening && recorded === null) await this.#save({ ...past, models: { ...past.models, [model]: upTo } });
    return listening;
  }

  /** The doppelganger state of a key. It is rebuilt for a new key or record. */
  async #stateOf(voter: string): Promise<DoppelgangerState> {
    if (this.#state?.publicKey === voter) return this.#state;
    const { signer, file, listenHeights, log } = this.#options;
    const { publicKey, record = '', unmarked = false } = await signer.describe();
    if (publicKey !== voter)
      throw new NotVotingError('NotYet', `the signer has the key ${publicKey}, and the charter names ${voter}`);
    this.#last.clear();
    const stored = await file.load();
    const isSame = stored?.publicKey === publicKey && stored.record === record && stored.elsewhere === undefined;
    if (isSame) {
      this.#state = stored;
      return stored;
    }
    const { votes } = await signer.history();
    if (votes.length === 0 && this.#isNew()) return this.#save({ v: 1, publicKey, record, listen: 0, models: {} });
    const listen = unmarked && stored?.elsewhere === undefined ? 0 : listenHeights;
    log.info({ publicKey, listen }, 'the key may have voted without its signer knowing it: listening before voting');
    return this.#startListening({ publicKey, record }, listen);
  }

  /** @throws NotVotingError while it is not known: with a slow clock, an old key would look new */
  #isNew(): boolean {
    const { now, networkNow } = this.#options;
    const since = this.#options.since();
    if (since === undefined) return true;
    const isNewAt = (time: number): boolean => time / 1000 - since < NEW_SECONDS;
    if (!isNewAt(now())) return false;
    const time = networkNow();
    if (time === undefined)
      throw new NotVotingError(
        'NotYet',
        'too few validators have reported, so the local clock may be wrong; waiting for more reports',
      );
    return isNewAt(time);
  }

  #startListening(
    { publicKey, record }: Pick<DoppelgangerState, 'publicKey' | 'record'>,
    listen: number,
  ): Promise<DoppelgangerState> {
    this.#options.floor.reset();
    this.#votesFrom.clear();
    const models = Object.fromEntries(this.#options.models().map((uid) => [uid, null]));
    return this.#save({ v: 1, publicKey, record, listen, models });
  }

  async #save(past: DoppelgangerState): Promise<DoppelgangerState> {
    this.#state = past;
    this.#isSaved = false;
    this.#isSaved = await this.#options.problems.writing('key past', () => this.#options.file.save(past));
    return past;
  }

  async #check(vote: HeardVote): Promise<void> {
    const { signer, floor, listenHeights, problems, log } = this.#options;
    const history = await signer.history();
    if (isRecorded(history, vote)) return;
    const past = await this.#stateOf(history.publicKey);
    if (past.elsewhere !== undefined) return;
    const recorded = past.models[vote.model];
    // A copy of a stopped volume looks complete, although the key has voted since it was made.
    const mayBeLost =
      typeof recorded === 'number' && recorded < vote.age && vote.age <= (floor.of(vote.model) ?? vote.age);
    if (recorded === undefined || mayBeLost) {
      log.warn(
        vote,
        'heard a vote of the local stake key that its signer does not know: listening before voting again',
      );
      await this.#startListening(past, listenHeights);
      return;
    }
    const upTo = recorded ?? floor.of(vote.model);
    if (upTo === undefined || vote.age <= upTo) return; // from before the start
    const message =
      `This validator has stopped voting, because another signer uses its stake key ${past.publicKey}: it has voted for age ${vote.age} of ` +
      'a model. Stop the other one, which may run in another cluster, or give this validator a new key. Then delete the pod of this validator.';
    log.error({ ...vote, publicKey: past.publicKey }, message);
    this.#votesFrom.clear();
    problems.set(PROBLEM, { reason: REASONS.KeyUsedElsewhere, message });
    await this.#save({ ...past, elsewhere: { model: vote.model, age: vote.age } });
  }
}

/** Whether the vote is our last one or an earlier one. */
const isKnown = (last: HeardVote | undefined, { age, version }: HeardVote): boolean =>
  last !== undefined && (age < last.age || (age === last.age && version === last.version));

/** Whether the signer has made the vote, or one for a later age: then it cannot tell. */
function isRecorded({ votes }: SignerHistory, { network, model, age, version }: HeardVote): boolean {
  const ages = votes.filter((one) => one.network === network && one.model === model);
  return (
    ages.some((one) => one.age === age && one.version === version) ||
    (ages.length > 0 && age < Math.min(...ages.map((one) => one.age)))
  );
}
