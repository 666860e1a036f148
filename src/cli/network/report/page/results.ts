/** The results of each site and of all together, beside training alone. Pure. */
import { isHigherBetter, METRIC_NAMES, type MetricName, metricLabel } from '../../../../api/index.ts';
import { count, measure } from '../../../../client/numbers.ts';
import type { Estimate } from '../../../../ml/learning/index.ts';
import { px, valueAxis, valueScale } from '../../../../ui/index.ts';
import type { SiteResult } from '../format.ts';
import { designEffectOf, findsGroups, type Site, shareEstimate } from '../pooling.ts';
import { aloneReason, pooledReason, rowsReason, togetherReason, versionReason } from '../reasons.ts';
import type { StudiedModel, Study } from '../study.ts';
import {
  type Column,
  type Content,
  capitalized,
  heading,
  html,
  list,
  note,
  paragraph,
  shortMark,
  table,
  titled,
} from './markup.ts';

/** Each of these gets a table of its own. */
const MAIN: readonly MetricName[] = ['accuracy', 'auc', 'r2', 'rmse', 'mae', 'perplexity'];
const WIDTH = 220;
const MARGIN = 20;

type Figures = Pick<SiteResult, 'metrics' | 'intervals'>;

interface Row {
  readonly name: Content;
  readonly source: Content;
  readonly rows: Content;
  readonly together: Estimate | undefined;
  readonly alone: Estimate | undefined;
  readonly togetherNote?: Content;
  readonly aloneNote?: Content;
}

/** Gives each reason a letter when it is first cited. */
class Footnotes {
  readonly #reasons: string[] = [];

  cite(reason: string | undefined): Content {
    if (reason === undefined) return undefined;
    if (!this.#reasons.includes(reason)) this.#reasons.push(reason);
    return html`<sup>${String.fromCharCode(97 + this.#reasons.indexOf(reason))}</sup>`;
  }

  get all(): Content {
    return this.#reasons.map((reason) => note(this.cite(reason), ' ', reason));
  }
}

const valueText = (metric: MetricName, value: number): string =>
  isHigherBetter(metric) && Math.abs(value) < 10 ? value.toFixed(3) : measure(value);

export function estimateText(metric: MetricName, estimate: Estimate | undefined): Content {
  if (estimate === undefined) return '–';
  const { value, low, high } = estimate;
  if (low === undefined || high === undefined) return valueText(metric, value);
  return html`${valueText(metric, value)} <span class="interval">(${valueText(metric, low)} to ${valueText(metric, high)})</span>`;
}

function estimateIn(figures: Figures | undefined, metric: MetricName): Estimate | undefined {
  const value = figures?.metrics[metric];
  return value === undefined ? undefined : { value, ...figures?.intervals?.[metric] };
}

/** Owners share no intervals for training alone. That of an accuracy follows from the number of rows. */
function aloneEstimate(
  { spec }: StudiedModel,
  result: SiteResult | undefined,
  metric: MetricName,
): Estimate | undefined {
  const told = estimateIn(result?.alone, metric);
  const lacksInterval = told !== undefined && told.low === undefined && metric === 'accuracy';
  return lacksInterval && spec && result?.rows
    ? shareEstimate(told.value, result.rows, designEffectOf(result, spec))
    : told;
}

/** A secure sum hides the figures of the other sites, which get no empty rows. */
const shownSites = ({ sites, isSummed }: StudiedModel, own: string): readonly Site[] =>
  sites.filter(({ owner }) => !isSummed || owner === own);

function rowsOf(model: StudiedModel, own: string, metric: MetricName, notes: Footnotes): readonly [Row[], Row] {
  const sites = shownSites(model, own).map(({ owner, result, hasLeft }) => ({
    name: [owner, hasLeft && ' (has left)', notes.cite(versionReason(model, result, hasLeft))],
    source: result && shortMark(owner === own ? 'measured' : 'stated'),
    rows: result?.rows === undefined ? ['–', result && notes.cite(rowsReason(model))] : count(result.rows),
    together: estimateIn(result, metric),
    togetherNote: notes.cite(togetherReason(result, metric)),
    alone: aloneEstimate(model, result, metric),
    aloneNote: notes.cite(aloneReason(model, result, metric)),
  }));
  const pooled = model.pooled.find((one) => one.metric === metric);
  const isPartial = pooled !== undefined && pooled.owners.length < model.sites.length;
  const all = {
    name: [
      isPartial ? `${pooled.owners.length} of ${model.sites.length} sites` : 'All sites',
      notes.cite(pooledReason(model, metric)),
    ],
    source: pooled && shortMark(model.isSummed ? 'proven' : 'stated'),
    rows: pooled === undefined ? '–' : count(pooled.rows),
    together: pooled?.together,
    alone: pooled?.alone,
  };
  return [sites, all];
}

/** A forest plot, of which each row has its own picture, so that the table can go on over pages. */
function forestColumn(rows: readonly Row[], metric: MetricName): Column<Row> {
  const ends = (one: Estimate | undefined): number[] =>
    one ? [one.value, one.low ?? one.value, one.high ?? one.value] : [];
  const values = rows.flatMap(({ together, alone }) => [...ends(together), ...ends(alone)]);
  const axis = valueAxis({ curves: [values], marked: [], isScore: isHigherBetter(metric), showsAll: true, steps: 4 });
  const scale = valueScale(axis, [MARGIN, WIDTH - MARGIN]);
  const x = (value: number): string => px(scale(value));
  const drawn = (one: Estimate | undefined, look: 'first' | 'second', y: number): Content =>
    one &&
    html`<path class="${look}" d="M${x(one.low ?? one.value)} ${y}H${x(one.high ?? one.value)}"/><circle class="dot ${look}" cx="${x(one.value)}" cy="${y}" r="2.6"/>`;
  const legend = html`<circle class="dot first" cx="42" cy="7" r="2.6"/><text x="50" y="11">together</text><circle class="dot second" cx="132" cy="7" r="2.6"/><text x="140" y="11">alone</text>`;
  const ticks = axis.ticks.map(
    ({ value, text }) => html`<text x="${x(value)}" y="28" text-anchor="middle">${text}</text>`,
  );
  const grid = html`<path class="grid" d="${axis.ticks.map(({ value }) => `M${x(value)} 0v26`)}"/>`;
  return {
    kind: 'picture',
    head: html`<svg viewBox="0 0 ${WIDTH} 32" aria-hidden="true">${legend}${ticks}</svg>`,
    cell: ({ together, alone }) =>
      html`<svg viewBox="0 0 ${WIDTH} 26" aria-hidden="true">${grid}${drawn(together, 'first', 8)}${drawn(alone, 'second', 18)}</svg>`,
  };
}

function metricTable(model: StudiedModel, own: string, metric: MetricName): Content {
  const notes = new Footnotes();
  const [sites, all] = rowsOf(model, own, metric, notes);
  const columns: Column<Row>[] = [
    { head: 'Site', kind: 'name', cell: ({ name }) => name },
    { head: 'Source', cell: ({ source }) => source },
    { head: 'Test rows', kind: 'number', cell: ({ rows }) => rows },
    { head: 'Trained together', kind: 'number', cell: (row) => [estimateText(metric, row.together), row.togetherNote] },
    { head: 'Trained alone', kind: 'number', cell: (row) => [estimateText(metric, row.alone), row.aloneNote] },
    forestColumn([...sites, all], metric),
  ];
  const title = `${capitalized(metricLabel(metric))} (${isHigherBetter(metric) ? 'higher' : 'lower'} is better)`;
  return titled(title, table(columns, sites, [all]), notes.all);
}

function furtherTable(
  model: StudiedModel,
  { owner: own, release }: Study['report'],
  metrics: readonly MetricName[],
): Content {
  const [{ spec }, sites] = [model, shownSites(model, own)];
  const classes = spec?.data?.schema?.classes;
  const cellOf = (metric: MetricName, figures: Figures | undefined): Content =>
    estimateText(metric, figures && estimateIn({ metrics: figures.metrics }, metric));
  const columns = metrics.map(
    (metric): Column<Site> => ({
      head: capitalized(metricLabel(metric)),
      kind: 'number',
      cell: ({ result }) => [
        cellOf(metric, result),
        result?.alone && html` <span class="interval">/ ${cellOf(metric, result.alone)}</span>`,
      ],
    }),
  );
  const hasAlone = sites.some(({ result }) => result?.alone !== undefined);
  // A stored page verifies only if it is written again as it was.
  const differsInCalibration =
    release.startsWith('0.6.') && hasAlone && spec?.architecture.preset === 'tabular' && spec.task !== 'regression';
  return titled(
    ['Further metrics', hasAlone && ', together / alone'],
    table<Site>([{ head: 'Site', kind: 'name', cell: ({ owner }) => owner }, ...columns], sites),
    note(
      'They have the same sources and reservations as those above, and are not pooled.',
      classes !== undefined &&
        (classes.length === 2 ? ` F1 is that of the class “${classes[1]}”.` : ' F1 is the mean of the classes.'),
      differsInCalibration &&
        ' A model that is trained alone gets its probabilities calibrated, and the result of common rounds does not. That affects the loss.',
    ),
  );
}

function methodText({ spec }: StudiedModel): string {
  if (spec?.code !== undefined)
    return "Each owner's own code has measured these figures, on rows that it has chosen. They may be the rows by which the version was chosen.";
  const use = spec?.learning.stopAtTarget
    ? 'in training, but decided when it stopped'
    : 'in training or in the choice of the version';
  return (
    `Each site has measured on test rows, which took no part ${use}. “Trained alone” is the same kind of model, trained on that site's rows only, ` +
    'chosen by its validation rows, and measured on the same test rows. Brackets have 95\u00a0% confidence intervals.'
  );
}

export function resultsPart(model: StudiedModel, { report, agreement, chain }: Study): Content {
  const { sites, spec, measured, isSummed, pooled } = model;
  const known = METRIC_NAMES.filter(
    (metric) =>
      sites.some(({ result }) => result?.metrics[metric] !== undefined) || pooled.some((one) => one.metric === metric),
  );
  if (known.length === 0) return [heading('Results'), paragraph('No site has told any results yet.')];
  // Sites that all have one class have no AUC, and the table has to say so.
  const hasAuc = spec?.data?.schema?.classes?.length === 2;
  const chosen = MAIN.filter((metric) => known.includes(metric) || (metric === 'auc' && hasAuc));
  const main = chosen.length === 0 ? known.slice(0, 1) : chosen;
  const further = known.filter((metric) => !main.includes(metric));
  const warnings = measured?.warnings ?? [];
  return [
    heading(
      'Results',
      'measured',
      ...(isSummed ? (pooled.length > 0 ? (['proven'] as const) : []) : (['stated'] as const)),
    ),
    paragraph(
      methodText(model),
      isSummed && ' The secure sum hides the figures of the other sites, also from this one.',
      (chain.length > 1 || agreement.models.length > 1) &&
        ' If this model or its settings were chosen after seeing results on the same test rows, its figures are too optimistic.',
    ),
    main.map((metric) => metricTable(model, report.owner, metric)),
    further.length > 0 && furtherTable(model, report, further),
    spec?.code === undefined &&
      note(
        "A site's intervals come from a bootstrap over its test rows, groups or periods, widened for small samples. ",
        !isSummed &&
          `Other owners share none for training alone, so their accuracy has Wilson's interval, ${findsGroups(spec) ? 'widened as that of training together is' : 'if rows are independent'}. `,
        'Both models are measured on the same rows, so the overlap of their intervals is no test of their difference.',
        !isSummed && ' The figures of other owners arrive with three significant digits, and nobody can check them.',
        agreement.owners.some(({ seats }) => seats.length > 1) &&
          ` For an owner with several seats, ${isSummed ? 'its own' : 'all'} figures are about the rows of one of them.`,
      ),
    warnings.length > 0 &&
      titled(['Warnings about the test rows of this site ', shortMark('measured')], list(warnings)),
  ];
}
