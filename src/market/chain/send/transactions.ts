import { secp256k1 } from '@noble/curves/secp256k1.js';
import { keccak256, serializeTransaction } from 'viem/utils';
import { z } from 'zod';
import { formatAmount } from '../amounts.ts';
import { ChainError } from '../errors.ts';
import { fromHex, toHex } from '../keys.ts';
import { type Block, count, logSchema, quantity } from '../rpc/blocks.ts';
import { Refusal, type Rpc } from '../rpc/endpoint.ts';
import { addressSchema } from '../schemas.ts';
import type { Address, Hex } from '../types.ts';
import { revertOf } from './reverts.ts';

const GWEI = 10n ** 9n;
export const DEFAULT_CEILING = 500n * GWEI;
/** The limit of EIP-7825. */
const MAX_GAS = 2n ** 24n;

/** In wei per gas. */
export interface Fees {
  readonly maxFee: bigint;
  readonly tip: bigint;
}

export interface Signed {
  readonly raw: Hex;
  readonly hash: Hex;
}

const min = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const max = (a: bigint, b: bigint): bigint => (a > b ? a : b);

/** What a new transaction offers. It stays valid while the base fee doubles. */
export async function readFees({ ask }: Rpc, { baseFee }: Block, ceiling: bigint): Promise<Fees> {
  const wanted = await ask('eth_maxPriorityFeePerGas', [], quantity).catch((error: unknown) => {
    if (error instanceof Refusal) return GWEI;
    throw error;
  });
  // The tip is paid in full, so an endpoint must not be able to choose a large one.
  const tip = min(wanted, ceiling / 10n);
  return { maxFee: min(2n * baseFee + tip, ceiling), tip };
}

/**
 * The fees of a replacement, or undefined if the limits allow none. Nodes want a tenth more of both. A transaction that offers eight
 * times the usual fee is not stuck for its fee, and an endpoint that holds it back must not drive it to the ceiling.
 */
export function raised(old: Fees, now: Fees, ceiling: bigint): Fees | undefined {
  const up = (fee: bigint): bigint => fee + fee / 4n + 1n;
  const maxFee = min(max(up(old.maxFee), now.maxFee), min(8n * now.maxFee, ceiling));
  if (maxFee <= old.maxFee + old.maxFee / 10n) return undefined;
  return { maxFee, tip: min(max(up(old.tip), now.tip), maxFee) };
}

export const tooDear = (baseFee: bigint, ceiling: bigint): ChainError =>
  new ChainError(
    'NoGas',
    `gas costs ${formatAmount(baseFee, 9)} gwei, and no more than ${formatAmount(ceiling, 9)} is offered; wait until it is cheaper`,
  );

export const noGas = (account: Address, balance: bigint, needed: bigint): ChainError =>
  new ChainError(
    'NoGas',
    `the account ${account} has ${formatAmount(balance, 18)} ether for gas, and needs ${formatAmount(needed, 18)}; send it more`,
  );

/** @param what names the call in errors @throws ChainError with the contract's error in words */
export async function estimate({ ask }: Rpc, what: string, from: Address, call: { to?: Address; data: Hex }) {
  try {
    const gas = await ask('eth_estimateGas', [{ from, to: call.to, data: call.data }], quantity);
    if (gas > MAX_GAS) throw new ChainError('Reverted', `${what} needs ${gas} gas, which is too much`, 'TooMuchGas');
    return gas;
  } catch (error) {
    throw error instanceof Refusal && error.reason === 'Reverted' ? revertOf(what, error) : error;
  }
}

/** The state can change before a transaction is mined, and gas that is not used costs nothing. */
export const withMargin = (gas: bigint): bigint => min(gas + gas / 4n + 60_000n, MAX_GAS);

export function sign(
  secret: Uint8Array,
  { maxFee, tip, ...rest }: Fees & { chainId: number; nonce: number; gas: bigint; to?: Address; data: Hex },
): Signed {
  const fields = { type: 'eip1559', ...rest, maxFeePerGas: maxFee, maxPriorityFeePerGas: tip } as const;
  const digest = fromHex(keccak256(serializeTransaction(fields)));
  const signature = secp256k1.sign(digest, secret, { prehash: false, format: 'recovered' });
  const [r, s] = [toHex(signature.subarray(1, 33)), toHex(signature.subarray(33))];
  const raw = serializeTransaction(fields, { r, s, yParity: signature[0] ?? 0 });
  return { raw, hash: keccak256(raw) };
}

/** @returns the refusal, unless the endpoint has the transaction or its nonce is used */
export async function broadcast({ ask }: Rpc, { raw }: Signed): Promise<Refusal | undefined> {
  try {
    await ask('eth_sendRawTransaction', [raw], z.unknown());
    return undefined;
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    return /\bknown|already|nonce.*too low|OldNonce/i.test(error.text) ? undefined : error;
  }
}

const receiptSchema = z.object({
  status: count,
  to: addressSchema.nullish(),
  contractAddress: addressSchema.nullish(),
  blockNumber: count,
  gasUsed: quantity,
  effectiveGasPrice: quantity.nullish(),
  logs: z.array(logSchema),
});
export type Mined = z.infer<typeof receiptSchema> & { readonly hash: Hex };

/** The receipt of whichever of these transactions is in a block. */
export async function findReceipt({ ask }: Rpc, hashes: readonly Hex[]): Promise<Mined | undefined> {
  const all = hashes.map(async (hash) => {
    const receipt = await ask('eth_getTransactionReceipt', [hash], receiptSchema.nullable());
    return receipt === null ? [] : [{ ...receipt, hash }];
  });
  return (await Promise.all(all)).flat()[0];
}
