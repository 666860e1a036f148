import { findCondition, type ModelShardStatus, REASONS, readyText, writtenStatus } from '../../api/index.ts';
import { defined } from '../../lib/base/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import {
  type DesiredCondition,
  falseCondition,
  kstatusOf,
  trueCondition,
  unknownCondition,
  updateConditions,
} from '../reconcile/conditions.ts';
import { availableReplicas, type Copy, type HoldersInput, type Location, nextHolders, progressOf } from './holders.ts';
import { partsOf, type ShardVersion, sizeOf } from './parts.ts';
import type { ShardAssignment } from './plan.ts';
import { nextRepair, type Repair } from './repair.ts';
import { describeShortage } from './shortage.ts';
import { stageStatus } from './stage-status.ts';

/** FullyReplicated stays True for this long after a new version was certified, so that it does not flap. */
const FETCH_GRACE_MS = 30_000;

/** Everything known about one shard at one moment. Its status depends on nothing else. */
export interface ShardWorld {
  readonly shard: ModelShard;
  /** Unix ms. */
  readonly now: number;
  readonly model: Model | undefined;
  /** The version that the shard is a part of: pinned, or the model's newest certified one. */
  readonly version: ShardVersion | undefined;
  /** Which validators should hold the shard. */
  readonly assignment: ShardAssignment;
  /** All validators of the network, whether they can hold shards or not. */
  readonly existing: ReadonlySet<string>;
  /** Validators whose copies no longer count, and why. */
  readonly failed: ReadonlyMap<string, 'Lost' | 'Corrupt'>;
  /** What each validator holds of this shard. Validators that have not reported are missing. */
  readonly copies: ReadonlyMap<string, Copy>;
  readonly locations: ReadonlyMap<string, Location>;
  /** The operator has listened for long enough to call a validator silent. */
  readonly listening: boolean;
  /** Number of chunks of other versions than the newest that holders keep in addition. */
  readonly retainedChunks?: number;
  /** No validator has the shard's version any more. */
  readonly isLost?: boolean;
  /** All validators of the network are stopped, and keep their volumes. */
  readonly isScaledToZero?: boolean;
  /** Validators that were stopped, and are about to report what their volumes have. */
  readonly returning?: ReadonlySet<string>;
}

/**
 * Whether the shard's version was known before, but is not known at this moment. This happens if the cache of Models is behind
 * that of ModelShards, or if nobody has reported a pinned version yet. The status must not change then: the shard would lose
 * its version, and copies could be deleted too early.
 */
function isVersionForgotten({ shard, model, version, isLost }: ShardWorld): boolean {
  const { versionCid: recorded } = shard.status ?? {};
  if (model === undefined || version !== undefined || recorded === undefined || isLost === true) return false;
  const pinned = shard.spec.versionCid;
  return pinned === undefined ? model.status?.version === undefined : pinned === recorded;
}

/** The status of a ModelShard: which validators hold it, how many copies are complete, and what is being repaired. */
export function shardStatus(world: ShardWorld): ModelShardStatus {
  const { shard, version, now, assignment } = world;
  const written = writtenStatus(shard);
  if (written !== undefined && isVersionForgotten(world)) return written;
  const { replicas } = shard.spec;
  const before = shard.status;
  const input = holdersInput(world);
  const { chunks } = input;
  const holders = nextHolders(input);
  // Shortly after the operator has started, it does not know all live copies yet, so the recorded number stays.
  const live = availableReplicas(holders, input);
  const isRepinned = shard.spec.versionCid !== undefined && shard.spec.versionCid !== before?.versionCid;
  const isKnown = world.listening || world.isLost === true || world.isScaledToZero === true || isRepinned;
  const available = isKnown ? live : Math.max(live, before?.availableReplicas ?? 0);
  const isWhole = chunks !== undefined && assignment.isPlaced && live >= replicas;
  const replicatedCid = isWhole ? version?.cid : world.isLost === true ? undefined : before?.replicatedCid;
  const repair = nextRepair({
    ...{ now, replicas, available },
    before: input.before,
    inProgress: before?.repair,
    isPlaced: chunks !== undefined && replicatedCid !== undefined,
    existing: world.existing,
    failed: world.failed,
  });
  const retainedChunks = Math.max(
    world.retainedChunks ?? 0,
    input.isRetainedUnknown ? (before?.retainedChunks ?? 0) : 0,
  );
  const { held, wanted } = progressOf(holders, input);
  const desiredConditions = shardConditions({
    ...world,
    chunks,
    available,
    repair,
    copied: `${held} of ${wanted} chunks`,
  });
  const conditions = updateConditions(before?.conditions, desiredConditions, shard.metadata.generation, now);
  return {
    ...(shard.metadata.generation === undefined ? {} : { observedGeneration: shard.metadata.generation }),
    ready: readyText(conditions.find(({ type }) => type === 'Ready')),
    conditions,
    ...(version === undefined ? {} : { ...contentOf(shard, version), copied: `${held}/${wanted}` }),
    ...(retainedChunks === 0 ? {} : { retainedChunks }),
    // Until the operator has listened for long enough, it does not know who has loaded the stage.
    ...(world.listening || before?.stage === undefined
      ? stageStatus(shard, holders, world.copies)
      : { stage: before.stage }),
    holders: [...holders],
    availableReplicas: available,
    ...defined({ replicatedCid, repair }),
  };
}

function contentOf(
  shard: ModelShard,
  version: ShardVersion,
): Pick<ModelShardStatus, 'versionCid' | 'chunks' | 'bytes' | 'base'> {
  const content = { versionCid: version.cid, ...sizeOf(shard, version) };
  const base = partsOf(shard, version).find((part) => part.version.layerStarts !== undefined);
  if (base === undefined) return content;
  const { firstChunk, chunks, bytes } = base;
  return { ...content, base: { cid: base.version.cid, firstChunk, chunks, bytes } };
}

function holdersInput(world: ShardWorld): HoldersInput {
  const { shard, version, assignment, copies, existing, failed, listening, locations } = world;
  const { holders = [], retainedChunks = 0 } = shard.status ?? {};
  return {
    before: holders,
    isRetainedUnknown:
      holders.some(({ node }) => world.returning?.has(node)) ||
      (!listening && retainedChunks > 0 && holders.some(({ node }) => existing.has(node) && !copies.has(node))),
    wanted: assignment.wanted,
    isPlaced: assignment.isPlaced,
    replicas: assignment.replicas ?? shard.spec.replicas,
    chunks: version === undefined ? undefined : sizeOf(shard, version).chunks,
    ...{ copies, existing, failed, listening, locations },
  };
}

/**
 * The hash key that determines the shard's holders. It does not contain the uid, so a shard that is created again gets the
 * same ones.
 */
export const placementKey = (shard: ModelShard): string =>
  `${shard.metadata.namespace ?? ''}/${shard.spec.modelRef.name}/${shard.spec.index}/${shard.spec.of}`;

interface ShardProgress extends ShardWorld {
  readonly chunks: number | undefined;
  readonly available: number;
  readonly repair: Repair | undefined;
  /** How many chunks have been copied, as text. */
  readonly copied: string;
}

function shardConditions(world: ShardProgress): readonly DesiredCondition[] {
  const { shard, model, assignment, available, chunks } = world;
  if (model === undefined) {
    const gone = falseCondition(
      'Ready',
      REASONS.SpecInvalid,
      `Model ${shard.spec.modelRef.name} does not exist in this namespace. Create it, or delete this ModelShard.`,
    );
    return [gone, ...both(unknownCondition, REASONS.SpecInvalid, gone.message), ...kstatusOf(gone)];
  }
  const pinned = shard.spec.versionCid;
  if (world.isLost === true) {
    const then =
      pinned === undefined
        ? 'The shard will hold the next certified version.'
        : 'Pin another version, or delete this ModelShard.';
    return unavailable(REASONS.VersionLost, `No validator has the chunks of the version any more. ${then}`);
  }
  if (world.isScaledToZero === true)
    return unavailable(
      REASONS.ScaledToZero,
      'The validators are scaled to zero. Their copies are kept on their volumes.',
    );
  if (assignment.shortage !== undefined) {
    const { reason, message } = describeShortage(world, assignment.shortage);
    const ready = falseCondition('Ready', reason, message);
    // Complete copies count, even if their volumes are too small for the next version.
    const isWhole = available >= shard.spec.replicas;
    const replicated = isWhole ? replicatedCondition(world) : falseCondition('FullyReplicated', reason, message);
    return [ready, availableCondition(available, chunks), replicated, ...kstatusOf(ready)];
  }
  if (chunks === undefined) {
    if (pinned !== undefined)
      return unavailable(REASONS.NoVersion, `No validator reports version ${pinned}. Check spec.versionCid.`);
    const message = 'No version of the model has been certified yet.';
    const ready = trueCondition('Ready', REASONS.NoVersion, message);
    return [ready, ...both(unknownCondition, REASONS.NoVersion, message), ...kstatusOf(ready)];
  }
  const replicated = replicatedCondition(world);
  const ready = { ...replicated, type: 'Ready' };
  // Copying needs no help from users.
  const working = replicated.status === 'True' ? ready : { ...ready, reason: REASONS.InProgress };
  return [working, availableCondition(available, chunks), replicated, ...kstatusOf(working)];
}

function unavailable(reason: DesiredCondition['reason'], message: string): readonly DesiredCondition[] {
  const ready = falseCondition('Ready', reason, message);
  return [ready, ...both(falseCondition, reason, message), ...kstatusOf(ready)];
}

function replicatedCondition({
  shard,
  version,
  now,
  available,
  repair,
  copied,
  assignment,
}: ShardProgress): DesiredCondition {
  const { replicas } = shard.spec;
  if (available >= replicas) {
    return trueCondition('FullyReplicated', REASONS.Reconciled, `${available} validators hold every chunk.`);
  }
  const isNew = version !== undefined && now - version.certifiedAt < FETCH_GRACE_MS;
  const before = findCondition(shard, 'FullyReplicated');
  // Copies that were enough for an earlier spec may be too few for this one.
  const wasReplicated = before?.status === 'True' && before.observedGeneration === shard.metadata.generation;
  if (isNew && repair === undefined && wasReplicated) {
    return trueCondition('FullyReplicated', REASONS.Reconciled, 'The newest version is being copied to validators.');
  }
  const counted = `${available} of ${replicas} validators hold every chunk`;
  if (repair === undefined) {
    return falseCondition('FullyReplicated', REASONS.UnderReplicated, `${counted}. Copied so far: ${copied}.`);
  }
  const lost = repair.lost.join(', ');
  const to = assignment.wanted.join(', ');
  return falseCondition(
    'FullyReplicated',
    REASONS.Repairing,
    `${counted}, after the loss of ${lost}. Copying to ${to}: ${copied} so far.`,
  );
}

function availableCondition(available: number, chunks: number | undefined): DesiredCondition {
  if (chunks === undefined)
    return unknownCondition('Available', REASONS.NoVersion, 'No version has been certified yet.');
  return available > 0
    ? trueCondition('Available', REASONS.Reconciled, `${available} validators hold every chunk.`)
    : falseCondition('Available', REASONS.UnderReplicated, 'No running validator holds every chunk of this shard.');
}

const both = (
  make: (type: string, reason: DesiredCondition['reason'], message: string) => DesiredCondition,
  reason: DesiredCondition['reason'],
  message: string,
): readonly DesiredCondition[] => [make('Available', reason, message), make('FullyReplicated', reason, message)];
