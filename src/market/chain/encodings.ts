// Values of the validators as the contracts take them. contracts/scripts/vectors.ts has the same encodings without viem.
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import { concat, keccak256, sha256 } from 'viem/utils';
import { DAG_CBOR } from '../../network/chunks/index.ts';
import { type Evidence, type SignedVote, uncompressedKey, voteDigest } from '../../network/trust/index.ts';
import { encodeValues, methodOf } from './abi.ts';
import type { Encodings } from './chain.ts';
import { addressOfKey, fromHex, toHex, ZERO_HASH } from './keys.ts';
import type { CertifiedStatement, Deployment, Hex, Pay, Statement } from './types.ts';

const OFFENCES = ['FalseClaim', 'ForgedAnswer'] as const;

export const statementValue = (statement: Statement): unknown => ({
  ...statement,
  verdicts: statement.verdicts.map((it) => ({ ...it, offence: OFFENCES.indexOf(it.offence) })),
});

export const encodings: Encodings = {
  accountsDigest: ({ contracts }, accounts) =>
    keccak256(encodeValues([{ type: 'address' }, ...methodOf('jobs', 'digestOf').inputs], [contracts.jobs, accounts])),
  statementVersion: ({ chainId, contracts }, statement) =>
    sha256(
      encodeValues(
        [{ type: 'uint256' }, { type: 'address' }, ...methodOf('stakes', 'versionOf').inputs],
        [chainId, contracts.stakes, statementValue(statement)],
      ),
    ),
};

/** The form of ERC-2098, or undefined if the key did not sign the digest. Stake keys sign without the recovery bit, so both are tried. */
export function compactSignature(
  signature: Uint8Array,
  digest: Uint8Array,
  stakeKey: string,
): { r: Hex; vs: Hex } | undefined {
  const recovers = (bit: number): boolean => {
    try {
      const key = secp256k1.recoverPublicKey(Uint8Array.of(bit, ...signature), digest, { prehash: false });
      return toHex(key) === `0x${stakeKey}` && !secp256k1.Signature.fromBytes(signature).hasHighS();
    } catch {
      return false; // malformed
    }
  };
  const bit = [0, 1].find(recovers);
  if (bit === undefined) return undefined;
  const vs = Buffer.from(signature.subarray(32));
  vs.writeUInt8(vs.readUInt8(0) | (bit << 7), 0);
  return { r: toHex(signature.subarray(0, 32)), vs: toHex(vs) };
}

/** The struct `Evidence`, or undefined if a signature is wrong. */
export function evidenceValue({ a, b }: Evidence): unknown {
  const [first, second] = [a, b].map(({ vote, signature }: SignedVote) => ({
    format: vote.v,
    version: toHex(CID.parse(vote.version).multihash.digest),
    votingSet: vote.v === 2 ? `0x${vote.set}` : ZERO_HASH,
    signature: compactSignature(signature, voteDigest(vote), vote.voter),
  }));
  if (first?.signature === undefined || second?.signature === undefined) return undefined;
  const point = uncompressedKey(a.vote.voter);
  const [x, y] = [`0x${point.slice(0, 64)}`, `0x${point.slice(64)}`];
  return { x, y, model: a.vote.model, height: a.vote.age, a: first, b: second };
}

/** The struct `Certificate`. Wrong and repeated signatures are left out, since one of them would make the contract refuse all. */
export function certificateValue(
  deployment: Deployment,
  network: string,
  { statement, votingSet, signatures }: CertifiedStatement,
): unknown {
  const digest = fromHex(encodings.statementVersion(deployment, statement));
  const version = CID.createV1(DAG_CBOR, multihash(0x12, digest)).toString();
  const fields = { v: 2, network, model: 'settlement', age: statement.period, version } as const;
  const signed = voteDigest({ ...fields, set: votingSet.slice(2), voter: '' });
  const byKey = new Map<string, unknown>();
  for (const { stakeKey, signature } of signatures) {
    const compact = compactSignature(signature, signed, stakeKey);
    if (compact !== undefined) byKey.set(addressOfKey(stakeKey), compact);
  }
  return { votingSet, signatures: [...byKey.keys()].sort().map((key) => byKey.get(key)) };
}

/** The levels of the tree of PayTree.sol, from the leaves to the root. */
export function payTree(pays: readonly Pay[]): readonly (readonly Hex[])[] {
  const types = [{ type: 'address' }, { type: 'uint128' }];
  let level = pays.map(({ key, amount }) => keccak256(keccak256(encodeValues(types, [key, amount]))));
  const levels = [level];
  while (level.length > 1) {
    level = level.flatMap((node, at, nodes) => {
      const sibling = nodes[at + 1];
      if (at % 2 === 1) return [];
      return sibling === undefined ? [node] : [keccak256(concat([node, sibling].sort()))];
    });
    levels.push(level);
  }
  return levels;
}

export const payProof = (tree: ReturnType<typeof payTree>, index: number): Hex[] =>
  tree.flatMap((level, depth) => level[(index >> depth) ^ 1] ?? []);
