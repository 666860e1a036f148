/** What all containers of a validator's pod have in common. */
import type { ValidatorNodeSpec } from '../../../api/index.ts';
import { parseQuantity } from '../../../lib/base/index.ts';
import type { Pod } from '../../../lib/kube/index.ts';

const GPU_RESOURCE = 'nvidia.com/gpu';

type Container = NonNullable<Pod['spec']>['containers'][number];

export const hardened = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
} as const;

export function containerResources({ requests, limits, gpu }: ValidatorNodeSpec['resources']): Container['resources'] {
  const text = (amounts: Readonly<Record<string, string | number>>): Record<string, string> =>
    Object.fromEntries(Object.entries(amounts).map(([name, amount]) => [name, String(amount)]));
  const asked = withinLimits(text(requests), text(limits));
  if (gpu === undefined) return { requests: asked, limits: text(limits) };
  if (gpu.resourceClaims !== undefined) {
    return {
      requests: asked,
      limits: text(limits),
      claims: gpu.resourceClaims.map(({ name }) => ({ name })),
    };
  }
  return {
    requests: asked,
    limits: { ...text(limits), [gpu.resourceName ?? GPU_RESOURCE]: String(gpu.count) },
  };
}

type Amounts = Readonly<Record<string, string>>;

/** A limit below the default request lowers the request. Other specs with such a limit are rejected. */
const withinLimits = (requests: Amounts, limits: Amounts): Record<string, string> =>
  Object.fromEntries(
    Object.entries(requests).map(([name, amount]) => {
      const limit = limits[name];
      return [name, limit !== undefined && parseQuantity(limit) < parseQuantity(amount) ? limit : amount];
    }),
  );
