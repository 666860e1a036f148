/** Writes the Model that names an upload, in a way that can be undone. */
import type { Model } from '../../api/index.ts';
import { deepEqual, isRecord } from '../../base/index.ts';
import { AlreadyExists, type Client, type KubeObject, keyOf } from '../../kube/index.ts';
import { listedKinds } from '../cluster/list.ts';
import { usageError } from '../errors.ts';

const { models } = listedKinds;
const fieldManager = 'murmur-train';

export interface WrittenModel {
  readonly model: Model;
  readonly isNew: boolean;
  /** Resolves to a sentence on what is left. */
  undo(): Promise<string>;
}

/** @throws CommandError if the name was taken meanwhile */
export async function createModel(client: Client, object: KubeObject): Promise<WrittenModel> {
  const { name } = object.metadata;
  const model = await client.create(models, object as Model, { fieldManager }).catch((error: unknown) => {
    if (!(error instanceof AlreadyExists)) throw error;
    throw usageError(`Somebody else has just created a Model ${name}.`, 'Choose another --name.');
  });
  return {
    model,
    isNew: true,
    async undo() {
      const now = await client.find(models, keyOf(model));
      if (now?.status?.version !== undefined) return `The Model ${name} stays, since it has a version.`;
      if (now !== undefined) await client.delete(models, keyOf(model), { uid: model.metadata.uid });
      return `The Model ${name} was removed again.`;
    },
  };
}

/** Sets or removes only these fields of `spec.data`, and writes nothing if it has them. So edits and GitOps keep all others. */
export async function changeData(client: Client, before: Model, changes: object): Promise<WrittenModel> {
  const data = Object.fromEntries(Object.entries(changes).map(([name, value]) => [name, value ?? null]));
  const earlier = valuesAt(data, before.spec.data);
  const patch = async (fields: unknown): Promise<Model> =>
    deepEqual(earlier, data)
      ? before
      : client.patch(
          models,
          keyOf(before),
          { metadata: { uid: before.metadata.uid }, spec: { data: fields } },
          { fieldManager },
        );
  return {
    model: await patch(data),
    isNew: false,
    async undo() {
      await patch(earlier);
      return `The Model ${before.metadata.name} is as it was.`;
    },
  };
}

/** The merge patch that undoes `patch`. */
function valuesAt(patch: unknown, object: unknown): unknown {
  if (!isRecord(patch) || !isRecord(object)) return object ?? null;
  return Object.fromEntries(Object.entries(patch).map(([name, value]) => [name, valuesAt(value, object[name])]));
}
