/**
 * Summarises the custom resources of a namespace: `up`, `status` and `top` show this, and `-o json` prints it. A pure
 * function of the listed objects and the time.
 */
import {
  type Absence,
  type AwaitedVoter,
  assess,
  type ClassSummary,
  type Condition,
  type Conditioned,
  findCondition,
  hasSecureSum,
  heldOutWarnings,
  isJointNetwork,
  isServed,
  isTrained,
  isTrainingServed,
  type MetricName,
  type Metrics,
  MODEL_CONDITIONS,
  type Model,
  type ModelShard,
  type ModelState,
  type ModelStatus,
  mainMetricOf,
  modelStateOf,
  type NamespaceVerdict,
  NODE_CONDITIONS,
  type Problem,
  parseMetrics,
  REASONS,
  readyText,
  type ShownRounds,
  specOf,
  type TaskName,
  trainingMetricsOf,
  type ValidatorFleet,
  type ValidatorNode,
  type VersionsOfModel,
  versionsOfModel,
  type WorkersStatus,
  type WorkStatus,
  wantedReplicasOf,
  whyUnaudited,
} from '../../api/index.ts';
import type { Listed } from '../../client/cluster/list.ts';
import { stoppedText } from '../../client/cluster/stopped.ts';
import { isAsleep } from '../../client/cluster/wake.ts';
import { compareNames, defined } from '../../lib/base/index.ts';
import { type ChainLine, chainLines } from './chain-line.ts';
import { type NetworkLine, networkLine } from './network-line.ts';
import { type PretrainedLine, pretrainedLine } from './pretrained-line.ts';

/** One ValidatorFleet. */
export interface FleetLine {
  readonly namespace: string;
  readonly name: string;
  readonly network: string;
  readonly ready: boolean;
  readonly desiredReplicas: number;
  readonly readyReplicas: number;
  readonly updatedReplicas: number;
}

/** One Model. */
export interface ModelLine extends VersionsOfModel {
  readonly namespace: string;
  readonly name: string;
  readonly network: string;
  readonly ready: boolean;
  /** What it is doing, and why. */
  readonly state: ModelState;
  readonly converged: boolean;
  readonly task: TaskName;
  readonly classes?: ClassSummary;
  /** Name of the built-in data set, if it is trained on one. */
  readonly builtinData?: string;
  readonly pretrained?: PretrainedLine;
  /** Set if it has no data, so that it is only stored and served. */
  readonly servingOnly?: true;
  /** The metric that is shown first. */
  readonly mainMetric: MetricName;
  /** Of the weights in training: the mean loss, and the worst value of all validators for the others. */
  readonly metrics: Metrics;
  /** With `learning.baseline`: what validators reach without each other. */
  readonly alone?: Metrics;
  /** Whether training still finds better versions. Absent while versions are not compared. */
  readonly improving?: boolean;
  /** Set while `learning.earlyStopping` pauses the training. */
  readonly earlyStopped?: true;
  readonly workers?: WorkersStatus;
  readonly commonRounds?: ShownRounds;
  /** The budget of `learning.privacy`, and how much of it is spent. */
  readonly privacy?: Readonly<Record<'epsilon' | 'delta' | 'steps' | 'spentEpsilon' | 'spentSteps', number>> & {
    readonly declaredByCode?: boolean | undefined;
    /** Epsilon of its rows in all Models. */
    readonly spentByRows?: number;
    readonly lostSteps?: number;
  };
  /** Set once validators have taken all of these steps. */
  readonly budgetSpent?: true;
  /** Set once training has ended after `learning.epochs`. */
  readonly epochsCompleted?: true;
  /** Set if it trains with its own code. Its updates are rounds then. Without `serving`, it answers no requests. */
  readonly code?: Omit<NonNullable<ModelStatus['code']>, 'finished' | 'predictors'> & { readonly completed: boolean };
  readonly serving?: {
    /** best, latest or pinned. */
    readonly policy: string;
    /** That of the Model's Service. */
    readonly url?: string;
    /** Set while the weights in training answer. */
    readonly training?: true;
    /** How many of the validators and servers that are to answer have loaded the served version. */
    readonly validators?: { readonly ready: number; readonly total: number };
  };
  /** With `learning.audit`: why the work of some or all validators is not audited. */
  readonly unaudited?: Pick<Condition, 'reason' | 'message'>;
  /** Settings of the spec that are probably not intended. */
  readonly warnings?: readonly string[];
  readonly awaitedVoters?: readonly AwaitedVoter[];
  /** Set while its validators are scaled to zero. */
  readonly scaledToZero?: true;
  /** Which of its fleets is suspended or scaled to zero, and the command that starts it. */
  readonly stopped?: string;
  /** Set while its trainers or its servers sleep. */
  readonly asleep?: true;
  /** Set while `spec.suspend` keeps it from being trained. */
  readonly suspended?: true;
  /** From the creation of the Model until it converged, milliseconds. */
  readonly convergedAfter?: number;
  /** From the first update of the model until it first reached its target, milliseconds. */
  readonly timeToTarget?: number;
  /** Estimated time until the target is reached, milliseconds. Absent if there is no trend. */
  readonly timeLeft?: number;
  readonly target?: { readonly metric: MetricName; readonly value: number };
  /** Lowest accuracy of any validator, 0..1. */
  readonly accuracy?: number;
  /** Mean loss over validators. */
  readonly loss?: number;
  /** Distance between the weights of validators, relative to their norm. */
  readonly divergence?: number;
  /** Age of the model: the number of updates in it. */
  readonly updates?: number;
  readonly version?: {
    readonly cid: string;
    readonly short: string;
    readonly updates: number;
    readonly certifiedBy?: string;
    readonly bytes: number;
    readonly chunks: number;
  };
  /** How many validators may vote twice, and how many may be down. */
  readonly faultTolerance?: { readonly byzantine: number; readonly offline: number };
  readonly secureSum?: true;
  readonly shards: { readonly total: number; readonly replicated: number };
}

/** One ValidatorNode. */
export interface ValidatorLine {
  readonly namespace: string;
  readonly name: string;
  readonly network: string;
  readonly ready: boolean;
  /** `yes`, or `no: ` and the reason. */
  readonly readyText: string;
  /** What it is doing with the data of a model, such as `embedding train.csv, 40 %`. */
  readonly loading?: string;
  /** Set while it is being deleted: what that waits for. */
  readonly deleting?: string;
  readonly podName?: string;
  /** Node that the pod runs on. */
  readonly nodeName?: string;
  readonly peerId?: string;
  readonly backend?: string;
  readonly peers?: number;
  readonly chunks?: { readonly held: number; readonly assigned: number; readonly bytes: number };
  /** The Model that `updates`, `loss` and `accuracy` are about. */
  readonly model?: string;
  readonly updates?: number;
  readonly loss?: number;
  readonly accuracy?: number;
  /** 0..1. */
  readonly reputation?: number;
  /** Training steps of the last day, for each Model with `learning.audit`. */
  readonly work?: readonly WorkStatus[];
}

/** The summary of a namespace. */
export interface FleetState {
  readonly verdict: NamespaceVerdict;
  /** Set while the operator is away. All else is as it was `age` milliseconds ago, at `since`. */
  readonly operatorAway?: Pick<Absence, 'since' | 'age'>;
  readonly models: readonly ModelLine[];
  readonly fleets: readonly FleetLine[];
  readonly validators: readonly ValidatorLine[];
  /** Absent if the namespace has no Network. */
  readonly networks?: readonly NetworkLine[];
  /** Absent if none has a chain. */
  readonly chains?: readonly ChainLine[];
  readonly problems: readonly Problem[];
}

/**
 * @param now unix ms, by the clock of the API server
 * @param where the flags that select the cluster, for commands in the result
 */
export function fleetState(listed: Listed, now: number, where?: string): FleetState {
  const models = listed.models
    .map((model) => {
      const line = modelLine(model, listed, now);
      if (line.state.phase !== 'ScaledToZero') return line;
      return { ...line, ...defined({ stopped: stoppedText(model, listed, where ?? `-n ${line.namespace}`) }) };
    })
    .sort(byName);
  const fleets = listed.fleets.map(fleetLine).sort(byName);
  const validators = listed.nodes.map(validatorLine).sort(byName);
  const { verdict, problems, absence } = assess(listed, now);
  const networks = (listed.networks ?? [])
    .filter(isJointNetwork)
    .map((network) => networkLine(network, now))
    .sort(byName);
  const chains = (listed.networks ?? []).flatMap(chainLines).sort(byName);
  return {
    verdict,
    ...(absence && { operatorAway: { since: absence.since, age: absence.age } }),
    models,
    fleets,
    validators,
    ...(networks.length === 0 ? {} : { networks }),
    ...(chains.length === 0 ? {} : { chains }),
    problems,
  };
}

function fleetLine(fleet: ValidatorFleet): FleetLine {
  return {
    ...objectKeyOf(fleet),
    network: fleet.spec.template.spec.network,
    ready: isReady(fleet),
    desiredReplicas: wantedReplicasOf(fleet),
    readyReplicas: fleet.status?.readyReplicas ?? 0,
    updatedReplicas: fleet.status?.updatedReplicas ?? 0,
  };
}

function privacyOf({ spec, status }: Model): ModelLine['privacy'] {
  if (spec.learning.privacy === undefined) return undefined;
  const { epsilon, delta, steps } = spec.learning.privacy;
  const { spentEpsilon = '0', spentSteps = 0, declaredByCode, spentByRows, lostSteps } = status?.privacy ?? {};
  const spent = { spentEpsilon: Number(spentEpsilon), spentSteps, ...(declaredByCode && { declaredByCode }) };
  const more = { ...(spentByRows && { spentByRows: Number(spentByRows) }), ...(lostSteps && { lostSteps }) };
  return { epsilon: Number(epsilon), delta: Number(delta), steps, ...spent, ...more };
}

function modelLine(model: Model, { nodes, shards }: Listed, now: number): ModelLine {
  // Until the operator has seen a changed spec, the status is about the earlier one.
  const isCurrent = (model.status?.observedGeneration ?? Number.POSITIVE_INFINITY) >= (model.metadata.generation ?? 0);
  const { status } = model;
  const target = model.spec.learning.target;
  const converged = isCurrent ? findCondition(model, MODEL_CONDITIONS.Converged) : undefined;
  const improving = findCondition(model, MODEL_CONDITIONS.Improving)?.status ?? 'Unknown';
  const warnings = [...(model.status?.warnings ?? []), ...heldOutWarnings(model)];
  const isStopped = isCurrent && improving === 'False' && specOf(model).learning.earlyStopping !== undefined;
  const serving = isServed(model) ? status?.serving : undefined;
  const { finished: _, predictors: _predictors, ...run } = status?.code ?? {};
  const completed = isCurrent && findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.RoundsCompleted;
  return defined({
    ...objectKeyOf(model),
    network: model.spec.network,
    ready: isCurrent && isReady(model),
    state: modelStateOf(model, nodes, now),
    converged: converged?.status === 'True',
    task: model.spec.task ?? 'classification',
    classes: status?.classes,
    builtinData: model.spec.data?.source.builtin,
    pretrained: pretrainedLine(model),
    servingOnly: !isTrained(model.spec) || undefined,
    mainMetric: mainMetricOf(model.spec),
    metrics: trainingMetricsOf(model),
    alone: status?.alone && parseMetrics(status.alone),
    improving: improving === 'Unknown' ? undefined : improving === 'True',
    earlyStopped: isStopped || undefined,
    commonRounds: status?.commonRounds,
    workers: model.status?.workers,
    privacy: privacyOf(model),
    epochsCompleted: findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.EpochsCompleted || undefined,
    budgetSpent: findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.PrivacyBudgetSpent || undefined,
    code: model.spec.code && { ...run, completed },
    ...versionsOfModel(model),
    serving:
      serving?.policy === undefined
        ? undefined
        : defined({
            policy: serving.policy,
            url: serving.url,
            training: isTrainingServed(model) || undefined,
            validators: serving.validators,
          }),
    awaitedVoters: status?.awaitedVoters,
    unaudited: whyUnaudited(model),
    warnings: warnings.length === 0 ? undefined : warnings,
    scaledToZero: findCondition(model, MODEL_CONDITIONS.Ready)?.reason === REASONS.ScaledToZero || undefined,
    asleep: isAsleep(model, 'all') || undefined,
    suspended: findCondition(model, MODEL_CONDITIONS.Learning)?.reason === REASONS.Suspended || undefined,
    convergedAfter: convergedAfter(model, converged),
    timeToTarget: milliseconds(status?.target?.secondsTaken),
    timeLeft: milliseconds(status?.target?.secondsLeft),
    target: target && { metric: target.metric, value: Number(target.value) },
    accuracy: number(status?.accuracy),
    loss: number(status?.loss),
    divergence: number(status?.divergence),
    updates: status?.updates,
    version: versionOf(model),
    faultTolerance: status?.faultTolerance,
    secureSum: hasSecureSum(model.spec) || undefined,
    shards: shardsOf(model, shards),
  });
}

function versionOf(model: Model): ModelLine['version'] {
  const version = model.status?.version;
  if (version === undefined) return undefined;
  const { cid, short, age, certifiedBy, bytes, chunks } = version;
  return defined({ cid, short, updates: age, certifiedBy, bytes, chunks });
}

/** Taken from the Model's status, which includes shards that do not exist yet; counted from the shards if it has none. */
function shardsOf(model: Model, shards: readonly ModelShard[]): ModelLine['shards'] {
  const reported = model.status?.shards;
  if (reported !== undefined) return { total: reported.total, replicated: reported.ready };
  const own = shards.filter(
    (shard) =>
      shard.metadata.namespace === model.metadata.namespace && shard.spec.modelRef.name === model.metadata.name,
  );
  const replicated = own.filter((shard) => (shard.status?.availableReplicas ?? 0) >= shard.spec.replicas).length;
  return { total: own.length, replicated };
}

function convergedAfter(model: Model, converged: Condition | undefined): number | undefined {
  const from = Date.parse(model.metadata.creationTimestamp ?? '');
  const to = converged?.status === 'True' ? Date.parse(converged.lastTransitionTime) : Number.NaN;
  return Number.isFinite(to - from) && to >= from ? to - from : undefined;
}

function validatorLine(node: ValidatorNode): ValidatorLine {
  const { status } = node;
  const model = status?.models?.[0];
  const ready = findCondition(node, NODE_CONDITIONS.Ready);
  const chunks = status?.chunks;
  return defined({
    ...objectKeyOf(node),
    network: node.spec.network,
    ready: isReady(node),
    readyText: ready === undefined ? 'no: not seen yet' : readyText(ready),
    loading: status?.models?.find(({ loading }) => loading !== undefined)?.loading,
    deleting: ready?.reason === REASONS.Deleting ? ready.message : undefined,
    podName: status?.podName,
    nodeName: status?.nodeName,
    peerId: status?.peerId,
    backend: status?.backend,
    peers: status?.peers,
    chunks: chunks && { held: chunks.held, assigned: chunks.assigned, bytes: chunks.bytes },
    model: model?.name,
    updates: model?.age ?? status?.updates,
    loss: number(model?.loss),
    accuracy: number(model?.accuracy),
    reputation: number(status?.reputation?.score),
    work: status?.work,
  });
}

const isReady = (object: Conditioned): boolean => findCondition(object, NODE_CONDITIONS.Ready)?.status === 'True';

const objectKeyOf = (object: {
  readonly metadata: { readonly namespace?: string | undefined; readonly name: string };
}) => ({
  namespace: object.metadata.namespace ?? '',
  name: object.metadata.name,
});

/** By namespace, then by name with numbers in numeric order: flock-2 before flock-10. */
function byName(a: { namespace: string; name: string }, b: { namespace: string; name: string }): number {
  return a.namespace.localeCompare(b.namespace, 'en') || compareNames(a.name, b.name);
}

/** Statuses have measurements as text. Undefined if the text is not a number. */
function number(text: string | undefined): number | undefined {
  const value = text === undefined || text === '' ? Number.NaN : Number(text);
  return Number.isFinite(value) ? value : undefined;
}

const milliseconds = (seconds: number | undefined): number | undefined =>
  seconds === undefined ? undefined : seconds * 1000;
