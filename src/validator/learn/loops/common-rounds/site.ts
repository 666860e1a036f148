import { dropOldest } from '../../../../lib/base/index.ts';
import type { Learner, Snapshot, Updated } from '../../../../ml/learning/index.ts';
import { withOneCopy } from '../../learner/one-copy.ts';
import type { Losses } from './rules/figures.ts';
import type { Contribution } from './rules/parts.ts';
import { MAX_LOSS, type Result, type State } from './rules/state.ts';
import { piecesOf, type WeightStore } from './weights/store.ts';
import { type Shapes, tensorsOf } from './weights/tensors.ts';

/** The losses of this many weights are remembered. */
const MAX_LOSSES = 4;

export type SiteLearner = Pick<
  Learner,
  'code' | 'maxMessageBytes' | 'snapshot' | 'load' | 'validate' | 'beginRound' | 'untilTrained' | 'trainedWeights'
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
    await withOneCopy(learner, async () => learner.load(await this.read(result)));
    return learner.code === undefined ? {} : update(0);
  }

  /** Trains a round from the result that it has just taken. */
  async train(): Promise<Contribution> {
    const { learner, update, store } = this.#options;
    if (learner.code !== undefined) {
      await learner.beginRound();
      await learner.untilTrained?.();
    }
    const { rows } = await update(learner.code && 1);
    const weights = await withOneCopy(learner, async () => store.put(piecesOf(await learner.trainedWeights())));
    return { weights, ...(rows !== undefined && { rows }) };
  }

  async measure({ result, contest, best }: State): Promise<Losses> {
    const { digest } = contest ?? best ?? result;
    return { rival: await this.#lossOf({ ...result, digest }), result: await this.#lossOf(result) };
  }

  async read({ digest, age }: Result): Promise<Snapshot> {
    const { store, shapes } = this.#options;
    return { age, tensors: tensorsOf(await store.read(digest), shapes) };
  }

  async #lossOf(result: Result): Promise<number> {
    const { learner } = this.#options;
    const measure = async () => (await learner.validate(await this.read(result))) ?? Number.NaN;
    const loss = this.#losses.get(result.digest) ?? (await withOneCopy(learner, measure));
    this.#losses.delete(result.digest);
    dropOldest(this.#losses.set(result.digest, loss), MAX_LOSSES);
    // NaN fails the comparison.
    return loss < MAX_LOSS ? Math.max(0, loss) : MAX_LOSS;
  }
}
