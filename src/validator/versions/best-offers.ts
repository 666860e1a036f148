import type { Learner, Snapshot } from '../../ml/learning/index.ts';
import { MIN_GAIN } from '../learn/measuring/better-loss.ts';

/** A vote can fail, so the same weights get a second turn. More would keep newer weights from being certified. */
const MAX_OFFERS = 2;

type Proposer = Pick<Learner, 'best' | 'snapshot'>;

/**
 * Chooses the weights of proposals with `data.probe: own`. The best weights often come between two heights, and only certified ones can
 * be served; see docs/adr/0041.
 */
export class BestOffers {
  readonly #offered = new WeakMap<Proposer, { readonly age: number; readonly times: number }>();

  /**
   * The best weights that the learner has seen, if they beat the owner's best version. Otherwise its present weights.
   * @param lossToBeat of that version, on the learner's validation rows
   */
  async next(learner: Proposer, lossToBeat = Number.POSITIVE_INFINITY): Promise<Snapshot> {
    const better = await learner.best(lossToBeat * (1 - MIN_GAIN));
    // Any other version could become the owner's best one, and replace these weights before they are pinned again.
    if (better?.isPinned === true) return better;
    const last = this.#offered.get(learner);
    const times = last !== undefined && last.age === better?.age ? last.times : 0;
    if (better === undefined || times >= MAX_OFFERS) return learner.snapshot();
    this.#offered.set(learner, { age: better.age, times: times + 1 });
    return better;
  }
}
