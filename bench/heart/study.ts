/** The hospitals form one network, and train one Model for each split. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';
import { API_VERSION, withValue } from '../../src/api/index.ts';
import type { Io } from '../../src/cli/io.ts';
import { suggestSpec } from '../../src/cli/network/own-table.ts';
import type { Hospital } from './hospital.ts';

export const HOSPITALS = ['cleveland', 'hungarian', 'switzerland', 'va'] as const;
export const PRESETS = ['tabular', 'logistic'] as const;
const NETWORK = 'study';
const FLEET = {
  ...{ apiVersion: API_VERSION, kind: 'ValidatorFleet', metadata: { name: 'flock' } },
  spec: { replicas: 1, template: { spec: { network: NETWORK } } },
};

export interface Scores {
  readonly accuracy: number;
  readonly auc: number;
}

export interface Outcome extends Scores {
  /** How many different versions the hospitals serve. */
  readonly cids: number;
  readonly rounds: number;
  /** In how many of them each hospital has counted. */
  readonly counted: readonly number[];
}

export interface StudyOptions {
  readonly seeds: readonly number[];
  readonly preset: (typeof PRESETS)[number];
  readonly firstPort: number;
}

const nameOf = (seed: number): string => `heart-${seed}`;

/** What `murmur network invite` writes for Cleveland's file. An invitation has only one Model. */
async function modelOf(seed: number, { preset }: StudyOptions, io: Io): Promise<object> {
  const suggested = await suggestSpec({ file: `${seed}/cleveland.csv`, label: 'disease', missing: 'fill' }, io);
  const columns = suggested.data.schema?.columns?.map(({ bins, ...column }) => column);
  const linear = { ...withValue(suggested, 'data.schema.columns', columns), architecture: { preset } };
  const spec = { ...(preset === 'tabular' ? suggested : linear), network: NETWORK };
  const metadata = { name: nameOf(seed) };
  return { apiVersion: API_VERSION, kind: 'Model', metadata, spec };
}

export async function agree(hospitals: readonly Hospital[], options: StudyOptions, io: Io): Promise<void> {
  const each = (words: (name: string, at: number) => readonly string[]) =>
    Promise.all(hospitals.map((hospital, at) => hospital.murmur(...words(hospital.name, at))));
  const models = await Promise.all(options.seeds.map((seed) => modelOf(seed, options, io)));
  writeFileSync(join(io.folder, 'models.yaml'), models.map((model) => stringify(model)).join('---\n'));
  writeFileSync(join(io.folder, 'fleet.yaml'), stringify(FLEET));
  io.note('starting four clusters');
  await each(() => ['up', '--cluster', 'embedded', '--manifest', 'fleet.yaml']);
  io.note('signing an agreement');
  await each((name, at) => [
    ...['network', 'init', NETWORK, '--owner', name],
    ...['--expose', 'NodePort', '--address', `flock-0=127.0.0.1:${options.firstPort + at}`],
  ]);
  const cards = hospitals.map(({ name }) => `${name}.json`);
  await hospitals[0]?.murmur('network', 'propose', ...cards, '--model', 'models.yaml', '--out', 'agreement.json');
  await each((name) => ['network', 'sign', 'agreement.json', '--yes', '--out', `signed-${name}.json`]);
  await each(() => ['network', 'join', ...cards.map((card) => `signed-${card}`)]);
}

/** The scores are those of the version that the first hospital serves, on the test rows of all. */
export async function train(hospitals: readonly Hospital[], seed: number): Promise<Outcome> {
  const name = nameOf(seed);
  await Promise.all(hospitals.map((one) => one.murmur('own-data', name, `${seed}/${one.name}.csv`, '--yes')));
  const models = await Promise.all(hospitals.map((one) => one.trained(name)));
  const printed = await hospitals[0]?.murmur('evaluate', name, `${seed}/test.csv`, '-o', 'json');
  const { metrics }: { metrics: Record<keyof Scores, { value: number }> } = JSON.parse(printed ?? '');
  const { round = 0, members = [] } = models[0]?.status?.commonRounds ?? {};
  return {
    accuracy: metrics.accuracy.value,
    auc: metrics.auc.value,
    cids: new Set(models.map(({ status }) => status?.servedVersion?.cid)).size,
    rounds: round,
    counted: hospitals.map((one) => members.find((member) => member.name === one.name)?.rounds ?? 0),
  };
}
