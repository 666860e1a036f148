// Finds the logs that have the content of proposals.

import { keccak256, stringToHex } from 'viem/utils';
import { z } from 'zod';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { decodeEvent, encodeValues, methodOf } from '../abi.ts';
import type { ProposalOptions } from '../chain.ts';
import { hasOldLogs } from '../probe.ts';
import { range } from '../rpc/batches.ts';
import { blockAt, bytes, findBlock, firstBlockFrom, type Log, logsIn } from '../rpc/blocks.ts';
import { ifRefused } from '../rpc/endpoint.ts';
import { Searched, searchLogs } from '../rpc/log-search.ts';
import { addressSchema } from '../schemas.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import type { Setup } from './setup.ts';

/** The newest are shown. */
const MAX_PROPOSALS = 500;
const MAX_LOG_REQUESTS = 5000;

const createdSchema = z.object({
  proposalId: z.bigint(),
  proposer: addressSchema,
  targets: z.array(addressSchema),
  values: z.array(z.bigint()),
  calldatas: z.array(bytes),
  voteStart: record.number,
  voteEnd: record.number,
  description: z.string(),
});
export type Created = z.infer<typeof createdSchema>;
export type Content = Pick<Created, 'targets' | 'values' | 'calldatas' | 'description'>;

/** The arguments of `queue` and `execute`. */
export const argumentsOf = (it: Content): readonly unknown[] => [
  it.targets,
  it.values,
  it.calldatas,
  keccak256(stringToHex(it.description)),
];

export const idOf = (content: Content): bigint =>
  BigInt(keccak256(encodeValues(methodOf('governance', 'hashProposal').inputs, argumentsOf(content))));

const filterOf = (reader: Reader) => reader.filter('governance', 'ProposalCreated');

/** One whose content does not match its id is left out, as is a description that is not UTF-8. */
const proposalsIn = (logs: readonly Log[]): Created[] =>
  logs
    .flatMap((log) => createdSchema.safeParse(decodeEvent('governance', 'ProposalCreated', log)).data ?? [])
    .filter((it) => idOf(it) === it.proposalId);

/** A vote starts one period after its proposal, so the state says in which blocks to look. */
export async function findProposal(reader: Reader, setup: Setup, id: bigint): Promise<Created | undefined> {
  const { rpc, block } = reader;
  const voteStart = await reader.read('governance', 'proposalSnapshot', [id], record.number);
  if (voteStart === 0) return undefined;
  const firstFrom = (time: number) => firstBlockFrom(rpc, time - setup.periodSeconds, setup.deployedIn, block.number);
  const [from, after] = await Promise.all([firstFrom(voteStart), firstFrom(voteStart + 1)]);
  let found: Created | undefined;
  await searchLogs(rpc, filterOf(reader), { from, to: after - 1, maxRequests: MAX_LOG_REQUESTS }, (logs) => {
    found = proposalsIn(logs).find(({ proposalId }) => proposalId === id);
    return found !== undefined;
  });
  if (found === undefined) throw rpc.endpoint.badAnswer(`has no readable log of the proposal in block ${from}`);
  return found;
}

/** Oldest first. */
export async function findProposals(reader: Reader, setup: Setup, options: ProposalOptions): Promise<Created[]> {
  const blocks = await (setup.contractsRelease === '0.3.0'
    ? searchBlocks(reader, setup, options)
    : listedBlocks(reader));
  const newest = [...new Set(blocks)].sort((a, b) => a - b).slice(-MAX_PROPOSALS);
  const all = newest.map(async (block) => {
    const logs = await logsIn(reader.rpc, filterOf(reader), block);
    if (logs.length === 0) throw reader.rpc.endpoint.lacksLog('ProposalCreated', block);
    return proposalsIn(logs);
  });
  return (await Promise.all(all)).flat().slice(-MAX_PROPOSALS);
}

async function listedBlocks(reader: Reader): Promise<number[]> {
  const count = await reader.read('governance', 'proposalCount', [], record.number);
  const newest = range(Math.max(0, count - MAX_PROPOSALS), count - 1);
  return Promise.all(newest.map((at) => reader.read('governance', 'proposedIn', [at], record.number)));
}

const blockNumber = z.int().min(0);
const cursorSchema = z.object({
  /** The deployment. A trial chain that was made anew can repeat its addresses, but not its time. */
  of: z.string(),
  searched: z.array(z.tuple([blockNumber, blockNumber])),
  /** The searched blocks that have proposals. */
  blocks: z.array(blockNumber),
});

/** Searches the blocks that no earlier search has read, newest first. The cursor keeps only finalized ones. */
async function searchBlocks(reader: Reader, setup: Setup, { cursor, onGap }: ProposalOptions): Promise<number[]> {
  const { rpc } = reader;
  const [from, to] = [setup.deployedIn, reader.block.number];
  const of = `${setup.deployment.chainId}/${setup.addresses.governance}/${setup.genesis}`;
  const saved = jsonIfValid(await cursor?.load(), cursorSchema.extend({ of: z.literal(of) }));
  const [searched, blocks] = [new Searched(saved?.searched), saved?.blocks ?? []];
  const final = (await findBlock(rpc, 'finalized').catch(ifRefused(null)))?.number ?? 0;
  // Logs that were dropped can look like blocks without proposals.
  const hasLogs = await hasOldLogs(reader);
  try {
    await searchLogs(rpc, filterOf(reader), { from, to, searched, maxRequests: MAX_LOG_REQUESTS }, (logs) => {
      for (const log of logs) blocks.push(log.blockNumber);
      return false;
    });
  } finally {
    const ranges = searched.ranges.map(([first, last]) => [first, Math.min(last, final)]);
    if (hasLogs)
      await cursor?.save(JSON.stringify({ of, searched: ranges, blocks: blocks.filter((it) => it <= final) }));
  }
  const gap = hasLogs ? searched.newestGap([from, to])?.[1] : to;
  if (gap !== undefined) {
    if (onGap === undefined) throw rpc.endpoint.badAnswer('gives too few logs to find all proposals');
    onGap((await blockAt(rpc, gap)).time);
  }
  return blocks.filter((it) => it <= to);
}
