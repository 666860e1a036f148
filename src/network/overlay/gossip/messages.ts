import { z } from 'zod';
import {
  AwaitedVoter,
  BackupReport,
  BaseVersion,
  ClassSummary,
  CommonRoundsStatus,
  HeldOutReport,
  JoinedCode,
  LayerRange,
  MAX_AWAITED_VOTERS,
  MAX_HISTORY,
  MAX_LISTED_VERSIONS,
  MAX_REFUSALS,
  MAX_STAGES,
  PretrainedPin,
  SiteReport,
  SizeEstimate,
  SplitRecord,
  Unaudited,
} from '../../../api/index.ts';
import { bytesUpTo, decodeChecked, encodeChecked } from '../../../lib/codec/index.ts';
import { MAX_COMMITMENT_BYTES } from '../../audit/index.ts';
import { cidText, count, holderText, MAX_OWNERS, nameText, peerIdText, uidText } from '../../membership/index.ts';
import { MAX_GOSSIP_BYTES } from '../limits.ts';
import { forgeriesReport, verdictsReport, workersReport } from '../workers/report.ts';
import { auditReportSchema } from './audit-reports.ts';
import { convictionsSchema } from './convictions.ts';
import { DisputeReport, RefusedPeer } from './refusal-reports.ts';
import type { Report } from './report-types.ts';
import { HeldBackReport, reportedMetrics as metrics, StoredVersionReport } from './version-reports.ts';

export type * from './report-types.ts';

const REQUEST_TAG_LENGTH = 8;

/** Stands for a model in `requested`, where whole uids would take too much room. At worst, two models wake each other's servers. */
export const requestTag = (uid: string): string => uid.slice(-REQUEST_TAG_LENGTH);

/** Maximum number of entries of each list in a report, and its other limits. The whole report must have less than 16 KiB. */
export const reportLimits = {
  models: 16,
  reputation: 64,
  audits: 24,
  held: 48,
  inventory: 64,
  inventoryTag: 4,
  problems: 16,
  closed: 64,
  requested: 64,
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

const version = z.object({
  cid: cidText,
  age: count,
  updates: count,
  metrics: metrics.exactOptional(),
  certainty: z.object({ rows: count, low: metrics, high: metrics }).exactOptional(),
});

const pretrained = z.object({
  pin: PretrainedPin.exactOptional(),
  download: z.object({ from: z.enum(['hub', 'claim', 'peers']), bytes: count, of: count }).exactOptional(),
  base: BaseVersion.exactOptional(),
  chat: z.literal(true).exactOptional(),
});

const held = z
  .object({
    model: uidText,
    cid: cidText,
    chunks: count,
    bitmap: bytesUpTo(reportLimits.bitmapBytes),
    inTurn: z.literal(true).exactOptional(),
  })
  .refine((h) => h.bitmap.byteLength === Math.ceil(h.chunks / 8), 'the bitmap does not have one bit for each chunk');

const owner = z.object({
  name: nameText,
  connected: count,
  lastContact: count.exactOptional(),
  problem: z.string().max(reportLimits.ownerProblem).exactOptional(),
  models: z
    .array(
      z.object({
        uid: uidText,
        metrics: metrics.exactOptional(),
        alone: metrics.exactOptional(),
        result: version.exactOptional(),
      }),
    )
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
  disk: z.object({ usedBytes: count, freeBytes: count, volumeBytes: count.exactOptional() }),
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
        evaluation: z
          .object({ age: count, milliseconds: count, isBorrowed: z.literal(true).exactOptional() })
          .exactOptional(),
        losses: z
          .array(z.object({ cid: cidText, loss: z.number() }))
          .max(reportLimits.losses)
          .exactOptional(),
        ownDataAge: count.exactOptional(),
        votingAge: count.exactOptional(),
        votesFrom: count.exactOptional(),
        awaitedVoters: z.array(AwaitedVoter).max(MAX_AWAITED_VOTERS).exactOptional(),
        awaitedOwners: z.array(z.string().max(63)).max(reportLimits.owners).exactOptional(),
        refuses: z.array(RefusedPeer).max(MAX_REFUSALS).exactOptional(),
        dispute: DisputeReport.exactOptional(),
        isDone: z.literal(true).exactOptional(),
        rounds: count.exactOptional(),
        firstAge: count.exactOptional(),
        site: SiteReport.exactOptional(),
        joinedCode: JoinedCode.exactOptional(),
        servingProblem: z.string().max(reportLimits.message).exactOptional(),
        commonRounds: CommonRoundsStatus.exactOptional(),
        hasEnded: z.literal(true).exactOptional(),
        isPaused: z.literal(true).exactOptional(),
        isAtRest: z.literal(true).exactOptional(),
        meetsTarget: z.boolean().exactOptional(),
        isResuming: z.literal(true).exactOptional(),
        isAtTarget: z.literal(true).exactOptional(),
        watchesData: z.literal(true).exactOptional(),
        best: version.exactOptional(),
        pinned: version.exactOptional(),
        result: version.exactOptional(),
        versions: z.array(StoredVersionReport).max(MAX_LISTED_VERSIONS).exactOptional(),
        awaitsCertificate: z.literal(true).exactOptional(),
        // The sender's own history may differ from that in the charter.
        givenUp: z
          .array(count)
          .max(2 * MAX_HISTORY)
          .exactOptional(),
        upload: z.object({ cid: cidText, state: z.enum(['whole', 'incomplete', 'noRoom']) }).exactOptional(),
        lacksOwnFile: z.literal(true).exactOptional(),
        inventory: z.array(z.string().max(reportLimits.inventoryTag)).max(reportLimits.inventory).exactOptional(),
        approves: count.exactOptional(),
        heldBack: HeldBackReport.exactOptional(),
        awaits: z.enum(['data', 'version']).exactOptional(),
        serves: z.union([cidText, z.literal('training')]).exactOptional(),
        isServingPending: z.literal(true).exactOptional(),
        load: z.object({ isLoaded: z.boolean(), open: count, isFull: z.boolean() }).exactOptional(),
        estimate: SizeEstimate.exactOptional(),
        pretrained: pretrained.exactOptional(),
        stages: z
          .array(LayerRange.extend({ sessions: count, milliseconds: z.number().min(0).exactOptional() }))
          .max(MAX_STAGES + 2)
          .exactOptional(),
        privacy: z
          .object({ holder: holderText, left: count, seen: count, lost: count.exactOptional() })
          .exactOptional(),
        commitment: bytesUpTo(MAX_COMMITMENT_BYTES).exactOptional(),
        credit: z.object({ claimed: count, audited: count, failed: count, credited: count }).exactOptional(),
        backup: BackupReport.exactOptional(),
        workers: workersReport.exactOptional(),
        verdicts: verdictsReport.exactOptional(),
        unaudited: Unaudited.exactOptional(),
        problem: problem.exactOptional(),
        loading: z.string().max(reportLimits.loading).exactOptional(),
        split: SplitRecord.exactOptional(),
        heldOut: HeldOutReport.exactOptional(),
        classes: ClassSummary.exactOptional(),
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
  shortensTurns: z.literal(true).exactOptional(),
  splits: count.min(1).exactOptional(),
  vetsRows: z.boolean().exactOptional(),
  manifests: count.min(1).exactOptional(),
  keepsHistory: z.literal(true).exactOptional(),
  requested: z.array(z.string().max(REQUEST_TAG_LENGTH)).max(reportLimits.requested).exactOptional(),
  closed: z
    .array(z.object({ uid: uidText, from: count }))
    .max(reportLimits.closed)
    .exactOptional(),
  evidence: z.array(bytesUpTo(reportLimits.evidenceBytes)).max(reportLimits.evidence).exactOptional(),
  convictions: convictionsSchema.exactOptional(),
  forgeries: forgeriesReport.exactOptional(),
  consent: z
    .object({ owner: z.templateLiteral(['0x', z.string().regex(/^[0-9a-f]{40}$/)]), signature: bytesUpTo(64) })
    .exactOptional(),
  gap: z.object({ id: z.string().regex(/^[0-9a-f]{16}$/), cause: z.string().max(32) }).exactOptional(),
  owners: z.array(owner).max(reportLimits.owners).exactOptional(),
  mail: z.string().max(64).exactOptional(),
  statement: z.object({ period: count }).exactOptional(),
  payRules: count.exactOptional(),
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
