/** Finds the pod and port of a proxied request: `pods/NAME:PORT/proxy` or `services/NAME:PORT/proxy`. */

import type { Fields, KubeObject, Ref } from '../../json.ts';
import { asRecord, recordsIn } from '../../json.ts';
import { isReady } from '../../pod.ts';
import { badRequest, notFound, unavailable } from '../../status-error.ts';
import type { Cluster } from '../request.ts';

export interface Target {
  readonly pod: Ref;
  readonly port: number;
}

/** Parses `NAME`, `NAME:PORT` or `SCHEME:NAME:PORT`. */
function partsOf(text: string): { readonly name: string; readonly port: string } {
  const parts = text.split(':');
  const [scheme, name, port] = parts.length === 3 ? parts : ['', ...parts];
  if (parts.length > 3 || name === undefined || name === '') throw badRequest(`invalid pod request "${text}"`);
  if (scheme === 'https')
    throw badRequest(`"${text}": the embedded cluster can proxy to http only; a kind cluster also to https`);
  return { name, port: port ?? '' };
}

export const isPort = (port: number): boolean => Number.isInteger(port) && port > 0 && port < 65_536;

const portsOf = (pod: KubeObject): readonly Fields[] =>
  recordsIn(asRecord(pod.spec).containers).flatMap(({ ports }) => recordsIn(ports));

/** Finds a port by number or name. Default: the pod's first port. */
function portOf(pod: KubeObject, wanted: unknown): number {
  const number = Number(wanted);
  if (wanted !== '' && isPort(number)) return number;
  const named = portsOf(pod).find(({ name }) => wanted === '' || name === wanted);
  if (named === undefined)
    throw badRequest(`pod "${pod.metadata.name}" has no port ${wanted === '' ? '' : `"${wanted}"`}`.trimEnd());
  return Number(named.containerPort);
}

/** @throws StatusError if the pod or port does not exist */
export function podTarget({ resources, objects }: Cluster, namespace: string, text: string): Target {
  const { name, port } = partsOf(text);
  const pods = resources.find('', 'v1', 'pods');
  if (pods === undefined) throw notFound({ group: '', plural: 'pods', kind: 'Pod' }, name);
  const pod = { namespace, name };
  return { pod, port: portOf(objects.get(pods, pod), port) };
}

/** Chooses a ready pod of a service. @throws StatusError if there is none */
export function serviceTarget({ resources, objects, random }: Cluster, namespace: string, text: string): Target {
  const { name, port } = partsOf(text);
  const [services, pods] = [resources.find('', 'v1', 'services'), resources.find('', 'v1', 'pods')];
  if (services === undefined || pods === undefined)
    throw notFound({ group: '', plural: 'services', kind: 'Service' }, name);
  const spec = asRecord(objects.get(services, { namespace, name }).spec);
  const ports = recordsIn(spec.ports);
  const found = ports.find((one) =>
    port === '' ? ports.length === 1 : one.name === port || String(one.port) === port,
  );
  if (found === undefined) throw unavailable(`no service port "${port}" found for service "${name}"`);
  const labels = Object.entries(asRecord(spec.selector)).map(([label, value]) => `${label}=${value}`);
  const ready =
    labels.length === 0 ? [] : objects.list(pods, { namespace, labelSelector: labels.join(',') }).items.filter(isReady);
  const pod = ready[Math.floor(random() * ready.length)];
  if (pod === undefined) throw unavailable(`no endpoints available for service "${name}"`);
  return { pod: { namespace, name: pod.metadata.name }, port: portOf(pod, found.targetPort ?? found.port) };
}
