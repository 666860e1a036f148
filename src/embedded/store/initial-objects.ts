import { deepEqual } from '../../lib/base/index.ts';
import { applyDefaults } from '../fields/index.ts';
import type { KubeObject } from '../json.ts';
import type { StoreContext } from './context.ts';
import { DEFINITIONS } from './serve-definitions.ts';
import { create } from './write/create.ts';

/** The objects of a new cluster. */
export interface BootstrapOptions {
  readonly namespaces: readonly string[];
  /** CustomResourceDefinitions that always exist. */
  readonly definitions: readonly KubeObject[];
}

/** Creates missing objects, and updates definitions written by an earlier version of the program. */
export function bootstrap(context: StoreContext, { namespaces, definitions }: BootstrapOptions): void {
  const { state, resources } = context;
  const namespace = resources.find('', 'v1', 'namespaces');
  const definition = resources.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (namespace === undefined || definition === undefined) return;
  for (const name of namespaces) {
    if (state.table('namespaces').get(name) === undefined) {
      create(context, namespace, '', { metadata: { name } }, { fieldManager: 'murmuration' });
    }
  }
  for (const wanted of definitions) {
    const present = state.table(DEFINITIONS).get(wanted.metadata.name);
    if (present === undefined) {
      create(context, definition, '', wanted, { fieldManager: 'murmuration' });
      continue;
    }
    const { spec } = applyDefaults(definition.schema, wanted);
    if (!deepEqual(present.spec, spec)) state.put(DEFINITIONS, { ...present, spec });
  }
}
