import { CID } from 'multiformats/cid';
import { z } from 'zod';
import { BaseVersion, hasExplicitFields, LayerRange, ModelSpec, PretrainedPin } from '../api/index.ts';
import { SETTLEMENT_MODEL } from './chain-charter.ts';
import {
  type CharterModel,
  MAX_CHARTER_MODELS,
  MAX_LEASES,
  MAX_MODEL_LABELS,
  type UnreadableModel,
} from './charter.ts';
import {
  addressText,
  cidText,
  count,
  digestText,
  factorPercent,
  holderText,
  MAX_OWNERS,
  nameText,
  networkText,
  ownerText,
  peerIdText,
  uidText,
} from './schemas.ts';
import { MAX_VOTING_ENTRIES } from './voting.ts';

/** Schemas of the blocks of a charter. Besides these limits, a whole charter has at most 1 MiB. */

const cidLink = z.custom<CID>((value) => CID.asCID(value) !== null, 'is not a CID link');

export const rootSchema = z.object({
  v: z.literal(1),
  network: networkText,
  seq: count,
  issuedAt: count,
  members: cidLink,
  models: cidLink,
  placements: cidLink,
  chain: cidLink.exactOptional(),
  factorsAt: count.exactOptional(),
  joint: z
    .object({ id: digestText, owner: ownerText, number: count, blocked: z.array(ownerText).max(MAX_OWNERS) })
    .exactOptional(),
});

const member = z
  .object({
    peerId: peerIdText,
    name: nameText,
    stakeKey: z.string().regex(/^(0[23][0-9a-f]{64})?$/, 'is not a compressed secp256k1 public key in hex'),
    // Votes are counted in whole numbers.
    weight: z.number().min(0).max(Number.MAX_SAFE_INTEGER).transform(Math.floor),
    factor: factorPercent.exactOptional(),
    earlierFactor: factorPercent.exactOptional(),
    role: z.enum(['validator', 'observer', 'user']),
    notAfter: count,
    since: count.exactOptional(),
    storage: count.exactOptional(),
    addresses: z.array(addressText).max(8),
    owner: ownerText.exactOptional(),
  })
  .refine((m) => m.weight === 0 || m.stakeKey !== '', 'has a weight but no stake key');

export const membersSchema = z
  .array(member)
  .max(2000)
  .refine((members) => isDistinct(members.map((m) => m.peerId)), 'contains a peer id twice');

const votingEntries = z
  .array(
    z.object({
      from: count,
      set: z.string().regex(/^([0-9a-f]{64})?$/, 'is not the digest of a voting set'),
      stopped: count.exactOptional(),
    }),
  )
  .min(1)
  .max(MAX_VOTING_ENTRIES)
  .refine(
    (entries) => entries.every(({ from }, at) => from > (entries[at - 1]?.from ?? -1)),
    'is not in ascending order',
  )
  .refine((entries) => entries.slice(0, -1).every(({ set }) => set !== ''), 'closes heights below open ones')
  .readonly();

export const modelsSchema = z
  .array(
    z.object({
      uid: uidText.refine((uid) => uid !== SETTLEMENT_MODEL, 'is reserved for statements'),
      name: nameText,
      generation: count,
      spec: z.record(z.string(), z.unknown()),
      pin: PretrainedPin.exactOptional(),
      base: BaseVersion.exactOptional(),
      probeSeed: count,
      // Lengths that Kubernetes allows.
      labels: z
        .record(z.string().min(1).max(317), z.string().max(63))
        .refine((labels) => Object.keys(labels).length <= MAX_MODEL_LABELS, 'has too many labels')
        .exactOptional(),
      certified: z.object({ version: cidText, age: count }).exactOptional(),
      apiKeyDigest: z
        .string()
        .regex(/^[0-9a-f]{64}$/)
        .exactOptional(),
      voting: votingEntries.exactOptional(),
      factorsFrom: count.exactOptional(),
      privacy: z
        .object({
          terms: z.string().max(128),
          spent: count,
          leases: z
            .array(z.object({ holder: holderText, from: count, to: count }))
            .max(MAX_LEASES)
            .readonly(),
        })
        .exactOptional(),
    }),
  )
  .max(MAX_CHARTER_MODELS)
  .refine((models) => isDistinct(models.map((m) => m.uid)), 'contains a model twice');

export const placementsSchema = z
  .array(
    z
      .object({
        model: uidText,
        index: count,
        of: z.int().min(1).max(4096),
        holders: z.array(peerIdText).max(256),
        versionCid: cidText.exactOptional(),
        layers: LayerRange.exactOptional(),
      })
      .refine((p) => p.index < p.of, 'index is not below of')
      .refine((p) => isDistinct(p.holders), 'contains a holder twice'),
  )
  .max(8192);

/**
 * Prepares models for encoding: fields of a spec that are undefined are removed, as in JSON. Releases up to 0.2.0 ignore
 * `architecture.pretrained`, `data.schema`, `learning.privacy`, `learning.audit` and `serving.receipts`, and would train another model
 * or not sign. So such a spec is put into the field `v2`, where they cannot read it.
 * So are all specs of a network with several owners or a chain, whose votes they would sign under another name.
 * Release 0.3.0 would drop `explicit`, and use other settings and test rows than the rest. Such a spec is put into `v3`.
 */
export function encodedModels(models: readonly CharterModel[], isRenamed = false): z.input<typeof modelsSchema> {
  return models.map((m) => {
    const spec = JSON.parse(JSON.stringify(m.spec)) as Record<string, unknown>;
    if (hasExplicitFields(m.spec)) return { ...m, spec: { v3: spec } };
    return { ...m, spec: isRenamed || hasNewFields(m.spec) ? { v2: spec } : spec };
  });
}

const hasNewFields = ({ architecture, data, learning, serving }: ModelSpec): boolean =>
  (architecture.pretrained ?? data?.schema ?? learning.privacy ?? learning.audit) !== undefined ||
  serving?.receipts === 'always';

/**
 * Separates models whose spec this version can read from the others, which a newer operator wrote. Those must not make the whole charter
 * invalid, because its list of members still has to be applied.
 */
export function readableModels(entries: z.output<typeof modelsSchema>): {
  readonly models: readonly CharterModel[];
  readonly unreadable: readonly UnreadableModel[];
} {
  const models: CharterModel[] = [];
  const unreadable: UnreadableModel[] = [];
  for (const { spec, ...entry } of entries) {
    const parsed = ModelSpec.safeParse(spec.v3 ?? spec.v2 ?? spec);
    if (parsed.success) models.push({ ...entry, spec: parsed.data });
    else unreadable.push({ uid: entry.uid, name: entry.name, message: z.prettifyError(parsed.error).slice(0, 300) });
  }
  return { models, unreadable };
}

function isDistinct(values: readonly string[]): boolean {
  return new Set(values).size === values.length;
}
