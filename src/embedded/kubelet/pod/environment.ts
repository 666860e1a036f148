/** Computes the environment variables of a container. */
import { parseQuantity } from '../../../lib/base/index.ts';
import type { Fields } from '../../json.ts';
import type { Container, EnvVar, KeySelector, Pod } from '../../pod.ts';

/** A container refers to a ConfigMap, Secret or key that does not exist. */
export class MissingConfigError extends Error {
  override readonly name = 'MissingConfigError';
}

/** Reads ConfigMaps and Secrets. */
export interface Config {
  configMap(name: string): ReadonlyMap<string, Buffer> | undefined;
  secret(name: string): ReadonlyMap<string, Buffer> | undefined;
}

export interface EnvContext {
  readonly pod: Pod;
  readonly config: Config;
  readonly podIp: string;
  readonly hostIp: string;
  /** Resources of the node, which apply to containers without limits. */
  readonly allocatable: Readonly<Record<string, string>>;
}

/** @throws MissingConfigError */
export function environmentOf(
  container: Container,
  context: EnvContext,
  base: Readonly<Record<string, string>>,
): Record<string, string> {
  const env: Record<string, string> = { ...base };
  for (const { prefix = '', configMapRef, secretRef } of container.envFrom ?? []) {
    const [kind, ref] =
      configMapRef === undefined ? (['secret', secretRef] as const) : (['configMap', configMapRef] as const);
    const data = dataOf(context.config, kind, { ...ref, key: '' });
    for (const [key, value] of data ?? []) env[prefix + key] = value.toString('utf8');
  }
  for (const variable of container.env ?? []) {
    const value = resolved(variable, container, context, env);
    if (value !== undefined) env[variable.name] = value;
  }
  return env;
}

/** Replaces `$(NAME)` by the variable's value if it exists. `$$(NAME)` is an escaped literal. */
export const expand = (text: string, env: Readonly<Record<string, string>>): string =>
  text.replace(/\$(\$|\(([^()\s]+)\))/g, (whole, rest: string, name?: string) =>
    rest === '$' ? '$' : ((name === undefined ? undefined : env[name]) ?? whole),
  );

function resolved(
  { value, valueFrom }: EnvVar,
  container: Container,
  context: EnvContext,
  env: Record<string, string>,
): string | undefined {
  if (valueFrom === undefined) return expand(value ?? '', env);
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef } = valueFrom;
  if (fieldRef !== undefined) return fieldOf(fieldRef.fieldPath, context);
  if (resourceFieldRef !== undefined) return amountOf(resourceFieldRef, container, context);
  if (configMapKeyRef !== undefined) return keyOf(context, 'configMap', configMapKeyRef);
  return secretKeyRef === undefined ? '' : keyOf(context, 'secret', secretKeyRef);
}

function dataOf(
  config: Config,
  kind: 'configMap' | 'secret',
  { name = '', optional }: KeySelector,
): ReadonlyMap<string, Buffer> | undefined {
  const data = config[kind](name);
  if (data === undefined && optional !== true)
    throw new MissingConfigError(`${kind.toLowerCase()} "${name}" not found`);
  return data;
}

function keyOf({ pod, config }: EnvContext, kind: 'configMap' | 'secret', ref: KeySelector): string | undefined {
  const value = dataOf(config, kind, ref)?.get(ref.key);
  if (value !== undefined || ref.optional === true) return value?.toString('utf8');
  const named = `${kind === 'secret' ? 'Secret' : 'ConfigMap'} ${pod.metadata.namespace}/${ref.name}`;
  throw new MissingConfigError(`couldn't find key ${ref.key} in ${named}`);
}

/** The value of a downward API field such as `metadata.labels['app']`. */
export function fieldOf(path: string, { pod, podIp, hostIp }: Omit<EnvContext, 'config' | 'allocatable'>): string {
  const [, of, key] = /^metadata\.(labels|annotations)\['(.+)'\]$/.exec(path) ?? [];
  if (of !== undefined && key !== undefined) return pod.metadata[of as 'labels' | 'annotations']?.[key] ?? '';
  const all = (values: Fields | undefined): string =>
    Object.entries(values ?? {})
      .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
      .join('\n');
  const fields: Readonly<Record<string, string | undefined>> = {
    'metadata.name': pod.metadata.name,
    'metadata.namespace': pod.metadata.namespace,
    'metadata.uid': pod.metadata.uid,
    'metadata.labels': all(pod.metadata.labels),
    'metadata.annotations': all(pod.metadata.annotations),
    'spec.nodeName': pod.spec.nodeName,
    'spec.serviceAccountName': pod.spec.serviceAccountName,
    'status.podIP': podIp,
    'status.podIPs': podIp,
    'status.hostIP': hostIp,
    'status.hostIPs': hostIp,
  };
  return fields[path] ?? '';
}

function amountOf(
  { containerName, resource, divisor }: NonNullable<NonNullable<EnvVar['valueFrom']>['resourceFieldRef']>,
  container: Container,
  { pod, allocatable }: EnvContext,
): string {
  const { initContainers = [], containers } = pod.spec;
  const named = [...initContainers, ...containers].find(({ name }) => name === containerName) ?? container;
  const [of, what = ''] = resource.split(/\.(.*)/s);
  const { limits, requests } = named.resources ?? {};
  const amount =
    (of === 'limits' ? limits : requests)?.[what] ?? (of === 'limits' ? allocatable[what] : undefined) ?? '0';
  const unit = parseQuantity(divisor === undefined || divisor === '0' ? '1' : divisor);
  return String(Math.ceil(parseQuantity(amount) / unit));
}
