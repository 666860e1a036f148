import { ANNOTATIONS } from '../../api/index.ts';
import { difference, type Pod } from '../../lib/kube/index.ts';
import { PEER_ID, STAKE_KEY } from '../labels.ts';
import { withoutSignerContext } from './children/signer-context.ts';

/**
 * The first field in which a pod differs from the planned one, such as `spec.containers[0].image`. Undefined if the pod only has
 * fields that the plan no longer has.
 */
export function changedField(pod: Pod, planned: Pod): string | undefined {
  const { labels, annotations = {} } = planned.metadata;
  const { [ANNOTATIONS.podHash]: _, [STAKE_KEY]: __, [PEER_ID]: ___, ...wanted } = annotations;
  const [spec, has] = [planned, pod].map((one) => one.spec && withoutSignerContext(one.spec));
  return difference({ metadata: { labels, annotations: wanted }, spec }, { ...pod, spec: has });
}
