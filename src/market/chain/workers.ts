// What the contract Workers holds, and what can be computed about it without a chain.
import { peerIdFromString } from '@libp2p/peer-id';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { depositIdentity, type Identity, type WorkerPlace } from '../../network/membership/index.ts';
import { lowerCase } from './deployment.ts';
import { fromHex, toHex, ZERO_ADDRESS } from './keys.ts';
import type { Address, ChainView, DepositState, Hex } from './types.ts';

/** The most active deposits for one Model. */
export const MAX_ENLISTED = 256;

export interface WorkTerms {
  /** For 1,000 rows. 0 if the offer is closed. */
  readonly price: bigint;
  /** For all workers in a period. The contract only shows it. */
  readonly budget: bigint;
}

export interface WorkOffer extends WorkTerms {
  /** `modelDigest` of the Model's uid. */
  readonly model: Hex;
  /** The account that pays. */
  readonly employer: Address;
  /** The stake key for which it acted. */
  readonly key: Address;
  /** Undefined if the text on the chain is malformed, or names another Model. */
  readonly place: WorkerPlace | undefined;
  /** The number of active deposits. */
  readonly enlisted: number;
}

export interface WorkerDeposit {
  /** `workerKey`. Calls and verdicts name it. */
  readonly key: Address;
  readonly peerId: string;
  /** Whether the peer has consented. The contract cannot check that, so a deposit without it must never be admitted. */
  readonly isProven: boolean;
  /** Gets the pay and the deposit. */
  readonly owner: Address;
  readonly model: Hex;
  readonly state: DepositState;
  /** What was deposited. It stays when the deposit is withdrawn or burned. */
  readonly amount: bigint;
  /** All pay so far. */
  readonly paid: bigint;
  readonly enlistedAt: number;
  /** When it can be withdrawn; 0 before its notice. */
  readonly freeAt: number;
}

export interface WorkersView extends Pick<ChainView, 'block' | 'period' | 'genesis' | 'periodSeconds' | 'token'> {
  readonly contract: Address;
  /** The open offers, and those of `deposits`. */
  readonly offers: readonly WorkOffer[];
  /** Oldest first. Several owners can have one for the same peer. */
  readonly deposits: readonly WorkerDeposit[];
  /** Withdrawn deposits of the `owner` that are not paid out. */
  readonly owed: bigint;
}

/** `Workers.keyOf`. It includes the owner, so nobody can occupy the key of another's deposit. */
export const workerKey = (peerId: string, owner: Address): Address =>
  toHex(keccak_256(Buffer.concat([fromHex(depositIdentity(peerId)), fromHex(owner)])).subarray(12));

/** How evidence names a worker: by the key of its deposit. An invited worker has the key of a deposit without an owner. */
export const evidenceKeyOf = (worker: {
  readonly peerId: string;
  readonly deposit?: { readonly key: string } | undefined;
}): Address => (worker.deposit === undefined ? workerKey(worker.peerId, ZERO_ADDRESS) : lowerCase(worker.deposit.key));

/** What a worker consents to. */
export interface Enlistment {
  readonly chainId: number;
  readonly contract: Address;
  readonly model: Hex;
  readonly owner: Address;
}

const signedBytes = ({ chainId, contract, model, owner }: Enlistment): Uint8Array =>
  Buffer.from(`murmuration/enlist/1\0${chainId}/${contract}/${model}/${owner}`.toLowerCase());

/** The `proof` of `enlist`. */
export const signEnlistment = async (enlistment: Enlistment, { privateKey }: Identity): Promise<Uint8Array> =>
  privateKey.sign(signedBytes(enlistment));

export async function verifyEnlistment(enlistment: Enlistment, proof: Uint8Array, peerId: string): Promise<boolean> {
  try {
    return (await peerIdFromString(peerId).publicKey?.verify(signedBytes(enlistment), proof)) === true;
  } catch {
    return false; // no point of the curve
  }
}
