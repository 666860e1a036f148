import { dropOldest, free } from '../../../../lib/base/index.ts';
import type { Learner, Snapshot, Updated } from '../../../../ml/learning/index.ts';
import { withFreedCopy } from '../../learner/one-copy.ts';
import type { Losses } from './rules/figures.ts';
import type { Contribution } from './rules/parts.ts';
import { type Result, type State, withinLimits } from './rules/state.ts';
import { piecesOf, type WeightStore } from './weights/store.ts';
import { type Shapes, tensorsOf } from './weights/tensors.ts';

/** The losses of this many weights are remembered. */
const MAX_LOSSES = 8;

export type SiteLearner = Pick<
  Learner,
  | 'code'
  | 'maxMessageBytes'
  | 'snapshot'
  | 'load'
  | 'validate'
  | 'score'
  | 'beginRound'
  | 'untilTrained'
  | 'trainedWeights'
>;

export interface SiteOptions {
  readonly learner: SiteLearner;
  /** That of the learner, as the gates have wrapped it. */
  readonly update: Learner['update'];
  readonly store: WeightStore;
  readonly shapes: Shapes;
}

/** The own rows in common rounds: trains and measures stored weights with the learner. Each method rejects if that fails. */
export class Site {
  readonly #options: SiteOptions;
  readonly #losses = new Map<string, number>();

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  /** Gives the learner a result. Code evaluates it, and tells whether it has further rounds. */
  async take(result: Result): Promise<Pick<Updated, 'rounds' | 'end'>> {
    const { learner, update } = this.#options;
    await withFreedCopy(learner, async () => learner.load(await this.read(result)));
    return learner.code === undefined ? {} : update(0);
  }

  /** Trains a round from the result that it has just taken. Code that turns out to have nothing left gives no weights. */
  async train(): Promise<Contribution> {
    const { learner, update, store } = this.#options;
    if (learner.code !== undefined) {
      await learner.beginRound();
      await learner.untilTrained?.();
    }
    return withFreedCopy(learner, async () => {
      const { rows, isEmpty } = await update(learner.code && 1);
      if (isEmpty) return {};
      const trained = await learner.trainedWeights();
      const weights = await store.put(piecesOf(trained)).finally(() => free(trained));
      return { weights, ...(rows !== undefined && { rows }) };
    });
  }

  async measure({ result, contest, best }: State): Promise<Losses> {
    const { digest } = contest ?? best ?? result;
    const isOfHarm = contest !== undefined && this.#options.learner.code !== undefined;
    const rival = await this.#lossOf({ ...result, digest, age: (contest ? result : (best ?? result)).age }, isOfHarm);
    return { rival, result: await this.#lossOf(result, isOfHarm) };
  }

  async read({ digest, age }: Result): Promise<Snapshot> {
    const { store, shapes } = this.#options;
    return { age, tensors: tensorsOf(await store.read(digest), shapes) };
  }

  /** @param isOfHarm code may choose versions by another metric than its loss, or by none */
  async #lossOf(result: Result, isOfHarm: boolean): Promise<number> {
    const { learner } = this.#options;
    const key = `${result.digest} ${isOfHarm}`;
    const measure = async (): Promise<number | undefined> =>
      isOfHarm ? (await learner.score(await this.read(result))).loss : learner.validate(await this.read(result));
    const loss = this.#losses.get(key) ?? (await withFreedCopy(learner, measure)) ?? Number.NaN;
    this.#losses.delete(key);
    dropOldest(this.#losses.set(key, loss), MAX_LOSSES);
    return withinLimits(loss);
  }
}
