/** Decides what `murmur stake deposit` sends. Pure. */
import type { ValidatorNode } from '../../api/index.ts';
import { type Address, type Call, type ChainKey, type ChainView, dueDeposit, lowerCase } from '../../chain/index.ts';
import { failed, usageError } from '../errors.ts';
import { tokens } from './amounts.ts';
import type { StakeKey } from './stake-keys.ts';

export interface DepositTerms {
  readonly view: ChainView;
  /** That of --amount, for each key. */
  readonly amount: bigint | undefined;
  readonly owner: Address;
  /** The gas account. */
  readonly operator: Address;
}

/** The consent of a validator to a deposit of this owner. */
export function consentOf({ status }: ValidatorNode, owner: Address) {
  const consent = status?.stake?.consent;
  return consent !== undefined && lowerCase(consent.owner) === owner ? consent : undefined;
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
  const [publicKey, consent] = [node.status?.stake?.publicKey, consentOf(node, owner)];
  if (publicKey === undefined || consent === undefined) {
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
  const [identity, signature] = [consent.identity, consent.signature].map((text) => text.replace(/^0x/, ''));
  return [
    {
      do: 'deposit',
      stakeKey: publicKey,
      identity: `0x${identity}`,
      operator,
      amount: (view.hasFixedDeposits ? fixedAmount : chosenAmount)(name, found, terms),
      signature: Buffer.from(signature ?? '', 'hex'),
    },
  ];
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
