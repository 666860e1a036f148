import { ValidatorNodeSpec } from '../../api/index.ts';
import type { ValidatorNode } from '../kinds.ts';
import { type Limit, podLimitFix, volumeLimitFix } from '../reconcile/limit-range.ts';
import { buildPod } from './children/pod.ts';

/** What a spec must change so that the next pod and volume of a validator are admitted. For `murmur doctor`, which asks before they are refused. */
export function limitFixes(
  spec: Omit<ValidatorNodeSpec, 'identity' | 'stake'>,
  limits: readonly Limit[],
): readonly string[] {
  // Neither names nor the setting change the resources of a pod.
  const node = {
    metadata: { name: 'any', uid: 'any' },
    spec: { ...ValidatorNodeSpec.parse({}), ...spec },
  } as ValidatorNode;
  const pod = buildPod(node, { image: '', authority: '', sources: [], claims: new Set() });
  return [podLimitFix(pod, limits), volumeLimitFix(limits, String(spec.storage.size))].filter(
    (fix) => fix !== undefined,
  );
}
