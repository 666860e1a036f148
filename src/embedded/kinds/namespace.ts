import type { KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { AGE, as, NAME, text } from './columns.ts';

interface Namespace {
  readonly status?: { readonly phase?: string };
}

/** Label with the name of a namespace, for selectors. */
const NAME_LABEL = 'kubernetes.io/metadata.name';

export function setNamespaceDefaults(object: KubeObject): KubeObject {
  const { metadata, status } = as<Namespace>(object);
  const named = metadata.name === undefined ? {} : { labels: { ...metadata.labels, [NAME_LABEL]: metadata.name } };
  return { ...object, metadata: { ...metadata, ...named }, status: { phase: 'Active', ...status } };
}

export const namespaceColumns: readonly Column[] = [
  NAME,
  text('Status', 'The status of the namespace', (object) => as<Namespace>(object).status?.phase ?? ''),
  AGE,
];
