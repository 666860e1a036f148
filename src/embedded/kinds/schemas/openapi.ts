import type { Fields } from '../../json.ts';
import { kubernetesData, reachableSchemas } from './data.ts';

/**
 * The OpenAPI document of Kubernetes for a group and version, reduced to the served kinds. Undefined for other groups.
 */
export function openApiOf(group: string, version: string): Fields | undefined {
  const { release, roots, paths, schemas } = kubernetesData();
  const apiVersion = group === '' ? version : `${group}/${version}`;
  const kinds = roots[apiVersion];
  if (kinds === undefined) return undefined;
  const used = reachableSchemas(Object.values(kinds));
  return {
    openapi: '3.0.0',
    info: { title: 'Kubernetes', version: release },
    paths: paths[apiVersion],
    components: { schemas: Object.fromEntries([...used].sort().map((name) => [name, schemas[name]])) },
  };
}
