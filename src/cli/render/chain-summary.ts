import type { ChainLine } from '../fleet/chain-line.ts';

/** A line for the deposits of a network, and one for each job that it has not refused. */
export function chainText({ name, token, deposited, earned, gasAccount, period, jobs }: ChainLine): readonly string[] {
  const { symbol } = token;
  const gas = gasAccount === undefined ? '' : `, ${Number(Number(gasAccount.balance).toPrecision(4))} ether for gas`;
  return [
    `Chain of ${name}: period ${period}, ${deposited} ${symbol} deposited, ${earned} ${symbol} earned${gas}`,
    ...jobs
      .filter(({ phase }) => phase !== 'Refused')
      .map(
        (job) => `  job ${job.id}: ${job.phase}, price ${job.price}, earned ${job.earned} of ${job.budget} ${symbol}`,
      ),
  ];
}
