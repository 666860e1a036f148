import { ANNOTATIONS, findCondition, REASONS } from '../../api/index.ts';
import type { ModelShard } from '../kinds.ts';
import { isCertified, isWanted } from '../objects/shard.ts';
import { mustStop, stopText } from '../objects/stopped.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';
import { isFresh } from '../reports/received-report.ts';
import type { UploadHandover } from './upload-handover.ts';
import type { NodeWorld } from './world.ts';

/** Whether other validators hold everything that a validator holds. */
export interface Drain {
  /** Its pod may be deleted. Meaningful only while the ValidatorNode is being deleted, or its fleet is scaled to zero. */
  readonly canTerminate: boolean;
  readonly condition: DesiredCondition;
}

/**
 * A validator is drained once every shard that it holds has all its replicas on others, and so has every upload. A cordoned validator waits for that
 * without limit, and stays if there is no other place. One that is being deleted can also go when every other validator that
 * can hold its shards does, even if these are too few, or when a user sets the skip-drain annotation. The same holds for
 * one that is stopped, whose copies stay on its volume.
 */
export function drainOf(world: NodeWorld): Drain {
  const { node, holding, uploads = [], namespaceTerminating } = world;
  const { name, uid, annotations, deletionTimestamp } = node.metadata;
  const isDeleted = deletionTimestamp !== undefined;
  if (!node.spec.cordon && !isDeleted) {
    return {
      canTerminate: false,
      condition: falseCondition('Drained', REASONS.Reconciled, 'The validator is in service.'),
    };
  }
  if (namespaceTerminating)
    return {
      canTerminate: true,
      condition: trueCondition('Drained', REASONS.Deleting, 'The namespace is being deleted.'),
    };
  if (hasReplays(world) && annotations?.[ANNOTATIONS.skipDrain] !== uid) {
    const message = `Waiting for its replays of the results of workers. To delete it without waiting: kubectl annotate vn ${name} ${ANNOTATIONS.skipDrain}=${uid}`;
    return { canTerminate: false, condition: falseCondition('Drained', REASONS.Draining, message) };
  }
  const all = holding.filter(isCertified).map((shard) => handoverOf(shard, name));
  if (all.length === 0 && uploads.length === 0) {
    return {
      canTerminate: true,
      condition: trueCondition('Drained', REASONS.Drained, 'Other validators hold copies of all its chunks.'),
    };
  }
  const open = [
    ...all.filter(({ isDone }) => !isDone).map(progressText),
    ...uploads.filter(({ wanted }) => wanted > 0).map(uploadText),
  ];
  const canTerminate = open.length === 0 || annotations?.[ANNOTATIONS.skipDrain] === uid;
  const unplaceable = all.filter(({ isShort }) => isShort).map(({ shard }) => shard);
  const isStopping = mustStop(node) && !isDeleted;
  if (isStopping && (canTerminate || world.pod === undefined)) {
    const message = `The fleet is ${stopText(node)}. The chunks stay on the volume, and others cannot fetch them until it runs again.`;
    return { canTerminate, condition: falseCondition('Drained', REASONS.Reconciled, message) };
  }
  const whyStuck = unplaceable.length > 0 ? whyUnplaceable(unplaceable) : whyUploadsStay(uploads);
  if (whyStuck !== undefined && (open.length === 0 || !(isDeleted || isStopping))) {
    return { canTerminate, condition: falseCondition('Drained', ...whyStuck) };
  }
  const waiting = open.length === 0 ? all.map(({ shard }) => shard.metadata.name) : open;
  const how = isDeleted
    ? ` To delete it without waiting, and lose what only it holds: kubectl annotate vn ${name} ${ANNOTATIONS.skipDrain}=${uid}`
    : '';
  const message = `Waiting for ${waiting.join(', ')} to be copied to other validators.${how}`;
  return { canTerminate, condition: falseCondition('Drained', REASONS.Draining, message) };
}

/** The longest wait for replays, which is the time limit of one examination. A validator cannot delay its deletion any further. */
const REPLAYS_MS = 3_600_000;

/** Whether results of workers would be lost unchecked with the volume of a validator that is being deleted. */
function hasReplays({ node, received, now }: NodeWorld): boolean {
  const { deletionTimestamp } = node.metadata;
  if (deletionTimestamp === undefined || now - Date.parse(deletionTimestamp) > REPLAYS_MS) return false;
  return (
    isFresh(received, now) &&
    received.report.models.some(({ workers, verdicts }) => workers?.working || verdicts?.pending)
  );
}

/** How many validators other than the leaving one hold a shard. */
interface Handover {
  readonly shard: ModelShard;
  /** Others that have every chunk and are reporting. */
  readonly verified: number;
  /** Others that should hold it. */
  readonly others: number;
  /** All others that should hold it do. */
  readonly isDone: boolean;
  /** There are too few other places for all its replicas. */
  readonly isShort: boolean;
}

function handoverOf(shard: ModelShard, name: string): Handover {
  const { spec, status } = shard;
  const holders = status?.holders ?? [];
  const others = holders.filter((holder) => holder.node !== name && isWanted(holder));
  const verified = others.filter(({ state }) => state === 'Verified').length;
  // Until the shard no longer lists this validator as a wanted holder, the shard controller has not looked for another place yet.
  const isPlanned = holders.every((holder) => holder.node !== name || !isWanted(holder));
  return {
    shard,
    verified,
    others: others.length,
    isDone: isPlanned && verified >= Math.min(spec.replicas, others.length),
    isShort: isPlanned && others.length < spec.replicas,
  };
}

const progressText = ({ shard, verified, others }: Handover): string =>
  `${shard.metadata.name} (${verified} of ${Math.max(others, shard.spec.replicas)} hold it)`;

const uploadText = ({ model, copies, wanted }: UploadHandover): string =>
  `the upload of Model ${model} (${copies} of ${wanted} hold it)`;

/** A reason of the condition Drained, and its message. */
type Stuck = readonly ['UnderReplicated' | 'CapacityExceeded', string];

function whyUploadsStay(uploads: readonly UploadHandover[]): Stuck | undefined {
  const upload = uploads.find(({ wanted }) => wanted === 0);
  if (upload === undefined) return undefined;
  const otherwise = `To continue without it, delete this ValidatorNode, and send the file again with murmur train. ${DELETION_WARNING}`;
  return upload.lacksRoom
    ? [
        REASONS.CapacityExceeded,
        `Other validators have no room for the upload of Model ${upload.model}. Enlarge their storage.size. ${otherwise}`,
      ]
    : [
        REASONS.UnderReplicated,
        `No other validator can take the upload of Model ${upload.model}. Add validators. ${otherwise}`,
      ];
}

const BY_DELETION = `To continue with fewer replicas, delete this ValidatorNode. ${DELETION_WARNING}`;

function whyUnplaceable(shards: readonly ModelShard[]): Stuck {
  const names = shards.map((shard) => shard.metadata.name).join(', ');
  const full = shards.find((shard) => findCondition(shard, 'Ready')?.reason === REASONS.CapacityExceeded);
  if (full !== undefined) {
    return [
      REASONS.CapacityExceeded,
      `Other validators have no room for ${names}. Enlarge their storage.size, add validators, or lower shards.replicas or ` +
        `versions.keep of the Model. ${BY_DELETION}`,
    ];
  }
  return [
    REASONS.UnderReplicated,
    `There are too few other validators to hold the replicas of ${names}. Add validators, or lower shards.replicas of the ` +
      `Model. ${BY_DELETION}`,
  ];
}
