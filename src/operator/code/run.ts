/** Whether the run of a Model's code is over. Pure. */
import { findCondition, MAX_LEFT_OUT, type ModelStatus, REASONS } from '../../api/index.ts';
import type { Model } from '../kinds.ts';
import { lacksChunks } from '../model/lost-conditions.ts';
import { observedTrainingOf } from '../model/observed-training.ts';
import { reportingVotes } from '../model/reporting-votes.ts';
import { counts, currentReports, type ModelWorld, type Reported, recentReports } from '../model/world.ts';
import { digestOf } from '../reconcile/digest.ts';
import { roundsStatus } from './rounds.ts';
import { shownSites } from './sites.ts';

type CodeStatus = NonNullable<ModelStatus['code']>;

export type RunWorld = Reported & Pick<ModelWorld, 'listening'>;

const runDigest = (model: Model): string => digestOf([observedTrainingOf(model).specDigest, model.spec.code]);

/** Validators need their pods to certify a version in place of a lost one. */
function hasResult(model: Model): boolean {
  const { version, lostVersion } = model.status ?? {};
  if (version === undefined) return false;
  return lostVersion === undefined || Date.parse(version.certifiedAt) > Date.parse(lostVersion.certifiedAt);
}

/** Validators replace the newest and the best version if these lack chunks. No training brings back a pinned or an approved one. */
function needsNewVersion(world: Reported): boolean {
  const { version, bestVersion } = world.model.status ?? {};
  if (findCondition(world.model, 'Replicated')?.reason !== REASONS.VersionLost) return false;
  return [version, bestVersion].some((one) => one !== undefined && lacksChunks(world, one.cid));
}

export const isBudgetSpent = ({ spec, status }: Model): boolean =>
  spec.learning.privacy !== undefined && status?.privacy?.spentSteps === spec.learning.privacy.steps;

/** Without steps, other code or more rounds begin no other run. */
function isRecordedAsFinished(model: Model): boolean {
  const finished = model.status?.code?.finished;
  // A stored run of gossip may have ended without its last version. It goes on.
  if (findCondition(model, 'Learning')?.reason === REASONS.VersionsRejected) return false;
  return finished === runDigest(model) || (finished !== undefined && isBudgetSpent(model));
}

/** Whether the status records that common rounds have ended without a result. No version will come. */
const isUntrained = ({ status }: Model): boolean => status?.commonRounds?.endedUntrained === true;

/** Whether the status records that the last version of the present spec is certified, and that version is not lost; or that it never will be. */
export const isFinished = (model: Model): boolean =>
  (isRecordedAsFinished(model) && hasResult(model)) ||
  (isUntrained(model) && model.status?.code?.finished === runDigest(model));

/** The next `status.code`. A run stays finished while validators restart or join, whatever they report. */
export function codeStatus(world: RunWorld): CodeStatus {
  const { model } = world;
  const reports = currentReports(world).map(({ report }) => report);
  const rounds = { ...roundsStatus(model, reports), ...sitesStatus(world) };
  const leftOut = isFinished(model) ? (model.status?.code?.leftOut ?? []) : leftOutAtEnd(world);
  const awaitsVersion = !isUntrained(model) && (!hasResult(model) || needsNewVersion(world));
  if (leftOut === undefined || awaitsVersion) return rounds;
  return {
    ...rounds,
    finished: runDigest(model),
    ...(leftOut.length > 0 && { leftOut }),
  };
}

function sitesStatus(world: RunWorld): Pick<CodeStatus, 'sites'> {
  const { model, learners } = world;
  const { code, observedTraining } = model.status ?? {};
  const isChanged = observedTraining?.specDigest !== observedTrainingOf(model).specDigest;
  const kept = isChanged ? [] : (code?.sites ?? []);
  const validators = learners.map(({ node }) => node);
  const sites = isFinished(model) ? kept : shownSites(currentReports(world), kept, validators);
  return sites.length > 0 ? { sites } : {};
}

/**
 * A run ends when a quorum has ended it, and no other validator is still at work. One that is silent or has a problem, such as a pod that is
 * never scheduled, must not make the others keep their GPUs.
 * @returns the names of those that have not ended it; undefined while the run goes on
 */
function leftOutAtEnd(world: RunWorld): string[] | undefined {
  const ended = currentReports(world).filter(({ report }) => report.hasEnded || report.commonRounds?.endedUntrained);
  const others = world.learners
    .filter(counts)
    .map(({ node }) => node)
    .filter((name) => !ended.some(({ node }) => node === name));
  if (ended.length === 0) return undefined;
  if (others.length === 0) return [];
  // Shortly after the operator has started, missing reports do not mean anything.
  if (!world.listening || !reportingVotes(world, ended).isEnough) return undefined;
  const isAnyAtWork = recentReports(world).some(
    ({ node, report }) => others.includes(node) && report.problem === undefined,
  );
  return isAnyAtWork ? undefined : others.toSorted().slice(0, MAX_LEFT_OUT);
}
