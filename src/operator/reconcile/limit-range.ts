/**
 * How a spec must change so that LimitRanges admit its pod and volume. Pure. The API server does not say which container it refuses,
 * and often it is one that the operator has added, such as the signer.
 */
import { z } from 'zod';
import { compareQuantities, isQuantity, parseQuantity } from '../../lib/base/index.ts';

type Amounts = Readonly<Record<string, string>>;
type Bound = 'min' | 'max' | 'maxLimitRequestRatio' | 'default' | 'defaultRequest';

/** An item of `spec.limits` of a LimitRange. Its type is Container, Pod or PersistentVolumeClaim. */
export type Limit = { readonly type: string } & { readonly [B in Bound]?: Amounts };

/** The texts of the admission plugin LimitRanger, and that for a request above the default limit. */
const VIOLATIONS: readonly (readonly [Bound, RegExp])[] = [
  ['min', /minimum (?<resource>[\w-]+) usage per (?<type>\w+) is (?<amount>\w+)/g],
  ['max', /maximum (?<resource>[\w-]+) usage per (?<type>\w+) is (?<amount>\w+)/g],
  ['maxLimitRequestRatio', /[ [](?<resource>[\w-]+) max limit to request ratio per (?<type>\w+) is (?<amount>\w+)/g],
  ['default', /must be less than or equal to (?<resource>[\w-]+) limit of (?<amount>\w+)/g],
];

/** The limits that an error of the API server names. */
export const limitsIn = (message: string): readonly Limit[] =>
  VIOLATIONS.flatMap(([bound, pattern]) =>
    [...message.matchAll(pattern)].flatMap(({ groups: { type = 'Container', resource = '', amount = '' } = {} }) =>
      isQuantity(amount) ? [{ type, [bound]: { [resource]: amount } }] : [],
    ),
  );

/** The resources of containers, each with the limit to suggest where a ratio needs one and there is none. */
const SOME_LIMITS: Amounts = { cpu: '500m', memory: '1Gi', 'ephemeral-storage': '1Gi' };
const RESOURCES = Object.keys(SOME_LIMITS);

const amounts = z.record(z.string(), z.coerce.string().refine(isQuantity)).default({});
const container = z.object({
  name: z.string(),
  restartPolicy: z.string().optional(),
  resources: z.object({ requests: amounts, limits: amounts }).prefault({}),
});
/** A pod template can put anything into these fields. */
const podSchema = z.object({
  spec: z.object({ containers: z.array(container), initContainers: z.array(container).default([]) }),
});
type Container = z.infer<typeof container>;
type Containers = z.infer<typeof podSchema>['spec'];

type Amount = string | undefined;
const sorted = (all: readonly Amount[]): readonly string[] =>
  all.filter((one) => one !== undefined).sort(compareQuantities);
const smallest = (...all: readonly Amount[]): Amount => sorted(all)[0];
const largest = (...all: readonly Amount[]): Amount => sorted(all).at(-1);

/** What all limits of a type together ask of a resource. */
function boundsOf(limits: readonly Limit[], type: string, resource: string) {
  const all = (bound: Bound) => limits.flatMap((limit) => (limit.type === type && limit[bound]?.[resource]) || []);
  const [min, max] = [largest(...all('min')), smallest(...all('max'))];
  return {
    ...{ min, max, ratio: smallest(...all('maxLimitRequestRatio')) },
    ...{ defaultLimit: all('default')[0], defaultRequest: all('defaultRequest')[0] },
    clamp: (amount: Amount): Amount => amount && smallest(largest(amount, min), max),
  };
}

/** The request and the limit of a container once the API server has added defaults. */
function withDefaults({ resources }: Container, limits: readonly Limit[], resource: string) {
  const { defaultLimit, defaultRequest } = boundsOf(limits, 'Container', resource);
  const limit = resources.limits[resource];
  return { request: resources.requests[resource] ?? limit ?? defaultRequest, limit: limit ?? defaultLimit };
}

const roundedUp = (amount: number, resource: string): string =>
  resource === 'cpu' ? `${Math.ceil(amount * 1000)}m` : `${Math.ceil(amount / 2 ** 20)}Mi`;

/** The nearest resources that are admitted; undefined if the container has them. They are complete, since one entry replaces all defaults of a spec. */
function fitted(one: Container, limits: readonly Limit[]): Container['resources'] | undefined {
  const resources: Container['resources'] = { requests: {}, limits: {} };
  let isChanged = false;
  for (const resource of RESOURCES) {
    const { clamp, ratio } = boundsOf(limits, 'Container', resource);
    const given = withDefaults(one, limits, resource);
    const needed = given.limit ?? (ratio && SOME_LIMITS[resource]);
    const limit = clamp(needed && largest(needed, given.request));
    const least = limit && ratio ? parseQuantity(limit) / parseQuantity(ratio) : 0;
    const isTooLow = parseQuantity(given.request ?? 0) < least;
    const request = clamp(isTooLow ? smallest(roundedUp(least, resource), limit) : given.request);
    if (request !== undefined) resources.requests[resource] = request;
    if (limit !== undefined) resources.limits[resource] = limit;
    isChanged ||= compareQuantities(request, given.request) !== 0 || compareQuantities(limit, given.limit) !== 0;
  }
  return isChanged ? resources : undefined;
}

/** The fields are the same in the spec of a validator and in a runtime. */
function containersFix(pod: Containers, limits: readonly Limit[]): string | undefined {
  const names: string[] = [];
  const patch: Record<string, object> = {};
  const template: Record<string, object[]> = {};
  for (const list of ['containers', 'initContainers'] as const) {
    for (const one of pod[list]) {
      const [name, resources] = [one.name, fitted(one, limits)];
      if (resources === undefined) continue;
      names.push(name);
      if (name === 'validator' || name === 'code') patch.resources = resources;
      else if (name === 'vllm') patch.vllm = { resources };
      else template[list] = [...(template[list] ?? []), { name, resources }];
    }
  }
  if (names.length === 0) return undefined;
  if (Object.keys(template).length > 0) patch.podTemplate = { spec: template };
  return `Give container ${names.join(' and ')} resources that the LimitRange allows, by adding ${JSON.stringify(patch)} to the spec.`;
}

/** A limit of the type Pod applies to the sum of the containers that run together. */
function sumFix(
  { containers, initContainers }: Containers,
  limits: readonly Limit[],
  resource: string,
): string | undefined {
  const { min, max, ratio } = boundsOf(limits, 'Pod', resource);
  const running = [...containers, ...initContainers.filter(({ restartPolicy }) => restartPolicy === 'Always')];
  const sumOf = (part: 'request' | 'limit'): number =>
    running.reduce(
      (sum, one) => sum + Math.round(1000 * parseQuantity(withDefaults(one, limits, resource)[part] ?? 0)),
      0,
    ) / 1000;
  const [request, limit] = [sumOf('request'), sumOf('limit')];
  const together = `so that container ${running.map(({ name }) => name).join(' and ')} together`;
  if (limit === 0 && (max ?? ratio) !== undefined)
    return `Set resources.limits.${resource}, since the LimitRange asks each pod for it.`;
  if (max !== undefined && limit > parseQuantity(max))
    return `Lower resources.limits.${resource}, ${together} have at most ${max}.`;
  const least = Math.max(parseQuantity(min ?? 0), ratio === undefined ? 0 : limit / parseQuantity(ratio));
  return request < least
    ? `Raise resources.requests.${resource}, ${together} request at least ${roundedUp(least, resource)}.`
    : undefined;
}

/** What to change so that a pod is admitted; undefined if nothing is known to be wrong with it. */
export function podLimitFix(pod: unknown, limits: readonly Limit[]): string | undefined {
  const spec = podSchema.safeParse(pod).data?.spec;
  if (spec === undefined) return undefined;
  return containersFix(spec, limits) ?? RESOURCES.flatMap((resource) => sumFix(spec, limits, resource) ?? [])[0];
}

/** What to change so that a volume is admitted. @param size undefined if it is known to be refused */
export function volumeLimitFix(limits: readonly Limit[], size?: string): string | undefined {
  const { min, max, clamp } = boundsOf(limits, 'PersistentVolumeClaim', 'storage');
  const allowed = clamp(size) ?? min ?? max;
  return compareQuantities(allowed, size) === 0
    ? undefined
    : `Set spec.storage.size to ${allowed}, which the LimitRange allows.`;
}
