import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { z } from 'zod';
import { jsonIfValid } from '../../../lib/codec/index.ts';
import { workerPlaceSchema } from '../../../network/membership/index.ts';
import type { WorkersOptions } from '../chain.ts';
import { ChainError } from '../errors.ts';
import { fromHex, modelDigest } from '../keys.ts';
import { chunksOf } from '../rpc/batches.ts';
import { bytes, hexNumber } from '../rpc/blocks.ts';
import { addressSchema as address, hashSchema as hash } from '../schemas.ts';
import type { Address, Hex } from '../types.ts';
import {
  MAX_ENLISTED,
  verifyEnlistment,
  type WorkerDeposit,
  type WorkersView,
  type WorkOffer,
  workerKey,
} from '../workers.ts';
import type { Reader } from './reader.ts';
import * as record from './records.ts';
import { ifMissing, periodAt, type Setup } from './setup.ts';

const MAX_OFFERS = 64;
/** Offers and lists of keys are long, and an answer has a limited size. */
const LONG_VIEWS_AT_ONCE = 16;

const { amount, number } = record;
const offerRecord = z
  .tuple([z.object({ employer: address, key: address, price: amount, budget: amount, place: bytes }), number])
  .transform(([terms, enlisted]) => ({ ...terms, enlisted }));
const depositRecord = record.deposit
  .pick({ owner: true, state: true, freeAt: true, amount: true, identity: true })
  .extend({ enlistedAt: number, paid: amount, model: hash, proof: z.tuple([hash, hash]) });

export const readOfferRecord = (reader: Reader, model: Hex): Promise<z.output<typeof offerRecord>> =>
  reader.read('workers', 'offerOf', [model], offerRecord);
export const readDepositRecord = (reader: Reader, key: Address): Promise<z.output<typeof depositRecord>> =>
  reader.read('workers', 'depositOf', [key], depositRecord);

/** It reads only state, so it needs no logs and no memory. @param reader of `Reader.withWorkers` */
export async function readWorkers(reader: Reader, setup: Setup, options: WorkersOptions): Promise<WorkersView> {
  const { models = [], keys = [], owner } = options;
  const open = await readOpenOffers(reader);
  const [active, held, owed] = await Promise.all([
    readLong(models, (model) => reader.read('workers', 'activeKeys', [model], z.array(address).max(MAX_ENLISTED))),
    owner === undefined ? [] : reader.read('workers', 'keysOf', [owner], z.array(address)),
    owner === undefined ? 0n : reader.read('workers', 'owed', [owner], amount),
  ]);
  const all = [...new Set([...active.flat(), ...held, ...keys.map((key) => address.parse(key))])].sort();
  const deposits = (await Promise.all(all.map((key) => readDeposit(reader, setup, key))))
    .filter((it) => it !== undefined)
    .sort((a, b) => a.enlistedAt - b.enlistedAt);
  const named = [...new Set([...open, ...deposits.map(({ model }) => model)])].sort();
  const offers = await readLong(named, (model) => readOffer(reader, model));
  const { block, addresses } = reader;
  const { genesis, periodSeconds, token } = setup;
  return {
    contract: addresses.workers,
    block: { number: block.number, hash: block.hash, time: block.time },
    ...{ period: periodAt(setup, block.time), genesis, periodSeconds, token, offers, deposits, owed },
  };
}

async function readLong<T>(models: readonly Hex[], read: (model: Hex) => Promise<T>): Promise<T[]> {
  const all: T[] = [];
  for (const some of chunksOf(models, LONG_VIEWS_AT_ONCE)) all.push(...(await Promise.all(some.map(read))));
  return all;
}

/** Also checks that the contract is a Workers of this deployment. */
async function readOpenOffers(reader: Reader): Promise<Hex[]> {
  const { rpc, addresses, block } = reader;
  const [stakes, open] = await Promise.all([
    reader.read('workers', 'stakes', [], address).catch(ifMissing(undefined)),
    reader.read('workers', 'openOffers', [], z.array(hash).max(MAX_OFFERS)).catch(ifMissing(undefined)),
  ]);
  if (stakes === addresses.stakes && open !== undefined) return open;
  const codeAt = (at: string): Promise<Hex> => rpc.ask('eth_getCode', [addresses.workers, at], bytes);
  if ((await codeAt(hexNumber(block.number))) === '0x' && (await codeAt('latest')) !== '0x')
    throw new ChainError('Behind', 'the contract for workers is in no final block yet; wait for that');
  throw new ChainError(
    'WrongContracts',
    `${addresses.workers} is not a contract for the workers of this deployment; take workers.contract from its file`,
  );
}

async function readOffer(reader: Reader, model: Hex): Promise<WorkOffer> {
  const offer = await readOfferRecord(reader, model);
  const place = jsonIfValid(fromHex(offer.place), workerPlaceSchema);
  return { ...offer, model, place: place !== undefined && modelDigest(place.modelUid) === model ? place : undefined };
}

async function readDeposit(reader: Reader, { deployment }: Setup, key: Address): Promise<WorkerDeposit | undefined> {
  const { state, identity, proof, ...deposit } = await readDepositRecord(reader, key);
  if (state === 'None') return undefined;
  const { model, owner } = deposit;
  const peerId = peerIdFromPublicKey(publicKeyFromRaw(fromHex(identity))).toString();
  if (workerKey(peerId, owner) !== key) throw reader.rpc.endpoint.badAnswer('gave the deposit of another worker');
  const enlistment = { chainId: deployment.chainId, contract: reader.addresses.workers, model, owner };
  const isProven = await verifyEnlistment(enlistment, Buffer.concat(proof.map(fromHex)), peerId);
  return { ...deposit, key, peerId, isProven, state };
}
