/** A Model whose validators report on its versions, for the tests of the history and the gate. */
import { findCondition, Model, type ModelStatus, WrittenSpec } from '../../../../src/api/index.ts';
import type { ModelReport, StoredVersionReport } from '../../../../src/network/overlay/index.ts';
import { type Learner, type ModelWorld, modelStatus } from '../../../../src/operator/model/status.ts';
import { NOW, receivedReport } from '../cluster.ts';

const UID = 'uid-model';
const DATA = { source: { builtin: 'digits' } };

export const version = (age: number, more: Partial<StoredVersionReport> = {}) => ({
  cid: `bafy${String(age).padStart(55, 'a')}`,
  age,
  updates: age,
  ...more,
});

export const LEAD = { metric: 'balancedAccuracy', value: 0.86, baseline: 0.5 } as const;
/** Trained on good data. */
export const GOOD = version(700, {
  at: NOW - 600_000,
  voters: 4,
  data: { digest: '0123456789ab', name: 'march.csv' },
  metrics: { accuracy: 0.87, loss: 0.33 },
  lead: LEAD,
});
/** Trained on shuffled labels afterwards. */
export const BAD = version(1500, { metrics: { accuracy: 0.44, loss: 0.7 } });

/** What a validator reports that keeps these versions, of which the first is the newest and the best. */
export function keeping(versions: readonly StoredVersionReport[], serves = versions[0]?.cid): Partial<ModelReport> {
  const { cid, age, metrics } = versions[0]!;
  return {
    age,
    certified: { cid, age, chunks: 6, bytes: 60, at: NOW, voters: 4 },
    best: { cid, age, updates: age, ...(metrics && { metrics }) },
    versions,
    ...(serves && { serves }),
  };
}

/** A validator, or a silent one. @param ahead ms by which its clock is wrong */
export function validator(node: string, said: Partial<ModelReport> | undefined, ahead = 0): Learner {
  const base = receivedReport(node, NOW);
  const one = { uid: UID, generation: 1, age: 0, loss: 0.9, accuracy: 0.5, divergence: 0, ...said };
  const report = {
    ...base.report,
    at: NOW + ahead,
    manifests: 2,
    splits: 2,
    keepsHistory: true as const,
    models: [one],
  };
  return { node, weight: 1, leaving: false, received: said && { ...base, report } };
}

/** Three validators that agree, and a fourth. */
export const four = (most: Partial<ModelReport> | undefined, last = most): readonly Learner[] => [
  validator('d', last),
  ...['a', 'b', 'c'].map((node) => validator(node, most)),
];

export function modelWith(spec: object = {}): Model {
  const metadata = { name: 'loans', namespace: 'garden', uid: UID, generation: 1 };
  return Model.parse({
    apiVersion: 'murmuration.dev/v1alpha1',
    kind: 'Model',
    metadata,
    spec: { data: DATA, ...spec },
  });
}

export const edited = (model: Model, spec: object): Model => ({
  ...model,
  metadata: { ...model.metadata, generation: (model.metadata.generation ?? 0) + 1 },
  spec: WrittenSpec.parse({ data: DATA, ...spec }),
});

export type Judged = Model & { readonly status: ModelStatus };

/** The Model with its next status. The last validator says which version is the newest. */
export function judged(model: Model, learners: readonly Learner[], more: Partial<ModelWorld> = {}): Judged {
  const newest = learners.at(-1)?.received?.report.models[0]?.certified;
  const world = { model, now: NOW, learners, shards: [], version: newest, listening: true, curve: [], ...more };
  return { ...model, status: modelStatus(world) };
}

export function stateOf(model: Model, type: string): string {
  const condition = findCondition(model, type);
  return `${condition?.status} ${condition?.reason}`;
}

export const messageOf = (model: Model, type: string): string | undefined => findCondition(model, type)?.message;

/** Each listed version as its number and its roles. */
export const listOf = ({ status }: Model): readonly string[] =>
  (status?.versions ?? []).map(({ age, roles = [] }) => [age, ...roles].join(' '));
