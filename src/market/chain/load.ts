// viem takes long to load, and a network without a chain does not need it.
import type {
  AccountOptions,
  Chain,
  ChainFacts,
  ConnectOptions,
  DeployOptions,
  DeployWorkersOptions,
  Encodings,
} from './chain.ts';
import type { Address, DeploymentFile, WorkersDeployment } from './types.ts';

/** Checks the chain id, and that the four contracts belong together. @throws ChainError */
export const connectChain = async (options: ConnectOptions): Promise<Chain> =>
  (await import('./connect.ts')).connectChain(options);

/** Creates the five contracts, and waits until they are mined. The file has no endpoints yet. @throws ChainError */
export const deployContracts = async (options: DeployOptions): Promise<DeploymentFile> =>
  (await import('./deploy.ts')).deployContracts(options);

/** Adds Workers to a deployment that lacks it. @throws ChainError */
export const deployWorkers = async (options: DeployWorkersOptions): Promise<WorkersDeployment> =>
  (await import('./deploy.ts')).deployWorkers(options);

/** Reads what a command shows before it deploys, such as the token's decimals. @throws ChainError */
export const inspectChain = async (options: AccountOptions & { readonly token: Address }): Promise<ChainFacts> =>
  (await import('./deploy.ts')).inspectChain(options);

/** Creates a token with 18 decimals that anybody can `mint`. @throws ChainError */
export const deployTestToken = async (options: AccountOptions): Promise<Address> =>
  (await import('./deploy.ts')).deployTestToken(options);

export const loadEncodings = async (): Promise<Encodings> => (await import('./encodings.ts')).encodings;
