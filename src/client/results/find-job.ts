/** Reads a job and its result from the chain. */
import type { Chain, ChainJob, JobResult } from '../../market/chain/index.ts';
import { failed } from '../errors.ts';

/** A chain, and the words that select it in the commands that messages advise. */
interface JobSource {
  readonly chain: Chain;
  readonly where: string;
}

/** @throws CommandError */
export async function findJob({ chain, where }: JobSource, id: number, at: 'finalized' | 'latest'): Promise<ChainJob> {
  const job = await chain.job(id, { at });
  if (job !== undefined) return job;
  throw failed(
    `There is no job ${id}${at === 'finalized' ? ' in a finalized block' : ''}.`,
    `List the jobs: murmur job list ${where}`,
  );
}

/** @throws CommandError if no statement has named one */
export function resultOf({ id, result, closedAt }: ChainJob, { where }: JobSource): JobResult {
  if (result !== undefined) return result;
  if (closedAt !== 0)
    throw failed(`Job ${id} has ended without a result.`, `See why: murmur job status ${id} ${where}`);
  throw failed(
    `Job ${id} has no result yet.`,
    `Validators attest one after each period of training. See how far it is: murmur job status ${id} ${where}`,
  );
}
