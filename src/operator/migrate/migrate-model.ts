/** Writes the migration of a stored Model. Until then, all controllers read it through `migrated`. */
import { FIELD_MANAGER, REASONS } from '../../api/index.ts';
import { deepEqual } from '../../lib/base/index.ts';
import { type Existing, keyOf, mergePatchOf, type ReconcileContext } from '../../lib/kube/index.ts';
import { Model } from '../kinds.ts';
import { type Refusal, refusalOf } from '../reconcile/refusal.ts';
import { migrated } from './stored-model.ts';

const OLD_CRDS: Refusal = {
  reason: REASONS.SpecInvalid,
  message:
    'The CRDs are older than the operator, so this status is no longer updated. Apply the CRDs of the same release.',
};

/** @returns why it cannot be written. The status must then stay, since it has a part of what the Model means */
export async function migrateModel({ client }: ReconcileContext, model: Existing<Model>): Promise<Refusal | undefined> {
  const { metadata, spec } = migrated(model);
  const patch = { metadata: { annotations: metadata.annotations }, spec: mergePatchOf(model.spec, spec) };
  const options = { fieldManager: FIELD_MANAGER, resourceVersion: metadata.resourceVersion };
  try {
    // Older CRDs would drop the fields that keep the split, and store their defaults again.
    const tried = await client.patch(Model, keyOf(model), patch, { ...options, dryRun: true });
    if (!deepEqual(tried.spec, spec)) return OLD_CRDS;
    await client.patch(Model, keyOf(model), patch, options);
    return undefined;
  } catch (error) {
    const refusal = refusalOf(error, model);
    if (refusal === undefined) throw error;
    return refusal;
  }
}
