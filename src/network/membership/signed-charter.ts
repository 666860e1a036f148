import type { PublicKey } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { CID } from 'multiformats/cid';
import { sha256 } from 'multiformats/hashes/sha2';
import { z } from 'zod';
import { shortErrorMessage } from '../../lib/base/index.ts';
import {
  bytesUpTo,
  DAG_CBOR,
  decodeChecked,
  encode,
  encodeChecked,
  MalformedError,
  plain,
} from '../../lib/codec/index.ts';
import { chainCharterSchema } from './chain-charter.ts';
import type { Charter } from './charter.ts';
import {
  decodedMembers,
  encodedMembers,
  encodedModels,
  membersSchema,
  modelsSchema,
  placementsSchema,
  readableModels,
  rootSchema,
} from './charter-schemas.ts';
import { parseIdentity } from './identity.ts';

/** A signed charter as one file. It has to fit into one ConfigMap of 1 MiB, with its metadata. */
export const MAX_CHARTER_BYTES = (1024 - 16) * 1024;

/** A charter as it is sent and stored: a small signed root that names its blocks by CID, and the blocks. */
export interface SignedCharter {
  /** DAG-CBOR `{v: 1, network, seq, issuedAt, members: CID, models: CID, placements: CID, chain?: CID, joint?, factorsAt?}`. */
  readonly root: Uint8Array;
  /** ed25519 over `murmuration/charter/1\0` followed by `root`. */
  readonly signature: Uint8Array;
  /** DAG-CBOR blocks named in the root. Equal blocks are included once. */
  readonly blocks: readonly Uint8Array[];
}

/** Why a charter is not accepted. Stable: used in conditions and metrics. */
export type InvalidCharterReason = 'TooLarge' | 'Malformed' | 'WrongSignature' | 'WrongNetwork';

/** A charter is not signed by the authority, is for another network, or is malformed. */
export class InvalidCharterError extends Error {
  override readonly name = 'InvalidCharterError';
  readonly reason: InvalidCharterReason;

  constructor(reason: InvalidCharterReason, message: string) {
    super(`charter refused (${reason}): ${message}`);
    this.reason = reason;
  }
}

/** Prefix of the signed bytes, so that the signature is not valid for any other kind of message. */
const domain = new TextEncoder().encode('murmuration/charter/1\0');
const block = (what: string) => ({ what: `charter ${what}`, maxBytes: MAX_CHARTER_BYTES });
const file = { what: 'charter', maxBytes: MAX_CHARTER_BYTES } as const;
const MAX_ROOT_BYTES = 2048;

const fileSchema = z.object({
  root: bytesUpTo(MAX_ROOT_BYTES),
  signature: bytesUpTo(64),
  blocks: z.array(bytesUpTo(MAX_CHARTER_BYTES)).max(4),
});

/**
 * Signs a charter with the authority key (libp2p protobuf form, see `generateIdentity`).
 * @throws MalformedKeyError when the key is not valid
 * @throws InvalidCharterError when a member, model or placement is not valid, or the charter is too large
 */
export async function signCharter(charter: Charter, authorityKey: Uint8Array): Promise<SignedCharter> {
  const { privateKey } = parseIdentity(authorityKey);
  return refusing(async () => {
    const members = encodeChecked(encodedMembers(charter.members), membersSchema, block('members'));
    const models = encodeChecked(
      encodedModels(charter.models, (charter.joint ?? charter.chain) !== undefined),
      modelsSchema,
      block('models'),
    );
    const placements = encodeChecked(charter.placements, placementsSchema, block('placements'));
    const chain = charter.chain && encodeChecked(charter.chain, chainCharterSchema, block('chain'));
    const [membersCid, modelsCid, placementsCid] = await Promise.all([members, models, placements].map(cidOf));
    const root = encodeChecked(
      {
        v: 1,
        network: charter.network,
        seq: charter.seq,
        issuedAt: charter.issuedAt,
        members: membersCid,
        models: modelsCid,
        placements: placementsCid,
        ...(chain === undefined ? {} : { chain: await cidOf(chain) }),
        ...(charter.joint === undefined ? {} : { joint: charter.joint }),
        ...(charter.factorsAt === undefined ? {} : { factorsAt: charter.factorsAt }),
      },
      rootSchema,
      { what: 'charter root', maxBytes: MAX_ROOT_BYTES },
    );
    const signature = plain(await privateKey.sign(signedBytes(root)));
    const signed = {
      root,
      signature,
      blocks: await distinct([members, models, placements, ...(chain ? [chain] : [])]),
    };
    encodeSignedCharter(signed);
    return signed;
  });
}

/**
 * Verifies the signature, every block's CID, the schemas and the network.
 * @throws InvalidCharterError
 */
export async function openCharter(
  signed: SignedCharter,
  expected: { readonly authority: string; readonly network: string },
): Promise<Charter> {
  return refusing(async () => {
    const { root: rootBytes, signature, blocks } = fileSchema.parse({ ...signed, blocks: [...signed.blocks] });
    if (!(await isSignedBy(authorityKeyOf(expected.authority), rootBytes, signature))) {
      throw new InvalidCharterError('WrongSignature', `it is not signed by the authority ${expected.authority}`);
    }
    const root = decodeChecked(rootBytes, rootSchema, { what: 'charter root', maxBytes: MAX_ROOT_BYTES });
    if (root.network !== expected.network) {
      throw new InvalidCharterError('WrongNetwork', `it is for network ${root.network}, this is ${expected.network}`);
    }
    const byCid = new Map(await Promise.all(blocks.map(async (b) => [(await cidOf(b)).toString(), b] as const)));
    const blockOf = (what: 'members' | 'models' | 'placements' | 'chain'): Uint8Array => {
      const bytes = byCid.get(String(root[what]));
      if (bytes === undefined) throw new MalformedError('charter', `block ${root[what]} (${what}) is missing`);
      return bytes;
    };
    const { models, unreadable } = readableModels(decodeChecked(blockOf('models'), modelsSchema, block('models')));
    return {
      network: root.network,
      seq: root.seq,
      issuedAt: root.issuedAt,
      members: decodedMembers(decodeChecked(blockOf('members'), membersSchema, block('members'))),
      models,
      placements: decodeChecked(blockOf('placements'), placementsSchema, block('placements')),
      ...(root.chain && { chain: decodeChecked(blockOf('chain'), chainCharterSchema, block('chain')) }),
      ...(root.joint === undefined ? {} : { joint: root.joint }),
      ...(root.factorsAt === undefined ? {} : { factorsAt: root.factorsAt }),
      unreadable,
    };
  });
}

/**
 * Encodes a charter as one file of at most `MAX_CHARTER_BYTES` (1 MiB less 16 KiB), which fits into a ConfigMap.
 * @throws InvalidCharterError when it is larger
 */
export function encodeSignedCharter(signed: SignedCharter): Uint8Array {
  const { root, signature, blocks } = signed;
  const bytes = encode({ root, signature, blocks: [...blocks] });
  if (bytes.byteLength > MAX_CHARTER_BYTES) {
    throw new InvalidCharterError('TooLarge', `it has ${bytes.byteLength} bytes, ${MAX_CHARTER_BYTES} are allowed`);
  }
  return bytes;
}

/**
 * Decodes the file. Nothing in it is verified yet: `openCharter` does that.
 * @throws InvalidCharterError when it is too large or malformed
 */
export function decodeSignedCharter(bytes: Uint8Array): SignedCharter {
  if (bytes.byteLength > MAX_CHARTER_BYTES) {
    throw new InvalidCharterError('TooLarge', `it has ${bytes.byteLength} bytes, ${MAX_CHARTER_BYTES} are allowed`);
  }
  try {
    return decodeChecked(bytes, fileSchema, file);
  } catch (error) {
    throw new InvalidCharterError('Malformed', shortErrorMessage(error));
  }
}

/** CID (CIDv1, dag-cbor, sha2-256) of DAG-CBOR bytes. */
export async function cidOf(bytes: Uint8Array): Promise<CID> {
  return CID.createV1(DAG_CBOR, await sha256.digest(bytes));
}

async function distinct(blocks: readonly Uint8Array[]): Promise<readonly Uint8Array[]> {
  return [...new Map(await Promise.all(blocks.map(async (b) => [(await cidOf(b)).toString(), b] as const))).values()];
}

function signedBytes(root: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(domain.byteLength + root.byteLength);
  bytes.set(domain);
  bytes.set(root, domain.byteLength);
  return bytes;
}

function authorityKeyOf(authority: string): PublicKey {
  try {
    const key = peerIdFromString(authority).publicKey;
    if (key?.type === 'Ed25519') return key;
  } catch {
    // The error below says what to do.
  }
  throw new Error(
    `the authority ${authority.slice(0, 80)} is not an ed25519 peer id; set it to the peer id of the authority key`,
  );
}

async function isSignedBy(key: PublicKey, root: Uint8Array, signature: Uint8Array): Promise<boolean> {
  try {
    return await key.verify(signedBytes(root), signature);
  } catch {
    return false; // a signature of the wrong length throws
  }
}

/** Turns errors about malformed bytes into InvalidCharterError. */
async function refusing<T>(f: () => Promise<T>): Promise<T> {
  try {
    return await f();
  } catch (error) {
    if (error instanceof MalformedError || error instanceof z.ZodError) {
      throw new InvalidCharterError('Malformed', shortErrorMessage(error));
    }
    throw error;
  }
}
