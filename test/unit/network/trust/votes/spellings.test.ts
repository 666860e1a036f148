import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import fc from 'fast-check';
import { base36 } from 'multiformats/bases/base36';
import { base58btc } from 'multiformats/bases/base58';
import { CID } from 'multiformats/cid';
import { describe, expect, it } from 'vitest';
import { encode, MalformedError } from '../../../../../src/lib/codec/index.ts';
import { cidText } from '../../../../../src/network/membership/schemas.ts';
import {
  certificateOf,
  decodeCertificate,
  decodeEvidence,
  decodeVotesMessage,
  EvidenceInbox,
  EvidenceStore,
  evidenceOf,
  type SetVote,
  type SignedVote,
  signedVoteSchema,
  verifyVote,
  votingSetOf,
} from '../../../../../src/network/trust/index.ts';
import { encodeState, readState } from '../../../../../src/network/trust/signer/protection-state.ts';
import { folder, key, setVote, versionCid } from '../fixtures.ts';

const set = votingSetOf([{ stakeKey: key(1).publicKey, weight: 1 }])!;
const version = versionCid(1);
const honest = setVote(key(1), set, { model: 'm\ufffd' });

const changed = (signed: SignedVote<SetVote>, change: Partial<SetVote>): SignedVote<SetVote> => ({
  ...signed,
  vote: { ...signed.vote, ...change },
});
const padded = (signed: SignedVote<SetVote>): SignedVote<SetVote> =>
  changed(signed, { version: `${signed.vote.version}=` });

/** The text with some of its letters after the first in upper case. */
const inMixedCase = (text: string): fc.Arbitrary<string> =>
  fc
    .array(fc.boolean(), { minLength: text.length, maxLength: text.length })
    .map((isUpper) => [...text].map((letter, at) => (at > 0 && isUpper[at] ? letter.toUpperCase() : letter)).join(''))
    .filter((other) => other !== text);

/** Other texts that `CID.parse` reads as `version`. */
const otherVersionText = fc.oneof(
  inMixedCase(version),
  fc.integer({ min: 1, max: 8 }).map((count) => version + '='.repeat(count)),
  fc.constantFrom(base36, base58btc).map((base) => CID.parse(version).toString(base as typeof base36)),
);

/** The other signature of ECDSA for the same digest and key. */
function withHighS(signature: Uint8Array): Uint8Array {
  const { r, s } = secp256k1.Signature.fromBytes(signature);
  return new secp256k1.Signature(r, secp256k1.Point.CURVE().n - s).toBytes();
}

/** The honest vote with one of its values spelled in another way. */
const respelled = fc.oneof(
  otherVersionText.map((text) => changed(honest, { version: text })),
  inMixedCase(honest.vote.set).map((text) => changed(honest, { set: text })),
  inMixedCase(honest.vote.voter).map((text) => changed(honest, { voter: text })),
  fc.constantFrom('\n', ' ', 'z').map((end) => changed(honest, { set: honest.vote.set + end })),
  fc.constantFrom('\n', ' ', 'z').map((end) => changed(honest, { voter: honest.vote.voter + end })),
  fc.integer({ min: 0xd800, max: 0xdfff }).map((unit) => changed(honest, { model: `m${String.fromCharCode(unit)}` })),
  fc.constant({ ...honest, signature: withHighS(honest.signature) }),
);

describe('a signed vote', () => {
  const isAccepted = (signed: SignedVote): boolean => signedVoteSchema.safeParse(signed).success && verifyVote(signed);

  it('is accepted in one spelling only', () => {
    expect(isAccepted(honest)).toBe(true);
    fc.assert(fc.property(respelled, (other) => !isAccepted(other)));
  });

  it('is no evidence together with another spelling of itself', () => {
    fc.assert(
      fc.property(respelled, (other) => {
        expect(evidenceOf(honest, other)).toBeUndefined();
        expect(() => decodeEvidence(encode({ v: 2, a: honest, b: other }))).toThrow(MalformedError);
      }),
    );
  });

  it('is malformed in a message if its CID is padded', () => {
    expect(() => decodeVotesMessage(encode({ v: 2, kind: 'vote', signed: padded(honest) }))).toThrow(/lower case/);
  });
});

it('reads every spelling of a CID in a report or a charter as the same text', () => {
  fc.assert(fc.property(otherVersionText, (text) => cidText.parse(text) === version));
});

describe('what release 0.2.0 stored with a padded CID', () => {
  const framing = encode({ v: 2, a: honest, b: padded(honest) });

  it('convicts nobody if it is one vote twice', async () => {
    const dir = await folder();
    await writeFile(join(dir, 'framed.evidence'), framing);
    expect((await EvidenceStore.open(dir)).list()).toEqual([]);
  });

  it('does not count against the validator that passes it on', () => {
    expect(new EvidenceInbox().take(framing)).toBe('seen');
  });

  it('still proves a real double vote', () => {
    const second = setVote(key(1), set, { ...honest.vote, version: versionCid(2) });
    expect(decodeEvidence(encode({ v: 2, a: honest, b: padded(second) }))).toEqual(evidenceOf(honest, second));
  });

  it('still certifies its version', () => {
    expect(decodeCertificate(encode(certificateOf([padded(honest)], set)))).toEqual(certificateOf([honest], set));
  });

  it('still protects against a second vote', () => {
    const stateWith = (text: string) => ({
      v: 1 as const,
      owner: 'a',
      publicKey: key(1).publicKey,
      signed: [{ network: 'n', model: 'm', age: 100, version: text }],
    });
    expect(readState(encodeState(stateWith(`${version}=`)))).toEqual(stateWith(version));
  });
});
