import type { Updated } from '../../../../ml/learning/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import type { World } from '../../../world.ts';
import type { Member } from './agreement/member.ts';
import {
  digestsOf,
  hasEnded,
  isAtPlateau,
  isCompared,
  type RunRules,
  reachesHeight,
  type State,
  trainedRounds,
} from './rules/state.ts';
import type { Site } from './site.ts';
import type { WeightStore } from './weights/store.ts';

/** How soon an open gate or a new version is noticed. */
const RECHECK_MS = 50;
const RECHECK_AT_REST_MS = 500;
/** How long a result that is due as a version may hold up the next such result. */
const CERTIFICATE_MS = 15_000;

export interface TrainerOptions extends Pick<World, 'sleep' | 'monotonic'> {
  readonly member: Pick<Member, 'decision' | 'state' | 'rowsAge' | 'wantsContribution' | 'contribute'>;
  readonly site: Pick<Site, 'take' | 'train' | 'measure'>;
  readonly store: Pick<WeightStore, 'holding'>;
  readonly rules: RunRules;
  /** See MemberOptions. */
  readonly rest: World['sleep'];
  /** The shortest time from one round to the next. With an adaptive pace, it counts only at a plateau. */
  readonly waitMilliseconds: number;
  readonly isAdaptive: boolean;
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

/** Does the own work of each round, while the member goes on voting: takes the result, measures it, and trains from it. */
export class Trainer {
  readonly wakeup: Wakeup;
  readonly #options: TrainerOptions;
  #taken: State | undefined;
  #hasRoundsLeft = true;
  #due: { readonly age: number; readonly since: number } | undefined;

  constructor(options: TrainerOptions) {
    this.#options = options;
    this.wakeup = new Wakeup(options.rest);
  }

  /** Whether the learner has the last result. */
  get isInStep(): boolean {
    return this.#taken === this.#options.member.state;
  }

  /** Runs until aborted. Rejects when the learner or the disk fails. */
  async run(signal: AbortSignal): Promise<void> {
    const { member, store } = this.#options;
    while (!signal.aborted) {
      const { state } = member;
      const pause = await store.holding(digestsOf(state), () => this.#work(state, signal));
      if (member.state === state) await this.wakeup.sleep(pause, signal);
    }
  }

  /** @returns when to look again, unless the round ends */
  async #work(state: State, signal: AbortSignal): Promise<number> {
    const { member, site, rules, isPaused, isSpent } = this.#options;
    const isEnd = hasEnded(state, rules, member.rowsAge);
    if (state !== this.#taken && (state.contest === undefined || isEnd)) await this.#take(state);
    if (isEnd || member.decision?.state !== state || !member.wantsContribution) return RECHECK_AT_REST_MS;
    if (this.#awaitsCertificate(state)) return RECHECK_MS;
    const canTrain = this.#hasRoundsLeft && !isSpent() && trainedRounds(state, rules) < rules.rounds;
    if (state.contest !== undefined || !canTrain) member.contribute(state, { losses: await site.measure(state) });
    else if (!isPaused()) await this.#train(state, signal);
    return RECHECK_AT_REST_MS;
  }

  async #take(state: State): Promise<void> {
    const { site, countFrom, onTaken } = this.#options;
    if (state.firstAge !== this.#taken?.firstAge) await countFrom(state.firstAge);
    const { end, rounds } = await site.take(state.result);
    this.#taken = state;
    this.#hasRoundsLeft = end === undefined;
    onTaken({ age: state.result.age, ...(rounds !== undefined && { rounds }) });
  }

  async #train(state: State, signal: AbortSignal): Promise<void> {
    const { member, site, rules, monotonic, sleep, waitMilliseconds, isAdaptive, onTrained } = this.#options;
    const began = monotonic();
    const figures = isCompared(state, rules) && { losses: await site.measure(state) };
    const trained = await site.train();
    if (trained.weights === undefined) return member.contribute(state, { losses: await site.measure(state) });
    onTrained({ age: state.result.age + rules.steps, milliseconds: monotonic() - began });
    // The pause comes before the offer, whose time would otherwise tell how many private rows were drawn.
    const pause = began + waitMilliseconds - monotonic();
    if (pause > 0 && (!isAdaptive || isAtPlateau(state, rules))) await sleep(pause, signal).catch(() => undefined);
    member.contribute(state, { ...trained, ...figures });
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
