/** Reads a manifest, applies its objects and deletes them. */
import { readFile } from 'node:fs/promises';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { decodeText, deepEqual } from '../../lib/base/index.ts';
import { type AnyKind, type Client, defineKind, type KubeObject, NotFound } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';

const fieldManager = 'murmur-up';
const DELETE_TIMEOUT_MS = 120_000;

const objectSchema = z.looseObject({
  apiVersion: z.string().min(1),
  kind: z.string().min(1),
  metadata: z.looseObject({
    name: z.string().min(1),
    namespace: z.string().optional(),
    annotations: z.record(z.string(), z.string()).optional(),
  }),
});

/** One object of a manifest. */
export type ManifestObject = z.output<typeof objectSchema>;

/** What applying one object changed. */
export interface Applied {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly change: 'created' | 'configured' | 'unchanged';
}

/** Reads all objects of a YAML file, so that errors are found before anything is applied. */
export async function readManifest(file: string | false): Promise<readonly ManifestObject[]> {
  if (file === false) return [];
  let text: string;
  try {
    text = decodeText(await readFile(file));
  } catch (error) {
    throw usageError(
      `The manifest ${file} cannot be read: ${fileReason(error)}.`,
      'Set --manifest to a YAML file with Kubernetes objects.',
    );
  }
  return parseManifest(text, file);
}

/** {@link readManifest} without the file. Pure. */
export function parseManifest(text: string, file: string): readonly ManifestObject[] {
  const objects: ManifestObject[] = [];
  for (const [index, part] of parseAllDocuments(text).entries()) {
    const [problem] = part.errors;
    if (problem !== undefined) {
      throw usageError(`${file}: ${problem.message.split('\n')[0]}`, 'Correct the YAML there.');
    }
    for (const { value, place } of itemsOf(part.toJS(), `document ${index + 1}`)) {
      const parsed = objectSchema.safeParse(value);
      if (!parsed.success) {
        throw usageError(
          `${file}: ${place} is not a Kubernetes object.`,
          'It needs apiVersion, kind and metadata.name.',
        );
      }
      objects.push(withoutServerFields(parsed.data));
    }
  }
  if (objects.length === 0)
    throw usageError(`${file} has no objects.`, 'Set --manifest to a YAML file with Kubernetes objects.');
  return objects;
}

interface Item {
  readonly value: unknown;
  /** `document 2`, `item 1 of document 2`: for messages. */
  readonly place: string;
}

/** The objects of a document, which may be empty, one object, or a list as `kubectl get -o yaml` prints it. */
function itemsOf(value: unknown, place: string): readonly Item[] {
  if (value === null || value === undefined) return [];
  const list = listOfObjects.safeParse(value);
  if (!list.success) return [{ value, place }];
  return list.data.items.flatMap((item, index) => itemsOf(item, `item ${index + 1} of ${place}`));
}

const listOfObjects = z.object({ kind: z.string().regex(/List$/), items: z.array(z.unknown()) });

/** Removes the fields that only the server sets. An object printed by `kubectl get` has them, and would be rejected. */
function withoutServerFields({ metadata, ...object }: ManifestObject): ManifestObject {
  const { uid, resourceVersion, generation, creationTimestamp, managedFields, selfLink, ...own } = metadata;
  return { ...object, metadata: own };
}

/** Applies the objects in order. Those without a namespace go into `namespace`. */
export async function applyManifest(
  client: Client,
  objects: readonly ManifestObject[],
  namespace: string,
): Promise<readonly Applied[]> {
  const kinds = new Kinds(client);
  const applied: Applied[] = [];
  for (const object of objects) {
    const kind = await kinds.of(object);
    const placed = withNamespace(object, kind, namespace);
    const key = { namespace: placed.metadata.namespace ?? '', name: placed.metadata.name };
    const before = await client.find(kind, key);
    const after = await client.apply(kind, placed, { fieldManager });
    const change = before === undefined ? 'created' : isSame(before, after) ? 'unchanged' : 'configured';
    applied.push({ kind: object.kind, ...key, change });
  }
  return applied;
}

/** The existing objects of one kind that the manifest names. */
export async function findObjects(
  client: Client,
  kind: AnyKind,
  objects: readonly ManifestObject[],
  namespace: string,
): Promise<readonly KubeObject[]> {
  const named = objects.filter((object) => object.kind === kind.kind);
  const found = await Promise.all(named.map((one) => client.find(kind, keyOf(withNamespace(one, kind, namespace)))));
  return found.filter((object) => object !== undefined);
}

/** Deletes the objects in reverse order and waits until they are gone. Skips objects that do not exist. */
export async function deleteManifest(
  client: Client,
  objects: readonly ManifestObject[],
  namespace: string,
  io: Pick<Io, 'now' | 'wait' | 'signal'>,
  say: (line: string) => void,
): Promise<number> {
  const kinds = new Kinds(client);
  const deleting: { readonly kind: AnyKind; readonly object: KubeObject }[] = [];
  for (const object of [...objects].reverse()) {
    const kind = await kinds.find(object);
    if (kind === undefined) continue;
    const placed = withNamespace(object, kind, namespace);
    try {
      await client.delete(kind, keyOf(placed), { propagation: 'Foreground', signal: io.signal });
      deleting.push({ kind, object: placed });
    } catch (error) {
      if (!(error instanceof NotFound)) throw error;
    }
  }
  const end = io.now() + DELETE_TIMEOUT_MS;
  for (const { kind, object } of deleting) {
    while ((await client.find(kind, keyOf(object), { signal: io.signal })) !== undefined) {
      say(`waiting until ${object.kind} ${object.metadata.name} is gone`);
      if (io.now() > end) {
        throw failed(
          `${object.kind} ${object.metadata.name} was not deleted in time: its finalizers have not been processed.`,
          `To find the cause: kubectl describe ${kind.plural}.${kind.group} ${object.metadata.name} -n ${object.metadata.namespace}`,
        );
      }
      await io.wait(500, io.signal);
    }
  }
  return deleting.length;
}

/** Whether at most the status differs, which the operator may have written meanwhile. */
function isSame(before: KubeObject, after: KubeObject): boolean {
  if (before.metadata.resourceVersion === after.metadata.resourceVersion) return true;
  const { generation, labels, annotations } = after.metadata;
  return (
    generation !== undefined &&
    generation === before.metadata.generation &&
    deepEqual(labels, before.metadata.labels) &&
    deepEqual(annotations, before.metadata.annotations)
  );
}

const keyOf = (object: KubeObject) => ({ namespace: object.metadata.namespace ?? '', name: object.metadata.name });

function withNamespace(object: ManifestObject, kind: AnyKind, namespace: string): KubeObject {
  const { namespace: own, ...metadata } = object.metadata;
  return { ...object, metadata: kind.namespaced ? { ...metadata, namespace: own ?? namespace } : metadata };
}

const resources = z.object({
  resources: z.array(z.object({ name: z.string(), kind: z.string(), namespaced: z.boolean() })),
});

/** Looks up kinds in the API server's discovery. */
class Kinds {
  readonly #client: Client;
  readonly #served = new Map<string, readonly z.output<typeof resources>['resources'][number][]>();

  constructor(client: Client) {
    this.#client = client;
  }

  async of(object: ManifestObject): Promise<AnyKind> {
    const kind = await this.find(object);
    if (kind !== undefined) return kind;
    throw failed(
      `The cluster has no kind ${object.kind} in ${object.apiVersion}.`,
      'Check apiVersion and kind in the manifest. The kinds of Murmuration are installed by its Helm chart.',
    );
  }

  async find({ apiVersion, kind }: ManifestObject): Promise<AnyKind | undefined> {
    const [first = '', second] = apiVersion.split('/');
    const group = second === undefined ? '' : first;
    const version = second ?? first;
    const found = (await this.#list(group, version)).find((one) => one.kind === kind && !one.name.includes('/'));
    if (found === undefined) return undefined;
    return defineKind<KubeObject>({ group, version, kind, plural: found.name, namespaced: found.namespaced });
  }

  async #list(group: string, version: string): Promise<z.output<typeof resources>['resources']> {
    const path = group === '' ? `/api/${version}` : `/apis/${group}/${version}`;
    const known = this.#served.get(path);
    if (known !== undefined) return [...known];
    try {
      const served = resources.parse(await this.#client.raw(path)).resources;
      this.#served.set(path, served);
      return served;
    } catch (error) {
      if (error instanceof NotFound) return [];
      throw error;
    }
  }
}
