/** Owners of unequal size in this process, with the product's merges, reputation and choice of versions. Messages and votes take no time. */
import type { Metrics, TrainingSpec } from '../../src/api/index.ts';
import { seeded, shuffle } from '../../src/lib/base/index.ts';
import type { Snapshot } from '../../src/ml/learning/index.ts';
import type { Backend } from '../../src/ml/learning/runtime/tensorflow/backend.ts';
import { createEngine, type Engine } from '../../src/ml/learning/thread/engine.ts';
import { ReputationBook, trustInModels } from '../../src/network/trust/index.ts';
import { RowWeights } from '../../src/validator/learn/loops/row-weights.ts';
import { BestOffers } from '../../src/validator/versions/best-offers.ts';
import { election } from './owners.ts';

/** The share of the rows that no owner has. */
const FRESH_SHARE = 0.25;

export interface UnequalOptions {
  readonly backend: Backend;
  readonly spec: TrainingSpec;
  /** Of a CSV file, the header first. */
  readonly lines: readonly string[];
  /** Of each owner in the rows; they add up to 1. */
  readonly shares: readonly number[];
  readonly updates: number;
  readonly seed: number;
}

/** What each owner serves, measured on rows that none has. */
export async function runUnequal(options: UnequalOptions, train: typeof alone | typeof together): Promise<Metrics[]> {
  const { backend, spec, lines, shares, seed } = options;
  using opened = new DisposableStack();
  const open = async (part: readonly unknown[], testRows: number): Promise<Engine> => {
    const data = { ...spec.data, split: { ...spec.data.split, testRows } };
    const engine = await createEngine(async () => backend, {
      model: { uid: `unequal-${seed}`, name: 'unequal', spec: { ...spec, data }, probeSeed: seed },
      partition: { index: 0, of: 1 },
      data: Buffer.from([lines[0], ...part].join('\n')),
      split: 'none',
    });
    return opened.adopt(engine, () => engine.dispose());
  };
  const rows = Array.from(shuffle(Int32Array.from(lines.keys()).subarray(1), seeded(seed)), (at) => lines[at]);
  const freshRows = rows.splice(0, FRESH_SHARE * rows.length);
  // An engine needs some rows besides its test rows.
  const fresh = await open(freshRows, Math.floor(0.8 * freshRows.length));
  const engines: Engine[] = [];
  for (const size of shares.map((share) => share * rows.length)) engines.push(await open(rows.splice(0, size), 1));
  return (await train(engines, options)).map((weights) => (weights && fresh.evaluate(weights).metrics) ?? {});
}

export const alone = (engines: readonly Engine[], { updates }: UnequalOptions): (Snapshot | undefined)[] =>
  engines.map((engine) => {
    while (engine.age < updates) engine.update();
    return engine.best(Number.POSITIVE_INFINITY);
  });

export async function together(engines: readonly Engine[], { spec, updates, seed }: UnequalOptions) {
  const random = seeded(seed);
  const owners = engines.map((engine, index) => ({
    engine,
    name: String(index),
    reputation: new ReputationBook({ now: () => 0 }),
    rows: new RowWeights({ members: () => [], isForeign: () => true }),
    elect: election([engine]),
    served: undefined as Snapshot | undefined,
    best: async (limit: number) => engine.best(limit),
    snapshot: async () => engine.snapshot(),
  }));
  const at = (place: number) => owners[Math.floor(place) % owners.length] as (typeof owners)[number];
  const offers = new BestOffers();
  for (let round = 0; at(0).engine.age < updates; round++) {
    for (const { engine, rows } of owners) rows.trained(engine.update().rows);
    for (const [index, message] of owners.map(({ engine }) => engine.message()).entries()) {
      const [from, to] = [at(index), at(index + 1 + (round % (owners.length - 1)))];
      to.rows.heard(from.name, from.rows.claimTo(to.name));
      const trust = trustInModels(to.reputation, from.name, [from.name]) * to.rows.weightOf(from.name);
      const outcome = message && to.engine.merge(message, { relation: 'peer', trust, foreign: { provenAge: 0 } });
      if (outcome !== undefined) to.reputation.mergeEffect(from.name, outcome.gain);
    }
    if (at(0).engine.age % spec.versions.everyAge !== 0) continue;
    const proposer = at(random() * owners.length);
    const version = await offers.next(proposer, proposer.served && proposer.engine.validate(proposer.served));
    for (const owner of owners) owner.served = owner.elect(version);
  }
  return owners.map(({ served }) => served);
}
