import { addressOfSpender, BASES, type Contract, encodeCall } from '../abi.ts';
import { type Call, isWorkersCall } from '../calls.ts';
import { lowerCase } from '../deployment.ts';
import { certificateValue, compactSignature, evidenceValue, payProof, payTree, statementValue } from '../encodings.ts';
import { ChainError } from '../errors.ts';
import { addressOfKey, depositDigest, toHex } from '../keys.ts';
import { readPays } from '../read/job.ts';
import { argumentsOf, type Content, findProposal } from '../read/proposal-search.ts';
import { encodeChange } from '../read/proposals.ts';
import type { Reader } from '../read/reader.ts';
import * as record from '../read/records.ts';
import type { Setup } from '../read/setup.ts';
import { payOutFees, transferCall } from '../read/spending.ts';
import { bytes, hexNumber } from '../rpc/blocks.ts';
import { Refusal } from '../rpc/endpoint.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, Hex, Holder, Spender } from '../types.ts';
import { refused, revertOf } from './reverts.ts';
import { encodeWorkersCall } from './worker-requests.ts';

/** A call as the chain takes it. */
export interface Request {
  readonly to: Address;
  readonly data: Hex;
  /** The tokens that it takes from the sender. */
  readonly spends?: { readonly contract: Spender; readonly amount: bigint };
}

/** Encodes a call, and reads what it needs from the chain. */
export async function requestOf(reader: Reader, setup: Setup, from: Address, call: Call): Promise<Request> {
  if (isWorkersCall(call)) {
    const contract = lowerCase(call.contract);
    const { data, amount } = await encodeWorkersCall(reader.withWorkers(contract), call);
    return { to: contract, data, ...(amount > 0n ? { spends: { contract, amount } } : {}) };
  }
  const { addresses, deployment } = setup;
  const to = (contract: Contract, ...args: readonly unknown[]): Request => ({
    to: addresses[contract],
    data: encodeCall(contract, call.do === 'vote' ? 'castVote' : call.do, args),
  });
  const paying = (contract: Holder, amount: bigint, ...args: readonly unknown[]): Request => ({
    ...to(contract, ...args),
    ...(amount > 0n ? { spends: { contract, amount } } : {}),
  });
  const offerOf = (job: number) => reader.read('storage', 'offerOf', [job], record.offer);
  switch (call.do) {
    case 'deposit': {
      const { stakeKey, identity, operator, amount } = call;
      const digest = depositDigest({ chainId: deployment.chainId, stakes: addresses.stakes, identity, owner: from });
      const signature = compactSignature(call.signature, digest, stakeKey);
      if (signature === undefined) throw refused(call.do, 'NotSignedByKey');
      return paying('stakes', amount, addressOfKey(stakeKey), identity, operator, amount, signature);
    }
    case 'topUp':
      return paying('stakes', call.amount, call.key, call.amount);
    case 'giveNotice':
    case 'withdraw':
      return to('stakes', call.key);
    case 'setOperator':
      return to('stakes', call.key, call.operator);
    case 'slash': {
      const evidence = evidenceValue(call.evidence);
      if (evidence === undefined) throw refused(call.do, 'NotEvidence');
      return to('stakes', evidence);
    }
    case 'settle': {
      const { certified } = call;
      const certificate = certificateValue(deployment, setup.network, certified);
      return to('jobs', statementValue(certified.statement), certificate, certified.accounts);
    }
    case 'collect': {
      const pays = await readPays(reader, call.job, await reader.read('jobs', 'jobOf', [call.job], record.job));
      const index = pays.findIndex(({ key }) => key === call.key.toLowerCase());
      if (index < 0) throw new ChainError('Reverted', `job ${call.job} has no pay for ${call.key}`);
      return to('jobs', call.job, pays[index], payProof(payTree(pays), index));
    }
    case 'payOut':
      return to(call.contract, call.account);
    case 'payOutTo':
      return to(call.contract, call.to);
    case 'take':
      return paying('jobs', (await reader.read('jobs', 'jobOf', [call.job], record.job)).bond, call.job, call.key);
    case 'returnBond':
      return to('jobs', call.job, call.key);
    case 'close':
    case 'cancel':
      return to('jobs', call.job);
    case 'submit': {
      const terms = { ...call.terms, pay: BASES.indexOf(call.terms.pay), maxFee: call.maxFee };
      return paying('jobs', call.funds, call.salt, terms, call.funds, call.peerId, toHex(call.spec));
    }
    case 'approve':
      return to('token', addressOfSpender(addresses, call.contract), call.amount);
    case 'mint':
      return to('token', call.to, call.amount);
    case 'offer':
      return paying('storage', call.funds, call.job, call.holders, call.periods, call.funds);
    case 'reclaim':
      return to('storage', call.job);
    case 'hold':
      return paying('storage', (await offerOf(call.job)).bond, call.job, call.key);
    case 'challenge':
      return paying('storage', (await offerOf(call.job)).challengeFee, call.job, call.key, call.index);
    case 'answer':
      return to('storage', call.job, call.key, call.index, toHex(call.piece), call.path);
    case 'forfeit':
      return to('storage', call.job, call.key, call.index);
    case 'finish':
      return to('storage', call.job, call.key);
    case 'propose': {
      const { targets, values, calldatas, description } = await contentOf(reader, call);
      await checkChanges(
        reader,
        calldatas.filter((_, at) => targets[at] === addresses.rules),
      );
      return to('governance', targets, values, calldatas, description);
    }
    case 'vote':
      return to('governance', call.proposal, ['against', 'for', 'abstain'].indexOf(call.support));
    case 'queue':
    case 'execute': {
      const proposal = await findProposal(reader, setup, call.proposal);
      if (proposal === undefined) throw refused(call.do, 'GovernorNonexistentProposal');
      return to('governance', ...argumentsOf(proposal));
    }
  }
}

/** The calls that a proposal makes. */
export async function contentOf(
  reader: Reader,
  { changes, description }: Extract<Call, { do: 'propose' }>,
): Promise<Content> {
  const settings = changes.filter((it) => it.rule !== 'spend').map(encodeChange);
  const transfers = changes.filter((it) => it.rule === 'spend').map((it) => transferCall(reader, it));
  const calls = [
    ...settings.map((data) => ({ target: reader.addresses.rules, data })),
    ...(transfers.length === 0 ? [] : [await payOutFees(reader), ...transfers]),
  ];
  const [targets, calldatas] = [calls.map(({ target }) => target), calls.map(({ data }) => data)];
  return { targets, values: calls.map(() => 0n), calldatas, description };
}

/** The Governor accepts any proposal, so a value outside of the limits would only fail 21 periods later. */
async function checkChanges(reader: Reader, calls: readonly Hex[]): Promise<void> {
  const from = await reader.read('rules', 'timelock', [], addressSchema);
  const block = hexNumber(reader.block.number);
  try {
    await Promise.all(
      calls.map((data) => reader.rpc.ask('eth_call', [{ from, to: reader.addresses.rules, data }, block], bytes)),
    );
  } catch (error) {
    throw error instanceof Refusal && error.reason === 'Reverted' ? revertOf('propose', error) : error;
  }
}
