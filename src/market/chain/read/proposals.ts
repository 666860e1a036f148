import { z } from 'zod';
import { decodeValues, encodeCall, methodOf, ORDERS } from '../abi.ts';
import type { Hex, Proposal, RuleChange } from '../types.ts';
import type { Created } from './proposal-search.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import { decodeSpending, isSameCall, type ProposedCall, payOutFees, type Spending } from './spending.ts';

const STATES = ['Pending', 'Active', 'Canceled', 'Defeated', 'Succeeded', 'Queued', 'Expired', 'Executed'] as const;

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

export async function readProposals(reader: Reader, all: readonly Created[]): Promise<readonly Proposal[]> {
  const payOut = await payOutFees(reader);
  return Promise.all(all.map((created) => readProposal(reader, created, payOut)));
}
