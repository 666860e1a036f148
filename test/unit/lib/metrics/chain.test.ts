import { describe, expect, it } from 'vitest';
import type { ChainStatus, Network, ValidatorNode } from '../../../../src/api/index.ts';
import { chainLines } from '../../../../src/cli/fleet/chain-line.ts';
import { chainText } from '../../../../src/cli/render/chain-summary.ts';
import { depositMetrics } from '../../../../src/operator/chain/metrics.ts';
import { operatorMetrics } from '../../../../src/operator/context/metrics.ts';
import { jointMetrics } from '../../../../src/operator/joint/metrics.ts';
import { marketOf } from '../../../../src/ui/market-view.ts';

const chain: ChainStatus = {
  ...{ network: 'a'.repeat(64), block: 90, period: 4, pendingTransactions: 0, deposited: '99', earned: '12.5' },
  token: { symbol: 'TEST', decimals: 18 },
  gasAccount: { address: `0x${'a'.repeat(40)}`, balance: '0.25' },
  jobs: [
    { id: 1, phase: 'Training', price: '250.5', budget: '1200', earned: '12.5' },
    { id: 2, phase: 'Refused', price: '1', budget: '5', earned: '0' },
  ],
};
const network = { metadata: { namespace: 'd', name: 'n' }, status: { chain } } as Network;
const node = (state: string) =>
  ({
    metadata: { namespace: 'd', name: 'v' },
    spec: { network: 'n', stake: { amount: 1 } },
    status: { stake: { deposit: { state, amount: '99', weight: 99, limit: 100, earned: '12.5' } } },
  }) as ValidatorNode;

describe('deposits, earnings, prices and gas', () => {
  it('are in the metrics, until their objects are gone', async () => {
    const metrics = operatorMetrics();
    const series = jointMetrics(metrics.gauges);
    metrics.addNodeSeries(depositMetrics(metrics.gauges));
    series.observeJoint(network, { chain }, []);
    for (const one of [node('Active'), node('Slashed')]) metrics.observeNode(one, one.status!);
    const lines = async () =>
      (await metrics.registry.metrics()).split('\n').filter((line) => /^murmuration_\w+_(tokens|ether)\{/.test(line));
    expect((await lines()).toSorted()).toEqual([
      'murmuration_chain_gas_balance_ether{namespace="d",network="n"} 0.25',
      'murmuration_job_budget_tokens{namespace="d",network="n",job_id="1"} 1200',
      'murmuration_job_earned_tokens{namespace="d",network="n",job_id="1"} 12.5',
      'murmuration_job_price_tokens{namespace="d",network="n",job_id="1"} 250.5',
      'murmuration_network_earned_tokens{namespace="d",network="n"} 12.5',
      'murmuration_validator_deposit_tokens{namespace="d",network="n",validator="v",state="Slashed"} 99',
      'murmuration_validator_earned_tokens{namespace="d",network="n",validator="v"} 12.5',
    ]);
    series.forgetJoint('d', 'n');
    metrics.forgetNode('d', 'n', 'v');
    expect(await lines()).toEqual([]);
  });

  it('are in murmur status', () => {
    expect(chainLines(network).flatMap(chainText)).toEqual([
      'Chain of n: period 4, 99 TEST deposited, 12.5 TEST earned, 0.25 ether for gas',
      '  job 1: Training, price 250.5, earned 12.5 of 1200 TEST',
    ]);
  });

  it('are in the web page', () => {
    expect(marketOf(chain, [node('Active')])).toMatchObject({ gas: '0.25', deposits: [{ name: 'v', amount: '99' }] });
  });
});

it('shows holdings, challenges and lost bonds in the metrics', async () => {
  const metrics = operatorMetrics();
  jointMetrics(metrics.gauges).observeJoint(
    network,
    { chain: { ...chain, bonds: { holdings: 3, openChallenges: 2, recentlyLost: 1 } } },
    [],
  );
  const text = await metrics.registry.metrics();
  for (const [name, value] of Object.entries({ holdings: 3, open_challenges: 2, recently_lost_bonds: 1 }))
    expect(text).toContain(`murmuration_chain_${name}{namespace="d",network="n"} ${value}`);
});
