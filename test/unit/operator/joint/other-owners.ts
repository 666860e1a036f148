import { createECDH } from 'node:crypto';
import {
  type Agreement,
  agreedSpecOf,
  type Card,
  type SignedAgreement,
  signAgreement,
} from '../../../../src/network/joint/index.ts';
import { generateIdentity } from '../../../../src/network/membership/index.ts';

/** An owner whose keys the test has. */
export interface TestOwner {
  readonly card: Card;
  readonly key: Uint8Array;
}

export async function testOwner(owner: string, seats = 1): Promise<TestOwner> {
  const authority = await generateIdentity();
  const seatOf = async (_: unknown, index: number) => ({
    peerId: (await generateIdentity()).peerId,
    stakeKey: createECDH('secp256k1').generateKeys('hex', 'compressed'),
    addresses: [`/dns/${owner}.example/tcp/${4003 + index}`],
  });
  const card = { owner, authority: authority.peerId, seats: await Promise.all(Array.from({ length: seats }, seatOf)) };
  return { card, key: authority.key };
}

export const DIGITS = {
  uid: 'agreed-digits',
  name: 'digits',
  spec: agreedSpecOf({ data: { source: { builtin: 'digits' }, classes: 10, partition: 'own' } }).spec,
};

/** A first agreement of owners with equal weights. */
export const agreementOf = (cards: readonly Card[], change: Partial<Agreement> = {}): Agreement => ({
  v: 1,
  name: 'ward',
  number: 1,
  owners: cards.map((card) => ({ ...card, weight: 1 })),
  models: [DIGITS],
  ...change,
});

export async function signedBy(agreement: Agreement, ...owners: readonly TestOwner[]): Promise<SignedAgreement> {
  const entries = owners.map(async ({ card, key }) => [card.authority, await signAgreement(agreement, key)]);
  return { agreement, signatures: Object.fromEntries(await Promise.all(entries)) };
}
