import { z } from 'zod';
import { decodeEvent } from '../abi.ts';
import { ChainError } from '../errors.ts';
import { range } from '../rpc/batches.ts';
import { Searched, searchLogs } from '../rpc/log-search.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, ChainJob, OpenChallenge } from '../types.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import type { Setup } from './setup.ts';

/** One step of a search reads the newest logs, then pieces, and then older logs. */
const NEW_LOG_REQUESTS = 20;
const PIECES = 2000;
const OLD_LOG_REQUESTS = 180;

const challengedSchema = z.object({ job: record.number, key: addressSchema, index: z.uint32() });

/** A holding with open challenges, and those that were found at the reader's block. */
interface Challenged {
  readonly job: ChainJob;
  readonly key: Address;
  readonly count: number;
  readonly open: OpenChallenge[];
  readonly tried: Set<number>;
}

/** Where to look for the challenges of a holding. */
interface Leads {
  /** Pieces that a log named, or whose challenge was open. */
  readonly indexes: Set<number>;
  nextPiece: number;
}

const isLacking = ({ open, count }: Challenged): boolean => open.length < count;

/**
 * Finds open challenges. Contracts of 0.3.0 only count them, so they are searched in steps, in two independent ways: in the logs, and by
 * reading the challenge of every piece.
 *
 * Guarantees:
 * - Each step goes on where the last one ended or failed, so repeated reads find all, even if the endpoint leaves out logs.
 * - What is remembered only says where to look. A challenge is listed only if the state of the block has it open.
 * - A search that the endpoint interrupts fails no view. A holding then counts more challenges than are listed.
 */
export class Challenges {
  readonly #setup: Setup;
  readonly #searched = new Searched();
  /** By `job/key`. */
  readonly #leads = new Map<string, Leads>();

  constructor(setup: Setup) {
    this.#setup = setup;
  }

  /** The jobs with their open challenges. @param mustSearch throws if the endpoint interrupts the search */
  async addTo(reader: Reader, jobs: readonly ChainJob[], mustSearch = false): Promise<readonly ChainJob[]> {
    const all = jobs.flatMap((job) =>
      (job.storage?.holdings ?? [])
        .filter(({ openChallenges }) => openChallenges > 0)
        .map(
          ({ key, openChallenges }): Challenged => ({ job, key, count: openChallenges, open: [], tried: new Set() }),
        ),
    );
    if (this.#setup.contractsRelease === '0.3.0') {
      await this.#followLeads(reader, all);
      await this.#search(reader, all).catch((error: unknown) => {
        if (mustSearch || !(error instanceof ChainError)) throw error;
      });
    } else await Promise.all(all.map((holding) => this.#readList(reader, holding)));
    return jobs.map((job) => {
      const challenges = all
        .filter((it) => it.job === job)
        .flatMap(({ open }) => open.toSorted((a, b) => a.deadline - b.deadline || a.index - b.index));
      return job.storage === undefined ? job : { ...job, storage: { ...job.storage, challenges } };
    });
  }

  async #readList(reader: Reader, holding: Challenged): Promise<void> {
    const { job, key, count } = holding;
    const indexes = await reader.read('storage', 'openChallengesOf', [job.id, key], z.array(z.uint32()).length(count));
    await this.#try(reader, holding, indexes);
  }

  async #search(reader: Reader, all: readonly Challenged[]): Promise<void> {
    await this.#searchLogs(reader, all, NEW_LOG_REQUESTS);
    const lacking = all.filter(isLacking);
    await Promise.all(lacking.map((it) => this.#readPieces(reader, it, Math.ceil(PIECES / lacking.length))));
    await this.#searchLogs(reader, all, OLD_LOG_REQUESTS);
  }

  /** One search serves all holdings. */
  async #searchLogs(reader: Reader, all: readonly Challenged[], maxRequests: number): Promise<void> {
    if (!all.some(isLacking)) return;
    const blocks = { from: this.#setup.deployedIn, to: reader.block.number, maxRequests, searched: this.#searched };
    await searchLogs(reader.rpc, reader.filter('storage', 'Challenged'), blocks, async (logs) => {
      for (const log of logs) {
        const { data } = challengedSchema.safeParse(decodeEvent('storage', 'Challenged', log));
        if (data !== undefined) this.#leadsOf(data.job, data.key).indexes.add(data.index);
      }
      await this.#followLeads(reader, all.filter(isLacking));
      return !all.some(isLacking);
    }).catch((error: unknown) => {
      // The pieces are read whatever is wrong with the logs.
      if (!(error instanceof ChainError)) throw error;
    });
  }

  async #readPieces(reader: Reader, holding: Challenged, most: number): Promise<void> {
    const pieces = holding.job.result?.pieces ?? 0;
    const leads = this.#leadsOf(holding.job.id, holding.key);
    const end = Math.min(pieces, leads.nextPiece + most);
    await this.#try(reader, holding, range(leads.nextPiece, end - 1));
    leads.nextPiece = end < pieces ? end : 0;
  }

  async #followLeads(reader: Reader, all: readonly Challenged[]): Promise<void> {
    await Promise.all(all.map((it) => this.#try(reader, it, [...this.#leadsOf(it.job.id, it.key).indexes])));
  }

  async #try(reader: Reader, { job, key, open, tried }: Challenged, indexes: readonly number[]): Promise<void> {
    const leads = this.#leadsOf(job.id, key);
    const read = async (index: number): Promise<void> => {
      tried.add(index);
      const { state, ...rest } = await reader.read('storage', 'challengeOf', [job.id, key, index], record.challenge);
      if (state !== 'Open') return void leads.indexes.delete(index);
      leads.indexes.add(index);
      open.push({ key, index, ...rest });
    };
    await Promise.all(indexes.filter((index) => !tried.has(index)).map(read));
  }

  #leadsOf(job: number, key: Address): Leads {
    const leads = this.#leads.get(`${job}/${key}`) ?? { indexes: new Set(), nextPiece: 0 };
    this.#leads.set(`${job}/${key}`, leads);
    return leads;
  }
}

/** Whether a job lists all challenges that its holdings count. */
export const hasAllChallenges = ({ storage }: ChainJob): boolean =>
  storage === undefined ||
  storage.challenges.length >= storage.holdings.reduce((sum, { openChallenges }) => sum + openChallenges, 0);

/** So many steps read every piece for every holder. */
export const stepsForAll = ({ result, storage }: ChainJob): number =>
  1 + Math.ceil(((result?.pieces ?? 0) * (storage?.holdings.length ?? 0)) / PIECES);
