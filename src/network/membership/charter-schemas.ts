import { CID } from 'multiformats/cid';
import { z } from 'zod';
import {
  BaseVersion,
  isAfter,
  LayerRange,
  Lead,
  MAX_HISTORY,
  MAX_PREDICTORS,
  MAX_WORKERS,
  OwnReading,
  PretrainedPin,
  predictorId,
  readSpec,
  requiredAfter,
  setFieldsOf,
  TrainedRows,
} from '../../api/index.ts';
import { amountText, chainAddressText, SETTLEMENT_MODEL } from './chain-charter.ts';
import {
  type CharterModel,
  MAX_CHARTER_MODELS,
  MAX_LEASES,
  MAX_MODEL_LABELS,
  type Member,
  type UnreadableModel,
} from './charter.ts';
import { rollbackLedger } from './rollbacks.ts';
import {
  addressText,
  cidText,
  count,
  digestText,
  factorPercent,
  holderText,
  MAX_KEPT_MODELS,
  MAX_OWNERS,
  nameText,
  networkText,
  ownerText,
  peerIdText,
  uidText,
} from './schemas.ts';
import { MAX_EARLIER_VOTING, MAX_VOTING_ENTRIES } from './voting.ts';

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
    .object({
      id: digestText,
      owner: ownerText,
      number: count,
      blocked: z.array(ownerText).max(MAX_OWNERS),
      isOnChain: z.literal(true).exactOptional(),
    })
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
    isServer: z.literal(true).exactOptional(),
    labels: z.record(z.string(), z.string()).exactOptional(),
    notAfter: count,
    since: count.exactOptional(),
    storage: count.exactOptional(),
    addresses: z.array(addressText).max(8),
    owner: ownerText.exactOptional(),
    knowsUploads: z.literal(true).exactOptional(),
    keptModels: z.array(uidText).max(MAX_KEPT_MODELS).exactOptional(),
  })
  .refine((m) => m.weight === 0 || m.stakeKey !== '', 'has a weight but no stake key');

export const membersSchema = z
  .array(member)
  .max(2000)
  .refine((members) => isDistinct(members.map((m) => m.peerId)), 'contains a peer id twice');

/** Releases up to 0.3.0 refuse a charter with an unknown role. They take a server for a user, which may fetch versions and counts nowhere. */
export const encodedMembers = (members: readonly Member[]): readonly object[] =>
  members.map((one) => (one.role === 'server' ? { ...one, role: 'user', isServer: true } : one));

export const decodedMembers = (entries: z.output<typeof membersSchema>): readonly Member[] =>
  entries.map(({ isServer, ...one }) => (isServer ? { ...one, role: 'server' } : one));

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

const earlierVoting = z.object({
  set: digestText,
  quorum: z.string().regex(/^\d{1,3}\/\d{1,3}$/, 'is not a fraction'),
  factors: z.array(factorPercent).readonly().exactOptional(),
});

const worker = z.object({
  peerId: peerIdText,
  name: nameText.max(63),
  notAfter: count,
  dropped: z.literal(true).exactOptional(),
  deposit: z.object({ key: chainAddressText, owner: chainAddressText, amount: amountText }).exactOptional(),
});

const keyDigest = z.string().regex(/^[0-9a-f]{64}$/);

const charteredVersion = z.object({ version: cidText, age: count, lead: Lead.exactOptional() });

const history = z.object({
  approved: charteredVersion.exactOptional(),
  isHeld: z.literal(true).exactOptional(),
  earlier: z.array(charteredVersion).max(MAX_HISTORY).readonly(),
});

export const modelsSchema = z
  .array(
    z.object({
      uid: uidText.refine((uid) => uid !== SETTLEMENT_MODEL, 'is reserved for statements'),
      name: nameText,
      generation: count,
      spec: z.record(z.string(), z.unknown()),
      requires: z.array(z.string()).readonly().exactOptional(),
      pin: PretrainedPin.exactOptional(),
      base: BaseVersion.exactOptional(),
      probeSeed: count,
      // Lengths that Kubernetes allows.
      labels: z
        .record(z.string().min(1).max(317), z.string().max(63))
        .refine((labels) => Object.keys(labels).length <= MAX_MODEL_LABELS, 'has too many labels')
        .exactOptional(),
      certified: z.object({ version: cidText, age: count }).exactOptional(),
      best: z.object({ version: cidText, age: count }).exactOptional(),
      history: history.exactOptional(),
      apiKeyDigest: keyDigest.exactOptional(),
      previousApiKeyDigest: keyDigest.exactOptional(),
      nodeReadings: z
        .array(OwnReading.extend({ nodes: z.array(nameText).readonly() }))
        .readonly()
        .exactOptional(),
      configMapCid: cidText.exactOptional(),
      voting: votingEntries.exactOptional(),
      earlierVoting: z.array(earlierVoting).max(MAX_EARLIER_VOTING).readonly().exactOptional(),
      isLost: z.literal(true).exactOptional(),
      lostAt: count.exactOptional(),
      code: z
        .object({
          tokenDigest: keyDigest,
          isFinished: z.literal(true).exactOptional(),
          predictors: z
            .array(
              z.object({
                id: predictorId,
                upload: cidText.exactOptional(),
                isRunning: z.literal(true).exactOptional(),
              }),
            )
            .max(MAX_PREDICTORS)
            .readonly()
            .exactOptional(),
        })
        .exactOptional(),
      trained: TrainedRows.exactOptional(),
      factorsFrom: count.exactOptional(),
      workers: z.array(worker).max(MAX_WORKERS).readonly().exactOptional(),
      workersHost: z.string().max(253).exactOptional(),
      rollback: rollbackLedger.exactOptional(),
      privacy: z
        .object({
          terms: z.string().max(128),
          spent: count,
          shown: count.exactOptional(),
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
 * Prepares models for encoding, so that no validator trains a spec of which it drops a field that matters. See ADR 52.
 * Releases up to 0.3.0 drop what they do not know, so the spec is hidden from them: 0.2.0 does not look into `v2`, nor 0.3.0 into `v3`.
 * Later releases check `requires`.
 * @param isRenamed the network has several owners or a chain, whose votes release 0.2.0 would sign under another name
 */
export function encodedModels(models: readonly CharterModel[], isRenamed = false): z.input<typeof modelsSchema> {
  return models.map((m) => {
    const spec = JSON.parse(JSON.stringify(m.spec)) as Record<string, unknown>; // CBOR has no undefined.
    const requires = requiredAfter('0.3.0', spec);
    if (requires.length > 0) return { ...m, spec: { v3: spec }, requires };
    const isHidden = isRenamed || requiredAfter('0.2.0', spec).length > 0;
    const hasIgnorable = setFieldsOf(spec).some(({ field }) => field && isAfter(field.since, '0.3.0'));
    return { ...m, spec: isHidden ? { v2: spec } : spec, ...(hasIgnorable && { requires }) };
  });
}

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
  for (const { spec: envelope, requires, ...entry } of entries) {
    const rawSpec = envelope.v3 ?? envelope.v2 ?? envelope;
    const { spec, problem } = readSpec(rawSpec, requires);
    if (spec === undefined) unreadable.push({ ...entry, rawSpec, message: problem });
    else models.push({ ...entry, spec });
  }
  return { models, unreadable };
}

function isDistinct(values: readonly string[]): boolean {
  return new Set(values).size === values.length;
}
