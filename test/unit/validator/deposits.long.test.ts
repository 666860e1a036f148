import { expect, test } from 'vitest';
import { runTwice, survive } from '../../../bench/trust/deposits/campaign.ts';
import { FAULTS, type Fault } from '../../../bench/trust/deposits/faults.ts';
import { StakedFlock } from '../../../bench/trust/deposits/staked-flock.ts';
import { FakeCluster } from '../cli/pull/fake-cluster.ts';
import { NETWORK } from './flock.ts';

test('a network names a chain and certifies under its name, and only a key that runs twice on purpose is slashed', async () => {
  await using staked = await StakedFlock.start(3);
  const { flock, market, model, stakers } = staked;
  const before = await staked.certified(NETWORK);
  await staked.followChain();
  await staked.deposit();
  const after = await staked.certified(market.network);

  await using cluster = await FakeCluster.start({
    pods: () => new Map([...flock.birds].map(([name, { running }]) => [name, running])),
    models: () => [model],
    charter: flock.charterFile,
    authority: flock.authority,
  });
  for (const version of [before, after]) {
    const { code, err } = await cluster.murmur('pull', 'digits', '--version', version, '--out', version);
    expect(code, err).toBe(0);
  }

  const faults: readonly Fault[] = Object.values(FAULTS);
  for (const fault of faults) expect((await survive(staked, stakers[1]!, fault)).gap, fault.what).toBe(fault.gap);
  expect((await runTwice(staked, stakers[0]!, false)).gap).toBe('NoHistory');
  expect(await staked.slash()).toEqual([]);
  await runTwice(staked, stakers[0]!, true);
  expect(await staked.slash()).toEqual(['flock-0']);
});
