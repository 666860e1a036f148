import { TrainingSpec } from '../../src/api/index.ts';
import { type Random, seeded } from '../../src/lib/base/index.ts';
import type { Snapshot } from '../../src/ml/learning/index.ts';
import type { Backend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { BestOffers } from '../../src/validator/versions/best-offers.ts';
import { type Candidate, chooseBest } from '../../src/validator/versions/choose-best.ts';

const OWNERS = 3;
const NAMES = Array.from({ length: 20 }, (_, i) => `x${i}`);
const FRESH_ROWS = 2000;

/** Made-up rows of 20 normal features, of which two say something about the label. */
export interface Coins {
  /** Of each owner. */
  readonly rows: number;
  /** The factor of the logit. 1 is noisy. */
  readonly signal: number;
  /** Distance between the owners' means of the first feature. */
  readonly shift: number;
}

const normal = (random: Random): number => Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());

function tableOf({ rows, signal, shift }: Coins, random: Random, owner?: number): Buffer {
  const lines = Array.from({ length: rows }, (_, row) => {
    const x = NAMES.map((_name, i) => normal(random) + (i === 0 ? ((owner ?? row % OWNERS) - 1) * shift : 0));
    const [a = 0, b = 0] = x;
    return [...x.map((value) => value.toFixed(3)), random() < 1 / (1 + Math.exp(signal * (a - b))) ? 'heads' : 'tails'];
  });
  return Buffer.from([[...NAMES, 'label'], ...lines].join('\n'));
}

/** The best version among validators with different validation rows. */
export function election(engines: readonly Engine[]): (weights: Snapshot) => Snapshot {
  const versions: Snapshot[] = [];
  let best: Candidate | undefined;
  return (weights) => {
    const age = versions.push(weights) - 1;
    const certified = [{ cid: String(age), age }, ...(best ? [best] : [])];
    const ballots = engines.map((engine) => ({
      best,
      losses: certified.map(({ cid, age: at }) => ({ cid, loss: engine.validate(versions[at]) ?? Number.NaN })),
    }));
    best = chooseBest({ ballots, validators: engines.length, certified, isUsable: () => true });
    return versions[best?.age ?? age] ?? weights;
  };
}

/** Losses on fresh rows. */
export interface OwnersRun {
  readonly served: number;
  /** What would be served if versions had only the weights at their heights. */
  readonly atHeights: number;
  /** The median of the owners' best weights, when each trains alone. */
  readonly alone: number;
}

/**
 * Three validators with `data.probe: own` and default settings, in this process. Messages and votes take no time.
 * @param interval replaces `versions.everyAge`
 */
export async function runOwners(
  backend: Backend,
  coins: Coins,
  seed: number,
  versions: number,
  interval?: number,
): Promise<OwnersRun> {
  const random = seeded(seed);
  using opened = new DisposableStack();
  const schema = { classes: ['heads', 'tails'], columns: NAMES.map((name) => ({ name })) };
  const specOf = (split = {}) =>
    TrainingSpec.parse({ data: { partition: 'own', label: 'label', schema, split }, serving: { version: 'best' } });
  const open = async (data: Buffer, index: number, spec = specOf()): Promise<Engine> => {
    const model = { uid: `coins-${seed}`, name: 'coins', spec, probeSeed: seed };
    const engine = await createEngine(async () => backend, {
      model,
      partition: { index, of: OWNERS },
      data,
      split: 'none',
    });
    return opened.adopt(engine, () => engine.dispose());
  };
  const [engines, loners]: [Engine[], Engine[]] = [[], []];
  for (let index = 0; index < OWNERS; index++) {
    const table = tableOf(coins, random, index);
    engines.push(await open(table, index));
    loners.push(await open(table, index));
  }
  const fresh = await open(tableOf({ ...coins, rows: FRESH_ROWS + 500 }, random), 0, specOf({ testRows: FRESH_ROWS }));
  const proposers = engines.map((engine) => ({
    engine,
    best: async (limit: number) => engine.best(limit),
    snapshot: async () => engine.snapshot(),
  }));
  const at = (place: number) => proposers[Math.floor(place) % OWNERS] as (typeof proposers)[number];
  const [offers, elect, electAtHeights] = [new BestOffers(), election(engines), election(engines)];
  let [served, atHeights]: (Snapshot | undefined)[] = [];
  const everyAge = interval ?? specOf().versions.everyAge;
  for (let height = everyAge; height <= versions * everyAge; height += everyAge) {
    while (at(0).engine.age < height) {
      engines.forEach((engine, index) => {
        engine.update();
        const message = engine.message();
        if (message !== undefined) at(index + 1 + random() * (OWNERS - 1)).engine.merge(message);
      });
    }
    for (const loner of loners) while (loner.age < height) loner.update();
    const proposer = at(random() * OWNERS);
    served = elect(await offers.next(proposer, served && proposer.engine.validate(served)));
    atHeights = electAtHeights(proposer.engine.snapshot());
  }
  const lossOf = (weights: Snapshot | undefined): number => (weights ? fresh.evaluate(weights).loss : Number.NaN);
  const [, alone = Number.NaN] = loners.map((one) => lossOf(one.best(Number.POSITIVE_INFINITY))).sort((a, b) => a - b);
  return { served: lossOf(served), atHeights: lossOf(atHeights), alone };
}
