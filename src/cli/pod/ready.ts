import type { Pod } from '../../lib/kube/index.ts';

export const isPodReady = ({ status }: Pod): boolean =>
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') ?? false;
