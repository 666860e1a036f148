import { defined, dropOldest, free } from '../../../../lib/base/index.ts';
import { tensorsIn, tensorsOf } from '../../../../lib/codec/index.ts';
import type { PartitionSlot } from '../../../../ml/data/index.ts';
import { type Learner, type Snapshot, storedStream, type Updated } from '../../../../ml/learning/index.ts';
import { roundScale } from './rules/calibration.ts';
import { isHarmful } from './rules/defence.ts';
import type { Losses } from './rules/figures.ts';
import { verdictsOn } from './rules/harm.ts';
import type { Changes, Contribution, Verdict } from './rules/parts.ts';
import { type Result, type State, withinLimits } from './rules/state.ts';
import { type TestTotals, totalsOf } from './rules/test-totals.ts';
import { sumOfChanges } from './weights/arithmetic.ts';
import { piecesOf, type WeightStore } from './weights/store.ts';
import type { Shapes } from './weights/tensors.ts';

/** The losses of this many weights are remembered. */
const MAX_LOSSES = 8;

export type SiteLearner = Pick<
  Learner,
  'code' | 'snapshot' | 'load' | 'validate' | 'score' | 'trainedWeights' | 'saveTrained'
> &
  Partial<Pick<Learner, 'renewOptimizer' | 'untrainedLoss' | 'analyze' | 'trainAlone' | 'fitScale' | 'judge'>>;

export interface SiteOptions {
  readonly learner: SiteLearner;
  /** That of the learner, as the gates have wrapped it. */
  readonly update: Learner['update'];
  readonly store: WeightStore;
  readonly shapes: Shapes;
  /** Of the own member. */
  readonly name: string;
  /** The validation rows that this member measures. Undefined for all that it has. */
  readonly part: PartitionSlot | undefined;
  /** Whether `validate` may ignore harm: code chooses versions by any metric, and a private classifier by its loss after a calibration. */
  readonly ranksOnly: boolean;
  /** Whether `judge` of the learner gives a loss. */
  readonly hasScores: boolean;
  /** Gets the loss of a result on the own validation rows. */
  readonly onMeasured?: (result: Result, loss: number) => void;
}

const keyOf = ({ digest }: Result, isOfHarm: boolean): string => `${digest} ${isOfHarm}`;

/** The own rows in common rounds: trains and measures stored weights with the learner. Each method rejects if that fails. */
export class Site {
  readonly #options: SiteOptions;
  readonly #losses = new Map<string, number>();
  /** The result that was last compared with the best. */
  #compared: { readonly age: number; readonly loss: number } | undefined;

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  /** Gives the learner a result. Code evaluates it, and tells whether it has further rounds. */
  async take(result: Result): Promise<Pick<Updated, 'rounds' | 'end'>> {
    const { learner, update } = this.#options;
    await this.lend(result, (weights) => learner.load(weights));
    return learner.code === undefined ? {} : update(0);
  }

  /** Trains a round from the result that it has just taken. Code that turns out to have nothing left gives no weights. */
  async train(): Promise<Contribution> {
    const { learner, update } = this.#options;
    const { rows, types, isEmpty } = await update(learner.code && 1);
    return isEmpty ? {} : { weights: await this.#storeTrained(), ...defined({ rows, types }) };
  }

  /** @param withScale also fits the factor that calibrates the result, if the model has one */
  async measure({ result, contest, best, members }: State, withScale = true): Promise<Losses> {
    // Best weights keep the loss that they had before their calibration. Otherwise a better result could lose against them.
    if (best !== undefined && best.age === this.#compared?.age)
      this.#losses.set(keyOf(best, false), this.#compared.loss);
    const { digest } = contest ?? best ?? result;
    const isOfHarm = contest !== undefined && contest.far.length > 0 && this.#options.ranksOnly;
    const rival = await this.#lossOf({ ...result, digest, age: (contest ? result : (best ?? result)).age }, isOfHarm);
    const loss = await this.#lossOf(result, isOfHarm);
    if (contest !== undefined) return { rival, result: loss };
    this.#compared = { age: result.age, loss };
    this.#options.onMeasured?.(result, loss);
    const { learner } = this.#options;
    const fit = async (weights: Snapshot) => learner.fitScale?.(weights, Math.max(1, members.length));
    const scale = withScale && learner.code === undefined ? await this.lend(result, fit) : undefined;
    return { rival, result: loss, ...(scale !== undefined && { scale: roundScale(scale) }) };
  }

  /** The verdicts on the changes of the others. None without class scores. @param age of the result that they have led to */
  judge({ base, parts }: Changes, age: number): Promise<Verdict[]> {
    const { learner, store, shapes, name, hasScores } = this.#options;
    return verdictsOn(hasScores ? parts : [], name, async (terms) => {
      const stream = { shapes, pieces: () => sumOfChanges(store, base, terms) };
      return learner.judge?.(learner.code ? { age, tensors: [], stream } : { age, tensors: await tensorsIn(stream) });
    });
  }

  /** With masks: whether the last result does harm on the own rows. It measures the same in either case, or its time would tell. */
  async isHarmed({ result, summed }: State): Promise<boolean> {
    if (summed?.before === undefined) return false;
    const loss = await this.#lossOf(result, true);
    const untrained = (await this.#options.learner.untrainedLoss?.()) ?? Number.NaN;
    const before = await this.#lossOf({ ...result, digest: summed.before.digest }, true);
    return isHarmful(loss, [untrained]) && isHarmful(loss, [untrained, before]);
  }

  /** With masks: what the own test rows add up to, for these weights and for the copy of `learning.baseline`. */
  async totalsOf(result: Result): Promise<TestTotals> {
    const { learner } = this.#options;
    const { rows = 0, metrics = {} } = (await this.lend(result, async (weights) => learner.analyze?.(weights))) ?? {};
    let alone = await learner.trainAlone?.();
    while (alone === 'unfinished') alone = await learner.trainAlone?.();
    return totalsOf(rows, metrics, alone === 'none' ? undefined : alone?.metrics);
  }

  async renewOptimizer(): Promise<void> {
    await this.#options.learner.renewOptimizer?.();
  }

  /** @param use must give the weights to the learner, which takes over their memory. Those of code stay where they are */
  lend<T>({ digest, age }: Result, use: (weights: Snapshot) => Promise<T>): Promise<T> {
    const { learner, store, shapes } = this.#options;
    return store.holding([digest], async () =>
      learner.code
        ? use({ age, tensors: [], stream: storedStream(shapes, digest, () => store.open(digest)) })
        : use({ age, tensors: tensorsOf(await store.read(digest), shapes) }),
    );
  }

  async #storeTrained(): Promise<string> {
    const { learner, store } = this.#options;
    if (learner.code !== undefined && !store.isSmall) return store.putFile((file) => learner.saveTrained(file));
    const trained = await learner.trainedWeights();
    return store.put(piecesOf(trained)).finally(() => free(trained));
  }

  /** @param isOfHarm asks for the plain loss, on the reference set */
  async #lossOf(result: Result, isOfHarm: boolean): Promise<number> {
    const { learner, part } = this.#options;
    const key = keyOf(result, isOfHarm);
    const measure = async (weights: Snapshot): Promise<number | undefined> =>
      isOfHarm ? (await learner.score(weights)).loss : learner.validate(weights, part);
    const loss = this.#losses.get(key) ?? (await this.lend(result, measure)) ?? Number.NaN;
    this.#losses.delete(key);
    dropOldest(this.#losses.set(key, loss), MAX_LOSSES);
    return withinLimits(loss);
  }
}
