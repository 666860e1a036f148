/** What the served version of a model gets wrong. It is fetched while the panel is open. */
import type { ClassSummary, MetricName, ModelEvaluation, ShownModel } from '../page-state.ts';
import { type Ask, messageOf, type Panel } from './ask.ts';
import { confusionFigures } from './confusion.ts';
import { el } from './dom.ts';
import { count, measure } from './format.ts';
import { metricLabel } from './metric-labels.ts';
import { metricValue } from './metrics.ts';
import { residualFigures } from './residuals.ts';

/** Least time between two requests. */
const REFRESH_MS = 10_000;

/** @param opensItself as soon as a version is served */
export function makeEvaluation({ task, mainMetric }: ShownModel, ask: Ask, opensItself: boolean): Panel {
  const content = el('div', { class: 'panel' }, el('p', { class: 'hint' }, 'Asking a validator…'));
  const title = task === 'regression' ? 'Residuals' : 'Confusion matrix';
  const element = el('details', { class: 'evaluation' }, el('summary', {}, title), content);
  let mayOpen = opensItself;
  let served: string | undefined;
  let shown: string | undefined;
  let classes: ClassSummary | undefined;
  let dueAt = 0;

  const refresh = async (): Promise<void> => {
    const isCurrent = shown !== undefined && shown === served;
    if (!element.open || document.hidden || isCurrent || performance.now() < dueAt) return;
    dueAt = Number.POSITIVE_INFINITY;
    try {
      const evaluation: ModelEvaluation = await (await ask('evaluation')).json();
      const { confusion, residuals, version, warnings = [] } = evaluation;
      content.replaceChildren(
        el('p', {}, summaryOf(evaluation, mainMetric, classes)),
        ...warnings.map(({ message }) => el('p', { class: 'hint' }, message)),
        ...(confusion ? confusionFigures(confusion) : []),
        ...(residuals ? residualFigures(residuals) : []),
      );
      shown = version.cid;
    } catch (error) {
      content.replaceChildren(el('p', { class: 'hint' }, messageOf(error)));
      shown = undefined;
    }
    dueAt = performance.now() + REFRESH_MS;
  };
  element.addEventListener('toggle', refresh);
  const timer = setInterval(() => (element.isConnected ? refresh() : clearInterval(timer)), 1000);
  return {
    element,
    show(model) {
      served = model.servedVersion?.cid;
      classes = model.classes;
      if (!mayOpen || served === undefined) return;
      element.open = true;
      mayOpen = false;
    },
  };
}

function summaryOf(
  { version, rows, isOwn, metrics, baseline }: ModelEvaluation,
  metric: MetricName,
  classes?: ClassSummary,
): string {
  const who = version.cid === undefined ? 'The weights in training have' : 'The served version has';
  const where = `${count(rows)} test rows${isOwn ? ' of one validator’s own data' : ''}`;
  const answer =
    typeof baseline.answer === 'number' ? `the mean, ${measure(baseline.answer)},` : `“${baseline.answer}”`;
  return (
    `${who} ${metricLabel(metric, classes)} ${metricValue(metric, metrics[metric])} on ${where}. ` +
    `Always answering ${answer} gives ${metricValue(metric, baseline.metrics[metric])}.`
  );
}
