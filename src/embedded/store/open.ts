import { deepEqual } from '../../lib/base/index.ts';
import { type BlockingSyncs, realSyncs } from '../../lib/disk/index.ts';
import type { Dependencies } from '../dependencies.ts';
import type { Change, Durability, Objects } from '../objects.ts';
import type { Resource, Resources } from '../resource.ts';
import type { StoreContext } from './context.ts';
import { remove, removeAll } from './delete/delete.ts';
import { type BootstrapOptions, bootstrap } from './initial-objects.ts';
import { list } from './list.ts';
import { Registry } from './registry.ts';
import { restore } from './restore.ts';
import { type ResourcesOf, serveDefinitions } from './serve-definitions.ts';
import { conversionOf } from './stored-version.ts';
import { watch } from './watch.ts';
import { create } from './write/create.ts';
import { patch } from './write/patch.ts';
import { patchScale, replaceScale, scaleOf } from './write/scale.ts';
import { existing, find, replace, save } from './write/update.ts';

export interface StoreOptions extends Dependencies, Partial<BootstrapOptions> {
  /** Built-in kinds. */
  readonly resources: readonly Resource[];
  /** Returns the resources of a CustomResourceDefinition. */
  readonly resourcesOf: ResourcesOf;
  /** Folder in which objects are saved. Without it they are only in memory. */
  readonly folder?: string | undefined;
  /** Number of changes that a watch can go back. */
  readonly historyLimit?: number;
  /** File size from which the file is compacted, bytes. */
  readonly compactBytes?: number;
  readonly syncs?: BlockingSyncs;
}

export interface Store extends Objects {
  readonly resources: Resources;
  /** Closes the file. No writes are allowed after that. */
  close(): Promise<void>;
}

const NAMESPACES = ['default', 'kube-node-lease', 'kube-public', 'kube-system'];

/** Opens the object store in a folder, or a new one. @throws Error with the reason and the fix */
export async function openStore(options: StoreOptions): Promise<Store> {
  const { clock, random, log, folder, historyLimit = 5_000, compactBytes = 16 * 1024 * 1024 } = options;
  const { syncs = realSyncs } = options;
  const { state, ...saving } = await restore({ folder, historyLimit, compactBytes, log, syncs });
  const resources = new Registry(options.resources);
  const context: StoreContext = { clock, random, log, state, resources };
  serveDefinitions(context, options.resourcesOf);
  bootstrap(context, { namespaces: options.namespaces ?? NAMESPACES, definitions: options.definitions ?? [] });
  return { ...verbs(context), ...internalVerbs(context), resources, ...saving };
}

const verbs = (context: StoreContext): Omit<Objects, 'find' | 'amend' | 'follow' | keyof Durability> => ({
  get(resource, ref, subresource) {
    const object = existing(context, resource, ref);
    return subresource === 'scale' ? scaleOf(resource, object) : object;
  },
  list: (resource, options = {}) => list(context.state, resource, options),
  watch: (resource, options, signal) => watch(context.state, resource, options, context.clock, signal),
  create: (resource, namespace, body, options = {}) => create(context, resource, namespace, body, options),
  replace: (resource, ref, body, options = {}) =>
    (options.subresource === 'scale' ? replaceScale : replace)(context, resource, ref, body, options),
  patch: (resource, ref, by, options = {}) =>
    (options.subresource === 'scale' ? patchScale : patch)(context, resource, ref, by, options),
  delete: (resource, ref, options = {}) => remove(context, resource, ref, options),
  deleteAll: (resource, which, options = {}) => removeAll(context, resource, which, options),
});

const internalVerbs = (context: StoreContext): Pick<Objects, 'find' | 'amend' | 'follow'> => ({
  find: (resource, ref) => find(context, resource, ref),
  amend(resource, ref, change) {
    const before = find(context, resource, ref);
    const after = before === undefined ? undefined : change(before);
    if (before === undefined || after === undefined || deepEqual(before, after)) return after && before;
    return save(context, resource, before, after);
  },
  follow(resource, listener) {
    const { table, fromStorage } = conversionOf(resource);
    for (const object of context.state.table(table).list()) listener({ type: 'applied', object: fromStorage(object) });
    return context.state.listen(table, ({ object, gone }) => {
      listener({ type: gone ? 'deleted' : 'applied', object: fromStorage(object) } satisfies Change);
    });
  },
});
