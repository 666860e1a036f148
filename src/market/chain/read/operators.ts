import { searchLogs } from '../rpc/log-search.ts';
import type { Address, KnownOperators } from '../types.ts';
import type { Reader } from './reader.ts';
import type { Setup } from './setup.ts';

const MAX_LOG_REQUESTS = 5000;
const MAX_ACCOUNTS = 256;

/** The contract keeps only the present operator of a deposit, so the earlier ones come from logs. */
export async function readOperators(reader: Reader, setup: Setup, keys: readonly Address[]): Promise<KnownOperators> {
  const found = new Set<Address>();
  const blocks = { from: setup.deployedIn, to: reader.block.number, maxRequests: MAX_LOG_REQUESTS };
  const hasEnded = await searchLogs(reader.rpc, reader.filter('stakes', 'OperatorSet'), blocks, (logs) => {
    for (const { topics, data } of logs)
      if (keys.includes(`0x${topics[1]?.slice(-40)}`) && data.length === 66) found.add(`0x${data.slice(-40)}`);
    return found.size > MAX_ACCOUNTS;
  });
  return { accounts: [...found].slice(0, MAX_ACCOUNTS), isComplete: hasEnded && found.size <= MAX_ACCOUNTS };
}
