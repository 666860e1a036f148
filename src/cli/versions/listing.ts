/** What `murmur versions` prints. Pure. */
import {
  commonFigureName,
  hasCommonRounds,
  isServed,
  isTrained,
  type MetricName,
  type Model,
  mainMetricOf,
  metricLabel,
  modelStateOf,
  parseMetrics,
  roundOfVersion,
  type StoredVersionStatus,
  specOf,
  type VersionRole,
} from '../../api/index.ts';
import { count, duration, unknown } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import { defined } from '../../lib/base/index.ts';
import { metricValue } from '../render/metrics.ts';
import { type Column, table } from '../render/table.ts';
import { heldBackJson, heldBackText, whenText } from './figures.ts';
import {
  candidateOf,
  hasHistory,
  isRolledBack,
  numberOf,
  pinOf,
  previousVersionOf,
  storedVersionNamed,
  storedVersionsOf,
} from './stored.ts';

const SHORT_DIGEST = 6;

const ROLE_LABELS: Readonly<Record<VersionRole, string>> = {
  served: 'served',
  heldBack: 'held back',
  best: 'best',
  newest: 'newest',
  earlier: 'earlier',
  withdrawn: 'withdrawn',
};

export interface TableOptions {
  /** Milliseconds since the epoch. */
  readonly now: number;
  /** Whether CIDs, digests and times are shown in full. */
  readonly isWide?: boolean;
}

/** The table of the stored versions; empty if there are none. Numbers have no spaces, so that they can be copied into a command. */
export function versionsTable(model: Model, { now, isWide = false }: TableOptions): readonly string[] {
  const versions = storedVersionsOf(model);
  const timeText = (time: string): string => (isWide ? time : `${duration(Math.max(0, now - Date.parse(time)))} ago`);
  // Exports often have the same name, and only the digest tells them apart.
  const dataText = ({ name, digest }: NonNullable<StoredVersionStatus['data']>): string => {
    const shown = isWide ? digest : digest.slice(0, SHORT_DIGEST);
    return printable(name === undefined ? shown : `${name} (${shown})`);
  };
  const compared = versions.flatMap(({ lead }) =>
    lead !== undefined && specOf(model).serving?.gate ? lead.metric : [],
  );
  const metrics = new Set<MetricName>([
    mainMetricOf(model.spec),
    ...compared.filter((metric) => metric !== 'loss'),
    'loss',
  ]);
  // The median of the sites' own losses can favour another version than the one that they have chosen together.
  const isCommon = hasCommonRounds(specOf(model));
  if (isCommon) metrics.delete('loss');
  const common: Column<StoredVersionStatus> = {
    head: `COMMON ${printable(commonFigureName(model.spec)).toUpperCase()}`,
    cell: ({ commonLoss }) => printable(commonLoss ?? unknown),
  };
  const isCode = model.spec.code !== undefined;
  const round: Column<StoredVersionStatus> = {
    head: 'ROUND',
    cell: ({ age, updates }) => count(roundOfVersion(model.status?.code, age, updates)),
  };
  const columns: readonly Column<StoredVersionStatus>[] = [
    { head: 'VERSION', cell: ({ age }) => String(age) },
    ...(isCode ? [round] : []),
    {
      head: 'ROLE',
      cell: ({ roles = [] }) =>
        roles.map((role) => (isCode && role === 'served' ? 'to pull' : ROLE_LABELS[role])).join(', ') || unknown,
    },
    { head: 'CERTIFIED', cell: ({ certifiedAt }) => (certifiedAt === undefined ? unknown : timeText(certifiedAt)) },
    { head: isCode ? 'CODE' : 'DATA', cell: ({ data }) => (data === undefined ? unknown : dataText(data)) },
    ...(!isTrained(model.spec) ? [] : [...metrics]).map(
      (metric): Column<StoredVersionStatus> => ({
        head: metricLabel(metric, model.status?.classes).toUpperCase(),
        cell: (version) => metricValue(metric, parseMetrics(version.metrics)[metric]),
      }),
    ),
    ...(isCommon ? [common] : []),
    { head: 'VOTERS', cell: ({ voters }) => count(voters) },
    { head: 'CID', cell: ({ cid, short }) => (isWide ? cid : short) },
  ];
  return versions.length === 0 ? [] : table(columns, versions);
}

/**
 * Says what answers, and what can be done next.
 * @param where the flags that select the cluster
 * @param stopped which fleet a user has stopped, and how to start it. The status of the Model does not tell
 */
export function situationText(model: Model, where: string, now: number, stopped?: string): readonly string[] {
  const { lostVersion, version } = model.status ?? {};
  const isWithoutHistory = isTrained(model.spec) && version !== undefined && !hasHistory(model);
  return [
    ...(lostVersion === undefined
      ? []
      : [`Version ${lostVersion.age} is lost: no validator has it any more. See what to do: murmur status ${where}`]),
    ...answeringText(model, where),
    ...(stopped === undefined ? restText(model, now) : [stopped]),
    ...(isWithoutHistory
      ? ['The operator lists no earlier versions. For a history, upgrade it and the validators.']
      : []),
  ];
}

function restText(model: Model, now: number): readonly string[] {
  const { phase, message } = modelStateOf(model, [], now);
  return phase === 'Asleep' || phase === 'ScaledToZero' ? [message] : [];
}

function answeringText(model: Model, where: string): readonly string[] {
  const { name } = model.metadata;
  const { servedVersion, heldBack, lostVersion, serving, version } = model.status ?? {};
  const seeWhy = `See why: murmur status ${where}`;
  if (!isTrained(model.spec))
    return [
      version === undefined
        ? `The pretrained model of ${name} is not stored yet. ${seeWhy}`
        : `The Model ${name} has no data, so its pretrained model is its only version.`,
    ];
  if (!isServed(model)) return pullingText(model, where);
  const pin = pinOf(model);
  if (pin !== undefined) return pinnedText(model, pin, where);
  if (heldBack !== undefined)
    return [...heldBackText(model), `To serve it: murmur promote ${name} ${heldBack.age} ${where}`];
  if (serving?.policy === 'latest') {
    const stored =
      version === undefined ? '' : ` To serve a stored version: murmur rollback ${name} --to ${version.age} ${where}`;
    return [`The weights in training answer${whenText(model)}, since serving.version is latest.${stored}`];
  }
  if (version === undefined && lostVersion === undefined)
    return [`The Model ${name} has no certified version yet. See its progress: murmur status ${where}`];
  if (servedVersion === undefined) return [`No version answers.${lostVersion === undefined ? ` ${seeWhy}` : ''}`];
  const previous = previousVersionOf(model);
  const back = previous === undefined ? '' : ` To go back to version ${previous.age}: murmur rollback ${name} ${where}`;
  return [`Version ${servedVersion.age} answers${whenText(model)}.${back}`];
}

/** For code that answers no requests. Its pin and its gate choose the version that `murmur pull` downloads. */
function pullingText(model: Model, where: string): readonly string[] {
  const { name } = model.metadata;
  const { version, heldBack } = model.status ?? {};
  if (version === undefined)
    return [`The Model ${name} has no certified version. See its progress: murmur status ${where}`];
  const pull = `murmur pull ${name} ${where}`;
  const promote = `murmur promote ${name} ${where}`;
  const pin = pinOf(model);
  if (pin !== undefined)
    return [`Version ${numberOf(model, pin)} is pinned. To download it: ${pull}`, `To remove the pin: ${promote}`];
  if (heldBack !== undefined)
    return [...heldBackText(model), `To accept it: murmur promote ${name} ${heldBack.age} ${where}`];
  return [`Its code has no function predict, so it answers no requests. To download its weights: ${pull}`];
}

function pinnedText(model: Model, pin: string, where: string): readonly string[] {
  const candidate = candidateOf(model);
  const why = isRolledBack(model) ? 'after a rollback' : 'since serving.version pins it';
  const pinned = storedVersionNamed(model, pin);
  const state =
    pinned !== undefined && pinned.cid === model.status?.servedVersion?.cid
      ? `Version ${pinned.age} answers${whenText(model)}, ${why}.`
      : `Version ${numberOf(model, pin)} is pinned, but ${pinned === undefined ? 'is not stored' : 'does not answer yet'}.`;
  const goal = candidate === undefined || candidate.cid === pin ? 'remove the pin' : `serve version ${candidate.age}`;
  return [`${state} To ${goal}: murmur promote ${model.metadata.name} ${where}`];
}

/** The fields of `VersionList`. */
export function versionsJson(model: Model): object {
  const { servedVersion: served, lostVersion: lost, serving } = model.status ?? {};
  return defined({
    model: model.metadata.name,
    namespace: model.metadata.namespace,
    classes: model.status?.classes,
    policy: serving?.policy,
    rolledBack: isRolledBack(model),
    servedVersion: served && { cid: served.cid, age: served.age },
    validators: serving?.validators,
    heldBack: heldBackJson(model),
    lostVersion: lost && { cid: lost.cid, age: lost.age },
    versions: storedVersionsOf(model).map(({ cid, age, updates, roles = [], metrics, lead, ...known }) => ({
      cid,
      age,
      updates,
      round: roundOfVersion(model.status?.code, age, updates),
      roles,
      certifiedAt: known.certifiedAt,
      servedUntil: known.servedUntil,
      voters: known.voters,
      data: known.data,
      metrics: parseMetrics(metrics),
      commonLoss: known.commonLoss && Number(known.commonLoss),
      lead: lead && { metric: lead.metric, value: Number(lead.value), baseline: Number(lead.baseline) },
    })),
  });
}
