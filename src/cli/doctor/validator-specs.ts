/** The specs of all validators that a namespace has or should have. Pure. */
import { LABELS, type ValidatorNodeSpec } from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';

/** A spec with the number of validators that it is for. */
export interface SpecUse {
  /** `ValidatorFleet flock` or `ValidatorNode lone`. */
  readonly of: string;
  readonly spec: Omit<ValidatorNodeSpec, 'identity' | 'stake'>;
  /** Desired number of validators. */
  readonly wanted: number;
  /** Of these, validators that have no pod. */
  readonly missing: number;
  /** Those that have no volume. One that sleeps has a volume and no pod, and a pod can wait for its volume. */
  readonly missingVolumes: number;
}

const hasVolume = ({ status }: Pick<Listed['nodes'][number], 'status'>): boolean => (status?.volumeSize ?? '0') !== '0';

/** What the validator and its vLLM request. */
export const gpusOf = ({ resources, vllm }: SpecUse['spec']) =>
  [resources.gpu, vllm?.resources.gpu].filter((gpu) => gpu !== undefined);

/** One for each fleet, and one for each ValidatorNode without a fleet. */
export function specsOf({ fleets, nodes }: Pick<Listed, 'fleets' | 'nodes'>): readonly SpecUse[] {
  const fleetOf = (node: Listed['nodes'][number]): string | undefined => node.metadata.labels?.[LABELS.fleet];
  const ofFleets = fleets.map(({ metadata: { name }, spec: { replicas, template } }) => {
    const running = nodes.filter((node) => fleetOf(node) === name && node.status?.podName !== undefined).length;
    return {
      of: `ValidatorFleet ${name}`,
      spec: template.spec,
      wanted: replicas,
      missing: Math.max(0, replicas - running),
      missingVolumes: Math.max(0, replicas - nodes.filter((node) => fleetOf(node) === name && hasVolume(node)).length),
    };
  });
  const alone = nodes
    .filter((node) => fleetOf(node) === undefined)
    .map(({ metadata, spec, status }) => ({
      of: `ValidatorNode ${metadata.name}`,
      spec,
      wanted: 1,
      missing: status?.podName === undefined ? 1 : 0,
      missingVolumes: hasVolume({ status }) ? 0 : 1,
    }));
  return [...ofFleets, ...alone];
}
