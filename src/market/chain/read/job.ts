import { sha256 } from 'viem/utils';
import { z } from 'zod';
import type { ConnectOptions } from '../chain.ts';
import { payTree } from '../encodings.ts';
import { ChainError } from '../errors.ts';
import { fromHex, ZERO_HASH } from '../keys.ts';
import { STATEMENT_PERIODS } from '../limits.ts';
import { bytes } from '../rpc/blocks.ts';
import { Refusal } from '../rpc/endpoint.ts';
import type { Address, ChainJob, Pay } from '../types.ts';
import { type JobMemory, remembered } from './job-memory.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import { periodAt, type Setup } from './setup.ts';
import { readStorage } from './storage.ts';

const MAX_SPEC_BYTES = 32 * 1024;

/** The part of a job that is cheap to read. */
export interface JobHead {
  readonly id: number;
  readonly job: record.JobRecord;
  readonly offer: record.OfferRecord;
  /** It is closed, and has an offer and a result, so it can have holders. */
  readonly canBeHeld: boolean;
}

export interface JobContext extends Pick<ConnectOptions, 'onMissingLog'> {
  readonly reader: Reader;
  readonly setup: Setup;
  readonly depositors: readonly Address[];
  readonly nextPeriod: number;
}

export async function readHead(reader: Reader, id: number): Promise<JobHead> {
  const [job, offer] = await Promise.all([
    reader.read('jobs', 'jobOf', [id], record.job),
    reader.read('storage', 'offerOf', [id], record.offer),
  ]);
  const isOffered = job.closedAt !== 0 && offer.offeredAt !== 0;
  const canBeHeld = isOffered && (await reader.read('jobs', 'resultOf', [id], record.result)).pieces > 0;
  return { id, job, offer, canBeHeld };
}

export const isOver = ({ reader, setup, nextPeriod }: JobContext, { end }: record.JobRecord): boolean =>
  nextPeriod >= end || periodAt(setup, reader.block.time) >= end + STATEMENT_PERIODS;

/** A handler for `catch`: gives `value` in place of a log, if the caller can do without. */
const withoutLog =
  <T>({ onMissingLog }: JobContext, value: T) =>
  (error: unknown): T => {
    const isMissing = error instanceof Refusal || (error instanceof ChainError && error.reason === 'BadAnswer');
    if (!isMissing || onMissingLog === undefined) throw error;
    onMissingLog(error);
    return value;
  };

async function readSubmitted(reader: Reader, { id, job }: JobHead): Promise<Pick<ChainJob, 'peerId' | 'spec'>> {
  const schema = z.object({ peerId: z.string().max(128), spec: bytes });
  const found = (await reader.events('jobs', 'Submitted', id, job.submittedIn, schema)).find(
    ({ spec }) => spec.length <= 2 + 2 * MAX_SPEC_BYTES && sha256(spec) === job.spec,
  );
  if (found === undefined)
    throw reader.rpc.endpoint.badAnswer(`gave a spec for job ${id} that does not match its digest`);
  return { peerId: found.peerId, spec: fromHex(found.spec) };
}

/** The newest pay list of a job, checked against its root. */
export async function readPays(reader: Reader, id: number, job: record.JobRecord): Promise<readonly Pay[]> {
  if (job.payRoot === ZERO_HASH) return [];
  const events = await reader.events('jobs', 'PayAssigned', id, job.assignedIn, z.object({ pays: record.pays }));
  const found = events.findLast(({ pays }) => payTree(pays).at(-1)?.[0] === job.payRoot);
  if (found === undefined)
    throw reader.rpc.endpoint.badAnswer(`gave a pay list for job ${id} that does not match its root`);
  return found.pays;
}

async function readCollected(context: JobContext, { id, job }: JobHead, memory: JobMemory): Promise<ChainJob['pays']> {
  const { reader } = context;
  if (memory.payList?.root !== job.payRoot)
    memory.payList = { root: job.payRoot, pays: await readPays(reader, id, job).catch(withoutLog(context, [])) };
  const collectedBy = async (key: Address): Promise<bigint> =>
    job.collected === 0n ? 0n : reader.read('jobs', 'collectedBy', [id, key], record.amount);
  return Promise.all(
    memory.payList.pays.map(async (pay) => ({
      ...pay,
      collected: await remembered(memory.collected, pay.key, () => collectedBy(pay.key)),
    })),
  );
}

async function readBonds({ reader, depositors }: JobContext, id: number, memory: JobMemory) {
  const all = depositors.toSorted().map(async (key): Promise<ChainJob['bonds']> => {
    const { payer, state } = await remembered(memory.bonds, key, () =>
      reader.read('jobs', 'bondOf', [id, key], record.bond),
    );
    return state === 'None' ? [] : [{ key, payer, state }];
  });
  return (await Promise.all(all)).flat();
}

export async function readJob(context: JobContext, head: JobHead, memory: JobMemory): Promise<ChainJob> {
  const { reader } = context;
  const { id, job } = head;
  const [submitted, price, result, pays, bonds, storage] = await Promise.all([
    memory.submitted ?? readSubmitted(reader, head).catch(withoutLog(context, { peerId: '', spec: new Uint8Array() })),
    reader.read('jobs', 'priceOf', [id], record.amount),
    reader.read('jobs', 'resultOf', [id], record.result),
    readCollected(context, head, memory),
    readBonds(context, id, memory),
    readStorage(reader, head, context.depositors, memory),
  ]);
  memory.submitted = submitted;
  const { spec: specDigest, submittedIn: _submittedIn, assignedIn: _assignedIn, payRoot: _payRoot, ...plain } = job;
  return {
    id,
    ...plain,
    ...submitted,
    specDigest,
    price,
    isOver: isOver(context, job),
    pays,
    bonds,
    ...(result.version === ZERO_HASH ? {} : { result }),
    ...(storage === undefined ? {} : { storage }),
  };
}
