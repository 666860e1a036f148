import { z } from 'zod';
import { decodeEvent } from '../abi.ts';
import { searchLogs } from '../rpc/blocks.ts';
import type { Address, JobStorage, OpenChallenge } from '../types.ts';
import { type JobMemory, remembered } from './job-memory.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';

/** Of one holding. Further ones show as these are answered. */
const MAX_CHALLENGES = 256;
const MAX_LOG_REQUESTS = 200;

interface Offered {
  readonly id: number;
  readonly job: record.JobRecord;
  readonly offer: record.OfferRecord;
}

/** The contract counts the open challenges of a holding, but only logs say which they are. */
async function findChallenges(
  reader: Reader,
  { id, job }: Offered,
  key: Address,
  count: number,
  known: readonly number[],
): Promise<readonly OpenChallenge[]> {
  const open: OpenChallenge[] = [];
  const tried = new Set<number>();
  const hasAll = async (indexes: readonly number[]): Promise<boolean> => {
    const fresh = [...new Set(indexes)].filter((index) => !tried.has(index));
    await Promise.all(
      fresh.map(async (index) => {
        tried.add(index);
        const { state, ...rest } = await reader.read('storage', 'challengeOf', [id, key, index], record.challenge);
        if (state === 'Open') open.push({ key, index, ...rest });
      }),
    );
    return open.length >= Math.min(count, MAX_CHALLENGES);
  };
  if (count > 0 && !(await hasAll(known))) {
    const blocks = { from: job.submittedIn, to: reader.block.number, maxRequests: MAX_LOG_REQUESTS };
    const schema = z.object({ index: z.uint32() });
    await searchLogs(reader.rpc, reader.filter('storage', 'Challenged', id, key), blocks, (logs) =>
      hasAll(logs.flatMap((log) => schema.safeParse(decodeEvent('storage', 'Challenged', log)).data?.index ?? [])),
    );
  }
  return open.sort((a, b) => a.deadline - b.deadline || a.index - b.index).slice(0, MAX_CHALLENGES);
}

export async function readStorage(
  reader: Reader,
  offered: Offered,
  depositors: readonly Address[],
  memory: JobMemory,
): Promise<JobStorage | undefined> {
  const { id, job, offer } = offered;
  if (offer.offeredAt === 0) return undefined;
  if (job.closedAt === 0) return { ...offer, registerUntil: 0, holdings: [], challenges: [] };
  const readHolding = async (key: Address) => {
    const { state, ...rest } = await reader.read('storage', 'holdingOf', [id, key], record.holding);
    if (state === 'None') return [];
    const challenges = await findChallenges(
      reader,
      offered,
      key,
      rest.openChallenges,
      memory.challenged.get(key) ?? [],
    );
    memory.challenged.set(
      key,
      challenges.map(({ index }) => index),
    );
    return [{ holding: { key, state, ...rest }, challenges }];
  };
  const [registerUntil, ...found] = await Promise.all([
    reader.read('storage', 'registerUntil', [id], record.number),
    ...depositors.toSorted().map((key) => remembered(memory.holdings, key, () => readHolding(key))),
  ]);
  const held = found.flat();
  return {
    ...offer,
    registerUntil,
    holdings: held.map(({ holding }) => holding),
    challenges: held.flatMap(({ challenges }) => challenges),
  };
}
