/** Turns the statuses of a Network with a chain and of its validators into what the page shows of them. Pure. */
import type { ChainStatus, ValidatorNode } from '../api/index.ts';
import type { ShownMarket } from './page-state.ts';

export const marketOf = (
  { token, period, settledPeriod, gasAccount, earned, jobs }: ChainStatus,
  nodes: readonly ValidatorNode[],
): ShownMarket => ({
  symbol: token.symbol,
  period,
  ...(settledPeriod === undefined ? {} : { settledPeriod }),
  ...(gasAccount === undefined ? {} : { gas: gasAccount.balance }),
  earned,
  deposits: nodes.flatMap(({ metadata, status }) =>
    status?.stake?.deposit === undefined ? [] : [{ ...status.stake.deposit, name: metadata.name }],
  ),
  jobs,
});
