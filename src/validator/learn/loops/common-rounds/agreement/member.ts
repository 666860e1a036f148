import { createHmac } from 'node:crypto';
import { deepEqual } from '../../../../../lib/base/index.ts';
import { Wakeup } from '../../../../wakeup.ts';
import type { World } from '../../../../world.ts';
import type { Wanted } from '../collectors/collection.ts';
import { MaskedRound, type MaskedRoundOptions } from '../masked/masked-round.ts';
import { type Changes, type Contribution, digestsInChanges } from '../rules/parts.ts';
import { digestsOf, idOf, latestRowsAge, type RunRules, type State, sha256 } from '../rules/state.ts';
import { distanceOf } from '../weights/arithmetic.ts';
import { type DownloadsOptions, download } from '../weights/downloads.ts';
import { doubleNotesIn } from './double-notes.ts';
import { ExchangeTime } from './exchange-time.ts';
import { type Group, haveQuorum, isFollower, voterOf } from './group.ts';
import { isAfter, type Letter, Links, placeOf, startIn, type Transport } from './links.ts';
import { Newcomer } from './newcomer.ts';
import {
  type Keys,
  MAX_ATTACHED_BYTES,
  Notary,
  type Note,
  type Proof,
  type Signed,
  type Told,
  tagOf,
} from './notes.ts';
import { type Patience, Presence, SIGNS_OF_LIFE } from './presence.ts';
import { digestsInRecord, type MemberRecord } from './record.ts';
import { Round, type RoundOptions } from './round.ts';

/** How soon a deadline is noticed. Messages are acted on at once. */
const TICK_MS = 250;
/** Members that form a new group can be this many rounds apart. */
const ROUNDS_APART = 2;
/** Two members send all their weights either way. */
const MIN_COLLECTORS = 3;

export interface MemberOptions
  extends Transport,
    Patience,
    Pick<DownloadsOptions, 'store' | 'fetchPart'>,
    Pick<RoundOptions, 'askCollector' | 'onCollectorsFailed' | 'onLie' | 'fewBits'>,
    Pick<MaskedRoundOptions, 'shapes' | 'warn'>,
    Pick<World, 'sleep' | 'monotonic' | 'now'> {
  readonly group: Group;
  readonly keys: Keys;
  readonly rules: RunRules;
  /** Random, and new for each start. */
  readonly nonce: string;
  /** The same, but it is shown to nobody. */
  readonly secret: Uint8Array;
  /** Up to this size, sending all weights to all costs less than the further messages of collectors. */
  readonly maxBytesToAll: number;
  /** The pause between two ticks, which is longer while the validator is idle. */
  readonly rest: World['sleep'];
  readonly save: (record: MemberRecord) => Promise<void>;
  readonly isConvicted: (peer: string) => boolean;
  /** When this validator last got new rows. */
  readonly rowsAge: () => number;
  /** The steps of `learning.privacy` that the own cluster has spent. 0 without it, and in one fleet. */
  readonly spentSteps: () => number;
  readonly isFailing: () => boolean;
  readonly onSettled: (decision: Proof) => void;
  /** Member.attempt has changed. */
  readonly onAttempt: () => void;
  readonly onOffer: () => void;
}

/** What this member has to offer in the present round. */
interface OwnPart {
  readonly contribution: Contribution;
  readonly attempt: string;
  readonly since: number;
  /** The seat that has got it, or this member itself. */
  givenTo?: string | undefined;
}

/**
 * Takes one validator through the rounds of one group. It knows nothing of training: it is given contributions, and tells of results.
 *
 * Guarantees
 * - It takes a state only with the commits of a quorum, and only once it has all weights that the state names.
 * - A vote, and the weights that it is for, are on the volume before the vote is sent.
 * - Where that would convict it, it signs no two notes of one kind for a turn, whatever volume it starts with. See newcomer.ts.
 */
export class Member {
  readonly notary: Notary;
  readonly exchangeTime: ExchangeTime;
  readonly #options: MemberOptions;
  readonly #downloads: DownloadsOptions;
  readonly #presence: Presence;
  readonly #links: Links;
  readonly #wakeup: Wakeup;
  readonly #stop = new AbortController();
  /** Notes of the next round, from peers that have decided this one a moment earlier. */
  readonly #early = new Map<string, { readonly note: Signed; readonly from: string }>();
  /** Later decisions, by the peer that has them. */
  readonly #ahead = new Map<string, Proof>();
  /** The voters that are in round 0 with weights far beyond the own decision. */
  readonly #beginners = new Set<string>();
  #record: MemberRecord;
  #round: Round | MaskedRound;
  /** A slower member may still need its sketch. */
  #lastRound: Round | MaskedRound | undefined;
  #newcomer: Newcomer | undefined;
  #own: OwnPart | undefined;
  /** The attempt of the last step, and when it began. */
  #attempt: { readonly name: string | undefined; readonly since: number };
  #changes: Changes | undefined;
  #isCatchingUp = false;
  #caughtUp: Proof | undefined;
  #announced: { readonly said: object; readonly at: number; readonly when: number } | undefined;
  #failure: { readonly error: unknown } | undefined;

  /** @param record its weights must be in the store */
  constructor(options: MemberOptions, record: MemberRecord) {
    const { group, keys, isConnected } = options;
    const { self } = keys;
    const peers = () => group.voters.map(({ peerId }) => peerId).filter(isConnected);
    this.#options = options;
    this.#downloads = { ...options, peers };
    this.#record = record;
    this.notary = new Notary(group, keys);
    this.exchangeTime = new ExchangeTime(options.store.bytes, options.monotonic());
    this.#presence = new Presence(options, options.monotonic());
    this.#wakeup = new Wakeup(options.rest);
    // With masks, the others would all have to forget a lock too. See MaskedRound.isSure.
    const knowsLocks = record.isSure || options.rules.masks !== undefined;
    const asks = this.#votes && (!knowsLocks || group.facts !== undefined);
    const own = { round: record.decided ? record.state.round : 0, wish: record.promises?.wish ?? 0 };
    this.#newcomer = asks ? new Newcomer({ ...options, self, knowsLocks, own }) : undefined;
    this.#round = this.#newRound(undefined);
    this.#attempt = { name: this.attempt, since: options.monotonic() };
    this.#links = new Links({
      ...options,
      self,
      notes: () => this.#notes(),
      decision: () => this.decision,
      onLetter: (peer, letter) => this.#read(peer, letter),
      signal: this.#stop.signal,
    });
  }

  /** The last result, or the own start until round 0 is decided. */
  get state(): State {
    return this.#record.state;
  }

  get decision(): Proof | undefined {
    const { state, decided } = this.#record;
    return decided && { ...decided, state };
  }

  /** Those that have led to the last result. */
  get changes(): Changes | undefined {
    return this.#changes;
  }

  /** When any member last got new rows. */
  get rowsAge(): number {
    const { rules, rowsAge } = this.#options;
    return latestRowsAge(this.state, rules, [rowsAge(), ...this.#presence.notes.map((note) => note.rowsAge)]);
  }

  /** Names the work that is wanted. It changes only with masks: see MaskedRound.attempt. Followers take that of their seat. */
  get attempt(): string | undefined {
    const { group, rules } = this.#options;
    if (rules.masks === undefined) return '';
    return this.#round instanceof MaskedRound
      ? this.#round.attempt
      : this.#presence.noteOf(group.ownSeats[0] ?? '')?.attempt;
  }

  /**
   * Whether others have formed this group again while this member was away, so that its earlier rounds have no quorum. It must then join their
   * round 0, which may need its vote. They must be enough for that round to choose their weights, or one liar could end the rounds.
   */
  get isSuperseded(): boolean {
    const { group, rules } = this.#options;
    const names = new Set([...this.#beginners].flatMap((peer) => voterOf(group, peer)?.name ?? []));
    return names.size > rules.distrusted && !haveQuorum(group, (peer) => !this.#beginners.has(peer));
  }

  /** Whether a quorum is known to be no further than this member. After a start, that takes a sign of life of each. */
  get isUpToDate(): boolean {
    const isLevel = (peer: string): boolean =>
      (this.#presence.noteOf(peer)?.round ?? Number.POSITIVE_INFINITY) <= this.#round.number;
    const isBehind = this.#isCatchingUp || this.#ahead.size > 0;
    return this.decision !== undefined && !isBehind && haveQuorum(this.#options.group, isLevel);
  }

  get wantsContribution(): boolean {
    return this.#own === undefined || this.#own.attempt !== this.attempt;
  }

  /** Whether the own part is missing, although half of the voters have trained in this round. */
  get holdsUpRound(): boolean {
    const { group } = this.#options;
    const trained = this.#round.offers?.notes.filter(({ weights, late, via }) => weights && !late && !via) ?? [];
    return this.wantsContribution && 2 * new Set(trained.map(({ author }) => author)).size >= group.voters.length;
  }

  /** The digests of the weights that all have computed. */
  get settledWeights(): readonly string[] {
    const { state, promises, isOwn } = this.#record;
    const started = digestsOf(state).filter((digest) => !isOwn || digest !== state.result.digest);
    return [...started, ...[promises?.lock?.state, this.#masked?.passedOn].flatMap(digestsOf)];
  }

  /** Undefined while this member has its own part of the round to do. */
  get waiting():
    | { readonly since: number; readonly peers: readonly string[]; readonly lacksQuorum: boolean }
    | undefined {
    const { group, keys, monotonic } = this.#options;
    const { since } = this.#own ?? this.#attempt;
    if (this.#own === undefined && this.attempt !== undefined) return undefined;
    const isPresent = (peer: string): boolean => this.isPresent(peer);
    const voters = group.voters.map(({ peerId }) => peerId);
    const absent = voters.filter((peer) => !isPresent(peer));
    const skipped = this.#masked?.skipped;
    // A seat that stops in the middle of a sum holds up the votes of others too, who are not to blame.
    const silent = voters.filter(
      (peer) => skipped?.includes(peer) === false && peer !== keys.self && this.#presence.isSilent(peer, monotonic()),
    );
    const reasons = this.#votes ? [this.#unheard, this.#awaitedFollowers(), silent, this.#round.missing] : [];
    const peers = (reasons.find((some) => some.length > 0) ?? absent).filter(
      (peer) => peer !== keys.self && !skipped?.includes(peer),
    );
    return { since, peers, lacksQuorum: !haveQuorum(group, isPresent) };
  }

  isPresent(peer: string): boolean {
    return this.#presence.isPresent(peer, this.#options.monotonic());
  }

  /** It is dropped if the round after that state is over, or the attempt for which it was begun. */
  contribute(after: State, attempt: string, contribution: Contribution): void {
    if (after === this.state && attempt === this.attempt && this.wantsContribution)
      this.#own = { contribution, attempt, since: this.#options.monotonic() };
    this.#wakeup.wake();
  }

  answer(peer: string, letter: Letter): Letter | undefined {
    return this.#links.answer(peer, letter);
  }

  /** See Round.answer. */
  async answerCollector(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return [this.#round, this.#lastRound].find((round) => round?.number === wanted.round)?.answer(peer, wanted, signal);
  }

  /** Runs until aborted, and only once. @throws the disk's error */
  async run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) {
        if (this.#failure !== undefined) throw this.#failure.error;
        if (!(await this.#step(signal))) await this.#wakeup.sleep(TICK_MS, signal);
      }
    } finally {
      this.#stop.abort('stopped');
      await this.#round.close();
    }
  }

  /** @returns whether there may be more to do at once */
  async #step(signal: AbortSignal): Promise<boolean> {
    const now = this.#options.monotonic();
    this.#followAttempt();
    const round = this.#round;
    if (this.decision === undefined && this.attempt !== undefined)
      this.#own ??= { contribution: {}, attempt: this.attempt, since: now };
    if (this.#newcomer?.hasArrived(round.number, now)) this.#newcomer = undefined;
    const used = this.#newcomer?.lastUsed(round.number, round.voting.promises.turn);
    if (used !== undefined) round.voting.giveUp(used);
    this.#announce(now);
    this.#links.sync();
    this.#catchUp();
    this.#offer(now);
    // With masks, an earlier wish would be in the answers, and cost a further turn.
    const isAsking = this.#masked !== undefined && this.#unheard.length > 0;
    const note = this.#votes && !isAsking ? round.next(now, this.#newcomer) : undefined;
    if (note !== undefined) {
      this.#record = await this.#save({ ...this.#record, promises: round.voting.promises });
      const signed = await this.notary.withStake(this.notary.sign(note), signal);
      if (signed !== undefined) this.#take(signed);
      return true;
    }
    const decision = this.#caughtUp ?? round.voting.decision;
    if (decision !== undefined) await this.#settle(decision);
    return decision !== undefined;
  }

  /** Work for another attempt must never be used. */
  #followAttempt(): void {
    const { store, monotonic, onAttempt } = this.#options;
    const { attempt: name } = this;
    if (this.wantsContribution) this.#own = undefined;
    if (name === this.#attempt.name) return;
    this.#attempt = { name, since: monotonic() };
    if (!this.#votes) {
      void this.#round.close();
      [this.#round, this.#caughtUp, this.#isCatchingUp] = [this.#newRound(undefined), undefined, false];
    }
    const { promises } = this.#round.voting;
    if (name === undefined && !this.#isCatchingUp) void store.keepOnly(digestsInRecord({ ...this.#record, promises }));
    onAttempt();
  }

  async #settle(decision: Proof): Promise<void> {
    const { store, fewBits, monotonic, onSettled } = this.#options;
    const { state, ...decided } = decision;
    const before = this.state;
    this.#showDissent(state);
    this.#record = await this.#save({ state, decided });
    void this.#round.close();
    // A member that is catching up may still be fetching the last result.
    const parts = this.#round.offers?.countedIn(state) ?? [];
    this.#changes = { base: before.result.digest, parts };
    void store.keepOnly([...digestsOf(state), ...digestsInChanges(this.#changes), ...(fewBits?.carried ?? [])]);
    // A slower member may still need them.
    void fewBits?.changes.keepOnly(this.#round.offers?.named ?? []);
    // A follower does not see the offers of the others.
    if (this.#votes) this.exchangeTime.settled(monotonic(), state.result.age > before.result.age);
    [this.#lastRound, this.#round] = [this.#round, this.#newRound(this.#round)];
    [this.#own, this.#caughtUp, this.#isCatchingUp] = [undefined, undefined, false];
    const early = [...this.#early.values()];
    this.#early.clear();
    this.#beginners.clear();
    for (const { note, from } of early) this.#take(note, from);
    this.#links.settled(decision);
    onSettled(decision);
  }

  /** Votes for another result, and the offers that have led to one, may be the second notes of a seat. The others would never see them. */
  #showDissent(decided: State): void {
    if (this.#options.group.facts === undefined) return;
    const [{ offers, voting }, id] = [this.#round, idOf(decided)];
    const { prepared } = voting.promises;
    const votes = voting.notes.filter((note) => 'id' in note && note.id !== id);
    const isOutvoted = prepared !== undefined && idOf(prepared.state) !== id;
    for (const note of [...votes, ...((isOutvoted && offers?.notes) || [])]) this.#links.spread(note);
  }

  async #save(content: Omit<MemberRecord, 'isSure'>): Promise<MemberRecord> {
    const rows = this.#masked?.rows;
    const isSure =
      this.#masked?.isSure ?? this.#newcomer?.isSure(this.#round.number, this.#options.monotonic()) ?? true;
    const record = { ...content, ...(rows !== undefined && { rows }), isSure };
    await this.#options.store.persist(digestsInRecord(record));
    await this.#options.save(record);
    return record;
  }

  #newRound(before: Round | MaskedRound | undefined): Round | MaskedRound {
    const { group, keys, rules, monotonic, isConvicted, askCollector, onCollectorsFailed, overdueMs } = this.#options;
    const options = {
      ...{ ...this.#downloads, group, rules, self: keys.self, notary: this.notary, last: this.decision?.state },
      ...{ askCollector, onCollectorsFailed, overdueMs, shapes: this.#options.shapes, coin: this.#coin },
      onLie: this.#options.onLie,
      awaits: (peer: string, since: number) => !isConvicted(peer) && this.#presence.awaits(peer, since, monotonic()),
      onDelivered: (peer: string) => this.#presence.delivered(peer),
      onChange: () => this.#wakeup.wake(),
      onError: (error: unknown) => {
        this.#failure ??= { error };
      },
    };
    const { state, promises, rows, isSure, isOwn = false } = this.#record;
    if (rules.masks === undefined || !this.#votes) return new Round(options, promises);
    const isAway = (peer: string): boolean => isConvicted(peer) || !this.isPresent(peer);
    const masked = { ...this.#options, ...options, rows, isSure, isAway, start: { state, isOwn, ...this.#origin } };
    return new MaskedRound(masked, promises, before instanceof MaskedRound ? before : undefined);
  }

  #read(peer: string, { notes, decision }: Letter): void {
    const known = new Set(notes.length === 0 ? [] : this.#notes().map(({ envelope }) => tagOf(envelope)));
    for (const envelope of notes) {
      const note = known.has(tagOf(envelope)) ? undefined : this.notary.open(envelope);
      if (note !== undefined) this.#take(note, peer);
    }
    if (decision === undefined || !this.#isLater(decision) || !this.notary.proves(decision, 'commit')) return;
    this.#ahead.set(peer, decision);
    this.#wakeup.wake();
  }

  /** @param from undefined for a note that this member has just signed */
  #take(note: Signed, from?: string): void {
    const { group, rules, monotonic, isConvicted, onLie } = this.#options;
    const known = (): Signed[] => [...this.#round.notes, ...(this.#lastRound?.notes ?? [])];
    if (from !== undefined) for (const lie of doubleNotesIn(note, known, group, this.notary)) onLie(lie);
    // A follower too must drop its own earlier offer, which would keep out the new one.
    if (note.kind === 'offer' && rules.masks !== undefined && note.attempt !== this.attempt) return;
    if ((note.kind === 'offer' || note.kind === 'masked') && from !== undefined && isConvicted(note.author)) return;
    const start = startIn(note);
    if (start !== undefined && this.decision !== undefined && this.#isFarBehind(this.state, start))
      this.#beginners.add(note.author);
    if (note.kind === 'presence') this.#newcomer?.hear(note, monotonic());
    else if (from !== undefined && note.round === this.#round.number + 1)
      this.#early.set(`${note.author} ${note.kind}`, { note, from });
    const isNew = note.kind === 'presence' ? this.#presence.add(note, monotonic()) : this.#round.add(note);
    if (!isNew) return;
    if (note.kind === 'offer') {
      this.exchangeTime.offered(monotonic());
      this.#options.onOffer();
    }
    this.#links.spread(note, from);
    this.#wakeup.wake();
  }

  /** The same voters may have formed a group before. One that was away since then must not bring back its weights. */
  #isLater(decision: Proof): boolean {
    if (this.decision !== undefined) return isAfter(placeOf(decision), placeOf(this.decision));
    return this.state.round === 0 || !this.#isFarBehind(decision.state, this.state);
  }

  #isFarBehind(state: State, other: State): boolean {
    return state.result.age < other.result.age - ROUNDS_APART * this.#options.rules.steps;
  }

  /** Fetches the weights of a later decision. Peers take turns, since one may withhold them. */
  #catchUp(): void {
    for (const [peer, decision] of this.#isCatchingUp ? [] : this.#ahead) {
      this.#ahead.delete(peer);
      if (!this.#isLater(decision)) continue;
      this.#isCatchingUp = true;
      this.#round.spawn(async (signal) => {
        let isHere = true;
        for (const digest of digestsOf(decision.state))
          isHere &&= await download(digest, peer, this.#downloads, signal);
        signal.throwIfAborted();
        if (isHere) this.#caughtUp = decision;
        else this.#isCatchingUp = false;
      });
      return;
    }
  }

  /** Signs the own part once a newcomer has its answers, and a seat the parts of its followers. */
  #offer(now: number): void {
    const { group, keys, rules } = this.#options;
    const [own, round] = [this.#own, this.#round];
    const takes = (seat: string): boolean => rules.masks !== undefined || this.#presence.isPresent(seat, now);
    const to = this.#votes ? keys.self : group.ownSeats.find(takes);
    if (own === undefined || to === undefined || own.givenTo === to) return;
    if (this.#unheard.length + this.#awaitedFollowers().length > 0) return;
    // Only a newcomer may have signed an offer in this round before.
    const turn = this.#newcomer && group.facts ? round.voting.promises.turn : 0;
    const isSaved = round.voting.promises.turn <= (this.#record.promises?.wish ?? 0);
    if (group.facts !== undefined && this.#votes && !isSaved) return;
    if (this.#newcomer?.isFresh(round.number, turn, now) === false) return;
    own.givenTo = to;
    if (round instanceof MaskedRound) round.bring(own.contribution, this.#told);
    else this.#signOffer(round, own, to, turn);
  }

  #signOffer(round: Round, own: OwnPart, to: string, turn: number): void {
    const { store, fewBits } = this.#options;
    const [offered, base] = [fewBits?.changes ?? store, this.state.result.digest];
    round.spawn(async (signal) => {
      const { after } = round.offers;
      const pooled = await round.offers.withFollowers(own.contribution);
      const packed = pooled.weights && (await fewBits?.pack(pooled.weights, base));
      const whole = { ...pooled, ...(packed && { weights: packed }) };
      const isSmall = whole.weights !== undefined && offered.bytes <= MAX_ATTACHED_BYTES;
      const attached = isSmall ? await offered.read(whole.weights ?? '') : undefined;
      const forCollectors = after === undefined ? {} : await this.#forCollectors(whole.weights, base);
      signal.throwIfAborted();
      const content =
        after === undefined
          ? { start: this.state, ...this.#origin }
          : { ...whole, ...forCollectors, after, ...this.#told };
      const head = {
        kind: 'offer',
        round: round.number,
        at: this.#nextTime(),
        ...(turn > 0 && { turn }),
        ...(own.attempt && { attempt: own.attempt }),
      } as const;
      const offer = this.notary.sign({ ...head, ...content, ...(!this.#votes && { via: to }) }, attached);
      const signed = await this.notary.withStake(offer, signal);
      signal.throwIfAborted();
      if (signed !== undefined) this.#take(signed);
    });
  }

  /** Empty unless this member can be a collector. For that it must reach all voters that are present. */
  async #forCollectors(weights: string | undefined, base: string): Promise<Pick<Note<'offer'>, 'coin' | 'changed'>> {
    const { group, keys, store, fewBits, maxBytesToAll, isConnected, monotonic } = this.#options;
    const others = group.voters
      .map(({ peerId }) => peerId)
      .filter((peer) => peer !== keys.self && this.#presence.isPresent(peer, monotonic()));
    const isWorthIt = (fewBits?.changes ?? store).bytes > maxBytesToAll && others.length + 1 >= MIN_COLLECTORS;
    if (!this.#votes || !isWorthIt || !others.every(isConnected)) return {};
    const coin = sha256(this.#coin);
    if (weights === undefined) return { coin };
    const changed = await distanceOf(store, (await fewBits?.unpack(weights, base)) ?? weights, base);
    return Number.isFinite(changed) ? { coin, changed } : {};
  }

  get #unheard(): readonly string[] {
    return this.#newcomer?.awaited(this.#options.monotonic()) ?? [];
  }

  get #told(): Told {
    const spent = this.#options.spentSteps();
    return { rowsAge: this.rowsAge, ...(spent > 0 && { spent }) };
  }

  /** Where nobody is distrusted, a start needs no proof. */
  get #origin(): Pick<MemberRecord, 'origin'> {
    const { origin } = this.#record;
    return origin && this.#options.rules.distrusted > 0 ? { origin } : {};
  }

  get #coin(): Uint8Array {
    return createHmac('sha256', this.#options.secret).update(idOf(this.state)).digest();
  }

  #awaitedFollowers(): readonly string[] {
    const { group, keys, rules, monotonic, isConvicted } = this.#options;
    const own = this.#own;
    if (own === undefined || own.givenTo !== undefined || !this.#votes || this.decision === undefined) return [];
    // With masks, a sum without a follower would show its change. All followers have the first seat.
    const awaits = (peer: string): boolean =>
      rules.masks ? group.ownSeats[0] === keys.self : this.#presence.awaits(peer, own.since, monotonic());
    const isAwaited = (peer: string): boolean => !this.#round.offers?.of(peer) && !isConvicted(peer) && awaits(peer);
    return group.followers.map(({ peerId }) => peerId).filter(isAwaited);
  }

  #announce(now: number): void {
    const { group, keys, absentMs, isFailing } = this.#options;
    const said = {
      ...(this.#newcomer && { asks: this.#newcomer.nonce }),
      answers: group.voters.flatMap(
        ({ peerId }) => (peerId !== keys.self && this.#presence.noteOf(peerId)?.asks) || [],
      ),
      rowsAge: this.rowsAge,
      // With masks, a seat has no note without its followers, so the others need not wait for one.
      isFailing: isFailing() || (this.#skipsAbsent && group.followers.some(({ peerId }) => !this.isPresent(peerId))),
      ...(this.#votes && group.followers.length > 0 && this.attempt && { attempt: this.attempt }),
    };
    const last = this.#announced;
    const isFresh = last !== undefined && now - last.when < absentMs / SIGNS_OF_LIFE;
    if (isFresh && last.at === this.#presence.noteOf(keys.self)?.at && deepEqual(said, last.said)) return;
    const at = this.#nextTime();
    const { prepared } = this.#round.voting.promises;
    const { wish = 0, lock } = this.#record.promises ?? {};
    const place = {
      ...{ round: this.#round.number, ...(prepared && { votedIn: prepared.turn }) },
      ...{ ...(wish > 0 && { wish }), ...(lock && ({ isLocked: true } as const)) },
    };
    this.#announced = { said, at, when: now };
    this.#take(this.notary.sign({ kind: 'presence', at, ...place, ...said }));
  }

  /** It is after that of each own note, also if the clock was set back during a restart. */
  #nextTime(): number {
    const { keys, now } = this.#options;
    const times = this.#notes().flatMap((note) => (note.author === keys.self && 'at' in note ? note.at + 1 : []));
    return Math.max(Math.floor(now()), ...times);
  }

  #notes(): readonly Signed[] {
    return [...this.#presence.notes, ...this.#round.notes];
  }

  get #masked(): MaskedRound | undefined {
    return this.#round instanceof MaskedRound ? this.#round : undefined;
  }

  get #skipsAbsent(): boolean {
    return this.#votes && this.#options.group.leastOwners !== undefined;
  }

  get #votes(): boolean {
    return !isFollower(this.#options.group, this.#options.keys.self);
  }
}
