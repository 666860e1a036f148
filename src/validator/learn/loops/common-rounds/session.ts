import type { CommonRoundsStatus } from '../../../../api/index.ts';
import type { StoredFile } from '../../../../lib/disk/index.ts';
import { CodeFailedError, type Snapshot } from '../../../../ml/learning/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import { isFollower, voterOf } from './agreement/group.ts';
import type { Letter } from './agreement/links.ts';
import { Member, type MemberOptions } from './agreement/member.ts';
import type { MemberRecord } from './agreement/record.ts';
import { type Certified, type Claim, isComplete } from './certified.ts';
import type { Wanted } from './collectors/collection.ts';
import { EDITION, type Heading, type Mail } from './protocols.ts';
import { spentBy } from './rules/spent-steps.ts';
import { hasEnded, isAtPlateau, lacksTotals, type Result, type State } from './rules/state.ts';
import type { Site } from './site.ts';
import { namesOf, progressOf, waitOf } from './status.ts';
import { Trainer, type TrainerOptions } from './trainer.ts';
import type { CommonRounds } from './types.ts';
import { messageOf, partOf } from './weights/store.ts';
import type { Shapes } from './weights/tensors.ts';

/** How soon another charter or version is noticed. */
const WATCH_MS = 500;

export interface SessionOptions
  extends Omit<MemberOptions, 'exchange' | 'onSettled' | 'onAttempt' | 'onOffer'>,
    Omit<TrainerOptions, 'member' | 'site' | 'store'> {
  readonly site: Site;
  readonly heading: Heading;
  /** False if the members divide one file. */
  readonly hasOwnRows: boolean;
  readonly send: (peer: string, mail: Mail, signal: AbortSignal) => Promise<Mail>;
  /** See StartOptions. */
  readonly newest: () => Certified | undefined;
  /** Opens the heights up to this one. @param isLast whether no later round will open another */
  readonly certify: (height: number, isLast: boolean) => void;
  /** Whether the rounds are to go on in another session. */
  readonly isOutdated: (state: State) => boolean;
  readonly onSettled: (state: State, before: State) => void;
  readonly onFinal: () => void;
}

/** The rounds of one group on one validator. It runs the member and the trainer, and has their results certified. */
export class Session implements CommonRounds {
  readonly shapes: Shapes;
  readonly #options: SessionOptions;
  readonly #member: Member;
  readonly #trainer: Trainer;
  readonly #wakeup: Wakeup;
  /** Members whose release has an earlier edition of the rounds. */
  readonly #outdated = new Set<string>();
  /** Voters that have the same spec, and other tensors. */
  readonly #misfits = new Set<string>();
  /** Voters whose code has begun again with further tensors. The own code does too, if its present round changes them. */
  readonly #adopters = new Set<string>();
  /** It stays fixed, or a member that never gets to train would keep the others from stopping. */
  #arrivalAge: number | undefined;

  constructor(options: SessionOptions, record: MemberRecord) {
    const { heading, send } = options;
    let before = record.state;
    this.#options = options;
    this.shapes = options.shapes;
    this.#wakeup = new Wakeup(options.rest);
    this.#member = new Member(
      {
        ...options,
        rowsAge: () => this.#ownRowsAge(),
        exchange: async (peer, letter, signal) => this.#letterIn(peer, await send(peer, { heading, letter }, signal)),
        onAttempt: () => this.#trainer.wakeup.wake(),
        onOffer: () => this.#trainer.standIn?.wakeup.wake(),
        onSettled: ({ state }) => {
          options.onSettled(state, before);
          this.#trainer.wakeup.wake();
          this.#trainer.standIn?.wakeup.wake();
          if (state.due?.age !== before.due?.age || state.isOver || state.summed?.totals) this.#wakeup.wake();
          before = state;
        },
      },
      record,
    );
    this.#trainer = new Trainer({ ...options, member: this.#member });
  }

  get status(): CommonRoundsStatus {
    const { rules, group, fewBits, monotonic } = this.#options;
    const canPack = fewBits === undefined && rules.masks === undefined;
    const outdated = namesOf([...this.#outdated], group);
    return {
      ...progressOf(this.#member.state, rules, group),
      ...(outdated.length > 0 && !this.isFinal && { outdated }),
      ...(this.#member.exchangeTime.isSlow && canPack && { slowExchange: true }),
      ...(this.isAtPlateau && { plateau: true }),
      ...(this.isFinal ? { final: true } : waitOf(this.#member.waiting, group, monotonic())),
    };
  }

  get isAtPlateau(): boolean {
    return isAtPlateau(this.#member.state, this.#options.rules, this.#member.rowsAge);
  }

  get isFinal(): boolean {
    return this.#hasEnded() && !this.#lacksTotals() && this.#trainer.isInStep && this.#isCertified();
  }

  get signedSteps(): number | undefined {
    const { group } = this.#options;
    const { state, isUpToDate } = this.#member;
    return isUpToDate || state.isOver ? spentBy(state, voterOf(group, group.ownSeats[0] ?? '')?.name ?? '') : undefined;
  }

  /** See Member.isSuperseded. */
  get isSuperseded(): boolean {
    return this.#member.isSuperseded;
  }

  get claim(): Claim | undefined {
    const { decision } = this.#member;
    const { id, run, circle } = this.#options.group;
    return decision && { ...decision, group: id, run, circle };
  }

  isDue(height: number): boolean {
    const due = this.#member.decision?.state.due;
    return due !== undefined && (this.#hasEnded() ? !this.#lacksTotals() && !this.#isCertified() : due.age >= height);
  }

  proves(claim: Claim): boolean {
    return claim.group === this.#options.group.id && this.#member.notary.proves(claim, 'commit');
  }

  async lend<T>(result: Result, use: (weights: Snapshot) => Promise<T>): Promise<T | undefined> {
    const { site, store } = this.#options;
    return store.has(result.digest) ? site.lend(result, use) : undefined;
  }

  answer(peer: string, mail: Mail): Mail {
    const received = this.#letterIn(peer, mail);
    const letter = received && this.#member.answer(peer, received);
    return { heading: this.#options.heading, ...(letter && { letter }) };
  }

  answerCollector(peer: string, wanted: Wanted, signal: AbortSignal): Promise<Uint8Array | undefined> {
    return this.#member.answerCollector(peer, wanted, signal);
  }

  open(digest: string): StoredFile | undefined {
    return this.#open(digest, false);
  }

  part(peer: string, digest: string, offset: number): Uint8Array | undefined {
    const { group, fewBits } = this.#options;
    const isOfFleet = group.ownSeats.includes(peer) || isFollower(group, peer);
    using file = fewBits?.changes.has(digest) ? fewBits.changes.open(digest) : this.#open(digest, isOfFleet);
    return file && messageOf(partOf(file, offset));
  }

  /** Runs until it is aborted or outdated. Rejects when the learner or the disk fails. */
  async run(signal: AbortSignal): Promise<void> {
    const ended = new AbortController();
    const end = AbortSignal.any([signal, ended.signal]);
    const [voting, training] = [this.#member.run(end), this.#trainer.run(end)];
    const standingIn = this.#trainer.standIn?.run(end);
    try {
      await Promise.race([voting, training, this.#watch(end), ...(standingIn ? [standingIn] : [])]);
    } finally {
      ended.abort();
      await Promise.all([voting, standingIn]);
    }
    // The next session needs the learner. After a stop or an error it is closed instead, which ends a long round at once.
    if (!signal.aborted) await training;
  }

  async #watch(signal: AbortSignal): Promise<void> {
    const { group, isOutdated, onFinal } = this.#options;
    for (let wasFinal = false; !signal.aborted && !this.isSuperseded && !isOutdated(this.#member.state); ) {
      if (2 * this.#misfits.size > group.voters.length - 1)
        throw new CodeFailedError(
          'The weights of the other validators cannot be used here. Let the code build the same model on all, with the same frozen tensors and strategy.',
        );
      if (this.#adopters.size > 0 && !this.#member.wantsContribution)
        throw new CodeFailedError(
          'A frozen tensor has changed at another site, and not here. Name it in shared, so that all sites merge it from the start. The log of that site has its name.',
        );
      this.#certify();
      if (this.isFinal && !wasFinal) onFinal();
      wasFinal = this.isFinal;
      await this.#wakeup.sleep(WATCH_MS, signal);
    }
  }

  #certify(): void {
    const { rules, certify, certifiedHeight } = this.#options;
    const { everyAge } = rules;
    const { state } = this.#member;
    if (state.due === undefined || !this.isDue(0)) return;
    const height = everyAge * (state.isOver ? Math.ceil : Math.floor)(state.due.age / everyAge);
    const next = everyAge * (Math.floor(certifiedHeight() / everyAge) + 1);
    if (this.#hasEnded()) certify(Math.max(height, next), true);
    else certify(height, false);
  }

  #hasEnded(): boolean {
    return hasEnded(this.#member.state, this.#options.rules, this.#member.rowsAge);
  }

  #lacksTotals(): boolean {
    return lacksTotals(this.#member.state, this.#options.rules);
  }

  #open(digest: string, isForOwnFleet: boolean): StoredFile | undefined {
    const { store, rules } = this.#options;
    const mayHave = rules.masks === undefined || isForOwnFleet || this.#member.settledWeights.includes(digest);
    return mayHave && store.has(digest) ? store.open(digest) : undefined;
  }

  /** Code can end before the round that it has named, when its last result already has a version. Only a further one tells newcomers of the end. */
  #isCertified(): boolean {
    const [{ state }, newest] = [this.#member, this.#options.newest()];
    return isComplete(state, newest) && (state.isOver === undefined || newest?.state.isOver === true);
  }

  /** The own rows of a member that has never taken part are new, however long it has had them. */
  #ownRowsAge(): number {
    const { group, keys, rowsAge, hasOwnRows } = this.#options;
    const { members, result } = this.#member.state;
    const name = voterOf(group, keys.self)?.name;
    if (!hasOwnRows || name === undefined || members.some((one) => one.name === name)) return rowsAge();
    if (this.#member.decision !== undefined) this.#arrivalAge ??= result.age;
    return this.#arrivalAge ?? result.age;
  }

  #letterIn(peer: string, { heading: theirs, letter }: Mail): Letter | undefined {
    const { heading: ours, group } = this.#options;
    // Among owners, each checks its tensors against the agreement.
    const isOfFleet = group.ownSeats.length === 0 && voterOf(group, peer) !== undefined;
    const differs = isOfFleet && theirs?.spec === ours.spec && theirs.tensors !== ours.tensors;
    const lead = (theirs?.adopted ?? 0) - (ours.adopted ?? 0);
    if (theirs !== undefined) for (const peers of [this.#misfits, this.#adopters, this.#outdated]) peers.delete(peer);
    if (differs && lead >= 0) (lead > 0 ? this.#adopters : this.#misfits).add(peer);
    if (theirs !== undefined && (theirs.edition ?? 1) < EDITION) this.#outdated.add(peer);
    return theirs?.group === ours.group ? letter : undefined;
  }
}
