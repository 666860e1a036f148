import type { Address, Holding, JobStorage } from '../types.ts';
import type { JobMemory } from './job-memory.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';

interface Offered {
  readonly id: number;
  readonly job: record.JobRecord;
  readonly offer: record.OfferRecord;
}

/** Without challenges, which `Challenges` adds. No log is relied on, since one that an endpoint leaves out would cost a bond. */
export async function readStorage(
  reader: Reader,
  offered: Offered,
  depositors: readonly Address[],
  memory: JobMemory,
): Promise<JobStorage | undefined> {
  const { id, job, offer } = offered;
  if (offer.offeredAt === 0) return undefined;
  if (job.closedAt === 0) return { ...offer, registerUntil: 0, holdings: [], challenges: [] };
  const readHolding = async (key: Address): Promise<Holding[]> => {
    const { state, ...rest } = await reader.read('storage', 'holdingOf', [id, key], record.holding);
    return state === 'None' ? [] : [{ key, state, ...rest }];
  };
  // Each new holder takes a vacant place.
  const keys = memory.holders?.vacant === offer.vacant ? memory.holders.keys : depositors.toSorted();
  const [registerUntil, ...found] = await Promise.all([
    reader.read('storage', 'registerUntil', [id], record.number),
    ...keys.map(readHolding),
  ]);
  const holdings = found.flat();
  memory.holders = { vacant: offer.vacant, keys: holdings.map(({ key }) => key) };
  return { ...offer, registerUntil, holdings, challenges: [] };
}
