/** Names and addresses of services, in place of the cluster's DNS and kube-proxy. */

import type { Fields, KubeObject } from '../../json.ts';
import type { Service, ServicePort } from '../../kinds/index.ts';
import type { Pod } from '../../pod.ts';
import { isReady, isTerminal } from '../../pod.ts';
import type { Endpoint, NetworkFiles } from './files.ts';

/** Addresses by name of the service. */
type Names = ReadonlyMap<string, readonly string[]>;
/** From `address/port` of a service to `address/port` of a pod. */
type Routes = ReadonlyMap<string, string>;

const selects = (selector: Readonly<Record<string, string>>, labels: Fields = {}): boolean =>
  Object.entries(selector).every(([key, value]) => labels[key] === value);

/** The pods behind a service, sorted by name. */
function podsOf({ metadata, spec }: Service, pods: readonly Pod[]): readonly Pod[] {
  const { selector = {}, publishNotReadyAddresses = false } = spec;
  if (Object.keys(selector).length === 0) return [];
  return pods.filter((pod) => {
    if (pod.metadata.namespace !== metadata.namespace || !selects(selector, pod.metadata.labels)) return false;
    if (!pod.status?.podIP || isTerminal(pod)) return false;
    return publishNotReadyAddresses || isReady(pod);
  });
}

const ipOf = ({ status }: Pod): string => status?.podIP ?? '';

function portOf(pod: Pod, { port, targetPort = port }: ServicePort): number | undefined {
  if (typeof targetPort === 'number') return targetPort;
  const ports = [...(pod.spec.initContainers ?? []), ...pod.spec.containers].flatMap(({ ports = [] }) => ports);
  return ports.find(({ name }) => name === targetPort)?.containerPort;
}

/** The port of the pod that gets the connections to a port of a service. Undefined if there is no such pod. */
export function endpointOf(service: Service, port: ServicePort, pods: readonly Pod[]): Endpoint | undefined {
  const [first] = podsOf(service, pods);
  const target = first && portOf(first, port);
  return first === undefined || target === undefined ? undefined : { host: ipOf(first), port: target };
}

/** Computes the names and routes of all services. */
export function serviceRecords(
  services: readonly Service[],
  pods: readonly Pod[],
): { readonly names: Names; readonly routes: Routes } {
  const names = new Map<string, readonly string[]>();
  const routes = new Map<string, string>();
  for (const service of services) {
    const { name, namespace = '' } = service.metadata;
    const { clusterIP = 'None', ports = [] } = service.spec;
    const endpoints = podsOf(service, pods);
    const full = `${name}.${namespace}`;
    for (const pod of endpoints) {
      const { hostname, subdomain } = pod.spec;
      if (subdomain === name) names.set(`${hostname ?? pod.metadata.name}.${full}`, [ipOf(pod)]);
    }
    if (clusterIP === 'None' || clusterIP === '') {
      names.set(full, endpoints.map(ipOf));
      continue;
    }
    names.set(full, [clusterIP]);
    for (const port of ports) {
      const to = endpointOf(service, port, endpoints);
      if (to !== undefined) routes.set(`${clusterIP}/${port.port}`, `${to.host}/${to.port}`);
    }
  }
  return { names, routes };
}

/** Writes changed names and routes to the files of the pod network. */
export class ServiceRegistry {
  readonly #files: NetworkFiles;
  #names: Names = new Map();
  #routes: Routes = new Map();

  constructor(files: NetworkFiles) {
    this.#files = files;
  }

  update(services: readonly KubeObject[], pods: readonly Pod[]): void {
    const { names, routes } = serviceRecords(services as readonly Service[], pods);
    for (const [name, addresses] of names) {
      if (this.#names.get(name)?.join() !== addresses.join()) this.#files.publish(name, addresses);
    }
    for (const name of this.#names.keys()) if (!names.has(name)) this.#files.withdraw(name);
    for (const [from, to] of routes) {
      if (this.#routes.get(from) !== to) this.#files.route(endpoint(from), endpoint(to), 'service');
    }
    for (const from of this.#routes.keys()) if (!routes.has(from)) this.#files.removeRoute(endpoint(from));
    this.#names = names;
    this.#routes = routes;
  }
}

function endpoint(text: string): Endpoint {
  const [host = '', port] = text.split('/');
  return { host, port: Number(port) };
}
