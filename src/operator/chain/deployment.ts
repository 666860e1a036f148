import type { ChainSpec } from '../../api/index.ts';
import type { Address, Deployment } from '../../chain/index.ts';
import type { ChainCharter } from '../../membership/index.ts';

export const lowerCase = (address: string): Address => `0x${address.slice(2).toLowerCase()}`;

/** The deployment that a spec names. */
export const deploymentOf = ({ chainId, contracts }: ChainSpec): Deployment => ({
  chainId,
  contracts: {
    stakes: lowerCase(contracts.stakes),
    jobs: lowerCase(contracts.jobs),
    storage: lowerCase(contracts.storage),
    governance: lowerCase(contracts.governance),
  },
});

/** Whether a charter is about this deployment. */
export const isAbout = (chain: ChainCharter | undefined, { chainId, contracts }: Deployment): chain is ChainCharter =>
  chain?.chainId === chainId && chain.stakes === contracts.stakes && chain.jobs === contracts.jobs;
