import { z } from 'zod';
import { BaseVersion, METRIC_NAMES, type Metrics, PretrainedPin, Unaudited } from '../../api/index.ts';
import { MAX_COMMITMENT_BYTES } from '../../audit/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../codec/index.ts';
import { cidText, count, holderText, MAX_OWNERS, nameText, peerIdText, uidText } from '../../membership/index.ts';
import { MAX_GOSSIP_BYTES } from '../limits.ts';
import { type AuditReport, auditReportSchema } from './audit-reports.ts';
import { type ConvictionReport, convictionsSchema } from './convictions.ts';

/** The newest certified version of a model on one validator. */
export interface CertifiedReport {
  readonly cid: string;
  readonly age: number;
  readonly bytes: number;
  readonly chunks: number;
  readonly voters: number;
  /** Unix milliseconds. */
  readonly at: number;
}

/** A certified version that has a role, such as the best or the served one. */
export interface VersionReport {
  readonly cid: string;
  /** The height at which it was certified. */
  readonly age: number;
  /** Number of training updates in its weights. */
  readonly updates: number;
  /** On the test rows. Absent until they are measured, and if the version was trained on other data. */
  readonly metrics?: Metrics;
}

/** A problem to show to users. `reason` is in CamelCase and stable, `message` says how to fix it. */
export interface ProblemReport {
  readonly reason: string;
  readonly message: string;
}

/** How far a validator has got with the pretrained base of a model. */
export interface PretrainedReport {
  /** The files that it has found on the hub or in the claim. Sent only while the charter has no pin. */
  readonly pin?: PretrainedPin;
  /** Present while it gets the files. */
  readonly download?: { readonly from: 'hub' | 'claim' | 'peers'; readonly bytes: number; readonly of: number };
  /** The version with the pinned files, once it has checked all of them against their hashes. */
  readonly base?: BaseVersion;
  /** Present if those files have a chat template. */
  readonly chat?: true;
}

/** The steps of `learning.privacy` that a validator has. */
export interface LeaseReport {
  /** Random, and new after each start. */
  readonly holder: string;
  /** Steps that it may still take. */
  readonly left: number;
  /** The highest number of spent steps in any charter that it has seen. */
  readonly seen: number;
}

/** State of one model on one validator. Numbers that are not known yet are null, because DAG-CBOR has no NaN. */
export interface ModelReport {
  readonly uid: string;
  /** Generation of the spec that the validator runs. Releases up to 0.2.0 do not send it. */
  readonly generation?: number;
  readonly age: number;
  readonly loss: number | null;
  /** 0..1 */
  readonly accuracy: number | null;
  /** >= 0 */
  readonly divergence: number | null;
  /** All metrics of the weights in training, on the test rows. */
  readonly metrics?: Metrics;
  /** With `learning.baseline`: the same metrics of a copy that is trained without the other validators. */
  readonly alone?: Metrics;
  readonly certified?: CertifiedReport;
  /** With `data.probe: own`: losses of the best and the newest versions on the sender's validation rows. */
  readonly losses?: readonly { readonly cid: string; readonly loss: number }[];
  /** Only in reports to other owners: the age up to which heights are open on the sender. */
  readonly votingAge?: number;
  /** Only from seats: their owner has spent the budget of `learning.privacy`, or would stop early. */
  readonly isDone?: true;
  /** The best version, as the newest certified one names it, or as the owner's validators have chosen it by `losses`. */
  readonly best?: VersionReport;
  /** The version that the spec pins, if it is known to be certified. */
  readonly pinned?: VersionReport;
  /** CID of the version that answers requests here, or `training` for the weights in training. Absent if none can. */
  readonly serves?: string;
  readonly pretrained?: PretrainedReport;
  /** Present while it can train a model with `learning.privacy`. */
  readonly privacy?: LeaseReport;
  /** With `learning.audit`: the sender's newest signed commitment, encoded. */
  readonly commitment?: Uint8Array;
  /** With `learning.audit`: why the sender makes no claims. */
  readonly unaudited?: Unaudited;
  readonly problem?: ProblemReport;
  /** How far its data are read, while it is being loaded: `reading train.csv, 40 %`. */
  readonly loading?: string;
  /** What was assumed of the shared data, in sentences that are the same on all validators. Absent until the data are read. */
  readonly notes?: readonly string[];
  /** Which shared data were read last, where they can change: a digest, and the generation of the spec that names them. */
  readonly data?: { readonly generation: number; readonly digest: string };
}

/** Reputation of a peer with the sender. Each part is between 0 and 1. */
export interface ReputationReport {
  readonly peerId: string;
  readonly storage: number;
  readonly learning: number;
  readonly interactions: number;
}

/** The chunks of one version that the sender holds. */
export interface HeldReport {
  /** uid of the model. */
  readonly model: string;
  /** CID of the version's manifest. */
  readonly cid: string;
  /** Number of chunks of the version. */
  readonly chunks: number;
  /** ceil(chunks / 8) bytes. Chunk i is bit i % 8 (lowest first) of byte floor(i / 8). */
  readonly bitmap: Uint8Array;
}

/** Heights of a model at which the sender no longer votes with the voting set that it has used so far. */
export interface ClosedReport {
  readonly uid: string;
  /** The first of these heights. Those above it are closed too, until a charter names their voting set. */
  readonly from: number;
}

/** What another owner says of one model. Nobody can check it, since the rows stay with that owner. */
export interface OwnerModelReport {
  readonly uid: string;
  /** On that owner's test rows. */
  readonly metrics?: Metrics;
  /** What it reaches with its own rows only. */
  readonly alone?: Metrics;
}

/** What a seat of a joint network knows of another owner. */
export interface OwnerReport {
  readonly name: string;
  /** Number of its seats that are connected to the sender. */
  readonly connected: number;
  /** Unix milliseconds on the sender's clock. Relayed messages count too. */
  readonly lastContact?: number;
  /** Why none of its seats is connected. */
  readonly problem?: string;
  readonly models: readonly OwnerModelReport[];
}

/** The regular report of a validator about itself. */
export interface Report {
  readonly v: 1;
  /** Name of the ValidatorNode. */
  readonly node: string;
  /** Unix milliseconds on the sender's clock, which may be wrong. Compare it only with other times of the same report. */
  readonly at: number;
  /** Which report of its sender this is: `number` counts up, `run` is another random number after each start. Release 0.1.0 does not send it. */
  readonly sent?: { readonly run: number; readonly number: number };
  readonly charterSeq: number;
  readonly peers: number;
  /** What trains its first model, such as `wasm`, `tensorflow` or `onnxruntime`. All releases accept any name. */
  readonly backend: string;
  /** Bytes that chunks use, and bytes that are still free for them. */
  readonly disk: { readonly usedBytes: number; readonly freeBytes: number };
  readonly models: readonly ModelReport[];
  readonly reputation: readonly ReputationReport[];
  /** The sender's tallies of the validators that it audits, in turn if they do not fit. */
  readonly audits?: readonly AuditReport[];
  readonly held: readonly HeldReport[];
  readonly problems: readonly ProblemReport[];
  /** The newest version of votes that the sender understands. Absent: 1. */
  readonly votes?: number;
  /** Whether the sender counts the factors of the charter in votes. */
  readonly countsFactors?: boolean;
  /** The newest format of manifests that the sender can read. Absent: 1. */
  readonly manifests?: number;
  readonly closed?: readonly ClosedReport[];
  /** Encoded evidence of double votes by members. Receivers verify it; it may be different in each report. */
  readonly evidence?: readonly Uint8Array[];
  readonly convictions?: readonly ConvictionReport[];
  /** The other owners of a joint network. Only seats send it, and only to their own owner's members. */
  readonly owners?: readonly OwnerReport[];
  /** Changes whenever the agreements in the mailbox of a seat change, so that the operator knows when to exchange them. */
  readonly mail?: string;
}

/** Maximum number of entries of each list in a report, and its other limits. The whole report must have less than 16 KiB. */
export const reportLimits = {
  models: 16,
  reputation: 64,
  audits: 24,
  held: 48,
  problems: 16,
  closed: 64,
  evidence: 2,
  evidenceBytes: 2048,
  bitmapBytes: 4096,
  message: 512,
  loading: 128,
  losses: 5,
  notes: 8,
  note: 200,
  owners: MAX_OWNERS,
  ownerProblem: 300,
} as const;

const unit = z.number().min(0).max(1);

const problem = z.object({
  reason: z.string().regex(/^[A-Za-z][A-Za-z0-9]{0,63}$/, 'is not in CamelCase'),
  message: z.string().max(reportLimits.message),
});

/** Metrics of later releases are left out. */
const metrics = z.object(Object.fromEntries(METRIC_NAMES.map((name) => [name, z.number().exactOptional()])));

const version = z.object({ cid: cidText, age: count, updates: count, metrics: metrics.exactOptional() });

const pretrained = z.object({
  pin: PretrainedPin.exactOptional(),
  download: z.object({ from: z.enum(['hub', 'claim', 'peers']), bytes: count, of: count }).exactOptional(),
  base: BaseVersion.exactOptional(),
  chat: z.literal(true).exactOptional(),
});

const held = z
  .object({ model: uidText, cid: cidText, chunks: count, bitmap: bytesUpTo(reportLimits.bitmapBytes) })
  .refine((h) => h.bitmap.byteLength === Math.ceil(h.chunks / 8), 'the bitmap does not have one bit for each chunk');

const owner = z.object({
  name: nameText,
  connected: count,
  lastContact: count.exactOptional(),
  problem: z.string().max(reportLimits.ownerProblem).exactOptional(),
  models: z
    .array(z.object({ uid: uidText, metrics: metrics.exactOptional(), alone: metrics.exactOptional() }))
    .max(reportLimits.models),
});

const report = z.object({
  v: z.literal(1),
  node: nameText,
  at: count,
  sent: z.object({ run: count, number: count }).exactOptional(),
  charterSeq: count,
  peers: count.max(10_000),
  backend: z.string().max(32),
  disk: z.object({ usedBytes: count, freeBytes: count }),
  models: z
    .array(
      z.object({
        uid: uidText,
        generation: count.exactOptional(),
        age: count,
        loss: z.number().min(-1e12).max(1e12).nullable(),
        accuracy: unit.nullable(),
        divergence: z.number().min(0).max(1e12).nullable(),
        certified: z
          .object({ cid: cidText, age: count, bytes: count, chunks: count, voters: count, at: count })
          .exactOptional(),
        metrics: metrics.exactOptional(),
        alone: metrics.exactOptional(),
        losses: z
          .array(z.object({ cid: cidText, loss: z.number() }))
          .max(reportLimits.losses)
          .exactOptional(),
        votingAge: count.exactOptional(),
        isDone: z.literal(true).exactOptional(),
        best: version.exactOptional(),
        pinned: version.exactOptional(),
        serves: z.union([cidText, z.literal('training')]).exactOptional(),
        pretrained: pretrained.exactOptional(),
        privacy: z.object({ holder: holderText, left: count, seen: count }).exactOptional(),
        commitment: bytesUpTo(MAX_COMMITMENT_BYTES).exactOptional(),
        unaudited: Unaudited.exactOptional(),
        problem: problem.exactOptional(),
        loading: z.string().max(reportLimits.loading).exactOptional(),
        notes: z.array(z.string().max(reportLimits.note)).max(reportLimits.notes).exactOptional(),
        data: z.object({ generation: count, digest: z.string().regex(/^[0-9a-f]{64}$/) }).exactOptional(),
      }),
    )
    .max(reportLimits.models),
  reputation: z
    .array(z.object({ peerId: peerIdText, storage: unit, learning: unit, interactions: unit }))
    .max(reportLimits.reputation),
  audits: z.array(auditReportSchema).max(reportLimits.audits).exactOptional(),
  held: z.array(held).max(reportLimits.held),
  problems: z.array(problem).max(reportLimits.problems),
  votes: count.min(1).exactOptional(),
  countsFactors: z.boolean().exactOptional(),
  manifests: count.min(1).exactOptional(),
  closed: z
    .array(z.object({ uid: uidText, from: count }))
    .max(reportLimits.closed)
    .exactOptional(),
  evidence: z.array(bytesUpTo(reportLimits.evidenceBytes)).max(reportLimits.evidence).exactOptional(),
  convictions: convictionsSchema.exactOptional(),
  owners: z.array(owner).max(reportLimits.owners).exactOptional(),
  mail: z.string().max(64).exactOptional(),
});

// One byte below the limit of gossip, so that every valid report can be published.
const limit = { what: 'report', maxBytes: MAX_GOSSIP_BYTES - 1 } as const;

/** @throws MalformedError when a field is out of range, a list too long or the whole 16 KiB or more. */
export function encodeReport(value: Report): Uint8Array {
  return encodeChecked(value, report, limit);
}

/** @throws MalformedError */
export function decodeReport(bytes: Uint8Array): Report {
  return decodeChecked(bytes, report, limit);
}
