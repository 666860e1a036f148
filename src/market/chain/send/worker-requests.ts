// The calls of the contract Workers. Readers here are those of `Reader.withWorkers`.
import { depositIdentity, type WorkerPlace, workerPlaceSchema } from '../../../network/membership/index.ts';
import { encodeCall } from '../abi.ts';
import type { WorkersCall } from '../calls.ts';
import { statementValue } from '../encodings.ts';
import { ChainError } from '../errors.ts';
import { modelDigest, toHex } from '../keys.ts';
import type { Reader } from '../read/reader.ts';
import * as record from '../read/records.ts';
import { readDepositRecord, readOfferRecord } from '../read/workers.ts';
import type { Address, Hex } from '../types.ts';
import { refused } from './reverts.ts';

function placeBytes(place: WorkerPlace): Hex {
  const { data, error } = workerPlaceSchema.safeParse(place);
  if (data !== undefined) return toHex(Buffer.from(JSON.stringify(data)));
  throw new ChainError('Reverted', `the offer cannot be sent: "${String(error.issues[0]?.path[0])}" is not valid`);
}

/** The data of a call, and the tokens that it takes from the sender. */
export async function encodeWorkersCall(reader: Reader, call: WorkersCall): Promise<{ data: Hex; amount: bigint }> {
  const to = (name: string, ...args: readonly unknown[]) => ({ data: encodeCall('workers', name, args), amount: 0n });
  switch (call.do) {
    case 'offerWork':
      return to('offer', modelDigest(call.place.modelUid), call.key, call.price, call.budget, placeBytes(call.place));
    case 'closeOffer':
      return to('close', call.model);
    case 'enlist': {
      const { model, price, amount, peerId, proof } = call;
      const halves = [proof.subarray(0, 32), proof.subarray(32)].map(toHex);
      return { ...to('enlist', model, price, amount, depositIdentity(peerId), halves), amount };
    }
    case 'payWorker': {
      const { paid } = await readDepositRecord(reader, call.key);
      return { ...to('pay', call.key, call.total), amount: call.total > paid ? call.total - paid : 0n };
    }
    case 'releaseWorker':
      return to('giveNotice', call.key);
    case 'withdrawWorker':
      return to('withdraw', call.key);
    case 'payOutWorker':
      return to('payOutTo', call.to);
    case 'slashWorker': {
      const index = call.statement.verdicts.findIndex(({ key }) => key.toLowerCase() === call.key.toLowerCase());
      if (index < 0) throw refused(call.do, 'NoVerdict');
      return to('slash', statementValue(call.statement), index);
    }
  }
}

export async function isWorkersCallDone(reader: Reader, from: Address, call: WorkersCall): Promise<boolean> {
  switch (call.do) {
    case 'offerWork': {
      const { employer, key, price, budget, place } = await readOfferRecord(reader, modelDigest(call.place.modelUid));
      const isOurs = employer === from && key === call.key.toLowerCase();
      return isOurs && price === call.price && budget === call.budget && place === placeBytes(call.place);
    }
    case 'closeOffer':
      return (await readOfferRecord(reader, call.model)).price === 0n;
    case 'enlist':
      return false; // The contract refuses to repeat it.
    case 'payWorker':
      return (await readDepositRecord(reader, call.key)).paid >= call.total;
    case 'releaseWorker':
      return !['None', 'Active'].includes((await readDepositRecord(reader, call.key)).state);
    case 'withdrawWorker':
    case 'slashWorker':
      return ['Slashed', 'Withdrawn'].includes((await readDepositRecord(reader, call.key)).state);
    case 'payOutWorker':
      return (await reader.read('workers', 'owed', [from], record.amount)) === 0n;
  }
}
