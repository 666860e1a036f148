import { deepEqual } from '../../../../lib/base/index.ts';
import type { Updated } from '../../../../ml/learning/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import type { World } from '../../../world.ts';
import type { Member } from './agreement/member.ts';
import { type Changes, type Contribution, digestsInChanges } from './rules/parts.ts';
import { isRecalling } from './rules/recall.ts';
import {
  digestsOf,
  hasEnded,
  isAtPlateau,
  isClosing,
  isCompared,
  lacksTotals,
  onlyCompares,
  type RunRules,
  reachesHeight,
  type State,
  trainedRounds,
} from './rules/state.ts';
import type { Site } from './site.ts';
import { StandIn } from './stand-in.ts';
import type { WeightStore } from './weights/store.ts';

/** How soon an open gate or a new version is noticed. */
const RECHECK_MS = 50;
const RECHECK_AT_REST_MS = 500;
/** How long a result that is due as a version may hold up the next such result. */
const CERTIFICATE_MS = 15_000;

export interface TrainerOptions extends Pick<World, 'sleep' | 'monotonic'> {
  readonly member: Pick<
    Member,
    'decision' | 'state' | 'changes' | 'rowsAge' | 'attempt' | 'wantsContribution' | 'holdsUpRound' | 'contribute'
  >;
  readonly site: Pick<Site, 'take' | 'train' | 'measure' | 'judge' | 'isHarmed' | 'totalsOf' | 'renewOptimizer'>;
  readonly store: WeightStore;
  readonly rules: RunRules;
  /** See MemberOptions. */
  readonly rest: World['sleep'];
  /** The shortest time from one round to the next. With an adaptive pace, it counts only at a plateau. */
  readonly waitMilliseconds: number;
  readonly isAdaptive: boolean;
  readonly isAsynchronous: boolean;
  readonly isPaused: () => boolean;
  /** Whether the privacy budget has no step left. */
  readonly isSpent: () => boolean;
  /** Of the newest version, or 0. */
  readonly certifiedHeight: () => number;
  /** Lets the code count its rounds from this age. */
  readonly countFrom: (firstAge: number) => Promise<void>;
  /** The learner has the result of a round. */
  readonly onTaken: (taken: Pick<Updated, 'age' | 'rounds'>) => void;
  readonly onTrained: (trained: { readonly age: number; readonly milliseconds: number }) => void;
}

/** What was trained while a round only compared the result. */
interface Ahead {
  readonly from: State['result'];
  /** Undefined if the code had nothing left. */
  readonly trained: Contribution | undefined;
  readonly held: Disposable;
}

/** Does the own work of each round, while the member goes on voting: takes the result, measures it, and trains from it. */
export class Trainer {
  readonly wakeup: Wakeup;
  /** Present in asynchronous rounds. The caller must run it. */
  readonly standIn: StandIn | undefined;
  readonly #options: TrainerOptions;
  #taken: State | undefined;
  /** Whether the learner has trained since it took a result. */
  #hasTrained = false;
  #attempt: string | undefined;
  #hasRoundsLeft = true;
  /** The number of rounds that the code has named. */
  #rounds: number | undefined;
  #ahead: Ahead | undefined;
  #due: { readonly age: number; readonly since: number } | undefined;

  constructor(options: TrainerOptions) {
    this.#options = options;
    this.wakeup = new Wakeup(options.rest);
    const mayTrain = (state: State): boolean => this.#canTrain(state) && !options.isPaused();
    this.standIn = options.isAsynchronous ? new StandIn({ ...options, mayTrain }) : undefined;
  }

  /** Whether the learner has the last result. */
  get isInStep(): boolean {
    return this.#taken === this.#options.member.state;
  }

  /** Runs until aborted. Rejects when the learner or the disk fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { member, store } = this.#options;
    try {
      while (!signal.aborted) {
        const { state, changes } = member;
        const pause = await store.holding([...digestsOf(state), ...digestsInChanges(changes)], () =>
          this.#work(state, changes, signal),
        );
        if (member.state === state) await this.wakeup.sleep(pause, signal);
      }
    } finally {
      this.#dropAhead();
    }
  }

  /** @returns when to look again, unless the round ends */
  async #work(state: State, changes: Changes | undefined, signal: AbortSignal): Promise<number> {
    const { member, site, rules, isPaused } = this.#options;
    const { attempt } = member;
    const isEnd = hasEnded(state, rules, member.rowsAge);
    if (attempt !== undefined && attempt !== this.#attempt) await this.#beginAgain(attempt);
    // New rows get the age of the learner. If that were still the age of a colleague's new rows, they would not be compared again.
    const needsResult = state.contest === undefined || isRecalling(state) || isEnd;
    const isWanted = (): boolean => member.decision?.state === state && member.wantsContribution;
    // A late change is of use too. Otherwise a site that takes a whole round to evaluate would never get to train.
    const mayBeLate = this.standIn !== undefined && isWanted();
    if (!isEnd && deepEqual(this.#ahead?.from, state.result)) this.#taken = state;
    else this.#dropAhead();
    if (state !== this.#taken && needsResult) await this.#take(state);
    if (attempt === undefined || !(isWanted() || mayBeLate)) return RECHECK_AT_REST_MS;
    const give = (contribution: Contribution): void => member.contribute(state, attempt, contribution);
    if (isEnd && state.best && lacksTotals(state, rules)) give({ totals: await site.totalsOf(state.best) });
    if (isEnd) return RECHECK_AT_REST_MS;
    if (this.#awaitsCertificate(state)) return RECHECK_MS;
    const canTrain = this.#canTrain(state);
    if (canTrain && isPaused()) return RECHECK_AT_REST_MS;
    const harm = (await site.isHarmed(state)) && ({ isHarmed: true } as const);
    const verdicts = changes === undefined ? [] : await site.judge(changes, state.result.age);
    const told = { ...harm, ...(verdicts.length > 0 && { verdicts }) };
    if (onlyCompares(state, rules)) {
      give({ ...told, losses: await site.measure(state) });
      if (canTrain) await this.#trainAhead(state, signal);
      return RECHECK_AT_REST_MS;
    }
    const trained = this.#ahead ? this.#ahead.trained : canTrain && (await this.#train(state, told, signal));
    give(trained ? { ...trained, ...told } : { ...told, losses: await site.measure(state) });
    return RECHECK_AT_REST_MS;
  }

  async #trainAhead(state: State, signal: AbortSignal): Promise<void> {
    const { store } = this.#options;
    const trained = await this.#train(state, {}, signal);
    const weights = trained?.weights === undefined ? [] : [trained.weights];
    // The end of a round drops all weights that are not held. They are then trained again.
    if (weights.every((one) => store.has(one)))
      this.#ahead = { from: state.result, trained, held: store.hold(weights) };
  }

  #dropAhead(): void {
    this.#ahead?.held[Symbol.dispose]();
    this.#ahead = undefined;
  }

  /** Whether a further round is known to follow the one after this state. Late changes and masks have no rounds that only compare. */
  #goesOn(state: State): boolean {
    const { rules, isAsynchronous } = this.#options;
    const rounds = Math.min(rules.rounds, this.#rounds ?? rules.rounds);
    return !isAsynchronous && !rules.masks && Number.isFinite(rounds) && trainedRounds(state, rules) + 1 < rounds;
  }

  #canTrain(state: State): boolean {
    const { rules, isSpent } = this.#options;
    return this.#hasRoundsLeft && !isSpent() && !isClosing(state, rules) && state.contest === undefined;
  }

  /** A turn with masks has failed. One that alone had lost its optimizer would stand out in the next sum. */
  async #beginAgain(attempt: string): Promise<void> {
    if (this.#options.rules.masks !== undefined) await this.#options.site.renewOptimizer();
    if (this.#hasTrained) this.#taken = undefined;
    this.#attempt = attempt;
  }

  async #take(state: State): Promise<void> {
    const { site, countFrom, onTaken } = this.#options;
    if (state.firstAge !== this.#taken?.firstAge) await countFrom(state.firstAge);
    const { end, rounds } = await site.take(state.result);
    [this.#taken, this.#hasTrained] = [state, false];
    [this.#hasRoundsLeft, this.#rounds] = [end === undefined, rounds];
    onTaken({ age: state.result.age, ...(rounds !== undefined && { rounds }) });
  }

  /** Undefined if the code turns out to have nothing left. */
  async #train(state: State, judged: Contribution, signal: AbortSignal): Promise<Contribution | undefined> {
    const { site, store, rules, monotonic, sleep, waitMilliseconds, isAdaptive, onTrained } = this.#options;
    const began = monotonic();
    const hasLosses = isCompared(state, rules) && !onlyCompares(state, rules);
    const told = { ...judged, ...(hasLosses && { losses: await site.measure(state) }) };
    this.#hasTrained = true;
    const trained = await (this.standIn?.during(state, told, () => site.train()) ?? site.train());
    if (trained.weights === undefined) return undefined;
    using _ = store.hold([trained.weights]);
    onTrained({ age: state.result.age + rules.steps, milliseconds: monotonic() - began });
    // The pause comes before the offer, whose time would otherwise tell how many private rows were drawn.
    const pause = began + waitMilliseconds - monotonic();
    if (pause > 0 && (!isAdaptive || isAtPlateau(state, rules))) await sleep(pause, signal).catch(() => undefined);
    return { ...trained, ...told, ...(this.#goesOn(state) && { goesOn: true }) };
  }

  /** Otherwise fast rounds would put later weights into a version than its number says. */
  #awaitsCertificate(state: State): boolean {
    const { rules, monotonic, certifiedHeight } = this.#options;
    const age = state.due?.age ?? 0;
    if (this.#due?.age !== age) this.#due = { age, since: monotonic() };
    const isReplaced = reachesHeight(state, rules) || !this.#hasRoundsLeft;
    return isReplaced && certifiedHeight() + rules.everyAge <= age && monotonic() - this.#due.since < CERTIFICATE_MS;
  }
}
