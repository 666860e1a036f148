import { deepEqual } from '../../base/index.ts';
import { complete } from '../fields/index.ts';
import type { KubeObject } from '../json.ts';
import type { Core } from './core.ts';
import { DEFINITIONS } from './serve-definitions.ts';
import { create } from './write/create.ts';

/** The objects of a new cluster. */
export interface Beginning {
  readonly namespaces: readonly string[];
  /** CustomResourceDefinitions that always exist. */
  readonly definitions: readonly KubeObject[];
}

/** Creates missing objects, and updates definitions written by an earlier version of the program. */
export function begin(core: Core, { namespaces, definitions }: Beginning): void {
  const { state, resources } = core;
  const namespace = resources.find('', 'v1', 'namespaces');
  const definition = resources.find('apiextensions.k8s.io', 'v1', 'customresourcedefinitions');
  if (namespace === undefined || definition === undefined) return;
  for (const name of namespaces) {
    if (state.table('namespaces').get(name) === undefined) {
      create(core, namespace, '', { metadata: { name } }, { fieldManager: 'murmuration' });
    }
  }
  for (const wanted of definitions) {
    const present = state.table(DEFINITIONS).get(wanted.metadata.name);
    if (present === undefined) {
      create(core, definition, '', wanted, { fieldManager: 'murmuration' });
      continue;
    }
    const { spec } = complete(definition.schema, wanted);
    if (!deepEqual(present.spec, spec)) state.put(DEFINITIONS, { ...present, spec });
  }
}
