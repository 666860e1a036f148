import { deepEqual } from '../../lib/base/index.ts';
import type { Cause } from '../cause.ts';
import { duplicate, forbiddenChange, invalidValue, required, unsupported } from '../fields/schema/causes.ts';
import type { Fields, KubeObject } from '../json.ts';
import type { Column } from '../resource.ts';
import { AGE, as, NAME, text, wide } from './columns.ts';

export interface ServicePort {
  readonly name?: string;
  readonly port: number;
  readonly nodePort?: number;
  readonly protocol: string;
  readonly targetPort?: number | string;
}

export interface Service extends KubeObject {
  readonly spec: {
    readonly type: string;
    readonly clusterIP?: string;
    readonly clusterIPs?: readonly string[];
    readonly externalIPs?: readonly string[];
    readonly externalName?: string;
    readonly ports?: readonly ServicePort[];
    readonly selector?: Readonly<Record<string, string>>;
    readonly publishNotReadyAddresses?: boolean;
    readonly [field: string]: unknown;
  };
}

/** Cluster IP of headless services, whose names resolve to the addresses of their pods. Used by default. */
const HEADLESS = 'None';
const TYPES = ['ClusterIP', 'ExternalName', 'LoadBalancer', 'NodePort'];
const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];

/** The default range of Kubernetes. */
export const NODE_PORTS = { first: 30_000, last: 32_767 } as const;

export const hasNodePorts = (type: string | undefined): boolean => type === 'NodePort' || type === 'LoadBalancer';

/** Address fields that are kept if an update leaves them out. */
const KEPT = ['clusterIP', 'clusterIPs', 'ipFamilies', 'ipFamilyPolicy'];

export function setServiceDefaults(object: KubeObject, before: KubeObject | undefined): KubeObject {
  const { spec } = as<Service>(object);
  const isAlias = spec.type === 'ExternalName';
  const was: Fields = before === undefined || isAlias ? {} : as<Service>(before).spec;
  const kept = KEPT.filter((field) => was[field] !== undefined).map((field) => [field, was[field]]);
  const earlier = before === undefined ? [] : (as<Service>(before).spec.ports ?? []);
  const ports = spec.ports?.map((port) => ({
    ...withKeptNodePort(port, earlier, spec.type),
    targetPort: port.targetPort || port.port,
  }));
  return {
    ...object,
    spec: {
      ...(isAlias ? {} : { internalTrafficPolicy: 'Cluster' }),
      ...Object.fromEntries(kept),
      ...spec,
      ...(ports === undefined ? {} : { ports }),
    },
    status: object.status ?? { loadBalancer: {} },
  };
}

/** A port keeps its node port if an update leaves that out, and loses it with a type that has none. */
function withKeptNodePort(
  { nodePort: given, ...port }: ServicePort,
  earlier: readonly ServicePort[],
  type: string,
): ServicePort {
  const was = earlier.find(({ name }) => name === port.name)?.nodePort;
  if (!hasNodePorts(type)) return given && given !== was ? { ...port, nodePort: given } : port;
  const nodePort = given || was;
  return nodePort === undefined ? port : { ...port, nodePort };
}

/** Sets the addresses of a new service. */
export function admitService(object: KubeObject): KubeObject {
  const { spec } = as<Service>(object);
  if (spec.type === 'ExternalName') return object;
  const clusterIP = spec.clusterIP ?? spec.clusterIPs?.[0] ?? HEADLESS;
  const addresses = { clusterIP, clusterIPs: [clusterIP], ipFamilies: ['IPv4'], ipFamilyPolicy: 'SingleStack' };
  return { ...object, spec: { ...addresses, ...spec } };
}

export function validateService(object: KubeObject, before: KubeObject | undefined): readonly Cause[] {
  const { spec } = as<Service>(object);
  const causes: Cause[] = [];
  if (!TYPES.includes(spec.type)) causes.push(unsupported('spec.type', spec.type, TYPES));
  if (spec.type === 'ExternalName' && (spec.externalName ?? '') === '') causes.push(required('spec.externalName'));
  const ports = spec.ports ?? [];
  if (ports.length === 0 && spec.type !== 'ExternalName' && spec.clusterIP !== HEADLESS)
    causes.push(required('spec.ports'));
  ports.forEach((port, index) => {
    causes.push(...portCauses(port, `spec.ports[${index}]`, ports.slice(0, index), ports.length > 1));
    causes.push(...nodePortCauses(port, `spec.ports[${index}].nodePort`, spec.type));
  });
  const was = before === undefined ? undefined : as<Service>(before).spec;
  if (was?.clusterIP !== undefined && spec.type !== 'ExternalName' && !deepEqual(was.clusterIP, spec.clusterIP)) {
    causes.push(invalidValue('spec.clusterIPs[0]', spec.clusterIP, 'may not change once set'));
  }
  return causes;
}

function portCauses(
  port: ServicePort,
  path: string,
  earlier: readonly ServicePort[],
  isNamed: boolean,
): readonly Cause[] {
  const causes: Cause[] = [];
  const name = port.name ?? '';
  if (isNamed && name === '') causes.push(required(`${path}.name`));
  if (name !== '' && earlier.some((one) => one.name === name)) causes.push(duplicate(`${path}.name`, name));
  const range = 'must be between 1 and 65535, inclusive';
  if (port.port < 1 || port.port > 65_535) causes.push(invalidValue(`${path}.port`, port.port, range));
  if (!PROTOCOLS.includes(port.protocol)) causes.push(unsupported(`${path}.protocol`, port.protocol, PROTOCOLS));
  if (typeof port.targetPort === 'number' && (port.targetPort < 1 || port.targetPort > 65_535)) {
    causes.push(invalidValue(`${path}.targetPort`, port.targetPort, range));
  }
  if (earlier.some((one) => one.port === port.port && one.protocol === port.protocol)) {
    causes.push(duplicate(path, { port: port.port, protocol: port.protocol }));
  }
  return causes;
}

function nodePortCauses({ nodePort = 0 }: ServicePort, path: string, type: string): readonly Cause[] {
  const { first, last } = NODE_PORTS;
  if (nodePort === 0) return [];
  if (!hasNodePorts(type)) return [forbiddenChange(path, `may not be used when \`type\` is '${type}'`)];
  const range = `provided port is not in the valid range. The range of valid ports is ${first}-${last}`;
  return nodePort < first || nodePort > last ? [invalidValue(path, nodePort, range)] : [];
}

const portText = ({ port, nodePort = 0, protocol }: ServicePort): string =>
  nodePort > 0 ? `${port}:${nodePort}/${protocol}` : `${port}/${protocol}`;

function externalText({ spec }: Service): string {
  if (spec.type === 'ExternalName') return spec.externalName ?? '';
  if (spec.externalIPs !== undefined) return spec.externalIPs.join(',');
  return spec.type === 'LoadBalancer' ? '<pending>' : '<none>';
}

export const serviceColumns: readonly Column[] = [
  NAME,
  text<Service>(
    'Type',
    'Type of the service: ClusterIP, NodePort, LoadBalancer or ExternalName.',
    ({ spec }) => spec.type,
  ),
  text<Service>(
    'Cluster-IP',
    'Address of the service; None for headless services.',
    ({ spec }) => spec.clusterIPs?.[0] ?? '<none>',
  ),
  text('External-IP', 'External addresses of the service.', externalText),
  text<Service>(
    'Port(s)',
    'Ports and protocols of the service.',
    ({ spec }) => spec.ports?.map(portText).join(',') || '<none>',
  ),
  AGE,
  wide(text<Service>('Selector', 'Labels of the pods behind the service.', ({ spec }) => labelsText(spec.selector))),
];

function labelsText(labels: Readonly<Record<string, string>> = {}): string {
  const all = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  return all.sort().join(',') || '<none>';
}
