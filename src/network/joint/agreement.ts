import { createHash, ECDH } from 'node:crypto';
import { z } from 'zod';
import { Accepts, NAME_MAX } from '../../api/index.ts';
import { isRecord } from '../../lib/base/index.ts';
import {
  addressText,
  chainAddressText,
  digestText,
  factorPercent,
  MAX_OWNERS,
  peerIdText,
  SETTLEMENT_MODEL,
} from '../membership/index.ts';

export const MAX_SEATS = 3;
export const MAX_OWNER_WEIGHT = 100;
export const MAX_AGREED_MODELS = 16;
/** Size of one agreement as canonical JSON. */
export const MAX_AGREEMENT_BYTES = 96 * 1024;
const MAX_SPEC_DEPTH = 24;

/** A validator that votes for its owner, and connects to the seats of other owners. */
export interface Seat {
  readonly peerId: string;
  /** Compressed secp256k1 public key in hex. */
  readonly stakeKey: string;
  /** Multiaddrs of its joint port; empty if it only dials out. */
  readonly addresses: readonly string[];
}

/** What an owner tells the others about itself. It has no secrets. */
export interface Card {
  readonly owner: string;
  /** Peer id of the key that signs agreements. */
  readonly authority: string;
  readonly seats: readonly Seat[];
}

export interface Owner extends Card {
  /** Its seats share this weight equally. */
  readonly weight: number;
  /** The factor of its seats in the majority and in the turns to propose, in percent. Absent: 100. */
  readonly factor?: number;
}

export interface AgreedModel {
  readonly uid: string;
  readonly name: string;
  /** The spec of a Model as JSON, without the fields that each owner sets for itself. Check it with `modelProblems`. */
  readonly spec: Readonly<Record<string, unknown>>;
}

/** The deployment of a joint network, whose name is the network's id, and the jobs that all owners take. */
export interface AgreedChain {
  readonly chainId: number;
  readonly contracts: Readonly<Record<'stakes' | 'jobs' | 'storage' | 'governance', `0x${string}`>>;
  readonly accepts?: Accepts;
}

/** Who takes part in a joint network, and which models it trains. */
export interface Agreement {
  readonly v: 1;
  readonly name: string;
  /** 1 for the first agreement. That of a successor is higher than its predecessor's, and may skip those of failed proposals. */
  readonly number: number;
  /** Digest of the agreement that this one replaces; absent in the first. */
  readonly predecessor?: string;
  readonly owners: readonly Owner[];
  readonly models: readonly AgreedModel[];
  readonly chain?: AgreedChain;
}

export interface SignedAgreement {
  readonly agreement: Agreement;
  /** Signatures in hex, by authority. */
  readonly signatures: Readonly<Record<string, string>>;
}

const label = (max: number) =>
  z
    .string()
    .max(max, { abort: true })
    .regex(/^[a-z]([-a-z0-9]*[a-z0-9])?$/, 'must be lower-case letters, digits and "-", beginning with a letter');

/** Other transports, such as Unix sockets and relays, would let an owner choose what the others' seats open. */
const TCP_ADDRESS = /^\/(dns[46]?|ip[46])\/[-a-zA-Z0-9.:]{1,253}\/tcp\/[1-9][0-9]{0,4}$/;

const seat = z.strictObject({
  peerId: peerIdText,
  stakeKey: z
    .string()
    .regex(/^0[23][0-9a-f]{64}$/, { error: 'is not a compressed secp256k1 public key in hex', abort: true })
    .refine(isOnCurve, 'is not a point of secp256k1'),
  addresses: z.array(addressText.regex(TCP_ADDRESS, 'must be a host and a TCP port')).max(8),
});

export const ownerNameSchema = label(63);
const cardFields = { owner: ownerNameSchema, authority: peerIdText, seats: z.array(seat).min(1).max(MAX_SEATS) };
export const cardSchema: z.ZodType<Card> = z.strictObject(cardFields);

export const agreedSpecSchema = z.custom<AgreedModel['spec']>(
  (spec) => isRecord(spec) && isPlainJson(spec, MAX_SPEC_DEPTH),
  { error: `must be a JSON object of at most ${MAX_SPEC_DEPTH} levels`, abort: true },
);

export const agreedModelSchema: z.ZodType<AgreedModel> = z.strictObject({
  // Validators use it in file names.
  uid: z
    .string()
    .regex(/^[a-z0-9][-a-z0-9]{0,63}$/, 'must be up to 64 lower-case letters, digits and "-"')
    .refine((uid) => uid !== SETTLEMENT_MODEL, 'is reserved for statements'),
  name: label(NAME_MAX),
  spec: agreedSpecSchema,
});

const chain = z.strictObject({
  chainId: z.int().min(1),
  contracts: z.strictObject({
    stakes: chainAddressText,
    jobs: chainAddressText,
    storage: chainAddressText,
    governance: chainAddressText,
  }),
  accepts: Accepts.strict().exactOptional(),
});

export const agreementSchema: z.ZodType<Agreement> = z
  .strictObject({
    v: z.literal(1, 'must be 1; a newer release may have written this agreement'),
    name: label(63),
    number: z.int().min(1),
    predecessor: digestText.exactOptional(),
    owners: z
      .array(
        z.strictObject({
          ...cardFields,
          weight: z.int().min(1).max(MAX_OWNER_WEIGHT),
          factor: factorPercent.exactOptional(),
        }),
      )
      .min(1)
      .max(MAX_OWNERS),
    models: z.array(agreedModelSchema).max(MAX_AGREED_MODELS),
    chain: chain.exactOptional(),
  })
  .superRefine((agreement, context) => {
    const problem = problemOf(agreement);
    if (problem !== undefined) context.addIssue({ code: 'custom', message: problem });
  });

function problemOf(agreement: Agreement): string | undefined {
  const { number, predecessor, owners, models } = agreement;
  if ((number === 1) !== (predecessor === undefined)) return 'must have either the number 1 or a predecessor';
  if (number === 1 && agreement.chain !== undefined)
    return 'cannot name a chain, since it is the first: the name of the deployment is its digest';
  const seats = owners.flatMap((owner) => owner.seats);
  const unique = {
    owner: owners.map(({ owner }) => owner),
    'peer id': [...owners.map(({ authority }) => authority), ...seats.map(({ peerId }) => peerId)],
    'stake key': seats.map(({ stakeKey }) => stakeKey),
    model: models.map(({ name }) => name),
    uid: models.map(({ uid }) => uid),
  };
  for (const [what, values] of Object.entries(unique)) {
    const repeated = values.find((value, at) => values.indexOf(value) !== at);
    if (repeated !== undefined) return `has the ${what} ${repeated} twice`;
  }
  const bytes = Buffer.byteLength(canonicalJson(agreement));
  return bytes > MAX_AGREEMENT_BYTES ? `has ${bytes} bytes, at most ${MAX_AGREEMENT_BYTES} are allowed` : undefined;
}

function isOnCurve(stakeKey: string): boolean {
  try {
    ECDH.convertKey(stakeKey, 'secp256k1', 'hex');
    return true;
  } catch {
    return false;
  }
}

function isPlainJson(value: unknown, levels: number): boolean {
  if (typeof value === 'number') return Number.isFinite(value);
  if (typeof value !== 'object' || value === null) return true;
  if (levels === 0 || Object.hasOwn(value, '__proto__')) return false;
  return Object.values(value).every((inner) => isPlainJson(inner, levels - 1));
}

/** JSON with sorted keys and without spaces (RFC 8785). */
export function canonicalJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(canonicalJson).join(',')}]`;
  if (!isRecord(value)) return JSON.stringify(value);
  const keys = Object.keys(value).filter((key) => value[key] !== undefined);
  const fields = keys.sort().map((key) => `${JSON.stringify(key)}:${canonicalJson(value[key])}`);
  return `{${fields.join(',')}}`;
}

const measured = new WeakMap<Agreement, { readonly digest: string; readonly bytes: number }>();

function measure(agreement: Agreement): { readonly digest: string; readonly bytes: number } {
  let known = measured.get(agreement);
  if (known === undefined) {
    const text = canonicalJson(agreement);
    known = { digest: createHash('sha256').update(text).digest('hex'), bytes: Buffer.byteLength(text) };
    measured.set(agreement, known);
  }
  return known;
}

/** SHA-256 of the canonical JSON, in hex. */
export const agreementDigest = (agreement: Agreement): string => measure(agreement).digest;

/** Size of the canonical JSON. */
export const agreementBytes = (agreement: Agreement): number => measure(agreement).bytes;
