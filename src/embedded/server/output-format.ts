/** Formats responses as the client asks: whole objects, a table for `kubectl get`, or metadata only. */

import { defined } from '../../lib/base/index.ts';
import type { Fields, KubeObject } from '../json.ts';
import type { Page } from '../objects.ts';
import { apiVersionOf, type Resource } from '../resource.ts';
import { badRequest, StatusError } from '../status-error.ts';

type IncludeObject = 'None' | 'Metadata' | 'Object';

export type OutputFormat =
  | { readonly type: 'whole' }
  | { readonly type: 'metadata' }
  | { readonly type: 'table'; readonly include: IncludeObject };

const META = 'meta.k8s.io/v1';
const JSON_TYPES = new Set(['application/json', 'application/*', '*/*']);

/** A media type of an `Accept` header with its parameters. */
export interface Accepted {
  readonly type: string;
  readonly parameters: ReadonlyMap<string, string>;
}

/** Parses an `Accept` header. Keeps the order, by which Kubernetes clients express preference. */
export const acceptedTypes = (header: string | undefined): readonly Accepted[] =>
  (header || '*/*').split(',').map((part) => {
    const [type = '', ...parameters] = part.split(';').map((text) => text.trim());
    return {
      type: type.toLowerCase(),
      parameters: new Map(parameters.map((text) => [text.split('=')[0] ?? '', text.split('=').slice(1).join('=')])),
    };
  });

/** Chooses a format. @throws StatusError if the client accepts none, for example only protobuf */
export function negotiateFormat(accept: string | undefined, query: URLSearchParams): OutputFormat {
  for (const { type, parameters } of acceptedTypes(accept)) {
    if (!JSON_TYPES.has(type)) continue;
    const as = parameters.get('as');
    if (as === undefined) return { type: 'whole' };
    if (parameters.get('g') !== 'meta.k8s.io' || parameters.get('v') !== 'v1') continue;
    if (as === 'Table') return { type: 'table', include: includeOf(query) };
    if (as === 'PartialObjectMetadata' || as === 'PartialObjectMetadataList') return { type: 'metadata' };
  }
  throw new StatusError(406, 'NotAcceptable', 'only the following media types are accepted: application/json');
}

function includeOf(query: URLSearchParams): IncludeObject {
  const value = query.get('includeObject') || 'Metadata';
  if (value === 'None' || value === 'Metadata' || value === 'Object') return value;
  throw badRequest(`unrecognized includeObject value: "${value}"`);
}

const metadataOf = ({ metadata }: KubeObject): Fields => ({
  kind: 'PartialObjectMetadata',
  apiVersion: META,
  metadata,
});

/** Formats one object. @param first whether to include the column definitions of a table */
export function formatObject(
  resource: Resource,
  object: KubeObject,
  format: OutputFormat,
  now: number,
  first = true,
): Fields {
  if (format.type === 'whole') return object;
  if (format.type === 'metadata') return metadataOf(object);
  return table(resource, [object], { resourceVersion: object.metadata.resourceVersion }, format.include, now, first);
}

export function formatPage(resource: Resource, page: Page, format: OutputFormat, now: number): Fields {
  const { items, resourceVersion, remainingItemCount } = page;
  const metadata = defined({ resourceVersion, continue: page.continue, remainingItemCount });
  if (format.type === 'table') return table(resource, items, metadata, format.include, now, true);
  if (format.type === 'metadata')
    return { kind: 'PartialObjectMetadataList', apiVersion: META, metadata, items: items.map(metadataOf) };
  return { kind: `${resource.kind}List`, apiVersion: apiVersionOf(resource), metadata, items };
}

function table(
  { columns }: Resource,
  objects: readonly KubeObject[],
  metadata: Fields,
  include: IncludeObject,
  now: number,
  withColumns: boolean,
): Fields {
  const object = (of: KubeObject) => (include === 'Object' ? of : metadataOf(of));
  return {
    kind: 'Table',
    apiVersion: META,
    metadata,
    columnDefinitions: !withColumns
      ? null
      : columns.map(({ name, type, format = '', description = '', priority = 0 }) => ({
          name,
          type,
          format,
          description,
          priority,
        })),
    rows: objects.map((of) => ({
      cells: columns.map(({ cell }) => cell(of, now) ?? null),
      ...(include === 'None' ? {} : { object: object(of) }),
    })),
  };
}
