/** Formats the results of `murmur search` as a table. Pure. */
import { type MetricName, metricLabel } from '../../api/index.ts';
import { bytes, count } from '../../client/numbers.ts';
import { printable } from '../../client/pod/exchange.ts';
import type { FoundModel } from '../../client/search/search-network.ts';
import { metricValue } from './metrics.ts';
import { type Column, table } from './table.ts';

const labelsText = ({ labels }: FoundModel): string =>
  Object.entries(labels)
    .map(([name, value]) => (value === '' ? name : `${name}=${value}`))
    .join(',') || '-';

/** The newest certified version. A pretrained model that has none is listed with its base. */
const stored = ({ version, base }: FoundModel) => version ?? base;

/** What is stored for a model: that version and its base. Undefined while the size of the version is not known. */
function sizeOf({ version, base }: FoundModel, unit: 'bytes' | 'chunks'): number | undefined {
  if (version === undefined) return base?.[unit];
  const own = version[unit];
  return own === undefined ? undefined : own + (base?.[unit] ?? 0);
}

type Columns = readonly Column<FoundModel>[];

const columns = (metrics: Columns): Columns => [
  { head: 'MODEL', cell: (model) => model.name },
  { head: 'TASK', cell: (model) => model.task },
  { head: 'LABELS', cell: labelsText },
  ...metrics,
  { head: 'UPDATES', cell: (model) => count(model.updates) },
  { head: 'VERSION', cell: (model) => stored(model)?.short ?? '-' },
  { head: 'SIZE', cell: (model) => bytes(sizeOf(model, 'bytes')) },
  { head: 'HOLDERS', cell: ({ holders }) => count(holders.validators) },
];

const wideColumns = (metrics: Columns): Columns => [
  { head: 'MODEL', cell: (model) => model.name },
  { head: 'NETWORK', cell: (model) => model.network },
  { head: 'TASK', cell: (model) => model.task },
  { head: 'ARCHITECTURE', cell: (model) => model.architecture },
  { head: 'LABELS', cell: labelsText },
  ...metrics,
  { head: 'UPDATES', cell: (model) => count(model.updates) },
  { head: 'SIZE', cell: (model) => bytes(sizeOf(model, 'bytes')) },
  { head: 'CHUNKS', cell: (model) => count(sizeOf(model, 'chunks')) },
  { head: 'COPIES', cell: ({ holders }) => count(holders.everyChunk) },
  { head: 'HOLDERS', cell: ({ holders }) => holders.names.join(',') || '-' },
  { head: 'CERTIFIED', cell: ({ version }) => (version === undefined ? '-' : `at ${count(version.updates)} updates`) },
  { head: 'SIGNATURES', cell: ({ version }) => count(version?.certifiedBy) },
  { head: 'VERSION', cell: (model) => stored(model)?.cid ?? '-' },
];

const SHOWN: readonly MetricName[] = ['accuracy', 'rmse', 'r2', 'perplexity'];
const SHOWN_WIDE: readonly MetricName[] = [
  'accuracy',
  'balancedAccuracy',
  'f1',
  'auc',
  'rmse',
  'mae',
  'r2',
  'perplexity',
];

const inTraining = (model: FoundModel, metric: MetricName): number | undefined =>
  metric === 'accuracy' ? model.accuracy : model.metrics?.[metric];

/** The served version, unless that is the base of a pretrained model, which is never measured. */
const servedOf = ({ servedVersion, base }: FoundModel): FoundModel['servedVersion'] =>
  servedVersion?.cid === base?.cid ? undefined : servedVersion;

/** A metric of the served version, or of the weights in training if there is none. */
const measured = (model: FoundModel, metric: MetricName): number | undefined =>
  servedOf(model) === undefined ? inTraining(model, metric) : servedOf(model)?.metrics[metric];

/** Whose metrics the row has. */
function weightsText(model: FoundModel): string {
  const served = servedOf(model);
  if (served !== undefined) return `version ${served.age}`;
  return model.updates > 0 ? 'in training' : '-';
}

/** `accuracy 0.831`: the first metric of the weights in training, in the row of a served version. */
function trainingText(model: FoundModel): string {
  const metric = SHOWN.find((name) => inTraining(model, name) !== undefined);
  if (metric === undefined || servedOf(model) === undefined) return '-';
  return `${metricLabel(metric)} ${metricValue(metric, inTraining(model, metric))}`;
}

/** What the F1 of the row is about: a class in quotes, or `macro` for the mean of all. */
function f1ClassText(model: FoundModel): string {
  const { classes } = model;
  if (classes === undefined || measured(model, 'f1') === undefined) return '-';
  if (classes.positive !== undefined) return `"${printable(classes.positive)}"`;
  // A version with an AUC is from earlier data, which had two classes.
  return measured(model, 'auc') === undefined ? 'macro' : '-';
}

/** A column for each metric that some model has. Classifiers always have the column of accuracy. */
function metricColumns(models: readonly FoundModel[], names: readonly MetricName[]): Columns {
  const applies = (model: FoundModel, metric: MetricName): boolean =>
    measured(model, metric) !== undefined || (metric === 'accuracy' && model.task.startsWith('classification'));
  const metrics: Columns = names
    .filter((metric) => models.some((model) => applies(model, metric)))
    .flatMap(
      (metric): Columns => [
        {
          head: metricLabel(metric).toUpperCase().replace(' ', '-'),
          cell: (model) => metricValue(metric, measured(model, metric)),
        },
        ...(metric === 'f1' ? [{ head: 'F1-CLASS', cell: f1ClassText }] : []),
      ],
    );
  if (models.every((model) => servedOf(model) === undefined)) return metrics;
  return [{ head: 'WEIGHTS', cell: weightsText }, ...metrics, { head: 'IN-TRAINING', cell: trainingText }];
}

/** One line per model. `wide` adds holders, networks, further metrics and full CIDs. */
export function modelsText(models: readonly FoundModel[], wide: boolean, width: number): readonly string[] {
  if (wide) return table(wideColumns(metricColumns(models, SHOWN_WIDE)), models);
  return table(columns(metricColumns(models, SHOWN)), models, width);
}
