// The contracts of a network on an EVM chain: their ABIs, and the bytecode of those that are deployed (docs/contracts.md).
// The files in compiled/ are generated from contracts/.
// Other modules import this file only.

export { governanceAbi, governanceBytecode } from './compiled/governance.ts';
export { jobsAbi, jobsBytecode } from './compiled/jobs.ts';
export { rulesAbi } from './compiled/rules.ts';
export { stakesAbi, stakesBytecode } from './compiled/stakes.ts';
export { storageAbi, storageBytecode } from './compiled/storage.ts';
export { timelockAbi } from './compiled/timelock.ts';
