import type { ChainCharter, CharterJob } from '../../../../src/network/membership/index.ts';
import { aDeployment } from '../../market/chain/views.ts';

export const aCharterJob = (job: Partial<CharterJob>): CharterJob => ({
  ...{ id: 1, peerId: '', specDigest: `0x${'0'.repeat(64)}`, pay: 'gain', work: 1000, start: 1, end: 1000 },
  ...{ budget: '1000', price: '8', maxPrice: '8', earned: '0', pays: [], bonded: [], isPaused: false, isClosed: false },
  ...job,
});

/** A deployment that is not open, so that validators make no statements. */
export const aChainCharter = (chain: Partial<ChainCharter>): ChainCharter => ({
  ...{ chainId: aDeployment.chainId, stakes: aDeployment.contracts.stakes, jobs: aDeployment.contracts.jobs },
  ...{ network: 'a'.repeat(64), genesis: 1_700_000_000, periodSeconds: 86_400, nextPeriod: 0, isOpen: false },
  ...{ keys: [], snapshots: [], work: [], hosts: [] },
  ...chain,
});
