/** Which weights answer, as the validators and servers that are to answer say themselves. Pure. */
import { isServed, type ModelStatus, modelUid, type ServingPolicy, type StoredVersionStatus } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import { cappedWeights, weightOf } from '../../network/trust/index.ts';
import { isFresh, modelReport } from '../reports/received-report.ts';
import { counts, currentReports, type Learner, type ModelWorld, recentReports } from './world.ts';

/** The weights in training, or the bare base of an adapter. */
export const UNCERTIFIED = 'training';

type Counted = NonNullable<NonNullable<ModelStatus['serving']>['validators']>;

/** Those that are to compute answers, also if they are starting. */
const answering = ({ learners, others = [] }: ModelWorld): readonly Learner[] =>
  [...learners, ...others].filter((one) => counts(one) && one.onlyForwards !== true);

/** The CID of the version that a validator has loaded and answers with, or {@link UNCERTIFIED}; undefined if it cannot answer. */
export function answerOf({ model, now }: ModelWorld, { received }: Learner): string | undefined {
  if (!isFresh(received, now)) return undefined;
  const report = modelReport(received, modelUid(model));
  if (report === undefined) return undefined;
  if (model.spec.code !== undefined) return isServed(model) ? report.serves : pulledBy(report);
  // Validators up to release 0.2.0 do not say what they serve. They answer once they have measured their weights.
  if (report.serves === undefined)
    return received.report.manifests === undefined && report.loss !== null ? UNCERTIFIED : undefined;
  const isBareBase = model.spec.data !== undefined && report.serves === model.status?.pretrained?.base?.cid;
  return isBareBase ? UNCERTIFIED : report.serves;
}

/** The version of code that is to answer. While none does, it stands for the served one: `murmur pull` downloads it, and it is kept. */
export function pulledBy({ pinned, heldBack, approves, versions, best, certified }: ModelReport): string | undefined {
  const approved = heldBack?.approved ?? versions?.find(({ age }) => age === approves);
  return (pinned ?? approved ?? best ?? certified)?.cid;
}

/**
 * What most of those that answer have loaded. Only a version that is known to be certified counts, so nobody can invent one. While nobody
 * answers, for example during a restart, the recorded version stays.
 */
export function servedAmong(
  world: ModelWorld,
  known: readonly StoredVersionStatus[],
  policy: ServingPolicy,
): StoredVersionStatus | typeof UNCERTIFIED | undefined {
  if (policy.kind === 'latest') return UNCERTIFIED;
  const { model } = world;
  const hasNoAnswer =
    model.spec.code !== undefined && answering(world).every((one) => answerOf(world, one) === undefined);
  const groups = hasNoAnswer
    ? Map.groupBy(cappedWeights(recentReports(world)), ({ report }) => pulledBy(report))
    : Map.groupBy(cappedWeights(answering(world)), (one) => answerOf(world, one));
  const recorded = known.find(({ cid }) => cid === world.model.status?.servedVersion?.cid);
  // With equal stakes, the first of these wins.
  const choices = [recorded ?? [], known.toSorted((a, b) => b.age - a.age), [UNCERTIFIED] as const].flat();
  const [most] = choices
    .map((choice) => ({ choice, group: groups.get(choice === UNCERTIFIED ? choice : choice.cid) ?? [] }))
    .filter(({ group }) => group.length > 0)
    .toSorted((a, b) => Number(weightOf(b.group) - weightOf(a.group)));
  if (most !== undefined) return most.choice;
  const hasOtherPin = policy.kind === 'pinned' && policy.cid !== recorded?.cid;
  return hasOtherPin && currentReports({ ...world, learners: answering(world) }).length > 0 ? undefined : recorded;
}

/**
 * How many are to answer, and how many of them do so from a ready pod.
 * @param cid of the version that they must answer with. Undefined: any weights count
 * @param isWaiting the operator has just started, so missing reports change nothing
 */
export function countServing(world: ModelWorld, cid: string | undefined, isWaiting: boolean): Counted {
  const all = answering(world);
  const recorded = world.model.status?.serving?.validators;
  if (isWaiting && recorded !== undefined && all.some(({ received }) => received === undefined)) return recorded;
  const answers = all.flatMap((one) => (one.isOutOfService === true ? [] : (answerOf(world, one) ?? [])));
  return { ready: answers.filter((answer) => answer === (cid ?? answer)).length, total: all.length };
}
