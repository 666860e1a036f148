import { expect, it } from 'vitest';
import { ChunkStore } from '../../../../src/network/chunks/index.ts';
import { StoredVersions } from '../../../../src/validator/replicas/stored-versions.ts';
import { EMPTY_HISTORY } from '../../../../src/validator/volume/history-store.ts';
import { LOAN_DATA } from '../../ml/data/own/loans.ts';
import { Hub } from '../../network/chunks/swarm/hub.ts';
import { charterOf, folder, peer, version } from '../fixtures.ts';
import { digits } from '../flock.ts';

it('with own probes, a new validator serves no version until it knows the best one', async () => {
  const [best, newest] = [version(4, 100), version(4, 900)];
  const model = {
    ...digits({ data: LOAN_DATA, serving: { version: 'best' } }),
    certified: { version: newest.cid.toString(), age: 900 },
  };
  const store = await ChunkStore.open(await folder());
  const { holdings, fetcher } = new Hub().join(peer(0), store);
  holdings.follow(newest.cid, newest.manifest);
  const stored = new StoredVersions({
    ...{ store, holdings, fetcher },
    charter: () => ({ ...charterOf([]), models: [model] }),
    certificates: { list: () => [] },
    history: { of: () => EMPTY_HISTORY },
    peers: () => [],
    isFleetComplete: () => true,
  });
  expect(stored.served(model)).toBeUndefined();
  stored.choose(model.uid, { cid: best.cid.toString(), age: 100 });
  expect(stored.served(model)?.age).toBe(100);
});
