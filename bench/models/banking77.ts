import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stepSizeOf, TrainingSpec } from '../../src/api/index.ts';
import { headSettings } from '../../src/ml/learning/head/head-settings.ts';
import { loadEncoder, openCheckpoint, openEncoder } from '../../src/ml/pretrained/index.ts';
import { grid } from '../figures.ts';
import { runFlower } from '../learning/processes/flower.ts';
import { csvOf, type Division, divide, PARTITIONS, parseQueries, type Query } from './banking77-data.ts';
import type { Context } from './context.ts';
import { loadOptions } from './executor.ts';
import { MOUNTED, modelOf, NAME, post, reported, reportedByAll, startFleet } from './stage.ts';

export const BANKING77_RUNS = ['iid', 'byLabel', 'sklearn', 'flower'] as const;
const VALIDATORS = 4;
const SHARED_PER_CLASS = 10;
const REQUEST_ROWS = 256;
const TINY_ROWS = 600;
const SETUP_SECONDS = 300;
const SPEC = {
  architecture: { pretrained: MOUNTED },
  data: {
    source: { claim: { claimName: 'data', path: 'shared.csv' } },
    text: ['text'],
    label: 'category',
    partition: 'own',
  },
} as const;

export interface Banking77Options {
  readonly data: string | undefined;
  readonly embeddings: string;
  /** Of training. */
  readonly seconds: number;
}

type Queries = Readonly<Record<'train' | 'test', readonly Query[]>>;

interface Result {
  /** On test.csv; one for each part if they train alone. */
  readonly accuracies: readonly number[];
  readonly detail?: string;
}

/** Compares a head that validators train on private rows with logistic regression and with Flower. */
export async function banking77(context: Context, options: Banking77Options): Promise<string> {
  const { data, seconds } = options;
  if (data === undefined) throw new Error('Give the folder with train.csv and test.csv as --banking77.');
  const read = (name: string): readonly Query[] =>
    parseQueries(readFileSync(join(data, name), 'utf8')).slice(0, context.options.isTiny ? TINY_ROWS : undefined);
  const queries = { train: read('train.csv'), test: read('test.csv') };
  const all = [...queries.train, ...queries.test];
  const classes = [...new Set(all.map(({ category }) => category))].sort();
  const labels = all.map(({ category }) => classes.indexOf(category));
  const test = [...labels.keys()].slice(queries.train.length);

  for (const partition of PARTITIONS) {
    const division = divide(labels.slice(0, queries.train.length), SHARED_PER_CLASS, partition, VALIDATORS);
    if (context.isWanted(partition))
      await context.measure(`banking77-fleet-${partition}`, () => trainFleet(context, queries, division, seconds));
    if (!context.isWanted('sklearn') && !context.isWanted('flower')) continue;

    // The peers get the embeddings as the head does: multiplied by a constant.
    const { spec, scale } = headSettings(TrainingSpec.parse(SPEC), division.shared.length);
    const embeddings = await embeddingsOf(context, queries, options.embeddings);
    const folder = context.folder();
    const given = { ...division, test, features: join(folder, 'features.f32'), labels: join(folder, 'labels.i32') };
    writeFileSync(
      given.features,
      embeddings.map((x) => x / scale),
    );
    writeFileSync(given.labels, Int32Array.from(labels));
    if (context.isWanted('sklearn')) {
      await context.measure(`banking77-alone-${partition}`, () => context.script('logistic.py', given));
      const whole = { ...given, parts: [[...division.shared, ...division.parts.flat()]] };
      if (partition === 'iid') await context.measure('banking77-all', () => context.script('logistic.py', whole));
    }
    if (!context.isWanted('flower')) continue;
    await context.measure<Result>(`banking77-flower-${partition}`, async () => {
      const { localSteps, batchSize, optimizer, waitMilliseconds } = spec.learning;
      const rounds = Math.ceil((1000 * seconds) / waitMilliseconds);
      const zeros = (...shape: number[]) => ({ shape, values: new Array(shape.reduce((a, b) => a * b)).fill(0) });
      const start = [zeros(embeddings.length / all.length, classes.length), zeros(classes.length)];
      const training = { ...given, ...stepSizeOf(optimizer), localSteps, batchSize, start, evaluatedRounds: [rounds] };
      const signal = AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + seconds));
      const found = await runFlower({ interpreter: context.python, given: training, folder, signal });
      return { accuracies: found.map(({ accuracy }) => accuracy), detail: `${rounds * localSteps} steps each` };
    });
  }
  return tableOf(context);
}

function tableOf(context: Context): string {
  const cell = (key: string): string => {
    const { accuracies = [], detail } = context.saved<Result>(`banking77-${key}`) ?? {};
    return `${accuracies.map((one) => one.toFixed(3)).join(', ')}${detail === undefined ? '' : ` (${detail})`}`;
  };
  const line = (title: string, key: string): string[] => [title, ...PARTITIONS.map((one) => cell(`${key}-${one}`))];
  return grid(
    ['accuracy on test.csv', 'random parts', 'parts by label'],
    [
      line(`${VALIDATORS} validators, served version`, 'fleet'),
      line('Flower, FedAvg', 'flower'),
      line('logistic regression, each part alone', 'alone'),
      ['logistic regression, all rows', cell('all'), cell('all')],
    ],
  );
}

async function trainFleet(context: Context, queries: Queries, division: Division, seconds: number): Promise<Result> {
  const [data, own] = [context.folder(), context.folder()];
  const write = (file: string, rows: readonly number[]): void =>
    writeFileSync(file, csvOf(rows.flatMap((row) => queries.train[row] ?? [])));
  const ownData = (validator: number): string => join(own, `${validator}.csv`);
  write(join(data, 'shared.csv'), division.shared);
  for (const [validator, rows] of division.parts.entries()) write(ownData(validator), rows);
  const signal = AbortSignal.timeout(1000 * Math.ceil(SETUP_SECONDS + seconds));
  const claims = { base: context.model('minilm'), data };
  const model = modelOf(SPEC);
  await using fleet = await startFleet(context, { validators: VALIDATORS, model, claims, ownData, signal });
  context.log(`the rows are embedded; training for ${seconds} s`);
  fleet.go();
  await sleep(1000 * seconds);
  await reportedByAll(fleet, signal, ({ certified }) => certified);
  fleet.go(0);
  await fleet.finished();
  const age = await reported(fleet, signal, ([first]) => (first?.serves === undefined ? undefined : first.age));
  context.log('predicting');
  let right = 0;
  const versions = new Set<string>();
  for (let from = 0; from < queries.test.length; from += REQUEST_ROWS) {
    const rows = queries.test.slice(from, from + REQUEST_ROWS);
    const url = `${fleet.validators[0]?.url}/v1/models/${NAME}:predict`;
    const answer = await post<Predictions>(url, { instances: rows.map(({ text }) => text) }, signal);
    const found = answer.predictions.map((row) => answer.classes[row.indexOf(Math.max(...row))]);
    right += rows.filter(({ category }, at) => category === found[at]).length;
    versions.add(answer.model_version);
  }
  return { accuracies: [right / queries.test.length], detail: `version ${[...versions].join(', ')} at age ${age}` };
}

interface Predictions {
  readonly predictions: readonly (readonly number[])[];
  readonly classes: readonly string[];
  readonly model_version: string;
}

/** The embeddings of all training rows, and then those of all test rows. They are kept in a folder. */
async function embeddingsOf(context: Context, queries: Queries, folder: string): Promise<Float32Array> {
  const model = await openEncoder(await openCheckpoint(context.model('minilm')));
  const files: Buffer[] = [];
  for (const [name, rows] of Object.entries(queries)) {
    const file = join(folder, `minilm-${name}.f32`);
    if (!existsSync(file)) {
      context.log(`embedding ${name}.csv for the peers`);
      const encoder = await loadEncoder(model, await loadOptions('onnxruntime', context.folder()));
      writeFileSync(file, encoder.run(await Promise.all(rows.map(({ text }) => model.prepare(text)))));
      encoder.dispose();
    }
    const bytes = readFileSync(file);
    if (bytes.length !== rows.length * model.dimensions * Float32Array.BYTES_PER_ELEMENT)
      throw new Error(`${file} does not have ${rows.length} embeddings of this model. Delete it.`);
    files.push(bytes);
  }
  return new Float32Array(new Uint8Array(Buffer.concat(files)).buffer);
}
