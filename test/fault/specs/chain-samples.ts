import type { Sample } from './samples.ts';

/** No operator connects anywhere with these: the Secret of the endpoint is missing, and with `owner` no agreement names the chain. */
const NOTHING = 'no-such-thing';
const ADDRESS = `0x${'1'.repeat(40)}`;
const chain = {
  rpcSecretRef: { name: 'missing' },
  chainId: 31_337,
  contracts: { stakes: ADDRESS, jobs: ADDRESS, storage: ADDRESS, governance: ADDRESS },
  gasAccount: { secretRef: { name: 'missing' } },
};
const joint = { chain };
const hiring = { chain: { ...chain, workers: { contract: ADDRESS, price: '1', budget: '10' } } };
const alone = {
  owner: undefined,
  chain: { ...chain, accepts: { minPrice: '1', maxWeights: 1000, maxJobs: 1, hosts: [] } },
};

const address: Sample = { valid: [`0x${'aB'.repeat(20)}`], nonsense: ['0x1', 'a'.repeat(42)], alongside: joint };
const secret: Sample = { valid: [NOTHING], nonsense: ['Upper', 'a b'], alongside: joint };
const tokens: Sample = { valid: ['0', '12.5'], nonsense: ['-1', '1e3', ''], alongside: alone };

/** Test values for `spec.chain` of a Network. */
export const CHAIN_SAMPLES: Readonly<Record<string, Sample>> = {
  'Network.chain.rpc': {
    valid: ['http://127.0.0.1:0'],
    nonsense: ['node', 'http://'],
    alongside: { owner: 'clinic-a', chain, 'chain.rpcSecretRef': undefined },
  },
  'Network.chain.rpcSecretRef.name': secret,
  'Network.chain.chainId': { valid: [1337], alongside: joint },
  'Network.chain.contracts.stakes': address,
  'Network.chain.contracts.jobs': address,
  'Network.chain.contracts.storage': address,
  'Network.chain.contracts.governance': address,
  'Network.chain.gasAccount.secretRef.name': secret,
  'Network.chain.withdrawalAddress': address,
  'Network.chain.slashing': { valid: ['Submit'], alongside: joint },
  'Network.chain.maxBond': { ...tokens, alongside: joint },
  'Network.chain.workers.contract': { ...address, alongside: hiring },
  'Network.chain.workers.price': { valid: ['0.5'], nonsense: ['0.0', '-1'], alongside: hiring },
  'Network.chain.workers.budget': { ...tokens, alongside: hiring },
  'Network.chain.accepts.minPay': tokens,
  'Network.chain.accepts.minPrice': tokens,
  'Network.chain.accepts.minGainPrice': tokens,
  'Network.chain.accepts.minStoragePay': tokens,
  'Network.chain.accepts.maxWeights': { valid: [50_000], alongside: alone },
  'Network.chain.accepts.maxJobs': { valid: [2], alongside: alone },
  'Network.chain.accepts.hosts': { valid: [['data.example']], nonsense: [['Upper'], ['a/b']], alongside: alone },
};
