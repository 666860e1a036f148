/** Where a member without a record begins. */
import { MAX_LOSS } from '../../../../api/index.ts';
import { defined } from '../../../../lib/base/index.ts';
import { streamOf, type Weights } from '../../../../lib/codec/index.ts';
import { withSnapshot } from '../../learner/with-snapshot.ts';
import type { Certified } from './certified.ts';
import { stateOfVersion } from './rules/opening.ts';
import { digestsOf, digestsOfMoments, firstState, type State } from './rules/state.ts';
import type { Site, SiteLearner } from './site.ts';
import type { WeightStore } from './weights/store.ts';

export interface StartOptions {
  readonly learner: SiteLearner;
  readonly site: Pick<Site, 'measure'>;
  readonly store: WeightStore;
  /** Undefined if it is of another model or of a run that was given up, or if it or the best version is lost. */
  readonly newest: Certified | undefined;
  /** Fetches the weights of that version, or of the best. @throws FetchStalledError */
  readonly readVersion: (which: 'newest' | 'best') => Promise<Weights>;
  /** The last state under an earlier spec. No version has its last rounds, or the moments of its server optimizer. */
  readonly earlier?: State | undefined;
  /** See RunRules. */
  readonly steps: number;
  /** With `code`: the age from which its rounds count. */
  readonly firstAge: number | undefined;
  /** Whether the first weights are those of a saved version, which training has to beat. */
  readonly isRestored: boolean;
  /** Whether the own losses must stay hidden. */
  readonly isMasked?: boolean;
}

/** The newest version if it is of this run, and otherwise the weights of the learner. All weights of the state are stored then. */
export async function startOf(options: StartOptions): Promise<State> {
  const { newest, store, readVersion } = options;
  const state = newest?.isSameRun ? stateOfVersion(newest) : await startOfRun(options);
  for (const digest of digestsOf(state).filter((one) => !store.has(one))) {
    const weights = await readVersion(digest === newest?.weights.digest ? 'newest' : 'best');
    if ((await store.put(streamOf(weights).pieces())) !== digest)
      throw new Error('A newer version was certified while the last one was read.');
  }
  return state;
}

async function startOfRun(options: StartOptions): Promise<State> {
  const { learner, site, store, newest, earlier, steps, firstAge, isRestored } = options;
  const first = await withSnapshot(learner, async (snapshot) => ({
    age: snapshot.age,
    digest: await store.put(streamOf(snapshot).pieces()),
  }));
  // A learner takes the number of a version as its age. That of a finished run is above its rounds, and would use up further ones.
  const isOfVersion = firstAge !== undefined && first.digest === newest?.weights.digest;
  const age = isOfVersion ? Math.min(first.age, Math.max(firstAge, newest.weights.age)) : first.age;
  const counted = (newest?.state.steps ?? steps) === steps ? newest?.state : undefined;
  const { spent, debts } = earlier ?? newest?.state ?? {};
  const state = {
    ...firstState({ ...first, age }, firstAge ?? counted?.firstAge),
    steps,
    ...defined({ spent, debts }),
  };
  const best = newest?.state.best;
  // The shares still weigh the figures.
  const members =
    counted?.members ??
    (newest?.state.members ?? []).map(({ name, share }) => ({
      name,
      rounds: 0,
      ...(share !== undefined && { share }),
    }));
  const goesOn = earlier?.result.digest === first.digest && earlier.firstAge === state.firstAge;
  const moments =
    goesOn && digestsOfMoments(earlier.moments).every((one) => store.has(one)) ? earlier.moments : undefined;
  const kept = goesOn && { members: earlier.members, ...(moments && { moments }) };
  if (best !== undefined) return { ...state, best, members, ...kept };
  if (!isRestored || first.age > 0) return { ...state, ...kept };
  return {
    ...state,
    best: { ...state.result, loss: options.isMasked ? MAX_LOSS : (await site.measure(state, false)).result },
  };
}
