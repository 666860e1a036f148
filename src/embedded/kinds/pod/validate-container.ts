import { compareQuantities, isRecord } from '../../../lib/base/index.ts';
import type { Cause } from '../../cause.ts';
import {
  duplicate,
  forbiddenChange,
  invalidValue,
  required,
  tooLong,
  unsupported,
} from '../../fields/schema/causes.ts';
import type { Container, ContainerPort, EnvVar, ResourceRequirements, Volume } from '../../pod.ts';
import { labelProblems } from '../../store/write/names.ts';

const PULL_POLICIES = ['Always', 'IfNotPresent', 'Never'];
const PROTOCOLS = ['SCTP', 'TCP', 'UDP'];
const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe'] as const;
const PROBE_ACTIONS = ['exec', 'grpc', 'httpGet', 'tcpSocket'];
const MAX_PORT = 65_535;

/** Validates a container. @param path such as `spec.containers[0]` */
export function containerCauses(container: Container, path: string, volumes: readonly Volume[]): readonly Cause[] {
  const { name = '', image = '', imagePullPolicy = '', ports = [], env = [], resources = {} } = container;
  const causes: Cause[] = [];
  if (name === '') causes.push(required(`${path}.name`));
  else causes.push(...labelProblems(name).map((problem) => invalidValue(`${path}.name`, name, problem)));
  if (image === '') causes.push(required(`${path}.image`));
  if (!PULL_POLICIES.includes(imagePullPolicy)) {
    causes.push(unsupported(`${path}.imagePullPolicy`, imagePullPolicy, PULL_POLICIES));
  }
  ports.forEach((port, index) => {
    causes.push(...portCauses(port, `${path}.ports[${index}]`, ports.slice(0, index)));
  });
  env.forEach((variable, index) => {
    causes.push(...envCauses(variable, `${path}.env[${index}]`));
  });
  causes.push(...mountCauses(container, path, volumes), ...resourceCauses(resources, `${path}.resources`));
  for (const probe of PROBES) causes.push(...probeCauses(container[probe], `${path}.${probe}`));
  return causes;
}

function portCauses(port: ContainerPort, path: string, earlier: readonly ContainerPort[]): readonly Cause[] {
  const { name = '', containerPort, protocol } = port;
  const causes: Cause[] = [];
  if (name.length > 15) causes.push(tooLong(`${path}.name`, 15));
  if (name !== '' && earlier.some((one) => one.name === name)) causes.push(duplicate(`${path}.name`, name));
  if (!containerPort) causes.push(required(`${path}.containerPort`));
  else if (containerPort < 1 || containerPort > MAX_PORT) {
    causes.push(invalidValue(`${path}.containerPort`, containerPort, `must be between 1 and ${MAX_PORT}, inclusive`));
  }
  if (!PROTOCOLS.includes(protocol ?? '')) causes.push(unsupported(`${path}.protocol`, protocol, PROTOCOLS));
  return causes;
}

function envCauses({ name, value = '', valueFrom }: EnvVar, path: string): readonly Cause[] {
  if (name === '') return [required(`${path}.name`)];
  if (name.includes('=')) {
    return [
      invalidValue(
        `${path}.name`,
        name,
        "a valid environment variable name must consist of printable ASCII characters other than '='",
      ),
    ];
  }
  if (valueFrom === undefined) return [];
  const sources = Object.keys(valueFrom).length;
  const invalidSource = (problem: string): readonly Cause[] => [invalidValue(`${path}.valueFrom`, '', problem)];
  if (sources === 0) {
    return invalidSource('must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`');
  }
  if (value !== '') return invalidSource('may not be specified when `value` is not empty');
  return sources > 1 ? invalidSource('may not have more than one field specified at a time') : [];
}

function mountCauses({ volumeMounts = [] }: Container, path: string, volumes: readonly Volume[]): readonly Cause[] {
  return volumeMounts.flatMap(({ name, mountPath }, index) => {
    const at = `${path}.volumeMounts[${index}]`;
    const causes: Cause[] = [];
    if (!volumes.some((volume) => volume.name === name)) {
      causes.push({ reason: 'FieldValueNotFound', message: `Not found: ${JSON.stringify(name)}`, field: `${at}.name` });
    }
    if (mountPath === '') causes.push(required(`${at}.mountPath`));
    if (volumeMounts.slice(0, index).some((one) => one.mountPath === mountPath)) {
      causes.push(invalidValue(`${at}.mountPath`, mountPath, 'must be unique'));
    }
    return causes;
  });
}

function resourceCauses({ requests = {}, limits = {} }: ResourceRequirements, path: string): readonly Cause[] {
  const negative = Object.entries({ limits, requests }).flatMap(([part, list]) =>
    Object.entries(list)
      .filter(([, amount]) => compareQuantities(amount, 0) < 0)
      .map(([name, amount]) => invalidValue(`${path}.${part}[${name}]`, amount, 'must be greater than or equal to 0')),
  );
  const excessive = Object.entries(requests)
    .filter(([name, amount]) => limits[name] !== undefined && compareQuantities(amount, limits[name]) > 0)
    .map(([name, amount]) =>
      invalidValue(`${path}.requests`, amount, `must be less than or equal to ${name} limit of ${limits[name]}`),
    );
  return [...negative, ...excessive];
}

function probeCauses(probe: unknown, path: string): readonly Cause[] {
  if (!isRecord(probe)) return [];
  const actions = PROBE_ACTIONS.filter((action) => probe[action] !== undefined);
  if (actions.length === 0) return [required(path, 'must specify a handler type')];
  const [, second] = actions;
  const causes = Object.entries(probe)
    .filter(([, value]) => typeof value === 'number' && value < 0)
    .map(([name, value]) => invalidValue(`${path}.${name}`, value, 'must be greater than or equal to 0'));
  if (second === undefined) return causes;
  return [...causes, forbiddenChange(`${path}.${second}`, 'may not specify more than 1 handler type')];
}
