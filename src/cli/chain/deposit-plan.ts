/** Decides what `murmur stake deposit` sends. Pure. */
import type { ValidatorNode } from '../../api/index.ts';
import { failed, usageError } from '../../client/errors.ts';
import {
  type Address,
  type Call,
  type ChainKey,
  type ChainView,
  type Deployment,
  depositDigest,
  dueDeposit,
} from '../../market/chain/index.ts';
import { verifySignature } from '../../network/trust/index.ts';
import { tokens } from './amounts.ts';
import type { StakeKey } from './stake-keys.ts';

export interface DepositTerms {
  readonly deployment: Deployment;
  readonly view: ChainView;
  /** That of --amount, for each key. */
  readonly amount: bigint | undefined;
  readonly owner: Address;
  /** The gas account. */
  readonly operator: Address;
}

type Consent = Pick<Extract<Call, { do: 'deposit' }>, 'stakeKey' | 'identity' | 'signature'>;

/** The consent of a validator to a deposit of this owner. Just after a move, its status still has the one for the old deployment. */
export function consentOf(
  { status }: ValidatorNode,
  owner: Address,
  { chainId, contracts }: Deployment,
): Consent | undefined {
  const { publicKey: stakeKey, consent } = status?.stake ?? {};
  if (stakeKey === undefined || consent === undefined) return undefined;
  const identity = `0x${consent.identity.replace(/^0x/, '')}` as const;
  const signature = Buffer.from(consent.signature.replace(/^0x/, ''), 'hex');
  const digest = depositDigest({ chainId, stakes: contracts.stakes, identity, owner });
  return verifySignature(digest, signature, stakeKey) ? { stakeKey, identity, signature } : undefined;
}

/** The calls for one validator; none if there is nothing to do. @throws CommandError */
export function depositCalls({ name, node, key }: StakeKey, terms: DepositTerms): Call[] {
  const { view, owner, operator } = terms;
  const found = view.keys.find((one) => one.key === key);
  if (found?.deposit !== undefined) {
    const calls: Call[] = [];
    if (found.deposit.state !== 'Active' || found.deposit.owner !== owner) return calls;
    if (dueDeposit(view, found) > 0n)
      calls.push({ do: 'topUp', key: found.key, amount: fixedAmount(name, found, terms) });
    if (found.deposit.operator !== operator) calls.push({ do: 'setOperator', key: found.key, operator });
    return calls;
  }
  const consent = consentOf(node, owner, terms.deployment);
  if (consent === undefined) {
    throw failed(
      `${name} has not consented to a deposit of ${owner} yet.`,
      'It does so once it runs and the operator has read the chain. Check `murmur status`, and try again.',
    );
  }
  if (found === undefined || found.limit === 0) {
    throw failed(
      `The key of ${name} is not admitted on the chain.`,
      'A key that is not a founder is admitted by the next statement. Try again after the next period, or name only the other validators.',
    );
  }
  const amount = (view.hasFixedDeposits ? fixedAmount : chosenAmount)(name, found, terms);
  return [{ do: 'deposit', ...consent, operator, amount }];
}

function fixedAmount(name: string, key: ChainKey, { view, amount }: DepositTerms): bigint {
  const [due, paid] = [dueDeposit(view, key), key.deposit?.principal ?? 0n];
  if (amount === undefined) return due;
  if (amount / view.unit === BigInt(key.limit)) return amount - paid;
  throw usageError(`The agreed deposit of ${name} is ${tokens(paid + due, view.token)}.`, 'Leave out --amount.');
}

function chosenAmount(name: string, { limit }: ChainKey, { view: { unit, token }, amount }: DepositTerms): bigint {
  if (amount !== undefined && amount >= unit && amount / unit <= limit) return amount;
  throw usageError(
    `The deposit of ${name} must be from ${tokens(unit, token)} to ${tokens(unit * BigInt(limit), token)}.`,
    amount === undefined ? 'Add --amount.' : 'Choose another --amount.',
  );
}
