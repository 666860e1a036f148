import { keccak256, stringToHex } from 'viem/utils';
import { z } from 'zod';
import { decodeEvent, decodeValues, encodeCall, encodeValues, methodOf, ORDERS } from '../abi.ts';
import { bytes, searchLogs } from '../rpc/blocks.ts';
import { addressSchema } from '../schemas.ts';
import type { Hex, Proposal, RuleChange } from '../types.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import type { Setup } from './setup.ts';
import { decodeSpending, isSameCall, type ProposedCall, payOutFees, type Spending } from './spending.ts';

/** The newest are shown. */
const MAX_PROPOSALS = 500;
const MAX_LOG_REQUESTS = 5000;
const STATES = ['Pending', 'Active', 'Canceled', 'Defeated', 'Succeeded', 'Queued', 'Expired', 'Executed'] as const;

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
type Created = z.infer<typeof createdSchema>;

type Setting = Exclude<RuleChange, Spending>;

const SETTERS: Readonly<Record<Setting['rule'], readonly [string, z.ZodType<Setting>]>> = {
  fee: ['setFee', record.number.transform((fee) => ({ rule: 'fee', fee }))],
  order: ['setOrder', record.order.transform((order) => ({ rule: 'order', order }))],
  penalties: ['setPenalties', record.penalties.transform((penalties) => ({ rule: 'penalties', penalties }))],
  bonds: ['setBonds', record.bonds.transform((bonds) => ({ rule: 'bonds', bonds }))],
  release: ['recommend', record.release.transform((release) => ({ rule: 'release', release }))],
};

function argumentOf(change: Setting): unknown {
  switch (change.rule) {
    case 'fee':
      return change.fee;
    case 'order':
      return ORDERS.indexOf(change.order);
    case 'penalties':
      return change.penalties;
    case 'bonds':
      return change.bonds;
    case 'release':
      return { version: change.release.version, image: change.release.digest };
  }
}

export const encodeChange = (change: Setting): Hex =>
  encodeCall('rules', SETTERS[change.rule][0], [argumentOf(change)]);

function decodeChange(data: Hex): RuleChange | undefined {
  const setter = Object.values(SETTERS).find(([name]) => data.startsWith(methodOf('rules', name).selector));
  if (setter === undefined) return undefined;
  try {
    const change = setter[1].parse(decodeValues(methodOf('rules', setter[0]).inputs, `0x${data.slice(10)}`)[0]);
    // Voters must see exactly what is executed.
    return encodeChange(change) === data ? change : undefined;
  } catch {
    return undefined; // malformed, so it is shown as another call
  }
}

/** The arguments of `queue` and `execute`. The id of a proposal is their hash. */
export const argumentsOf = (
  it: Pick<Created, 'targets' | 'values' | 'calldatas' | 'description'>,
): readonly unknown[] => [it.targets, it.values, it.calldatas, keccak256(stringToHex(it.description))];

/** Proposals from the logs, oldest first. One whose content does not match its id is left out, as is a description that is not UTF-8. */
export async function findProposals(reader: Reader, setup: Setup, id?: bigint): Promise<readonly Created[]> {
  const found: Created[] = [];
  const { inputs } = methodOf('governance', 'hashProposal');
  const blocks = { from: setup.deployedIn, to: reader.block.number, maxRequests: MAX_LOG_REQUESTS };
  const isComplete = await searchLogs(reader.rpc, reader.filter('governance', 'ProposalCreated'), blocks, (logs) => {
    const some = logs
      .flatMap((log) => createdSchema.safeParse(decodeEvent('governance', 'ProposalCreated', log)).data ?? [])
      .filter((it) => id === undefined || it.proposalId === id)
      .filter((it) => BigInt(keccak256(encodeValues(inputs, argumentsOf(it)))) === it.proposalId);
    found.unshift(...some.slice(-MAX_PROPOSALS));
    return found.length >= (id === undefined ? MAX_PROPOSALS : 1);
  });
  if (!isComplete) throw reader.rpc.endpoint.badAnswer('gives logs for too few blocks at a time to find all proposals');
  return found.slice(-MAX_PROPOSALS);
}

async function readProposal(reader: Reader, created: Created, payOut: ProposedCall): Promise<Proposal> {
  const { proposalId: id, proposer, description, voteStart, voteEnd } = created;
  const [state, eta, [against, inFavour, abstain], quorum] = await Promise.all([
    reader.read('governance', 'state', [id], record.oneOf(STATES)),
    reader.read('governance', 'proposalEta', [id], record.number),
    reader.read('governance', 'proposalVotes', [id], z.tuple([record.number, record.number, record.number])),
    voteStart < reader.block.time ? reader.read('governance', 'quorum', [voteStart], record.clamped) : undefined,
  ]);
  const calls = created.targets.map((target, at) => {
    const call = { target, value: created.values[at] ?? 0n, data: created.calldatas[at] ?? '0x' };
    return {
      call,
      change:
        target === reader.addresses.rules && call.value === 0n ? decodeChange(call.data) : decodeSpending(reader, call),
    };
  });
  return {
    id,
    proposer,
    description,
    changes: calls.flatMap(({ change }) => change ?? []),
    otherCalls: calls.flatMap(({ call, change }) => (change === undefined && !isSameCall(call, payOut) ? [call] : [])),
    state,
    voteStart,
    voteEnd,
    eta,
    votes: { for: inFavour, against, abstain },
    ...(quorum === undefined ? {} : { quorum }),
  };
}

export async function readProposals(reader: Reader, setup: Setup): Promise<readonly Proposal[]> {
  const [all, payOut] = await Promise.all([findProposals(reader, setup), payOutFees(reader)]);
  return Promise.all(all.map((created) => readProposal(reader, created, payOut)));
}
