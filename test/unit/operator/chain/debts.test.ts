import { describe, expect, it } from 'vitest';
import { ANNOTATIONS, DEBTS_FINALIZER, type Network } from '../../../../src/api/index.ts';
import type { Existing } from '../../../../src/lib/kube/index.ts';
import { debtsOf, whyNotLeft } from '../../../../src/operator/chain/debts.ts';
import { networkInUse } from '../../../../src/operator/objects/network-in-use.ts';
import { aJob, anAddress, aView } from '../../market/chain/views.ts';
import { a, aSpec, useOf } from './worlds.ts';

const spec = aSpec({
  accepts: { minPrice: '1', maxWeights: 1000, maxJobs: 1, hosts: [] },
  workers: { contract: anAddress(9), price: '1', budget: '5' },
});
const metadata = { name: 'flock', namespace: 'ns', uid: 'uid', finalizers: [DEBTS_FINALIZER] };
const networkWith = (change: object = {}) => ({ metadata, spec, ...change }) as Existing<Network>;
const debtsIn = (change: object) =>
  debtsOf({
    network: networkWith(),
    use: useOf(aView()),
    followed: { owesWorkers: false },
    ours: new Set([a.key]),
    jobs: [],
    ...change,
  } as never);
const debts = debtsIn({ followed: { owesWorkers: true } });

describe('the debts of a Network', () => {
  it('are the pay of workers, verdicts, and results that it keeps for a bond', () => {
    const storage = { holdings: [{ key: a.key, state: 'Open' }], challenges: [] } as never;
    const followed = { owesWorkers: true, accused: [{ isAtStake: true }] };
    expect(debtsIn({ followed, use: useOf(aView({ jobs: [aJob({ id: 4, storage })] })) })?.awaits).toEqual([
      'the pay of enlisted workers',
      'the verdict on a worker',
      'the end of the paid storage for the jobs 4',
    ]);
    expect(debtsIn({})).toBeUndefined();
  });

  it('include the work for a job until its statement has arrived, or none will', () => {
    const at = (period: number, nextPeriod: number) => ({ use: useOf(aView({ period, nextPeriod })) });
    const network = networkWith({ status: { debts: debtsIn({ ...at(5, 5), jobs: [{ id: 1, phase: 'Training' }] }) } });
    expect([at(6, 5), at(6, 6), at(8, 5)].map((when) => debtsIn({ ...when, network })?.awaits)).toEqual([
      ['the statement of period 5'],
      undefined,
      undefined,
    ]);
  });

  it('stay after a restart until the chain and the ledger have been read', () => {
    const network = networkWith({ status: { debts } });
    expect([debtsIn({ network, use: {} }), debtsIn({ network, followed: {} })]).toEqual([debts, debts]);
  });
});

describe.each([
  ['is deleted', { metadata: { ...metadata, deletionTimestamp: 'now' } }],
  ['names another deployment', { metadata, spec: aSpec({ chainId: 5 }) }],
])('a Network with debts that %s', (_, change) => {
  const network = networkWith({ ...change, status: { debts } });

  it('stays with its deployment, and makes no new debts there', () => {
    const { accepts: _accepts, workers: _workers, ...rest } = spec.chain!;
    expect(networkInUse(network).spec.chain).toEqual({ ...rest, maxBond: '0' });
  });

  it('leaves with the annotation that its condition names', () => {
    const [name, value] = whyNotLeft(network, debts)!.message.split(' ').at(-1)!.split('=');
    expect(name).toBe(ANNOTATIONS.skipWait);
    const annotated = { ...network, metadata: { ...network.metadata, annotations: { [name!]: value! } } };
    expect(networkInUse(annotated)).toBe(annotated);
    expect(debtsIn({ network: annotated, followed: { owesWorkers: true } })).toBeUndefined();
  });
});
