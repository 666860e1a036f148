import { randomBytes } from 'node:crypto';
import { createLearner, type Learner, type LearnerInit } from '../../../../src/ml/learning/index.ts';
import type { Claim } from '../../../../src/network/audit/index.ts';

/** Takes the place of `World.createLearner` in a validator that cheats. The rest of that validator is the product. */
export type Cheat = (init: LearnerInit) => Learner;

export interface LazyOptions {
  /** Updates that it really trains before it stops; at least 1. */
  readonly honestUpdates?: number;
  /** Whether it opens the claims that it has made up. */
  readonly isAnswering: boolean;
  /** The digest of the weights after an update that was not computed. Default: random. */
  readonly end?: (last: Claim) => string;
  /** Makes the learner that it starts from. */
  readonly create?: Cheat;
}

/** Stops training, and goes on claiming updates that start where its last real one started. */
export const lazy =
  ({
    honestUpdates = 1,
    isAnswering,
    end = () => randomBytes(32).toString('hex'),
    create = createLearner,
  }: LazyOptions): Cheat =>
  (init) => {
    const learner = create(init);
    const { update, takeClaims, openClaim } = learner;
    const untaken: Claim[] = [];
    let last: { claim: Claim; state: Uint8Array | undefined; age: number; loss: number } | undefined;
    let [trained, skipped] = [0, 0];
    return Object.assign(learner, {
      async update() {
        if (last !== undefined) {
          const { frame, ...claim } = last.claim;
          untaken.push({ ...claim, counter: claim.counter + ++skipped, end: end(last.claim) });
          return { age: last.age, loss: last.loss };
        }
        const result = await update();
        if (++trained < honestUpdates) return result;
        untaken.push(...(await takeClaims()));
        const claim = untaken.at(-1);
        if (claim !== undefined) last = { ...result, claim, state: await openClaim(claim) };
        return result;
      },
      takeClaims: async () => (trained < honestUpdates ? takeClaims() : untaken.splice(0)),
      async openClaim(claim) {
        if (last === undefined || claim.counter < last.claim.counter) return openClaim(claim);
        return isAnswering ? last.state : undefined;
      },
    } satisfies Partial<Learner>);
  };

/** Does not train, and so delivers the evidence against itself. */
export const noTraining = lazy({ isAnswering: true });

/** Does not train, and refuses when it is asked. */
export const silence = lazy({ isAnswering: false });

/** Trains on the rows that another run would draw. */
export const otherRows: Cheat = (init) => {
  const learner = createLearner({ ...init, audit: init.audit && { ...init.audit, run: init.audit.run + 1 } });
  const { openClaim } = learner;
  return Object.assign(learner, { openClaim: (claim: Claim) => openClaim(claim) });
};

/** Trains honestly at first. Then it multiplies its last layer by `factor`, and merges nothing more, so that its updates change little. */
export const scaledWeights =
  (factor: number, honestUpdates = 1): Cheat =>
  (init) => {
    const learner = createLearner(init);
    const { update, merge } = learner;
    let trained = 0;
    return Object.assign(learner, {
      async update() {
        if (trained++ === honestUpdates) {
          const snapshot = await learner.snapshot();
          for (const { data } of snapshot.tensors.slice(-2)) data.set(data.map((value) => value * factor));
          await learner.load(snapshot);
        }
        return update();
      },
      merge: async (...message) =>
        trained <= honestUpdates
          ? merge(...message)
          : { age: 0, accepted: false, isNews: false, distance: Number.NaN, gain: Number.NaN },
    } satisfies Partial<Learner>);
  };
