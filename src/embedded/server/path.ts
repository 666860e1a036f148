/** Parses paths of the Kubernetes API. */
import { badRequest } from '../status-error.ts';

export interface RequestInfo {
  readonly group: string;
  readonly version: string;
  /** Undefined for all namespaces and for cluster-scoped resources. */
  readonly namespace: string | undefined;
  readonly plural: string;
  /** Undefined for a collection. */
  readonly name: string | undefined;
  readonly subresource: string | undefined;
  /** The rest of the path after the subresource, undecoded and with a leading slash: the path of a proxied request. */
  readonly rest: string;
}

/** Subresources of namespaces, which would otherwise look like resources in a namespace. */
const NAMESPACE_SUBRESOURCES = new Set(['status', 'finalize']);

/** Undefined for a path without a resource, such as `/apis/apps/v1`. @throws StatusError if it cannot be decoded */
export function resourcePath(pathname: string): RequestInfo | undefined {
  const parts = pathname.split('/').slice(1);
  const core = parts[0] === 'api';
  if (!core && parts[0] !== 'apis') return undefined;
  const [group, version] = core ? ['', decode(parts[1])] : [decode(parts[1]), decode(parts[2])];
  const segments = parts.slice(core ? 2 : 3);
  const inNamespace =
    segments[0] === 'namespaces' && segments.length > 2 && !NAMESPACE_SUBRESOURCES.has(segments[2] ?? '');
  const [plural, name, subresource, ...rest] = inNamespace ? segments.slice(2) : segments;
  if (plural === undefined || plural === '' || version === '') return undefined;
  return {
    group,
    version,
    namespace: inNamespace ? decode(segments[1]) : undefined,
    plural: decode(plural),
    name: name === undefined || name === '' ? undefined : decode(name),
    subresource: subresource === undefined || subresource === '' ? undefined : decode(subresource),
    rest: rest.length === 0 ? '' : `/${rest.join('/')}`,
  };
}

function decode(part: string | undefined): string {
  try {
    return decodeURIComponent(part ?? '');
  } catch {
    throw badRequest('the path has an invalid percent encoding');
  }
}
