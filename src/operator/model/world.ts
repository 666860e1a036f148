import { modelUid } from '../../api/index.ts';
import type { ModelReport } from '../../network/overlay/index.ts';
import type { RatedVoter } from '../../network/trust/index.ts';
import type { Model, ModelShard } from '../kinds.ts';
import type { Refusal } from '../reconcile/refusal.ts';
import type { CertifiedVersion } from '../reports/certified-versions.ts';
import { isDistrusted, isFresh, modelReport, type ReceivedReport } from '../reports/received-report.ts';
import type { ApiKeyState } from './api-keys.ts';
import type { Point } from './learning-curve.ts';
import { isPresentTraining } from './observed-training.ts';

/** One validator of the model's network. */
export interface Learner {
  readonly node: string;
  /** Its stake. */
  readonly weight: number;
  /** How much its stake counts in the majority, in percent. Default: 100. */
  readonly factor?: number;
  /** It is being deleted, so its measurements no longer count. */
  readonly leaving: boolean;
  /** Its fleet is scaled to zero. It has no pod, but keeps its volume. */
  readonly stopped?: boolean;
  /** Its ValidatorNode is gone, and only its volume is left. */
  readonly isKeptVolume?: boolean;
  /** Its fleet has fallen asleep. The pod may still be stopping. */
  readonly isAsleep?: boolean;
  /** It has no pod only because the validators that have a Model do not run yet. */
  readonly awaitsOthers?: boolean;
  /** Unix ms until which it may take to report, since it is new or was woken. */
  readonly startsUntil?: number | undefined;
  /** Its fleet has added it to hold the chunks while the others are replaced, and it has no data. */
  readonly onlyHoldsChunks?: boolean;
  /** The Service does not reach it: its pod is not ready, or it is convicted. Its last report may still be recent. */
  readonly isOutOfService?: boolean;
  /** The Model does not let it compute answers. */
  readonly onlyForwards?: boolean;
  readonly received: ReceivedReport | undefined;
}

/** Everything known about one model at one moment. Its status depends on nothing else. */
export interface ModelWorld {
  readonly model: Model;
  /** Unix ms. */
  readonly now: number;
  readonly learners: readonly Learner[];
  /** Servers, and the validators that `learning.validatorSelector` leaves out. */
  readonly others?: readonly Learner[];
  readonly shards: readonly ModelShard[];
  /** Only servers run it, and each has all files. */
  readonly hasNoShards?: boolean;
  /** The newest certified version that validators report. */
  readonly version: CertifiedVersion | undefined;
  /** Who votes on the next version, with the weights that count in its certificate; undefined while that is not known. */
  readonly voters?: readonly RatedVoter[] | undefined;
  readonly listening: boolean;
  /** How the value of the worst validator has changed. */
  readonly curve: readonly Point[];
  /** Absent if the spec names no API key. */
  readonly apiKey?: ApiKeyState | undefined;
  /** Why the Model has no Service. */
  readonly serviceRefusal?: Refusal | undefined;
}

/** The part of the world that says what validators report. */
export type Reported = Pick<ModelWorld, 'model' | 'learners' | 'now'>;

/** A recent report about the model by one validator. */
export interface RecentReport {
  readonly node: string;
  readonly weight: number;
  readonly trainedAt: number | undefined;
  readonly report: ModelReport;
}

/** Whether its measurements count. They do not if it is being deleted, is stopped, or is distrusted by others. */
export const counts = ({ leaving, stopped, received }: Learner): boolean =>
  !leaving && stopped !== true && !isDistrusted(received);

/** Whether it is a server that is not to serve the model, and reports without naming it. */
export const keepsNothing = ({ model, learners, now }: Reported, node: Learner): boolean =>
  !learners.includes(node) &&
  node.onlyForwards === true &&
  isFresh(node.received, now) &&
  modelReport(node.received, modelUid(model)) === undefined;

/** Validators of releases up to 0.2.0. Their reports name no format of manifests. */
export const outdatedLearners = ({ learners, now }: Reported): readonly Learner[] =>
  learners.filter(counts).filter(({ received }) => isFresh(received, now) && received.report.manifests === undefined);

/** Whether the network has validators, and all of them are stopped or falling asleep. */
export function isScaledToZero({ learners }: Pick<ModelWorld, 'learners'>): boolean {
  const staying = learners.filter(({ leaving }) => !leaving);
  return staying.length > 0 && staying.every(({ stopped, isAsleep }) => stopped === true || isAsleep === true);
}

/** Whether all validators are stopped, and some come back by themselves when they are needed. */
export const areAsleep = (world: Pick<ModelWorld, 'learners'>): boolean =>
  isScaledToZero(world) && world.learners.some(({ isAsleep }) => isAsleep);

/** Whether a report is about the current spec, as far as training reads it. It may still be about an earlier `serving`. */
export const isCurrent = (model: Model, { generation }: ModelReport): boolean =>
  generation === undefined || isPresentTraining(model, generation);

/** The recent reports of the validators that count, whichever spec they are about. */
export function recentReports({ model, learners, now }: Reported): readonly RecentReport[] {
  return learners.filter(counts).flatMap(({ node, weight, received }) => {
    if (!isFresh(received, now)) return [];
    const report = modelReport(received, modelUid(model));
    return report === undefined ? [] : [{ node, weight, trainedAt: received.trainedAt.get(report.uid), report }];
  });
}

/** The recent reports that are about the current spec. */
export const currentReports = (world: Reported): readonly RecentReport[] =>
  recentReports(world).filter(({ report }) => isCurrent(world.model, report));
