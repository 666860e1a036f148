import type { Call, Chain } from '../../market/chain/index.ts';
import { type Round, spareTokens } from './follower.ts';

export interface BondingRound extends Pick<Round, 'view' | 'account'> {
  readonly chain: Pick<Chain, 'balances'>;
  /** What the follower has found for bonds at the start of the round. */
  readonly tokens: bigint;
  /** Tokens of the gas account that are promised to others. */
  readonly reserved: bigint;
  readonly forJobs: (tokens: bigint) => readonly Call[];
  readonly forStorage: (reserved: bigint) => Promise<readonly Call[]>;
}

/** The calls for jobs and storage. Their bonds together leave the reserve in the gas account. */
export async function bondingCalls(
  round: BondingRound,
): Promise<Readonly<Record<'jobs' | 'storage', readonly Call[]>>> {
  const { chain, view, account, tokens, reserved, forJobs, forStorage } = round;
  if (reserved === 0n) return { jobs: forJobs(tokens), storage: await forStorage(0n) };
  // The follower's balance is older than the reserve, and may include pay that has been sent since.
  const jobs = forJobs(spareTokens((await chain.balances(account)).token, reserved));
  const taken = jobs.flatMap((call) => view.jobs.filter(({ id }) => call.do === 'take' && call.job === id));
  return { jobs, storage: await forStorage(taken.reduce((sum, { bond }) => sum + bond, reserved)) };
}
