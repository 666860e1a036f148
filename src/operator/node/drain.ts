import { ANNOTATIONS, findCondition, isTrue, REASONS } from '../../api/index.ts';
import type { ModelShard, ValidatorNode } from '../kinds.ts';
import { markOf } from '../objects/kept-volume.ts';
import { isPodReady } from '../objects/pod.ts';
import { hasRun, isCordoned, isResting, restOf, resumeText } from '../objects/rest.ts';
import { hasTrainedChunks, isCertified, isWanted } from '../objects/shard.ts';
import { isSuspended, mustStop, stopText, waitsForModel } from '../objects/stopped.ts';
import { type DesiredCondition, falseCondition, trueCondition } from '../reconcile/conditions.ts';
import { DELETION_WARNING } from '../reconcile/deletion-warning.ts';
import { isFresh } from '../reports/received-report.ts';
import { awaitedHeir, getsHeir } from './heirs.ts';
import type { UploadHandover } from './upload-handover.ts';
import type { NodeWorld } from './world.ts';

/** Whether other validators hold everything that a validator holds. */
export interface Drain {
  /** Its pod may be deleted. Meaningful only while the ValidatorNode is being deleted, or its fleet is scaled to zero. */
  readonly canTerminate: boolean;
  /** Nothing can be handed over until a fleet wakes or is resumed. */
  readonly waitsForFleet?: boolean;
  /** It is deleted, and its fleet has no other validator yet from which its chunks could be fetched. */
  readonly isLast?: boolean;
  readonly condition: DesiredCondition;
}

/** Whether it keeps its chunks, and takes new ones. */
export const isInService = (node: ValidatorNode): boolean =>
  !node.spec.cordon && !mustStop(node) && node.metadata.deletionTimestamp === undefined;

/**
 * A validator is drained once every shard that it holds has all its replicas on others, and so has every upload. A cordoned validator waits for that
 * without limit, and stays if there is no other place. One that is being deleted can also go when every other validator that
 * can hold its shards does, even if these are too few, or when a user sets the skip-drain annotation. The same holds for
 * one that is stopped, whose copies stay on its volume. Unless it is only stopped, sleeping and suspended validators count among the others.
 * While its fleet stays, a deleted validator also waits for those that do not exist yet.
 */
export function drainOf(world: NodeWorld): Drain {
  const { node, holding, uploads = [], namespaceTerminating } = world;
  const { name, uid, annotations, deletionTimestamp } = node.metadata;
  const isDeleted = deletionTimestamp !== undefined;
  if (isInService(node)) {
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
  // Others may have joined since it was marked, but cannot fetch anything without its pod.
  if (isDeleted && world.pod === undefined && markOf(world.volume)?.copies.some(({ of }) => of === 'versions'))
    return { canTerminate: true, condition: trueCondition('Drained', REASONS.Deleting, 'Its volume is kept.') };
  if (hasReplays(world) && annotations?.[ANNOTATIONS.skipDrain] !== uid) {
    const message = `Waiting for its replays of the results of workers. To delete it without waiting: kubectl annotate vn ${name} ${ANNOTATIONS.skipDrain}=${uid}`;
    return { canTerminate: false, condition: falseCondition('Drained', REASONS.Draining, message) };
  }
  const all = holding.filter(isCertified).map((shard) => handoverOf(shard, world));
  // Those that have taken its uploads no longer report them once they sleep. That must not wake them again.
  const staysDrained = !isDeleted && isTrue(node, 'Drained') && world.heirs?.away.length;
  if (all.length === 0 && (uploads.length === 0 || staysDrained)) {
    return {
      canTerminate: true,
      condition: trueCondition('Drained', REASONS.Drained, 'Other validators hold copies of all its chunks.'),
    };
  }
  const open = [
    ...all.filter(({ isDone }) => !isDone).map(progressText),
    ...uploads.filter(({ wanted }) => wanted > 0).map(uploadText),
  ];
  const isSkipped = annotations?.[ANNOTATIONS.skipDrain] === uid;
  const canTerminate = open.length === 0 || isSkipped;
  const unplaceable = all.filter(({ isShort }) => isShort).map(({ shard }) => shard);
  const isStopping = mustStop(node) && !isDeleted;
  const wait = waitForOthers(world, all, open.length > 0);
  if (wait !== undefined) return { ...wait, canTerminate: isStopping ? canTerminate : isSkipped };
  if (isStopping && (canTerminate || world.pod === undefined)) {
    const message = `The fleet is ${stopText(node)}. The chunks stay on the volume, and others cannot fetch them until it runs again.`;
    return { canTerminate, condition: falseCondition('Drained', REASONS.Reconciled, message) };
  }
  const whyStuck = unplaceable.length > 0 ? whyUnplaceable(unplaceable) : whyUploadsStay(uploads);
  if (whyStuck !== undefined && (open.length === 0 || !(isDeleted || isStopping))) {
    return { canTerminate, condition: falseCondition('Drained', ...whyStuck) };
  }
  const waiting = open.length === 0 ? all.map(({ shard }) => shard.metadata.name) : open;
  const message = `Waiting for ${waiting.join(', ')} to be copied to other validators.${howToSkip(node)}`;
  return { canTerminate, condition: falseCondition('Drained', REASONS.Draining, message) };
}

const howToSkip = ({ metadata: { name, namespace, uid, deletionTimestamp } }: ValidatorNode): string =>
  deletionTimestamp === undefined
    ? ''
    : ` To delete it without waiting, and lose what only it holds: kubectl annotate vn ${name} ${ANNOTATIONS.skipDrain}=${uid} -n ${namespace}`;

/**
 * Why nothing can be handed over yet, although that is going to be possible.
 * @param isCopying others that run lack something that it holds
 */
function waitForOthers(
  world: NodeWorld,
  shards: readonly Handover[],
  isCopying: boolean,
): Omit<Drain, 'canTerminate'> | undefined {
  const { node, heirs } = world;
  const awaited = awaitedValidator(world, shards);
  const isLast = keepsLastCopy(world, shards);
  const needsFleet = (isLast && awaited === undefined) || (mustStop(node) && (isCopying || awaited !== undefined));
  if (needsFleet && heirs?.fleet?.isSuspended) {
    const message = `Its chunks have to be copied first. ${resumeText(node, heirs.fleet.name)}`;
    return { isLast, waitsForFleet: true, condition: falseCondition('Drained', REASONS.FleetSuspended, message) };
  }
  if (awaited !== undefined) return { isLast, waitsForFleet: isResting(awaited), condition: waitingFor(awaited, node) };
  if (!isLast) return undefined;
  const message = `No validator that stays has its chunks yet. ${heirText(world, shards)}${howToSkip(node)}`;
  return { isLast, condition: falseCondition('Drained', REASONS.LastCopy, message) };
}

/**
 * Whether a deleted validator would take a version or an upload with it, because the fleet has yet to replace its validators. A retained
 * volume goes to the successor, and a pretrained model can be downloaded again.
 */
function keepsLastCopy({ node, pod, volume, heirs, uploads = [] }: NodeWorld, shards: readonly Handover[]): boolean {
  if (heirs?.fleet === undefined || (heirs.hasCandidates && heirs.temporary.length === 0)) return false;
  const canRun = isPodReady(pod) || (isTrue(node, 'KeysReady') && volume !== undefined);
  if (node.spec.storage.retain === 'Retain' || !canRun) return false;
  return (
    uploads.some(({ copies }) => copies === 0) ||
    shards.some(({ shard, verified }) => verified === 0 && hasTrainedChunks(shard))
  );
}

function heirText({ node, heirs, uploads = [] }: NodeWorld, shards: readonly Handover[]): string {
  const heir = heirs?.temporary.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  if (heir === undefined) return `Waiting for one of the fleet ${heirs?.fleet?.name} that can take them.`;
  const added = `The fleet has added ${heir.metadata.name} to take them.`;
  const isPlaced = shards.every(({ others }) => others > 0) && uploads.every(({ wanted }) => wanted > 0);
  return isTrue(heir, 'Ready') && !isPlaced
    ? `${added} It cannot hold all, so scale the fleet up by two or more.`
    : `${added}${obstacleText(heir, node)}`;
}

/** What keeps one of the two from running. The leaving validator comes first, since its heir may wait for it. */
function obstacleText(heir: ValidatorNode, leaving: ValidatorNode): string {
  const [node, type] = isTrue(leaving, 'PodReady') ? [heir, 'Ready'] : [leaving, 'PodReady'];
  const condition = findCondition(node, type);
  return condition?.status === 'False' && !mustStop(node) ? ` ${node.metadata.name}: ${condition.message}` : '';
}

/** The validator that has to run again before the drain can go on. That can be the drained one itself. */
function awaitedValidator(world: NodeWorld, shards: readonly Handover[]): ValidatorNode | undefined {
  const { node, heirs, uploads = [], now } = world;
  if (node.metadata.deletionTimestamp === undefined && isCordoned(node) && isResting(node)) return node;
  const isLastCopy = shards.some(({ others }) => others === 0) || uploads.some(({ wanted }) => wanted === 0);
  return isLastCopy || shards.some(({ isShort }) => isShort) ? awaitedHeir(heirs, isLastCopy, now) : undefined;
}

function waitingFor(awaited: ValidatorNode, node: ValidatorNode): DesiredCondition {
  const { name } = awaited.metadata;
  const waiting =
    waitsForModel(awaited) && restOf(node) !== undefined
      ? `It starts once more, so that ${name} can copy its chunks.`
      : `The chunks are copied when ${name} runs${hasRun(awaited) ? ' again' : ''}.`;
  return isSuspended(awaited)
    ? falseCondition('Drained', REASONS.FleetSuspended, `${waiting} ${resumeText(awaited)}`)
    : falseCondition('Drained', REASONS.Draining, `${waiting}${obstacleText(awaited, node)}${howToSkip(node)}`);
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

function handoverOf(shard: ModelShard, { node, heirs }: NodeWorld): Handover {
  const { name, deletionTimestamp } = node.metadata;
  const { spec, status } = shard;
  const holders = status?.holders ?? [];
  const others = holders.filter((holder) => holder.node !== name && isWanted(holder));
  const verified = others.filter(({ state }) => state === 'Verified').length;
  // Until the shard no longer lists this validator as a wanted holder, the shard controller has not looked for another place yet.
  const isPlanned = holders.every((holder) => holder.node !== name || !isWanted(holder));
  const isBehind = deletionTimestamp !== undefined && others.length === 0 && getsHeir(shard, heirs);
  return {
    shard,
    verified,
    others: others.length,
    isDone: isPlanned && !isBehind && verified >= Math.min(spec.replicas, others.length),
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
  const otherwise = `To continue without it, delete this ValidatorNode. ${DELETION_WARNING}`;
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
