import { judgedRows } from '../../src/ml/data/split.ts';
import { Guard } from '../../src/ml/learning/exchange/guard.ts';
import { grid, row } from '../figures.ts';
import { ATTACKS, type AttackName } from './attackers.ts';
import type { Row } from './figures.ts';
import { Pegasos, pegasosError, pegasosLayout, type StepOptions, softmaxError } from './linear.ts';
import { Fleet, type FleetOptions, type NetworkConditions, type Peer, RELIABLE, UNRELIABLE } from './simulator.ts';
import { bundled, fromFile, type Partition, type Prepared, softmaxes } from './tables.ts';

export interface Settings {
  /** Largest number of validators. */
  readonly nodes: number;
  readonly seed: number;
  /** A table to use instead of the bundled one, and its label column. */
  readonly data?: string;
  readonly label?: string;
  readonly log: (line: string) => void;
}

const dataOf = ({ data, label }: Settings, name: 'digits' | 'spambase'): Promise<Prepared> =>
  data === undefined ? bundled(name) : fromFile(data, label);

const meanOver = (peers: readonly Peer[], error: (weights: Float32Array) => number): number =>
  peers.reduce((sum, { participant }) => sum + error(participant.average), 0) / peers.length;

const digits = (value: number): string => value.toFixed(3);

const ERROR = 'error';
const CYCLES = [1, 5, 10, 50, 100, 200] as const;
/** Target curves. */
const MERGE_UPDATE = [0.462, 0.266, 0.163, 0.084, 0.079, 0.077] as const;
const EXTREME_FAILURES = [0.607, 0.539, 0.412, 0.206, 0.119, 0.096] as const;

/** Mean error of Pegasos with one row per validator, after each of CYCLES. */
async function curve(settings: Settings, conditions: NetworkConditions): Promise<readonly number[]> {
  const all = await dataOf(settings, 'spambase');
  const data = { ...all, validation: judgedRows(all.validation, 'iid') };
  const rows = [...data.train].slice(0, settings.nodes);
  const fleet = new Fleet({
    learning: { localSteps: 1, clip: 'none' },
    trainees: rows.map((row) => new Pegasos(data, Int32Array.of(row), 1e-4)),
    start: new Float32Array(pegasosLayout(data.table.columns).size),
    seed: settings.seed,
    conditions,
  });
  const errors: number[] = [];
  let passed = 0;
  for (const cycles of CYCLES) {
    await fleet.run(cycles - passed);
    passed = cycles;
    errors.push(meanOver(fleet.peers, (weights) => pegasosError(weights, data.table, data.test)));
    settings.log(`  after ${cycles} cycles: ${digits(errors.at(-1) ?? Number.NaN)}`);
  }
  fleet.stop();
  return errors;
}

/** One row per validator. */
export async function cycles(settings: Settings): Promise<readonly Row[]> {
  const reliable = await curve(settings, RELIABLE);
  const extreme = await curve(settings, UNRELIABLE);
  const cells = [
    ['merge+update', reliable, MERGE_UPDATE],
    ['the same, extreme failures', extreme, EXTREME_FAILURES],
  ] as const;
  settings.log(
    grid(
      ['mean error after cycles', ...CYCLES.map(String)],
      cells.flatMap(([name, ours, design]) => [
        [name, ...ours.map(digits)],
        ['  target', ...design.map(digits)],
      ]),
    ),
  );
  const at = (of: readonly number[], cycle: (typeof CYCLES)[number]): number => of[CYCLES.indexOf(cycle)] ?? Number.NaN;
  return [
    ...([10, 50, 100, 200] as const).map((cycle) =>
      row(`mu_err_${cycle}`, at(reliable, cycle), ERROR, 'Pegasos, one record a validator', {
        name: 'design',
        value: at(MERGE_UPDATE, cycle),
      }),
    ),
    row('mu_af_err_200', at(extreme, 200), ERROR, '50 % lost, 1-10 cycles late, 90 % online', {
      name: 'design',
      value: 0.096,
    }),
    row('mu_af_cost_200', at(extreme, 200) - at(reliable, 200), ERROR, 'extreme failures less fault-free'),
  ];
}

/** The checks before a merge. */
type Defence = Pick<FleetOptions, 'guard' | 'reputation'>;

/** No checks: all received models are merged. */
const NO_DEFENCE: Defence = {
  reputation: false,
  guard: () => ({ judge: () => ({ distance: 0, gain: Number.NaN, strength: 1 }) }),
};

const TRANSFERS = [5, 10, 20, 50, 100, 200] as const;
/** Learning rates to try for each method. The best one after 100 transfers counts. */
const RATES: readonly Pick<StepOptions, 'learningRate' | 'decaySteps'>[] = [
  { learningRate: 0.1 },
  { learningRate: 0.3 },
  { learningRate: 1 },
  { learningRate: 0.3, decaySteps: 50 },
  { learningRate: 1, decaySteps: 50 },
  { learningRate: 3, decaySteps: 50 },
];
const STEPS = { localSteps: 4, batchSize: 10 } as const;
const FLEET = 100;

/** Mean error of logistic regression by the number of models sent or received per validator. */
async function transfers(
  settings: Settings,
  partition: Partition,
  learning: object,
  rate: Pick<StepOptions, 'learningRate' | 'decaySteps'>,
  defence: Defence = {},
): Promise<readonly number[]> {
  const data = await dataOf(settings, 'spambase');
  const trainees = softmaxes(data, Math.min(FLEET, settings.nodes), partition, { ...STEPS, ...rate });
  const start = new Float32Array(trainees[0]?.layout.size ?? 0);
  const fleet = new Fleet({ learning, partition, trainees, start, seed: settings.seed, ...defence });
  const errors: number[] = [];
  for (const count of TRANSFERS) {
    while (fleet.messages < count * trainees.length) await fleet.run(0.5);
    errors.push(meanOver(fleet.peers, (weights) => softmaxError(weights, data.table, data.test)));
  }
  fleet.stop();
  return errors;
}

const AT_100 = TRANSFERS.indexOf(100);

async function best(
  settings: Settings,
  partition: Partition,
  learning: object,
  defence: Defence = {},
): Promise<readonly number[]> {
  const curves: (readonly number[])[] = [];
  for (const rate of RATES) {
    curves.push(await transfers(settings, partition, learning, rate, defence));
    settings.log(
      `  ${partition} ${JSON.stringify(learning)} at ${JSON.stringify(rate)}: ${curves.at(-1)?.map(digits).join(' ')}`,
    );
  }
  return curves.toSorted((a, b) => (a[AT_100] ?? 1) - (b[AT_100] ?? 1))[0] ?? [];
}

/** Compares gossip with federated averaging (McMahan et al. 2017) without protection against attackers. */
export async function fedavg(settings: Settings): Promise<readonly Row[]> {
  const names = { iid: 'fedavg_gap_iid_100', byLabel: 'fedavg_gap_single_100' } as const;
  const cells: string[][] = [];
  const rows: Row[] = [];
  for (const partition of ['iid', 'byLabel'] as const) {
    const central = await best(settings, partition, { strategy: 'federated' }, NO_DEFENCE);
    const gossip = await best(settings, partition, { strategy: 'gossip' });
    cells.push(['FedAvg', partition, ...central.map(digits)], ['age merge, int8', partition, ...gossip.map(digits)]);
    const gap = (gossip[AT_100] ?? Number.NaN) - (central[AT_100] ?? Number.NaN);
    rows.push(row(names[partition], gap, ERROR, `${digits(gossip[AT_100] ?? 0)} less ${digits(central[AT_100] ?? 0)}`));
  }
  settings.log(grid(['mean error after transfers', 'partition', ...TRANSFERS.map(String)], cells));
  return rows;
}

/** Compares the error with 8 and 32 bits per weight. */
export async function int8(settings: Settings): Promise<readonly Row[]> {
  const at = async (bits: 8 | 32): Promise<number> =>
    (await transfers(settings, 'iid', { compression: { bits } }, { learningRate: 0.3 }))[AT_100] ?? Number.NaN;
  const [eight, floats] = [await at(8), await at(32)];
  return [row('int8_cost', eight - floats, ERROR, `8 bits ${digits(eight)}, 32 bits ${digits(floats)}, 100 transfers`)];
}

const ROUNDS = 60;
/** Few local steps, since each of the 100 validators has only fourteen rows of the digits. */
const DIGITS_STEPS = { localSteps: 2, batchSize: 32, learningRate: 0.3 } as const;

/** The protections to compare. */
const DEFENCES: Readonly<Record<string, Defence & { readonly learning: object }>> = {
  'mean, no guard': {
    learning: { merge: 'mean' },
    ...NO_DEFENCE,
  },
  'norm clipping alone': {
    learning: {},
    reputation: false,
    guard: () => new Guard({ baselineLoss: 1, referenceLoss: () => 0 }, { clips: true, isIid: false }),
  },
  'validation loss, norm clipping, reputation': { learning: {} },
};

/** Mean error of the honest validators during one attack. */
async function attacked(
  settings: Settings,
  partition: Partition,
  share: number,
  attack: AttackName | undefined,
  { learning, ...defence }: (typeof DEFENCES)[string],
): Promise<number> {
  const data = await dataOf(settings, 'digits');
  const all = Math.min(FLEET, settings.nodes);
  const attackers = attack === undefined ? 0 : Math.round(all * share);
  const rolled = attack === 'label roll' ? attackers : 0;
  const trainees = softmaxes(data, all, partition, DIGITS_STEPS, rolled);
  const fleet = new Fleet({
    learning: { fanout: 3, ...learning },
    partition,
    trainees,
    start: new Float32Array(trainees[0]?.layout.size ?? 0),
    seed: settings.seed,
    attackers,
    ...(attack === undefined ? {} : { attack: ATTACKS[attack] }),
    ...defence,
  });
  await fleet.run(ROUNDS);
  fleet.stop();
  return meanOver(fleet.honest, (weights) => softmaxError(weights, data.table, data.test));
}

const ALL_ATTACKS = Object.keys(ATTACKS) as AttackName[];

async function worst(
  settings: Settings,
  partition: Partition,
  share: number,
  defence: (typeof DEFENCES)[string],
): Promise<{ readonly error: number; readonly by: string }> {
  let found = { error: 0, by: '' };
  for (const attack of ALL_ATTACKS) {
    const error = await attacked(settings, partition, share, attack, defence);
    settings.log(`  ${partition}, ${share * 100} % ${attack}: ${digits(error)}`);
    if (error > found.error) found = { error, by: attack };
  }
  return found;
}

const FULL = 'validation loss, norm clipping, reputation';

/** All attacks, with a third of attackers. */
export async function byz33(settings: Settings): Promise<readonly Row[]> {
  const defence = DEFENCES[FULL] ?? { learning: {} };
  const clean = await attacked(settings, 'iid', 0, undefined, defence);
  settings.log(`  iid, no attacker: ${digits(clean)}`);
  const { error, by } = await worst(settings, 'iid', 0.33, defence);
  return [row('byz33_cost_iid', error - clean, ERROR, `${digits(error)} by ${by}, ${digits(clean)} without attackers`)];
}

/** All attacks, shares of attackers and protections. This takes a long time. */
export async function byzantine(settings: Settings): Promise<readonly Row[]> {
  const columns = [
    ['iid', [0, 0.2, 0.33, 0.45]],
    ['byLabel', [0, 0.2, 0.33]],
  ] as const;
  const head = columns.flatMap(([partition, shares]) => shares.map((share) => `${partition} ${share * 100} %`));
  const cells: string[][] = [];
  for (const [name, defence] of Object.entries(DEFENCES)) {
    const line = [name];
    for (const [partition, shares] of columns) {
      for (const share of shares) {
        const error =
          share === 0
            ? await attacked(settings, partition, 0, undefined, defence)
            : (await worst(settings, partition, share, defence)).error;
        line.push(digits(error));
      }
    }
    cells.push(line);
    settings.log(line.join('  '));
  }
  settings.log(grid(['mean error of the honest, worst attack', ...head], cells));
  return [];
}

/** Compression settings by strategy. */
const COMPRESSIONS = [
  ['gossip', { bits: 32 }],
  ['gossip', {}],
  ['gossip', { partitions: 4 }],
  ['outer', { bits: 32 }],
  ['outer', {}],
  ['outer', { topK: '0.1' }],
  ['outer', { topK: '0.03' }],
  ['outer', { rank: 4 }],
  ['outer', { rank: 1 }],
  ['federated', { bits: 32 }],
  ['federated', {}],
  ['federated', { topK: '0.1' }],
  ['federated', { rank: 4 }],
] as const;
const WAITS = 120;

/** Accuracy and size of messages by compression setting. */
export async function compression(settings: Settings): Promise<readonly Row[]> {
  const data = await dataOf(settings, 'digits');
  const of = Math.min(10, settings.nodes);
  const cells: string[][] = [];
  for (const [strategy, setting] of COMPRESSIONS) {
    const trainees = softmaxes(data, of, 'iid', { localSteps: 10, batchSize: 32, learningRate: 0.3 });
    const start = new Float32Array(trainees[0]?.layout.size ?? 0);
    const fleet = new Fleet({ learning: { strategy, compression: setting }, trainees, start, seed: settings.seed });
    await fleet.run(WAITS);
    fleet.stop();
    const error = meanOver(fleet.peers, (weights) => softmaxError(weights, data.table, data.test));
    const each = fleet.bytes / fleet.messages;
    cells.push([
      strategy,
      JSON.stringify(setting),
      digits(1 - error),
      each.toFixed(0),
      (fleet.bytes / 1000).toFixed(0),
    ]);
  }
  settings.log(grid(['strategy', 'compression', 'accuracy', 'bytes a message', 'kB in all'], cells));
  return [];
}
