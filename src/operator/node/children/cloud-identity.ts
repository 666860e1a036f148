import type { ValidatorNodeSpec } from '../../../api/index.ts';
import { isRecord } from '../../../lib/base/index.ts';

type Annotations = Readonly<Record<string, string>>;

/** The webhooks of EKS and AKS give the pod's identity to each container that their annotation does not list, with this separator. */
const SKIP_LISTS: Annotations = {
  'eks.amazonaws.com/skip-containers': ',',
  'azure.workload.identity/skip-containers': ';',
};

/** Whoever changes more than the resources of the signer's container may have given it a PKCS #11 module that reaches a cloud's key service. */
function hasOwnSigner({ podTemplate }: ValidatorNodeSpec): boolean {
  const { containers, initContainers } = podTemplate?.spec ?? {};
  return [containers, initContainers]
    .flat()
    .some(
      (one) =>
        isRecord(one) &&
        one.name === 'signer' &&
        Object.keys(one).some((field) => field !== 'name' && field !== 'resources'),
    );
}

/** Keeps the cloud identity of a pod from the sidecars that the operator adds. Only the validator reads buckets. */
export function withoutCloudIdentity(annotations: Annotations, spec: ValidatorNodeSpec): Annotations {
  const sidecars = [spec.role === 'server' || hasOwnSigner(spec) ? [] : 'signer', spec.vllm ? 'vllm' : []].flat();
  if (sidecars.length === 0) return annotations;
  const lists = Object.entries(SKIP_LISTS).map(([name, separator]) => [
    name,
    [annotations[name], ...sidecars].filter(Boolean).join(separator),
  ]);
  return { ...annotations, ...Object.fromEntries(lists) };
}
