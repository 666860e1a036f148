import { MAX_LATE_ROUNDS } from '../../../../api/index.ts';
import { defined } from '../../../../lib/base/index.ts';
import { Wakeup } from '../../../wakeup.ts';
import type { World } from '../../../world.ts';
import type { Member } from './agreement/member.ts';
import type { Contribution } from './rules/parts.ts';
import { isCompared, type RunRules, type State } from './rules/state.ts';
import { repeatChange } from './weights/arithmetic.ts';
import type { WeightStore } from './weights/store.ts';

/** A member that may be about to finish prolongs the round by this share at most. So members of equal speed still get FedAvg. */
const GRACE = 0.25;
/** Offers and results wake it at once. */
const RECHECK_MS = 1000;

export interface StandInOptions extends Pick<World, 'monotonic'> {
  readonly member: Pick<Member, 'state' | 'attempt' | 'holdsUpRound' | 'contribute'>;
  readonly store: WeightStore;
  readonly rules: RunRules;
  readonly rest: World['sleep'];
  /** Whether this member would train in the round after a state. */
  readonly mayTrain: (state: State) => boolean;
}

/** The last own training that has ended. */
interface Trained {
  readonly from: State['result'];
  readonly weights: string;
  readonly facts: Pick<Contribution, 'rows' | 'types'>;
  readonly milliseconds: number;
  readonly held: Disposable;
}

/**
 * With `learning.commonRounds.asynchronous`, offers the last own change again while the learner is busy. For the others that is an offer like
 * any other, so they agree on it in the usual way. See ADR 162.
 */
export class StandIn {
  readonly wakeup: Wakeup;
  readonly #options: StandInOptions;
  #last: Trained | undefined;
  /** The training that is under way, and the figures that were measured before it. */
  #work: { readonly state: State; readonly told: Contribution; readonly since: number } | undefined;
  #round: { readonly state: State; readonly since: number; deadline?: number } | undefined;

  constructor(options: StandInOptions) {
    this.#options = options;
    this.wakeup = new Wakeup(options.rest);
  }

  /** Runs `train`, and keeps its change. @param told what the offer for this state has besides weights */
  async during(state: State, told: Contribution, train: () => Promise<Contribution>): Promise<Contribution> {
    const { store, monotonic } = this.#options;
    const since = monotonic();
    this.#work = { state, told, since };
    this.wakeup.wake();
    const trained = await train();
    const { weights, rows, types } = trained;
    this.#last?.held[Symbol.dispose]();
    [this.#work, this.#last] = [undefined, undefined];
    if (weights === undefined || !store.has(weights)) return trained;
    const held = store.hold([state.result.digest, weights]);
    this.#last = {
      from: state.result,
      weights,
      facts: defined({ rows, types }),
      milliseconds: monotonic() - since,
      held,
    };
    return trained;
  }

  /** Runs until aborted. @throws the disk's error */
  async run(signal: AbortSignal): Promise<void> {
    try {
      while (!signal.aborted) await this.wakeup.sleep(await this.#step(), signal);
    } finally {
      this.#last?.held[Symbol.dispose]();
    }
  }

  /** @returns when to look again */
  async #step(): Promise<number> {
    const { member, store, rules, monotonic, mayTrain } = this.#options;
    const [{ state, attempt = '' }, last, work, now] = [member, this.#last, this.#work, monotonic()];
    if (this.#round?.state !== state) this.#round = { state, since: now };
    if (last === undefined || !member.holdsUpRound || !mayTrain(state)) return RECHECK_MS;
    const told = work?.state === state ? work.told : {};
    const late = Math.round((state.result.age - last.from.age) / rules.steps);
    // The best weights are chosen on the rows of all.
    if (late < 1 || late > MAX_LATE_ROUNDS || (isCompared(state, rules) && !told.losses)) return RECHECK_MS;
    this.#round.deadline ??= now + GRACE * (now - this.#round.since);
    const { deadline } = this.#round;
    const mayBeInTime = work?.state === state && work.since + last.milliseconds <= deadline;
    if (mayBeInTime && now < deadline) return deadline - now;
    const weights = await repeatChange(store, { from: last.from.digest, to: last.weights }, state.result.digest);
    member.contribute(state, attempt, { ...told, weights, late, ...last.facts });
    return member.state === state ? RECHECK_MS : 0;
  }
}
