/** Fills a cluster with one Model of each kind. It uses the commands and the fields of the last release. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LOCAL_RUNTIME } from '../../../src/cli/train/code/runtime.ts';
import { seeded } from '../../../src/lib/base/index.ts';
import { Model } from '../../../src/operator/kinds.ts';
import { condition, type Home } from '../cluster.ts';
import { loansCsv, lossSteps, object } from '../losses.ts';

export const VALIDATORS = ['tern-0', 'tern-1'];
export const WARD = 'samples/own-data/ward-c.csv';
/** The unfinished run of code has trained so many of its rounds. Versions come every five, so the last two are not certified. */
export const [ROUNDS_BEFORE, ROUNDS] = [7, 14];

const SHARED = { source: { configMap: { name: 'loans' } }, label: 'outcome', split: { testRows: 100 } };
const COLUMNS = [
  { name: 'age', offset: '50', factor: '0.06' },
  { name: 'pulse', offset: '80', factor: '0.07' },
  { name: 'smoker', categories: ['never', 'former', 'daily'] },
];
const OWN = { partition: 'own', label: 'outcome', schema: { columns: COLUMNS, classes: ['home', 'admitted'] } };
const PUBLIC = { source: { configMap: { name: 'ward' } }, label: 'outcome', split: { testRows: 30 } };

/** Models as users write them in YAML. None of them ends, so they are suspended once they have a version. */
const WRITTEN = {
  // Its split follows from a default.
  table: { data: { ...SHARED, split: undefined } },
  adam: { data: SHARED, learning: { optimizer: { name: 'adam' } } },
  listed: {
    architecture: { preset: 'tabular' },
    data: SHARED,
    learning: { explicit: ['batchSize', 'localSteps'], optimizer: { explicit: ['learningRate'] } },
    versions: { explicit: ['everyAge'] },
  },
  'in-rounds': { data: SHARED, learning: { inRounds: true } },
  gossip: { data: OWN },
  common: { data: OWN, learning: { commonRounds: {} } },
  private: {
    data: { ...PUBLIC, partition: 'own' },
    learning: { privacy: { epsilon: '8', steps: 20_000, samplingRate: '0.2' } },
  },
} as const;
export const SUSPENDED = Object.keys(WRITTEN) as readonly (keyof typeof WRITTEN)[];
export const WITH_OWN_DATA: readonly string[] = ['gossip', 'common', 'private'];

/** The weight counts the rounds, and so shows one that is lost or applied twice. A round waits until a file allows it. */
const COUNTING = `
import pathlib, time
import numpy as np
import murmuration

def train(weights, round):
    while round > int(pathlib.Path(murmuration.settings().config["allowed"]).read_text() or 0):
        time.sleep(0.2)
    return {"count": weights["count"] + 1}

murmuration.serve({"count": np.zeros(1)}, train, lambda weights: 1 / (1 + float(weights["count"][0])), rounds=${ROUNDS})
`;

/** Its best version is the first of three. */
const OVERFITTING = `
import numpy as np
import murmuration

murmuration.serve({"count": np.zeros(1)}, lambda weights, round: {"count": weights["count"] + 1}, lambda weights: 1 + abs(5 - float(weights["count"][0])), rounds=15)
`;

/** It leaves a state, an output file and a log. */
const REPORTING = `
import numpy as np
import murmuration

state = {"calls": 0}

def train(weights, round):
    state["calls"] += 1
    return murmuration.Trained({"count": weights["count"] + 1}, rows=10)

best = murmuration.serve({"count": np.zeros(1)}, train, lambda weights: 1 / (1 + float(weights["count"][0])), rounds=3, state=state)
(murmuration.outputs() / "report.txt").write_text(f"counted {best['count'][0]:.0f}")
print("the report is written")
`;

/** Whether an order is late follows from its weight, and from its depot, of which there are too many for categories. */
export function ordersCsv(count: number): string {
  const random = seeded(1);
  const rows = Array.from({ length: count }, (_, row) => {
    const [weight, depot] = [Math.round(1000 * random()), row % 260];
    return `${weight},D${depot},${weight + 300 * (depot % 2) + 200 * random() > 750 ? 'late' : 'punctual'}`;
  });
  return ['weight,depot,outcome', ...rows].join('\n');
}

/** The file that says up to which round the Model `counting` may train. */
export const allowedRounds = ({ folder }: Home): string => join(folder, 'allowed');

export const patchModel = (home: Home, name: string, spec: object) =>
  home.client.patch(Model, { namespace: 'default', name }, { spec });

async function scriptOf({ folder }: Home, name: string, text: string): Promise<string> {
  await mkdir(join(folder, name));
  await writeFile(join(folder, name, 'train.py'), text);
  return join(folder, name, 'train.py');
}

export async function createFleet(home: Home): Promise<void> {
  const manifest = join(home.folder, 'fleet.yaml');
  const template = { spec: { runtimes: [LOCAL_RUNTIME] } };
  await writeFile(manifest, object('ValidatorFleet', 'tern', { replicas: VALIDATORS.length, template }));
  await home.done('up', '--cluster', 'embedded', '--manifest', manifest);
}

export async function storeWrittenModels(home: Home): Promise<void> {
  const { modelWhere, hasReason } = lossSteps(() => home);
  for (const [name, rows] of Object.entries({ loans: loansCsv(), ward: await readFile(WARD, 'utf8') }))
    await home.apply(
      JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { 'data.csv': rows } }),
    );
  const store = async (name: string, spec: object): Promise<void> => {
    await home.apply(object('Model', name, { ...spec, shards: { replicas: 2 } }));
    if (WITH_OWN_DATA.includes(name))
      for (const [at, validator] of VALIDATORS.entries())
        await home.done('own-data', name, `samples/own-data/ward-${'ab'[at]}.csv`, '--validator', validator);
    await modelWhere(
      name,
      'to serve',
      (model) => model.status?.servedVersion && condition(model, 'Ready').status === 'True',
    );
    await patchModel(home, name, { suspend: true });
    await hasReason(name, 'Learning', 'Suspended');
  };
  await Promise.all(Object.entries(WRITTEN).map(([name, spec]) => store(name, spec)));
}

/** `murmur train` on two exports, and back to the version of the first. @returns the CID of the second */
export async function storeRolledBackModel(home: Home): Promise<string> {
  const { atRest, modelWhere } = lossSteps(() => home);
  const file = join(home.folder, 'orders.csv');
  const served: string[] = [];
  for (const rows of [3900, 5200]) {
    await writeFile(file, ordersCsv(rows));
    await home.done('train', file, '--label', 'outcome', '--network', 'default', '--no-gate', '--yes');
    served.push((await atRest('orders')).status!.servedVersion!.cid);
  }
  await home.done('rollback', 'orders');
  await modelWhere('orders', 'to serve its first version', ({ status }) => status?.servedVersion?.cid === served[0]);
  return served[1]!;
}

/** `reporting` has ended in common rounds, and `overfitting` without. `counting` has no common rounds, and waits in the middle of its run. */
export async function storeCode(home: Home, python: string): Promise<void> {
  const flags = ['--python', python, '--network', 'default'];
  await home.done('train', await scriptOf(home, 'reporting', REPORTING), ...flags);
  await home.done('train', await scriptOf(home, 'overfitting', OVERFITTING), ...flags, '--no-common-rounds');
  await writeFile(allowedRounds(home), String(ROUNDS_BEFORE));
  const counting = [await scriptOf(home, 'counting', COUNTING), ...flags, '--no-common-rounds'];
  // The command gives up waiting for the next round, and the Model stays.
  const { err } = await home.murmur(
    'train',
    ...counting,
    '--config',
    `allowed=${allowedRounds(home)}`,
    '--timeout',
    '30s',
  );
  if ((await home.find(Model, 'counting')) === undefined) throw new Error(err);
  await lossSteps(() => home).modelWhere(
    'counting',
    `to finish round ${ROUNDS_BEFORE}`,
    ({ status }) => status?.code?.round === ROUNDS_BEFORE && status.servedVersion,
  );
}
