import { generateKeyPairFromSeed, privateKeyToProtobuf } from '@libp2p/crypto/keys';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import {
  type Agreement,
  agreedSpecOf,
  agreementDigest,
  type Card,
  type SignedAgreement,
  signAgreement,
} from '../../../../src/network/joint/index.ts';
import { StakeKey } from '../../../../src/network/trust/index.ts';

/** An owner with its keys. */
export interface Party {
  readonly card: Card;
  readonly authorityKey: Uint8Array;
  readonly stakeKeys: readonly StakeKey[];
}

const secret = (number: number): Uint8Array => new Uint8Array(32).fill(number);

export async function party(owner: string, index: number): Promise<Party> {
  const keys = await Promise.all([1, 2, 3, 4].map((at) => generateKeyPairFromSeed('Ed25519', secret(4 * index + at))));
  const [authority, ...peers] = keys.map((key) => peerIdFromPrivateKey(key).toString());
  const stakeKeys = [1, 2, 3].map((at) => new StakeKey(secret(4 * index + at)));
  const seats = peers.map((peerId, at) => ({
    peerId,
    stakeKey: stakeKeys[at]!.publicKey,
    addresses: at === 0 ? [`/dns/${owner}.example/tcp/4003`] : [],
  }));
  return { card: { owner, authority: authority!, seats }, authorityKey: privateKeyToProtobuf(keys[0]!), stakeKeys };
}

/** Six owners with three seats each. Their keys are the same in every run. */
export const PARTIES = await Promise.all([...'abcdef'].map(party));
export const [a, b, c, d, e] = PARTIES as [Party, Party, Party, Party, Party];

export const SPEC = {
  data: { partition: 'own', schema: { columns: [{ name: 'pulse' }, { name: 'age' }], classes: ['no', 'yes'] } },
};
export const MODEL = {
  uid: 'uid-1',
  name: 'sepsis',
  spec: agreedSpecOf({ ...SPEC, learning: { strategy: 'gossip' } }).spec,
};

export const ownersOf = (parties: readonly Party[]) => parties.map(({ card }) => ({ ...card, weight: 1 }));

export const first = (...parties: readonly Party[]): Agreement => ({
  v: 1,
  name: 'ward',
  number: 1,
  owners: ownersOf(parties),
  models: [MODEL],
});

export const next = (predecessor: Agreement, change: Partial<Agreement> = {}): Agreement => ({
  ...predecessor,
  number: predecessor.number + 1,
  predecessor: agreementDigest(predecessor),
  ...change,
});

export async function signed(agreement: Agreement, ...parties: readonly Party[]): Promise<SignedAgreement> {
  const signatures = parties.map(async (one) => [one.card.authority, await signAgreement(agreement, one.authorityKey)]);
  return { agreement, signatures: Object.fromEntries(await Promise.all(signatures)) };
}
