import type { ChainStatus } from '../../api/index.ts';
import type { Gauges, Show } from '../metrics/gauges.ts';
import { type NodeSeries, OF_NODE } from '../node/metrics.ts';

const NETWORK = ['namespace', 'network'] as const;
const JOB = [...NETWORK, 'job_id'] as const;

/** Metrics of networks with a chain. Amounts are whole tokens. */
export function chainMetrics(gauges: Gauges) {
  const ofNetwork = gauges.with(NETWORK);
  const ofJob = gauges.with(JOB);
  const block = ofNetwork('murmuration_chain_finalized_block', 'Number of the last finalized block that was read.');
  const period = ofNetwork('murmuration_chain_period', 'Period of that block.');
  const settled = ofNetwork('murmuration_chain_settled_period', 'Period of the last statement on the chain.');
  const gas = ofNetwork('murmuration_chain_gas_balance_ether', 'Balance of the gas account.');
  const pending = ofNetwork('murmuration_chain_pending_transactions', 'Our transactions that are not final.');
  const earned = ofNetwork('murmuration_network_earned_tokens', 'What our stake keys have earned with jobs.');
  const holdings = ofNetwork('murmuration_chain_holdings', 'Results that our stake keys keep for a bond.');
  const challenges = ofNetwork(
    'murmuration_chain_open_challenges',
    'Challenges of our holdings without a final answer.',
  );
  const lost = ofNetwork('murmuration_chain_recently_lost_bonds', 'Our bonds whose loss was seen within the last day.');
  const jobs = gauges.add({
    name: 'murmuration_jobs',
    help: 'Number of jobs in the status of a Network, by phase.',
    labels: [...NETWORK, 'phase'],
  });
  const price = ofJob('murmuration_job_price_tokens', 'Price of an accepted job, for a million units of work.');
  const budget = ofJob('murmuration_job_budget_tokens', 'Budget of an accepted job.');
  const ofOurKeys = ofJob('murmuration_job_earned_tokens', 'What our stake keys have earned with an accepted job.');

  return (show: Show, of: Record<(typeof NETWORK)[number], string>, chain: ChainStatus): void => {
    show(block, of, chain.block);
    show(period, of, chain.period);
    show(settled, of, chain.settledPeriod);
    show(gas, of, chain.gasAccount && Number(chain.gasAccount.balance));
    show(pending, of, chain.pendingTransactions);
    show(earned, of, Number(chain.earned));
    show(holdings, of, chain.bonds?.holdings);
    show(challenges, of, chain.bonds?.openChallenges);
    show(lost, of, chain.bonds?.recentlyLost);
    for (const [phase, { length }] of Map.groupBy(chain.jobs, (job) => job.phase)) show(jobs, { ...of, phase }, length);
    // Anybody can submit jobs, so refused ones get no series.
    for (const job of chain.jobs.filter(({ phase }) => phase !== 'Refused')) {
      const labels = { ...of, job_id: String(job.id) };
      show(price, labels, Number(job.price));
      show(budget, labels, Number(job.budget));
      show(ofOurKeys, labels, Number(job.earned));
    }
  };
}

/** Metrics of the deposits of validators. */
export function depositMetrics(gauges: Gauges): NodeSeries {
  const amount = gauges.add({
    name: 'murmuration_validator_deposit_tokens',
    help: "What is left of the deposit of the validator's stake key, by state: Active, Leaving, Slashed or Withdrawn.",
    labels: [...OF_NODE, 'state'],
  });
  const earned = gauges.add({
    name: 'murmuration_validator_earned_tokens',
    help: "What the validator's stake key has earned with jobs.",
    labels: OF_NODE,
  });
  return (show, labels, { stake }) => {
    if (stake?.deposit === undefined) return;
    show(amount, { ...labels, state: stake.deposit.state }, Number(stake.deposit.amount));
    show(earned, labels, Number(stake.deposit.earned));
  };
}
