/** Writes the Model that names an upload, in a way that can be undone. */
import { fieldAt, type Model } from '../../api/index.ts';
import { deepEqual, isRecord } from '../../lib/base/index.ts';
import {
  AlreadyExists,
  type Client,
  type Existing,
  type KubeObject,
  keyOf,
  retryOnConflict,
} from '../../lib/kube/index.ts';
import { listedKinds } from '../cluster/list.ts';
import { failed, usageError } from '../errors.ts';

const { models } = listedKinds;
const fieldManager = 'murmur-train';

export interface WrittenModel {
  readonly model: Model;
  readonly isNew: boolean;
  /** Resolves to a sentence on what is left. */
  undo(): Promise<string>;
}

/** @throws CommandError if the name was taken meanwhile, or the cluster would give the Model other defaults */
export async function createModel(client: Client, object: KubeObject): Promise<WrittenModel> {
  const { name } = object.metadata;
  const model = await client.create(models, object as Model, { fieldManager }).catch((error: unknown) => {
    if (!(error instanceof AlreadyExists)) throw error;
    throw usageError(`Somebody else has just created a Model ${name}.`, 'Choose another --name.');
  });
  // Only the CRDs of earlier releases fill in this field.
  if (model.spec.learning.fanout !== fieldAt(object, 'spec.learning.fanout')) {
    await client.delete(models, keyOf(model), { uid: model.metadata.uid });
    throw failed(
      'This cluster runs an earlier release of Murmuration, whose defaults are less safe.',
      'Upgrade the CRDs, the operator and the validators.',
    );
  }
  return {
    model,
    isNew: true,
    undo: () =>
      whileOurs(client, model, async ({ metadata: { uid, resourceVersion }, status }) => {
        if (status?.version !== undefined) return 'stays, since it has a version';
        await client.delete(models, keyOf(model), { uid, resourceVersion });
        return 'was removed again';
      }),
  };
}

/** Sets or removes only these fields of `spec.data` and `spec.learning`, and writes nothing if it has them. So edits and GitOps keep all others. */
export function changeData(client: Client, before: Model, changes: object, learning?: unknown): Promise<WrittenModel> {
  const data = Object.fromEntries(Object.entries(changes).map(([name, value]) => [name, value ?? null]));
  return changeSpec(client, before, { data, ...(learning !== undefined && { learning }) });
}

/** Applies a merge patch to the spec, and writes nothing if that would change nothing. */
export async function changeSpec(client: Client, before: Model, spec: object): Promise<WrittenModel> {
  const earlier = valuesAt(spec, before.spec);
  const patch = async (metadata: object, fields: unknown): Promise<Model> =>
    deepEqual(earlier, spec)
      ? before
      : client.patch(models, keyOf(before), { metadata, spec: fields }, { fieldManager });
  const model = await patch({ uid: before.metadata.uid }, spec);
  return {
    model,
    isNew: false,
    undo: () =>
      whileOurs(client, model, async ({ metadata: { resourceVersion } }) => {
        await patch({ resourceVersion }, earlier);
        return 'is as it was';
      }),
  };
}

const sourceOf = ({ spec }: Model): object | undefined => spec.code?.upload ?? spec.data?.source;

/** Undoes a write, unless somebody has given the Model other data or code since. Each change of its status causes a conflict. */
async function whileOurs(
  client: Client,
  written: Model,
  undo: (now: Existing<Model>) => Promise<string>,
): Promise<string> {
  const { name, uid } = written.metadata;
  return await retryOnConflict(async () => {
    const now = await client.find(models, keyOf(written));
    if (now === undefined || now.metadata.uid !== uid || !deepEqual(sourceOf(now), sourceOf(written)))
      return `Somebody else has changed or deleted the Model ${name} meanwhile.`;
    return `The Model ${name} ${await undo(now)}.`;
  });
}

/** The merge patch that undoes `patch`. */
function valuesAt(patch: unknown, object: unknown): unknown {
  if (!isRecord(patch) || !isRecord(object)) return object ?? null;
  return Object.fromEntries(Object.entries(patch).map(([name, value]) => [name, valuesAt(value, object[name])]));
}
