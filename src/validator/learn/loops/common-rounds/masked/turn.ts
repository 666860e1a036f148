import { createHash, randomBytes } from 'node:crypto';
import { isChosenByLoss } from '../../../../../api/index.ts';
import { untilAborted } from '../../../../../lib/base/index.ts';
import { haveQuorum, voterOf, wholeMembers } from '../agreement/group.ts';
import type { Note, Origin, Proof, Signed, Told } from '../agreement/notes.ts';
import { Offers } from '../agreement/offers.ts';
import type { RoundOptions } from '../agreement/round.ts';
import { Spawned } from '../agreement/spawned.ts';
import type { Wanted } from '../collectors/collection.ts';
import { ditheredScale } from '../rules/calibration.ts';
import { isMeasured } from '../rules/figures.ts';
import { HIDDEN, hidden, nextMaskedState, withAverage, withLeftOut } from '../rules/masked-state.ts';
import { openingState } from '../rules/opening.ts';
import type { Contribution } from '../rules/parts.ts';
import { withSpent } from '../rules/spent-steps.ts';
import { digestsOf, idOf, type State, stateSchema } from '../rules/state.ts';
import { namesIn } from '../rules/test-totals.ts';
import { distanceOf } from '../weights/arithmetic.ts';
import { obtain } from '../weights/downloads.ts';
import { Change } from './change.ts';
import { Dither, gridsOf } from './dither.ts';
import { HarmVote } from './harm-vote.ts';
import type { LossNoise } from './loss-noise.ts';
import { TurnError, TurnKey } from './masks.ts';
import { Sums, type SumsOptions } from './sums.ts';
import { TurnSums, type TurnSumsOptions, type Work } from './turn-sums.ts';

export interface TurnOptions
  extends Omit<RoundOptions, 'coin' | 'overdueMs' | 'onCollectorsFailed' | 'onLie' | 'awaits'>,
    Pick<SumsOptions, 'monotonic' | 'absentMs'> {
  /** Where this member would begin, and whether its weights have never been settled. Only round 0 uses it. */
  readonly start: { readonly state: State; readonly isOwn: boolean; readonly origin?: Origin };
  /** By what this member has seen itself: it has no sign of life of that peer, or the proof of a lie. */
  readonly isAway: (peer: string) => boolean;
  readonly lossNoise: LossNoise;
  readonly warn: (sentence: string) => void;
  readonly onFailed: (why: string) => void;
}

type Masked = Signed<'masked'> & { readonly name: string };
/** What the seats do under the masks of one view. */
type Exchanges = Pick<TurnSumsOptions, 'sums' | 'vote'>;

/**
 * One attempt at the result of a round. Each seat signs one note with a new key, and the notes of all are the *view*.
 * If the group allows it, a view lacks the owners that are away. Each seat judges that alone, and masks cancel only if all judge alike.
 * The key serves one piece of work and one view, and ends with this object.
 */
export class Turn {
  readonly number: number;
  /** Those of the own followers. */
  readonly offers: Offers;
  /** The state that this member may prepare, and the turn of the lock that it is from. */
  checked: { readonly state: State; readonly lockTurn?: number } | undefined;
  /** The authors of the view, once there is one. */
  seats: readonly string[] = [];
  readonly #options: TurnOptions;
  readonly #spawned: Spawned;
  readonly #ended = new AbortController();
  readonly #key = new TurnKey();
  readonly #notes = new Map<string, Masked>();
  readonly #exchanges = Promise.withResolvers<Exchanges>();
  #own: { readonly work: Work; readonly note: Note<'masked'> } | undefined;
  #stage: 'training' | 'bounding' | 'gathering' | 'summing' = 'training';

  constructor(options: TurnOptions, number: number) {
    const { onFailed, onError, onChange } = options;
    this.#options = options;
    this.number = number;
    this.#spawned = new Spawned({
      onChange,
      onError: (error) => (error instanceof TurnError ? onFailed(error.message) : onError(error)),
    });
    this.offers = new Offers({ ...options, spawn: (work) => this.#spawned.add(work) });
  }

  get notes(): readonly Signed[] {
    return [...this.offers.notes, ...this.#notes.values()];
  }

  /** The voters whose notes are needed, and are not here. */
  get missing(): readonly string[] {
    const { skipped } = this;
    return this.#voters.filter((peer) => !this.#notes.has(peer) && !skipped.includes(peer));
  }

  /** The voters that the view lacks, or would lack now: all seats of the owners that are away and have not sent all their notes. */
  get skipped(): readonly string[] {
    const { group, self, isAway } = this.#options;
    if (this.seats.length > 0) return this.#voters.filter((peer) => !this.seats.includes(peer));
    const kept = [wholeMembers(group, (peer) => !isAway(peer)), wholeMembers(group, (peer) => this.#notes.has(peer))];
    const stays = (peer: string): boolean => kept.some((voters) => voters.some(({ peerId }) => peerId === peer));
    const needsAll = this.#voters.some((peer) => stays(peer) && this.#notes.get(peer)?.needsAll);
    return !needsAll && stays(self) && haveQuorum(group, stays) ? this.#voters.filter((peer) => !stays(peer)) : [];
  }

  /** Takes the own work, once. @param rowsOf gives the rows by which it counts */
  bring(own: Contribution, told: Told, rowsOf: (whole: Contribution) => number | undefined): void {
    if (this.#stage !== 'training') return;
    this.#stage = 'bounding';
    this.#spawned.add(async (signal) => {
      const { store, shapes, rules, last, start, lossNoise } = this.#options;
      const whole = await this.offers.withFollowers(own);
      const weights = last === undefined ? start.state.result.digest : whole.rows === 0 ? undefined : whole.weights;
      const rows = rowsOf(whole);
      // The mean with followers hides the type, and not the grid.
      const trained = weights && new Change(store, shapes, undefined, own.weights ?? weights);
      const dither = new Dither(gridsOf(trained ? await trained.surveys() : [], Boolean(rows)), randomBytes(32));
      const change = new Change(store, shapes, last?.result.digest, weights, last && dither);
      const largest = weights === undefined ? shapes.map(() => 0) : await change.largest();
      signal.throwIfAborted();
      if (!largest.every(Number.isFinite)) throw new RangeError('The own weights have a number that is not finite.');
      const losses = whole.losses && lossNoise.addedTo(whole.losses, !isChosenByLoss(rules.best));
      const scale = rows && losses?.scale && ditheredScale(losses.scale, dither.unitFor('scale'));
      const work = {
        ...whole,
        ...(losses && { losses: { ...losses, ...(scale && { scale }) } }),
        change,
        largest,
        ...(rows !== undefined && { rows }),
      };
      this.#own = { work, note: this.#noteOf(work, weights !== undefined, told) };
    });
  }

  /** The own note, once, as soon as there is one. */
  next(lock: Proof | undefined, needsAll = false): Note<'masked'> | undefined {
    if (this.#stage !== 'bounding' || this.#own === undefined) return undefined;
    const { group, self, isConnected } = this.#options;
    this.#stage = 'gathering';
    const unreached = group.voters.filter(({ peerId }) => peerId !== self && !isConnected(peerId)).length;
    return { ...this.#own.note, unreached, ...(lock && { lock }), ...(needsAll && { needsAll }) };
  }

  /** Its lock must have been checked. @returns whether the note is new, and is kept */
  add(note: Signed<'masked'>): boolean {
    const { group, self, last, onFailed } = this.#options;
    const { author, turn, after, start, key, envelope } = note;
    const name = voterOf(group, author)?.name;
    const fits = turn === this.number && after === this.offers.after && (start === undefined) !== (last === undefined);
    if (name === undefined || !fits) return false;
    const known = this.#notes.get(author);
    const isLost = author === self && Buffer.compare(key, this.#key.publicKey) !== 0;
    if (isLost || (known !== undefined && Buffer.compare(known.envelope.body, envelope.body) !== 0))
      onFailed(`${name} has signed two notes for one turn, as it does after a restart.`);
    if (isLost || known !== undefined) return false;
    this.#notes.set(author, { ...note, name });
    // Others may have these notes in their views.
    const isBack = wholeMembers(group, (peer) => this.#notes.has(peer)).some((voter) => voter.name === name);
    if (isBack && this.#stage === 'summing' && this.checked === undefined) onFailed(`${name} is back.`);
    this.gather();
    return true;
  }

  /** Begins the sums if no note is missing. Call it regularly, since time alone can make an owner absent. */
  gather(): void {
    const work = this.#own?.work;
    if (work === undefined || this.#stage !== 'gathering' || this.missing.length > 0) return;
    const { skipped } = this;
    this.#stage = 'summing';
    this.seats = this.#voters.filter((peer) => !skipped.includes(peer));
    this.#spawned.add((signal) => this.#check(work, signal));
  }

  /** See Sums.answer and HarmVote.answer. Undefined too once the turn has ended. */
  async answer(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const end = AbortSignal.any([signal, this.#ended.signal]);
    try {
      const { sums, vote } = await untilAborted(this.#exchanges.promise, end);
      return await ('of' in wanted.item ? sums : vote).answer(peer, wanted, end);
    } catch (error) {
      if (end.aborted || error instanceof TurnError) return undefined;
      throw error;
    }
  }

  /** Never rejects. */
  close(): Promise<void> {
    this.#ended.abort('closed');
    return this.#spawned.close();
  }

  get #voters(): readonly string[] {
    return this.#options.group.voters.map(({ peerId }) => peerId);
  }

  #noteOf({ rows, losses, totals }: Work, trains: boolean, told: Told): Note<'masked'> {
    const { last, start } = this.#options;
    const { after } = this.offers;
    const head = { kind: 'masked', round: last?.round ?? 0, turn: this.number, unreached: 0 } as const;
    const key = this.#key.publicKey;
    const { state, isOwn, origin } = start;
    if (after === undefined) return { ...head, key, start: isOwn ? hidden(state) : state, ...(origin && { origin }) };
    return {
      ...{ ...head, key, after, ...told },
      ...(trains && { trains }),
      ...(rows ? { hasRows: true } : {}),
      ...(losses && isMeasured(losses) && { measures: true }),
      ...(losses?.scale !== undefined && { calibrates: true }),
      ...(totals && { tests: namesIn(totals) }),
    };
  }

  async #check(work: Work, signal: AbortSignal): Promise<void> {
    const { group, rules, last } = this.#options;
    const seats = this.seats.flatMap((peer) => this.#notes.get(peer) ?? []);
    const leftOut = [...new Set(this.skipped.flatMap((peer) => voterOf(group, peer)?.name ?? []))];
    const [lock] = seats.flatMap((seat) => seat.lock ?? []).sort((a, b) => b.turn - a.turn);
    if (lock !== undefined) {
      // All have prepared it, and one may have settled it.
      await this.#obtain(digestsOf(lock.state), signal);
      this.checked = { state: lock.state, lockTurn: lock.turn };
      return;
    }
    const sums = new TurnSums({ ...this.#options, work, ...this.#exchangesOf(seats, work) });
    const state = last
      ? {
          ...withSpent(withLeftOut(await nextMaskedState(last, seats, rules, sums), last, leftOut), seats),
          after: idOf(last),
        }
      : await this.#open(seats, sums, signal);
    // Liars can choose a start whose counts are at their limits.
    if (!stateSchema.safeParse(state).success) throw new TurnError('The result has a count that is impossible.');
    this.checked = { state };
  }

  #exchangesOf(seats: readonly Masked[], { isHarmed }: Work): Exchanges {
    const { group, self, last } = this.#options;
    const hash = createHash('sha256').update(`murmuration secure sum 1\n${group.id}\n`);
    for (const { envelope } of seats) hash.update(createHash('sha256').update(envelope.body).digest());
    const view = hash.digest();
    const partners = seats.filter(({ author }) => author !== self);
    const fewest = Math.min(...seats.map(({ unreached }) => unreached));
    const options: SumsOptions = {
      ...{ ...this.#options, partners, round: last?.round ?? 0, view: view.toString('hex') },
      collectors: seats.flatMap(({ author, unreached }) => (unreached === fewest ? author : [])),
      masks: this.#key.masksFor(view, self, partners),
      signal: this.#ended.signal,
    };
    const exchanges = { sums: new Sums(options), vote: new HarmVote({ ...options, seats, isHarmed: !!isHarmed }) };
    this.#exchanges.resolve(exchanges);
    return exchanges;
  }

  async #open(seats: readonly Masked[], sums: TurnSums, signal: AbortSignal): Promise<State> {
    const { store, rules, notary } = this.#options;
    const starts = seats.flatMap((seat) => notary.startIn(seat, rules.distrusted));
    const chosen = openingState(starts, rules);
    if (chosen === undefined) throw new RangeError('Each note of round 0 has a start.');
    const state = chosen.result.digest === HIDDEN ? withAverage(chosen, await sums.averageFirst()) : chosen;
    await this.#obtain(digestsOf(state), signal);
    for (const digest of digestsOf(state))
      if ((await distanceOf(store, digest, digest)) !== 0) throw new TurnError('The first weights are not finite.');
    return state;
  }

  async #obtain(digests: readonly string[], signal: AbortSignal): Promise<void> {
    for (const digest of digests) await obtain(digest, this.#options.self, this.#options, signal);
  }
}
