// The client of a network's contracts on an EVM chain (docs/reference/contracts.md): views of their state, and a sender of transactions.
// This file loads neither viem nor the files in compiled/, which are generated from contracts/. Its async functions do.
// Other modules import this file only.

export * from './amounts.ts';
export * from './calls.ts';
export type * from './chain.ts';
export * from './deployment.ts';
export * from './errors.ts';
export * from './keys.ts';
export * from './keystore.ts';
export * from './limits.ts';
export * from './load.ts';
export * from './schemas.ts';
export type * from './types.ts';
export * from './workers.ts';
