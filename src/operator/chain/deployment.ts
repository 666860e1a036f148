import type { Deployment } from '../../market/chain/index.ts';
import type { ChainCharter } from '../../network/membership/index.ts';

/** Whether a charter is about this deployment. */
export const isAbout = (chain: ChainCharter | undefined, { chainId, contracts }: Deployment): chain is ChainCharter =>
  chain?.chainId === chainId && chain.stakes === contracts.stakes && chain.jobs === contracts.jobs;
