import type { Address, Deployment } from './types.ts';

/** An address of a spec or a status, as it is compared. */
export const lowerCase = (address: string): Address => `0x${address.slice(2).toLowerCase()}`;

interface NamedDeployment {
  readonly chainId: number;
  readonly contracts: Readonly<Record<keyof Deployment['contracts'], string>>;
}

/** The deployment that a spec names. */
export const deploymentOf = ({ chainId, contracts }: NamedDeployment): Deployment => ({
  chainId,
  contracts: {
    stakes: lowerCase(contracts.stakes),
    jobs: lowerCase(contracts.jobs),
    storage: lowerCase(contracts.storage),
    governance: lowerCase(contracts.governance),
  },
});
