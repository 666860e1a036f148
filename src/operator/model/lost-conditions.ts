/** What the conditions of a Model say about a loss of versions, and the command that helps. Pure. */
import {
  ANNOTATIONS,
  agreedUidOf,
  findCondition,
  isTrained,
  type ModelStatus,
  modelUid,
  ownFileOf,
  REASONS,
} from '../../api/index.ts';
import { heightAfterLoss, needsTrueAge } from '../../network/membership/index.ts';
import { completenessOf, stockOf } from '../../network/overlay/index.ts';
import type { Model } from '../kinds.ts';
import { effectiveSpec } from '../objects/effective-spec.ts';
import { type DesiredCondition, falseCondition } from '../reconcile/conditions.ts';
import { isFresh, STALE_MS } from '../reports/received-report.ts';
import type { Findings } from './findings.ts';
import { amongServing, isAnswered } from './working-condition.ts';
import {
  currentReports,
  keepsNothing,
  type ModelWorld,
  type RecentReport,
  type Reported,
  recentReports,
} from './world.ts';

/** What validators advise if an upload is missing. They do not know the namespace. */
const GENERAL_TRAIN_COMMAND = 'murmur train FILE --name MODEL';

const WAS_HELD_BACK =
  'The gate held the newest data back, and has no version left to compare with: the next one answers, however good it is.';

interface Version {
  readonly cid: string;
  readonly age: number;
}

/** Condition Replicated while all versions are lost, or chunks of one that has a role. */
export function lostReplicas(found: Findings): DesiredCondition | undefined {
  const [incomplete] = incompleteVersions(found);
  const message = allLostText(found) ?? (incomplete && incompleteText(found, incomplete));
  return message === undefined ? undefined : falseCondition('Replicated', REASONS.VersionLost, message);
}

/** Condition Serving while the version that is to answer is lost. With `latest`, the weights in training answer as always. */
export function lostServing(found: Findings): DesiredCondition | undefined {
  const message = found.policy.kind === 'latest' ? undefined : whyNoAnswer(found);
  return message === undefined ? undefined : falseCondition('Serving', REASONS.VersionLost, message);
}

/** The message of a validator, with the names in the command that it advises. */
export const withTrainCommand = (message: string, model: Model): string =>
  message.replace(GENERAL_TRAIN_COMMAND, () => trainCommand(model, model.status?.lostVersion));

/** The command that lets the best version answer instead of a pinned one. */
export const unpinCommand = (model: Model): string =>
  `kubectl patch mdl ${nameOf(model)} --type merge -p '{"spec":{"serving":{"version":"best"}}}'`;

/** Why `murmur pull` gets nothing although the Model has had a version; undefined if it gets one, or there has never been any. */
export function whyNothingToPull(found: Findings): string | undefined {
  const { policy, served, versions } = found;
  const pulled = policy.kind === 'pinned' ? policy : (served.servedVersion ?? served.bestVersion ?? versions.version);
  const lost = incompleteVersions(found).find(({ cid }) => cid === pulled?.cid);
  return allLostText(found) ?? (lost && incompleteText(found, lost));
}

function whyNoAnswer(found: Findings): string | undefined {
  const { model, policy, versions, served } = found;
  const isAllLost = versions.version === undefined && versions.lostVersion !== undefined;
  const incomplete = incompleteVersions(found);
  if (policy.kind === 'pinned') {
    const isLost = isAllLost || incomplete.some(({ cid }) => cid === policy.cid);
    return isLost ? `The version that serving.version pins is lost. Remove the pin: ${unpinCommand(model)}` : undefined;
  }
  // Those that have loaded the version still answer with it.
  const lost = incomplete.find(({ cid }) => cid === served.servedVersion?.cid);
  return allLostText(found) ?? (lost && !isAnswered(amongServing(found)) ? incompleteText(found, lost) : undefined);
}

function allLostText(found: Findings): string | undefined {
  const { model, versions } = found;
  const { version, lostVersion } = versions;
  if (version !== undefined || lostVersion === undefined) return undefined;
  const lost = `Version ${lostVersion.age} (${lostVersion.short}) is lost: no validator or server of network ${model.spec.network} has its chunks.`;
  const stopped = found.others?.find((one) => one.stopped === true);
  const unasked = stopped === undefined ? [] : [`Stopped ones, such as ${stopped.node}, were not asked.`];
  const restoring =
    model.spec.backup === undefined
      ? []
      : [`To go on from the backup, follow condition BackedUp: kubectl describe mdl ${nameOf(model)}\nOtherwise:`];
  return [
    lost,
    ...unasked,
    ...(lostVersion.heldBack ? [WAS_HELD_BACK] : []),
    ...restoring,
    startAgainText(found, lostVersion),
  ].join(' ');
}

function startAgainText(found: Findings, lost: Version): string {
  const { model, learners } = found;
  const { resumeFrom } = model.spec.learning;
  if (learners.length === 0)
    return `The Model starts again once its network has validators. Apply their ValidatorFleet, and check with: murmur status -n ${model.metadata.namespace}`;
  if (findCondition(model, 'Learning')?.reason === REASONS.PrivacyBudgetSpent)
    return `The privacy budget is spent, so the Model cannot start again. A new Model on the same rows needs learning.privacy.totalEpsilon. Delete this one: kubectl delete mdl ${nameOf(model)}`;
  if (resumeFrom !== undefined)
    return `To start again, remove learning.resumeFrom: kubectl patch mdl ${nameOf(model)} --type merge -p '{"spec":{"learning":{"resumeFrom":null}}}'`;
  const waiting = `Validators train the Model from the start. Wait for its next version: ${waitCommand(model, "jsonpath='{.status.version.cid}'")}`;
  return [...delaySentences(model, lost), sendingText(found) ?? waiting].join(' ');
}

/** A Model that needs its true age, and whose run has no end, gets no version until it has been trained for longer than the lost one. */
function delaySentences(model: Model, lost: Version): readonly string[] {
  const [spec, { metadata }] = [effectiveSpec(model), model];
  const { epochs, privacy, audit } = spec.learning;
  const hasEnd = epochs !== undefined || privacy !== undefined;
  if (!needsTrueAge(spec) || hasEnd || agreedUidOf(model) !== undefined) return [];
  const field = audit === undefined ? 'learning.optimizer.decaySteps' : 'learning.audit';
  const delay = `With ${field}, the next version needs ${heightAfterLoss(lost.age, effectiveSpec(model))} updates, unless all stake keys are new.`;
  const isJob = metadata.annotations?.[ANNOTATIONS.job] !== undefined;
  return isJob ? [delay] : [delay, 'To get one sooner, delete the Model and create it again.'];
}

const hasReadData = ({ report }: RecentReport): boolean => report.loss !== null || report.age > 0;

/** Undefined unless data that were sent to the validators are missing. They pass an upload on, but not their own files. */
function sendingText(found: Findings): string | undefined {
  const { model } = found;
  const { architecture, data, code } = model.spec;
  const reports = recentReports(found);
  if (code?.upload !== undefined && !reports.some(({ report }) => report.upload?.state === 'whole'))
    return `To train again, send the code: ${trainCommand(model, found.versions.lostVersion)}`;
  if (data?.source.upload !== undefined && !reports.some(hasReadData)) {
    const command = trainCommand(model, found.versions.lostVersion);
    return architecture.pretrained?.adapter?.upload === undefined
      ? `To train again, send the data: ${command}`
      : `To train again, send the data and the adapter that the Model began with: ${command} --adapter FOLDER`;
  }
  if (data?.ownFiles === undefined) return undefined;
  const needsFile = ({ node, report }: RecentReport): boolean =>
    ownFileOf(data, node) !== undefined || report.problem?.reason === REASONS.DataUnreachable;
  const [next] = reports
    .filter((one) => needsFile(one) && !hasReadData(one))
    .map(({ node }) => node)
    .sort();
  if (next === undefined) return undefined;
  return `To train again, send each validator its own file, next ${next}: ${ownDataCommand(model, next)}`;
}

/** Condition Ready while validators wait for files that only a user has, as after their volumes were replaced. */
export function awaitedOwnFiles(found: Findings): DesiredCondition | undefined {
  const [first, ...others] = currentReports(found)
    .flatMap(({ node, report }) => (report.lacksOwnFile ? [node] : []))
    .sort();
  if (first === undefined) return undefined;
  const more = others.length === 0 ? '' : `, like ${others.length} more`;
  return falseCondition(
    'Ready',
    REASONS.InProgress,
    `${first} is waiting for its own file${more}. Unless it is on its way, send it: ${ownDataCommand(found.model, first)}`,
  );
}

const ownDataCommand = (model: Model, node: string): string =>
  `murmur own-data ${nameOf(model)} FILE --validator ${node}`;

function incompleteText(found: Findings, { cid, age }: Version): string {
  const { model, policy } = found;
  const lost = `Chunks of version ${age} are lost, since more volumes were lost than shards.replicas allows for.`;
  if (policy.kind === 'pinned' && policy.cid === cid) return `${lost} Remove the pin: ${unpinCommand(model)}`;
  if (cid !== found.versions.version?.cid && cid !== found.served.bestVersion?.cid) {
    const warning =
      found.served.heldBack === undefined ? '' : ', although the gate holds it back (see condition Promoted)';
    return `${lost} Let the best version answer instead${warning}: murmur promote ${nameOf(model)}`;
  }
  const then = `Validators certify a new version from their weights. Wait for it: ${waitCommand(model, 'condition=Replicated')}`;
  return `${lost} ${sendingText(found) ?? then}`;
}

/** Those of the served, the best and the newest version of which a chunk is on no volume. */
function incompleteVersions(found: Findings): readonly Version[] {
  const { model, now, policy, served } = found;
  const { version } = found.versions;
  if (version === undefined || !isTrained(model.spec) || model.status?.agreedUid !== undefined) return [];
  const reports = currentReports(found).map(({ report }) => report);
  const pinned = policy.kind === 'pinned' ? reports.flatMap((report) => report.pinned ?? []).slice(0, 1) : [];
  // A recorded version may have been replaced and deleted. And the chunks of a new one move faster than reports arrive.
  const isNamed = ({ cid }: Version): boolean =>
    reports.some(({ certified, best, heldBack }) =>
      [certified, best, heldBack?.approved].some((one) => one?.cid === cid),
    );
  const isSettled = now - Date.parse(version.certifiedAt) > STALE_MS;
  const withRole = [served.servedVersion, served.bestVersion, version].filter((one) => one !== undefined);
  return [...pinned, ...(isSettled ? withRole.filter(isNamed) : [])].filter(({ cid }) => lacksChunks(found, cid));
}

/** Whether the reports show that a chunk of a version is on no volume. Those about a new version can be behind. */
export function lacksChunks(world: Reported & Pick<ModelWorld, 'others'>, cid: string): boolean {
  const { model, learners, others = [], now } = world;
  const stocks = [...learners, ...others.filter(({ stopped }) => stopped !== true)]
    .filter((one) => !keepsNothing(world, one))
    .map(({ received }) => stockOf(isFresh(received, now) ? received.report : undefined, modelUid(model), cid));
  return completenessOf(stocks) === 'incomplete';
}

const nameOf = ({ metadata }: Model): string => `${metadata.name} -n ${metadata.namespace}`;

const waitCommand = (model: Model, until: string): string =>
  `kubectl wait mdl ${nameOf(model)} --for=${until} --timeout=1h`;

/**
 * A file that the gate held back is never advised, since nothing would hold it back again. The name of a file comes from a user, so it is
 * given only if a shell reads it as it is.
 */
function trainCommand(model: Model, lost: ModelStatus['lostVersion']): string {
  const upload = model.spec.code?.upload ?? model.spec.data?.source.upload;
  const file = (lost?.heldBack ? lost.heldBack.servedData : upload?.file) ?? '';
  return `murmur train ${/^\w[\w.+-]*$/.test(file) ? file : 'FILE'} --name ${nameOf(model)}`;
}
