import { z } from 'zod';
import { jsonIfValid } from '../../lib/codec/index.ts';
import { type Address, addressSchema, type Call, type ChainJob, type ChainView } from '../../market/chain/index.ts';

/** Losses are kept so that each is reported once. */
const MAX_LOSSES = 1000;

const lossSchema = z.object({
  job: z.int(),
  key: addressSchema,
  of: z.enum(['training', 'storage']),
  /** When the operator saw it, in unix ms. */
  seenAt: z.number(),
});
export type Loss = z.output<typeof lossSchema>;

const bondsSchema = z.object({
  /** Jobs in which we have a bond, or may just have posted one. */
  jobs: z.array(z.int()),
  losses: z.array(lossSchema),
});

/** The operator records its bonds, since a view drops a job in the very block in which its last bond is lost. */
export type BondRecord = z.output<typeof bondsSchema>;

export const NO_BONDS: BondRecord = { jobs: [], losses: [] };

/** A damaged record counts as empty. The next view has the bonds that are still at stake. */
export const readBonds = (text: string | undefined): BondRecord => jsonIfValid(text, bondsSchema) ?? NO_BONDS;

const bondsIn = ({ id: job, bonds, storage }: ChainJob, ours: ReadonlySet<Address>) =>
  [
    ...bonds.map(({ key, state }) => ({ job, key, state, of: 'training' as const })),
    ...(storage?.holdings ?? []).map(({ key, state }) => ({ job, key, state, of: 'storage' as const })),
  ].filter(({ key }) => ours.has(key));

const takesBonds = ({ closedAt, storage }: ChainJob, { block }: ChainView): boolean =>
  closedAt === 0 || (storage !== undefined && storage.vacant > 0 && block.time < storage.registerUntil);

/** Adds what a view says, which was asked for the jobs of the record. @param now unix ms */
export function withView(before: BondRecord, view: ChainView, ours: ReadonlySet<Address>, now: number): BondRecord {
  const isWatched = (job: ChainJob): boolean =>
    bondsIn(job, ours).some(({ state }) => state === 'Held' || state === 'Open') ||
    (before.jobs.includes(job.id) && takesBonds(job, view));
  const lost = view.jobs
    .flatMap((job) => bondsIn(job, ours))
    .filter(({ state }) => state === 'Lost' || state === 'Failed')
    .filter(({ job, key, of }) => !before.losses.some((it) => it.job === job && it.key === key && it.of === of))
    .map(({ job, key, of }) => ({ job, key, of, seenAt: now }));
  return {
    jobs: view.jobs.filter(isWatched).map(({ id }) => id),
    losses: [...before.losses, ...lost].slice(-MAX_LOSSES),
  };
}

/** Adds the jobs for which calls post a bond. It may be lost before the operator reads the chain again. */
export function withCalls(before: BondRecord, calls: readonly Call[]): BondRecord {
  const posted = calls.flatMap((call) => (call.do === 'take' || call.do === 'hold' ? [call.job] : []));
  return { ...before, jobs: [...new Set([...before.jobs, ...posted])].sort((a, b) => a - b) };
}

export const lossText = ({ job, key, of }: Loss): string =>
  of === 'storage'
    ? `Key ${key} has lost its bond and its pay for keeping the result of job ${job}, since a challenge was not answered.`
    : `Key ${key} has lost its bond for job ${job}, since a statement says that it abandoned the job.`;

/** The holdings of our keys whose bond is at stake, each with the challenges that were found. */
export const openHoldings = (view: ChainView, ours: ReadonlySet<Address>) =>
  view.jobs.flatMap(({ id, storage }) =>
    (storage?.holdings ?? [])
      .filter(({ key, state }) => ours.has(key) && state === 'Open')
      .map((it) => ({ ...it, job: id, found: storage?.challenges.filter(({ key }) => key === it.key) ?? [] })),
  );
