/** Turns the listed objects into what the page shows. Pure. */

import {
  assess,
  bestRoundLines,
  commonRoundsText,
  findCondition,
  hasSecureSum,
  headlineOf,
  heldOutWarnings,
  isConverged,
  isJointNetwork,
  isServed,
  isTrained,
  isTrainingServed,
  MODEL_CONDITIONS,
  type Model,
  type ModelShard,
  mainMetricOf,
  memberRows,
  modelStateOf,
  type Network,
  NODE_CONDITIONS,
  type Problem,
  REASONS,
  roundOfVersion,
  specOf,
  summedLines,
  trainingMetricsOf,
  type ValidatorFleet,
  type ValidatorNode,
  type VersionsOfModel,
  versionsOfModel,
  wantedReplicasOf,
  whyUnaudited,
} from '../api/index.ts';
import { isStopped } from '../client/cluster/stopped.ts';
import { defined } from '../lib/base/index.ts';
import type { KubeObject } from '../lib/kube/index.ts';
import { layersText } from '../ml/pipeline/index.ts';
import { marketOf } from './market-view.ts';
import { jointOf } from './owners-view.ts';
import type {
  Health,
  PageState,
  ShownEvent,
  ShownFleet,
  ShownModel,
  ShownNetwork,
  ShownProblem,
  ShownShard,
  ShownValidator,
} from './page-state.ts';
import { verdictOf } from './verdict.ts';

/** The custom resources of a namespace. */
export interface Listed {
  readonly fleets: readonly ValidatorFleet[];
  readonly nodes: readonly ValidatorNode[];
  readonly models: readonly Model[];
  readonly shards: readonly ModelShard[];
  /** Absent if they cannot be read. */
  readonly networks?: readonly Network[];
}

/** An event of the core group, which more viewers may read than those of events.k8s.io. Both groups have the same objects. */
export interface CoreEvent extends KubeObject {
  readonly involvedObject?: { readonly apiVersion?: string; readonly kind?: string; readonly name?: string };
  readonly type?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly eventTime?: string | null;
  readonly lastTimestamp?: string | null;
  readonly count?: number;
  readonly series?: { readonly count?: number; readonly lastObservedTime?: string } | null;
}

/** Maximum number of events that are shown, the newest first. */
const MAX_EVENTS = 50;
const ourGroup = 'murmuration.dev/';

/** @param now unix ms, by the clock of the API server */
export function viewOf(
  listed: Listed,
  events: readonly CoreEvent[],
  now: number,
): Pick<PageState, 'verdict' | 'problems' | 'networks' | 'events'> {
  const assessment = assess(listed, now);
  const { problems } = assessment;
  const troubled = new Map(problems.map((problem) => [`${problem.kind}/${problem.name}`, problem]));
  const shards = Map.groupBy(listed.shards, ({ spec }) => spec.modelRef.name);
  const nodes = Map.groupBy(listed.nodes, ({ spec }) => spec.network);
  const models = Map.groupBy(listed.models, ({ spec }) => spec.network);
  const fleets = Map.groupBy(listed.fleets, ({ spec }) => spec.template.spec.network);
  const joint = new Map(
    listed.networks?.filter(isJointNetwork).map((network) => [network.metadata.name, jointOf(network)]),
  );
  const marketIn = (name: string) => {
    const chain = listed.networks?.find(({ metadata }) => metadata.name === name)?.status?.chain;
    return chain && marketOf(chain, nodes.get(name)?.toSorted((a, b) => byName(a.metadata, b.metadata)) ?? []);
  };
  const names = [...new Set([...nodes.keys(), ...models.keys(), ...fleets.keys(), ...joint.keys()])].sort(byNumber);
  const networks = names.map(
    (name): ShownNetwork => ({
      name,
      validators: (nodes.get(name) ?? []).map((node) => validatorOf(node, troubled)).sort(byName),
      models: (models.get(name) ?? [])
        .map((model) => modelOf(model, shards.get(model.metadata.name) ?? [], problems, nodes.get(name) ?? [], now))
        .sort(byName),
      fleets: (fleets.get(name) ?? []).map(fleetOf).sort(byName),
      ...defined({ joint: joint.get(name), market: marketIn(name) }),
    }),
  );
  const grouped = groupProblems(problems);
  return { verdict: verdictOf(assessment, networks, grouped), problems: grouped, networks, events: eventsOf(events) };
}

function validatorOf(node: ValidatorNode, troubled: ReadonlyMap<string, Problem>): ShownValidator {
  const { metadata, status } = node;
  const problem = troubled.get(`ValidatorNode/${metadata.name}`);
  const ready = findCondition(node, NODE_CONDITIONS.Ready);
  const isReady = ready?.status === 'True';
  const { reputation, chunks } = status ?? {};
  const cause = problem ?? (isReady ? undefined : ready);
  return defined({
    name: metadata.name,
    health: problem === undefined && isStopped(node) ? 'stopped' : healthOf(isReady, problem),
    isReady,
    reason: cause?.reason,
    message: cause?.message,
    machine: status?.nodeName,
    backend: status?.backend,
    release: status?.version,
    peers: status?.peers && status.peers - (status.foreignPeers ?? 0),
    foreignPeers: status?.foreignPeers,
    chunks: chunks && { held: chunks.held, assigned: chunks.assigned, bytes: chunks.bytes },
    reputation: number(reputation?.score),
    stake: status?.stake?.factor === undefined ? undefined : node.spec.stake.amount,
    factor: number(status?.stake?.factor),
    votingWeight: number(status?.stake?.votingWeight),
    ratings:
      reputation &&
      defined({
        storage: number(reputation.storage),
        learning: number(reputation.learning),
        interactions: number(reputation.interactions),
      }),
    work: status?.work,
    models: (status?.models ?? [])
      .map(({ name, age, accuracy, loss }) =>
        defined({ name, updates: age, accuracy: number(accuracy), loss: number(loss) }),
      )
      .sort(byName),
  });
}

function modelOf(
  model: Model,
  shards: readonly ModelShard[],
  problems: readonly Problem[],
  nodes: readonly ValidatorNode[],
  now: number,
): ShownModel {
  const { metadata, spec, status } = model;
  const { version, target: standing } = status ?? {};
  const isReady = findCondition(model, 'Ready')?.status === 'True';
  const { target, earlyStopping } = specOf(model).learning;
  const serving = isServed(model) ? status?.serving : undefined;
  const unaudited = whyUnaudited(model);
  const improving = findCondition(model, MODEL_CONDITIONS.Improving);
  const own = problems.filter(({ kind, name }) => kind === 'Model' && name === metadata.name);
  const promoted = findCondition(model, MODEL_CONDITIONS.Promoted);
  const figures = { ...versionsOfModel(model), mainMetric: mainMetricOf(spec), metrics: trainingMetricsOf(model) };
  return defined({
    name: metadata.name,
    uid: metadata.uid ?? '',
    health: healthOf(isReady, own[0]),
    state: modelStateOf(model, nodes, now),
    isOnlyHeldBack: (isReady && promoted?.status === 'False' && own.length === 1) || undefined,
    isConverged: isConverged(model),
    task: spec.task ?? 'classification',
    classes: status?.classes,
    pretrained: pretrainedOf(model),
    isServingOnly: !isTrained(spec) || undefined,
    code: codeOf(model),
    loading: (status?.updates ?? 0) > 0 ? undefined : loadingOf(model, nodes),
    ...figures,
    headline: headlineOf(figures),
    plateau:
      improving?.status === 'False'
        ? { isStopped: earlyStopping !== undefined, message: improving.message }
        : undefined,
    workers: status?.workers,
    commonRounds: status?.commonRounds && {
      summary: commonRoundsText(status.commonRounds),
      members: memberRows(status.commonRounds),
      ...(status.commonRounds.summed && { notes: summedLines(status.commonRounds) }),
    },
    hasSecureSum: hasSecureSum(spec) || undefined,
    policy: serving?.policy,
    isTrainingServed: isTrainingServed(model) || undefined,
    loaded: serving?.validators,
    rollbackCommand: rollbackCommandOf(model, figures),
    url: serving?.url,
    needsApiKey: spec.serving?.apiKeySecretRef !== undefined || undefined,
    warnings: [
      ...(status?.warnings ?? []),
      ...heldOutWarnings(model),
      ...bestRoundLines(status?.commonRounds ?? {}),
      ...(unaudited ? [`Audits: ${unaudited.message}`] : []),
    ],
    updates: status?.updates ?? 0,
    target: target && { metric: target.metric, value: Number(target.value) },
    taken: standing?.secondsTaken === undefined ? undefined : standing.secondsTaken * 1000,
    left: standing?.secondsLeft === undefined ? undefined : standing.secondsLeft * 1000,
    version:
      version &&
      defined({
        short: version.short,
        cid: version.cid,
        updates: version.age,
        at: Date.parse(version.certifiedAt),
        by: version.certifiedBy,
        bytes: version.bytes,
      }),
    shards: shards.map(shardOf).sort((a, b) => a.index - b.index),
  });
}

function codeOf(model: Model): ShownModel['code'] {
  if (model.spec.code === undefined) return undefined;
  const { code, version, versions = [] } = model.status ?? {};
  const canPull = version !== undefined && findCondition(model, 'Ready')?.reason !== REASONS.VersionLost;
  return defined({
    isCompleted: findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.RoundsCompleted,
    pullCommand: canPull ? `murmur pull ${model.metadata.name} --namespace ${model.metadata.namespace}` : undefined,
    round: code?.round,
    rounds: code?.rounds,
    sites: (code?.sites ?? []).map(({ name, rows, metrics }) =>
      defined({
        name,
        rows,
        metrics: metrics && Object.fromEntries(Object.entries(metrics).map(([key, text]) => [key, Number(text)])),
      }),
    ),
    roundsOfVersions: Object.fromEntries(
      versions.flatMap(({ age, updates }) => {
        const round = roundOfVersion(code, age, updates);
        return round === undefined ? [] : [[age, round] as const];
      }),
    ),
  });
}

function rollbackCommandOf({ metadata }: Model, { versions, servedVersion }: VersionsOfModel): string | undefined {
  // The version that a rollback has replaced is an earlier one too, but going to it would undo the rollback.
  const below = servedVersion?.age ?? Number.POSITIVE_INFINITY;
  const earlier = versions?.find(({ age, roles }) => roles.includes('earlier') && age < below);
  return earlier && `murmur rollback ${metadata.name} --to ${earlier.age} --namespace ${metadata.namespace}`;
}

function pretrainedOf({ spec, status }: Model): ShownModel['pretrained'] {
  const { hub, claim } = spec.architecture.pretrained ?? {};
  const source = hub ?? (claim && [claim.claimName, claim.path ?? []].flat().join('/'));
  const { commit, license, base, download } = status?.pretrained ?? {};
  return source === undefined
    ? undefined
    : defined({ source, commit, license, base: base?.cid, download: download?.summary });
}

const loadingOf = ({ metadata }: Model, nodes: readonly ValidatorNode[]): string | undefined =>
  nodes
    .flatMap(({ status }) => status?.models ?? [])
    .find(({ name, loading }) => name === metadata.name && loading !== undefined)?.loading;

function shardOf({ spec, status }: ModelShard): ShownShard {
  const time = status?.stage?.millisecondsPerToken;
  const ready = findCondition({ status }, 'Ready');
  const isUncounted =
    ready?.reason === REASONS.ScaledToZero || (ready?.reason === REASONS.NoVersion && ready.status === 'True');
  return {
    ...(isUncounted && { whyUncounted: ready.message }),
    ...(spec.layers && { stage: `${layersText(spec.layers)}${time === undefined ? '' : `, ${time} ms per token`}` }),
    index: spec.index,
    wanted: spec.replicas,
    complete: status?.availableReplicas ?? 0,
    chunks: status?.chunks ?? 0,
    bytes: status?.bytes ?? 0,
    isRepairing: status?.repair !== undefined,
    copies: (status?.holders ?? [])
      .map(({ node, state, chunks }) => ({ validator: node, state, chunks }))
      .sort((a, b) => byNumber(a.validator, b.validator)),
  };
}

function fleetOf({ metadata, spec, status }: ValidatorFleet): ShownFleet {
  const { upgrade, revisions = [] } = status ?? {};
  const imageOf = (number: number | undefined) => revisions.find((one) => one.number === number)?.image;
  return defined({
    name: metadata.name,
    wanted: wantedReplicasOf({ spec, status }),
    ready: status?.readyReplicas ?? 0,
    updated: status?.updatedReplicas ?? 0,
    image: revisions.at(-1)?.image ?? spec.template.spec.image ?? status?.defaultImage,
    isPaused: spec.updateStrategy.paused === true,
    upgrade:
      upgrade &&
      defined({
        phase: upgrade.phase,
        since: Date.parse(upgrade.since),
        from: imageOf(upgrade.from),
        to: imageOf(upgrade.to),
        regression: upgrade.regression && `${upgrade.regression.reason}: ${upgrade.regression.message}`,
      }),
  });
}

function eventsOf(events: readonly CoreEvent[]): readonly ShownEvent[] {
  const ours = events.filter(({ involvedObject }) => involvedObject?.apiVersion?.startsWith(ourGroup) === true);
  return ours
    .map((event): ShownEvent => {
      const { metadata, involvedObject: about, series, type, reason, message } = event;
      const time =
        series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime ?? metadata.creationTimestamp ?? '';
      return {
        id: metadata.uid ?? metadata.name,
        at: Date.parse(time) || 0,
        isWarning: type === 'Warning',
        kind: about?.kind ?? '',
        name: about?.name ?? '',
        reason: reason ?? '',
        note: message ?? '',
        count: series?.count ?? event.count ?? 1,
      };
    })
    .sort((a, b) => b.at - a.at || (a.id < b.id ? -1 : 1))
    .slice(0, MAX_EVENTS);
}

function groupProblems(problems: readonly Problem[]): readonly ShownProblem[] {
  const groups = Map.groupBy(problems, ({ kind, reason, message }) => JSON.stringify([kind, reason, message]));
  return [...groups.values()].flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const { kind, reason, message } = first;
    const since = Math.min(...group.map((one) => Date.parse(one.since)));
    return [{ kind, names: group.map(({ name }) => name).sort(byNumber), reason, message, since }];
  });
}

const healthOf = (isReady: boolean, problem: Problem | undefined): Health => {
  if (problem !== undefined) return 'troubled';
  return isReady ? 'ready' : 'waiting';
};

const collator = new Intl.Collator('en', { numeric: true });
/** flock-2 before flock-10. */
const byNumber = (a: string, b: string): number => collator.compare(a, b);
const byName = (a: { readonly name: string }, b: { readonly name: string }): number => byNumber(a.name, b.name);

/** Statuses have measurements as text. */
function number(text: string | undefined): number | undefined {
  const value = text === undefined || text === '' ? Number.NaN : Number(text);
  return Number.isFinite(value) ? value : undefined;
}
