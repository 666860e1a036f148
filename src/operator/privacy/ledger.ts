/**
 * The ConfigMap in which a namespace records the steps of all its private Models, also of deleted ones. The operator never deletes it, and
 * lowers no count. Pure. See ADR 32.
 */
import { z } from 'zod';
import { modelUid, PRIVACY_LEDGER, type Privacy } from '../../api/index.ts';
import { deepEqual, defined } from '../../lib/base/index.ts';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { ConfigMap, type Existing, keyOf, type Stores } from '../../lib/kube/index.ts';
import { budgetOf, termsOf } from '../../ml/learning/privacy/budget.ts';
import type { Model } from '../kinds.ts';
import { managed } from '../labels.ts';
import type { Action } from '../reconcile/action.ts';
import { digestOf } from '../reconcile/digest.ts';

const labels = { ...managed, 'app.kubernetes.io/component': 'privacy-ledger' } as const;
export const watchedLedgers = { selector: { labels } };

export type Ledger = Existing<ConfigMap>;

export const ledgerOf = (stores: Stores, namespace: string): Ledger | undefined =>
  stores.of(ConfigMap, watchedLedgers.selector).get({ namespace, name: PRIVACY_LEDGER });

/** It has no owner, and no label by which a GitOps tool would prune it. */
export const emptyLedger = (namespace: string): ConfigMap => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: PRIVACY_LEDGER, namespace, labels: { ...labels } },
});

/** All that an accountant needs, without the Model. */
const entrySchema = z.object({
  model: z.string(),
  /** When the Model was created, in RFC 3339. */
  since: z.string(),
  otherRows: z.string().optional(),
  samplingRate: z.number().positive().max(1),
  noiseMultiplier: z.number().positive(),
  steps: z.int().min(0),
});
export type Entry = z.output<typeof entrySchema>;

/** By their keys. Undefined stands for one that cannot be read. */
export const entriesOf = (ledger: Ledger | undefined): ReadonlyMap<string, Entry | undefined> =>
  new Map(Object.entries(ledger?.data ?? {}).map(([key, text]) => [key, jsonIfValid(text, entrySchema)]));

export interface PrivateModel {
  readonly key: string;
  readonly uid: string;
  readonly network: string;
  readonly privacy: Privacy;
  /** As the ledger should have it. */
  readonly entry: Entry;
}

/** Undefined for a Model without privacy. Steps that only its status has, as those of an earlier release, count too. */
export function privateModelOf(model: Model, ledger: Ledger | undefined): PrivateModel | undefined {
  const { metadata, spec, status } = model;
  const { privacy } = spec.learning;
  if (privacy === undefined) return undefined;
  const [uid, { network }] = [modelUid(model), spec];
  const key = `${metadata.name}.${digestOf([network, uid, termsOf(privacy)])}`;
  const recorded = jsonIfValid(ledger?.data?.[key], entrySchema);
  const entry = {
    model: metadata.name,
    since: recorded?.since ?? metadata.creationTimestamp ?? '',
    ...defined({ otherRows: privacy.otherRows }),
    samplingRate: Number(privacy.samplingRate),
    noiseMultiplier: budgetOf(privacy).noiseMultiplier,
    steps: Math.max(recorded?.steps ?? 0, status?.privacy?.spentSteps ?? 0),
  };
  return { key, uid, network, privacy, entry };
}

export const withSteps = (model: PrivateModel, steps: number): PrivateModel => ({
  ...model,
  entry: { ...model.entry, steps: Math.max(steps, model.entry.steps) },
});

/** Records what these Models have spent. It fails if the ledger has changed meanwhile, since that may change who is admitted. */
export function planEntries(ledger: Ledger, models: readonly PrivateModel[]): readonly Action[] {
  const changed = models.filter(
    ({ key, entry }) => entry.steps > 0 && !deepEqual(jsonIfValid(ledger.data?.[key], entrySchema), entry),
  );
  if (changed.length === 0) return [];
  const data = Object.fromEntries(changed.map(({ key, entry }) => [key, JSON.stringify(entry)]));
  const patch = { metadata: { resourceVersion: ledger.metadata.resourceVersion }, data };
  return [{ do: 'patch', kind: ConfigMap, key: keyOf(ledger), patch }];
}
