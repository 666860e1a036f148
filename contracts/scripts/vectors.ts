// Writes test/vectors.json with the code of the validators, so that the contracts are tested with what those really sign.
// With --check it writes nothing, and fails if the file differs.
import { createHash } from 'node:crypto';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { CID } from 'multiformats/cid';
import { create as multihash } from 'multiformats/hashes/digest';
import { cidOf, DAG_CBOR, merkleRoot } from '../../src/network/chunks/index.ts';
import {
  addressOf,
  evidenceOf,
  type NoteVoteOptions,
  noteVote,
  type SignedVote,
  StakeKey,
  uncompressedKey,
  type Vote,
  voteDigest,
} from '../../src/network/trust/index.ts';
import { keccak, stringWord, uintWord } from '../../src/network/trust/votes/typed-data.ts';
import { writeOrCheck } from './generated-file.ts';

// As in test/support/Market.sol, whose keys have the secrets 1, 2, 3 and so on, and whose Stakes is the third contract of its deployer.
const NETWORK = '5f0c9d3e7a1b48c6a2e4f6081b3d5c7e9f0a2c4e6b8d1f3a5c7e9b0d2f4a6c8e';
const CHAIN_ID = 31_337;
const STAKES = keccak(Uint8Array.of(0xd6, 0x94), uintWord(0xde).subarray(12), Uint8Array.of(2)).subarray(12);
const SET = Buffer.from(stringWord('a voting set')).toString('hex');

type Field = Uint8Array | { readonly bytes: Uint8Array };

/** `abi.encode` of words and byte strings. */
function abi(...fields: readonly Field[]): Uint8Array {
  const tails: Uint8Array[] = [];
  const heads = fields.map((field) => {
    if (field instanceof Uint8Array) return Buffer.concat([new Uint8Array(32 - field.length), field]);
    const offset = 32 * fields.length + Buffer.concat(tails).length;
    tails.push(uintWord(field.bytes.length), field.bytes, new Uint8Array(-field.bytes.length & 31));
    return uintWord(offset);
  });
  return Buffer.concat([...heads, ...tails]);
}

const hex = (bytes: Uint8Array): string => `0x${Buffer.from(bytes).toString('hex')}`;
const sha256 = (bytes: Uint8Array): Uint8Array => createHash('sha256').update(bytes).digest();
const keyOf = (secret: number): StakeKey => new StakeKey(new Uint8Array(uintWord(secret)));

/** The words `r` and `vs`. Stake keys sign without the recovery bit, so both values are tried. */
function compact(signature: Uint8Array, digest: Uint8Array, publicKey: string): readonly Uint8Array[] {
  const even = secp256k1.recoverPublicKey(Buffer.concat([Uint8Array.of(0), signature]), digest, { prehash: false });
  const vs = Buffer.from(signature.subarray(32));
  if (Buffer.from(even).toString('hex') !== publicKey) vs.writeUInt8(vs.readUInt8(0) | 0x80, 0);
  return [signature.subarray(0, 32), vs];
}

function signed(key: StakeKey, v: 1 | 2, model: string, age: number, digest: Uint8Array): SignedVote {
  const version = CID.createV1(DAG_CBOR, multihash(0x12, digest)).toString();
  const fields = { network: NETWORK, model, age, version, voter: key.publicKey };
  const vote: Vote = v === 1 ? { v, ...fields } : { v, ...fields, set: SET };
  return { vote, signature: key.sign(voteDigest(vote)) };
}

/** The struct `SignedVote`. */
const voteWords = ({ vote, signature }: SignedVote): readonly Uint8Array[] => [
  uintWord(vote.v),
  CID.parse(vote.version).multihash.digest,
  vote.v === 2 ? Buffer.from(vote.set, 'hex') : uintWord(0),
  ...compact(signature, voteDigest(vote), vote.voter),
];

/** Double votes in all pairs of formats, with heights and names on both sides of each size of a CBOR head. */
function doubleVotes(): readonly string[] {
  const heights = [0, 23, 24, 255, 256, 65_535, 65_536, 2 ** 32 - 1, 2 ** 32, Number.MAX_SAFE_INTEGER, 100, 100];
  const models = ['m', 'm'.repeat(23), 'm'.repeat(24), '€'.repeat(85), 'é'.repeat(128), 'settlement'];
  return heights.map((height, at) => {
    const [key, model] = [keyOf(at + 1), models[at % models.length] ?? ''];
    const evidence = evidenceOf(
      signed(key, at < 11 ? 1 : 2, model, height, sha256(uintWord(2 * at))),
      signed(key, at % 2 === 0 ? 1 : 2, model, height, sha256(uintWord(2 * at + 1))),
    );
    if (evidence === undefined) throw new Error(`validators do not take the votes for height ${height} as evidence`);
    return evidenceStruct(evidence.a, evidence.b);
  });
}

function evidenceStruct(a: SignedVote, b: SignedVote): string {
  const { voter, model, age } = a.vote;
  const point = Buffer.from(uncompressedKey(voter), 'hex');
  const place = [point.subarray(0, 32), point.subarray(32), { bytes: Buffer.from(model) }, uintWord(age)];
  return hex(Buffer.concat([uintWord(32), abi(...place, ...voteWords(a), ...voteWords(b))]));
}

/** Pairs of notes of key 1. Only the last is for one turn, and has two bodies. */
function notePairs(): readonly string[] {
  const note = (change: Partial<NoteVoteOptions>, key = keyOf(1)): SignedVote => {
    const place = {
      network: NETWORK,
      voter: key.publicKey,
      uid: 'm'.repeat(64),
      group: SET,
      subject: 'offer',
      turn: 0,
    };
    const vote = noteVote({ ...place, body: uintWord(2), ...change });
    return { vote, signature: key.sign(voteDigest(vote)) };
  };
  const first = note({ body: uintWord(1) });
  const changes = [{ turn: 1 }, { subject: 'prepare' }, { group: NETWORK }, { network: SET }];
  return [first, ...changes.map((change) => note(change)), note({}, keyOf(2)), note({})].map((second) =>
    evidenceStruct(first, second),
  );
}

/** The consent of key 1 to a deposit: key, identity, owner and signature. */
function consent(): string {
  const [key, identity, owner] = [keyOf(1), stringWord('an identity key'), uintWord(0x1000)];
  const domainType = stringWord('EIP712Domain(string name,string version,uint256 chainId,address verifyingContract)');
  const domain = keccak(abi(domainType, stringWord('Murmuration Stakes'), stringWord('1'), uintWord(CHAIN_ID), STAKES));
  const struct = keccak(stringWord('Deposit(bytes32 identity,address owner)'), identity, owner);
  const digest = keccak(Uint8Array.of(0x19, 0x01), domain, struct);
  return hex(abi(addressOf(key.publicKey), identity, owner, ...compact(key.sign(digest), digest, key.publicKey)));
}

/** The vote of key 1 for an empty statement of period 1. */
function statementVote(): string {
  const statement = abi(uintWord(1), { bytes: new Uint8Array() }, { bytes: new Uint8Array() }, uintWord(0));
  const version = sha256(Buffer.concat([abi(uintWord(CHAIN_ID), STAKES, uintWord(96)), statement]));
  return hex(abi(...voteWords(signed(keyOf(1), 2, 'settlement', 1, version))));
}

/** Root, count, index, piece and path, in trees of several shapes. The last piece of each is short. */
function pieceProofs(): readonly string[] {
  const cases = [
    [1, 0],
    [2, 1],
    [3, 2],
    [5, 4],
    [6, 5],
    [7, 0],
    [7, 6],
    [11, 10],
    [1200, 1199],
    [1200, 700],
  ] as const;
  return cases.map(([count, index]) => {
    const pieceAt = (at: number): Uint8Array => Buffer.alloc(at === count - 1 ? 20 : 1024, sha256(uintWord(at)));
    const cids = Array.from({ length: count }, (_, at) => cidOf(pieceAt(at)));
    const path: Uint8Array[] = [];
    for (let width = 1; width < count; width *= 2) {
      const sibling = (Math.floor(index / width) ^ 1) * width;
      if (sibling < count) path.push(merkleRoot(cids.slice(sibling, sibling + width)));
    }
    const numbers = [uintWord(count), uintWord(index)];
    return hex(abi(merkleRoot(cids), ...numbers, { bytes: pieceAt(index) }, { bytes: Buffer.concat(path) }));
  });
}

const vectors = {
  doubleVotes: doubleVotes(),
  notePairs: notePairs(),
  consent: consent(),
  statementVote: statementVote(),
  pieceProofs: pieceProofs(),
};
writeOrCheck('contracts/test/vectors.json', `${JSON.stringify(vectors, null, 2)}\n`);
