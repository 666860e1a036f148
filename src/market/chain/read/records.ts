// The structs of the contracts, as viem decodes them.
import { z } from 'zod';
import { BASES, ORDERS } from '../abi.ts';
import { addressSchema as address, hashSchema as hash } from '../schemas.ts';

const integer = z.union([z.number(), z.bigint()]).transform(Number);
export const number = integer.pipe(z.number().int().nonnegative());
/** For values that a buyer or a statement chooses freely. They must not make a view fail. */
export const clamped = integer.transform((it) => Math.min(it, Number.MAX_SAFE_INTEGER));
export const amount = z.bigint();

export const oneOf = <const T extends readonly string[]>(names: T): z.ZodType<T[number]> =>
  number.transform((at) => names[at]).pipe(z.custom<T[number]>((name) => name !== undefined));

export const order = oneOf(ORDERS);
export const penalties = z.object({ first: number, verdict: number, multiplier: number });
export const bonds = z.object({ job: amount, holding: amount, challenge: amount });
export const release = z
  .object({ version: z.string().max(64), image: hash })
  .transform(({ version, image }) => ({ version, digest: image }));

export const deposit = z.object({
  owner: address,
  state: oneOf(['None', 'Active', 'Leaving', 'Slashed', 'Withdrawn']),
  freeAt: number,
  operator: address,
  principal: amount,
  amount,
  identity: hash,
});

export const job = z.object({
  buyer: address,
  fee: number,
  submittedIn: number,
  terms: z.object({ pay: oneOf(BASES), work: clamped, periods: number, firstPrice: amount, maxPrice: amount }),
  spec: hash,
  start: number,
  end: number,
  bond: amount,
  funds: amount,
  budget: amount,
  pricedIn: number,
  closedAt: number,
  earned: amount,
  assigned: amount,
  collected: amount,
  assignedIn: number,
  payRoot: hash,
});
export type JobRecord = z.infer<typeof job>;

export const bond = z
  .tuple([address, oneOf(['None', 'Held', 'Returned', 'Lost']), amount])
  .transform(([payer, state]) => ({ payer, state }));
export type BondRecord = z.infer<typeof bond>;
export const pays = z.array(z.object({ key: address, amount })).max(20_000);
export const result = z.object({ version: hash, pieceRoot: hash, pieces: number, height: clamped });
export const attestation = result.extend({ job: clamped, model: hash, parent: hash, spec: hash, data: hash });

export const offer = z.object({
  offeredAt: number,
  periods: number,
  vacant: number,
  pay: amount,
  bond: amount,
  challengeFee: amount,
});
export type OfferRecord = z.infer<typeof offer>;

const storageState = oneOf(['None', 'Open', 'Kept', 'Failed']);
export const holding = z.object({
  payer: address,
  state: storageState,
  until: number,
  openChallenges: number,
  bond: amount,
});
export const challenge = z.object({ challenger: address, state: storageState, deadline: number, fee: amount });
