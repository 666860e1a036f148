/** For a model with own code: the rows of each site, and the metrics that the code has measured there. */
import type { ModelCurves, ShownModel } from '../page-state.ts';
import { codeMetricsIn, nameOfCodeMetric, valueOfCodeMetric } from './code-metrics.ts';
import { el, whenChanged } from './dom.ts';
import { count, measure } from './format.ts';
import { tableOf } from './table.ts';

export interface Sites {
  readonly element: HTMLElement;
  show(model: ShownModel, curves: ModelCurves | undefined): void;
}

export function makeSites(): Sites {
  const body = el('div', { class: 'panel', tabindex: 0 });
  const element = el('details', { class: 'sites', open: '' }, el('summary', {}, 'Sites'), body);
  const draw = whenChanged(({ cells, hint }: { cells: readonly (readonly string[])[]; hint: string }) => {
    const [heads = [], ...rows] = cells;
    body.replaceChildren(tableOf(heads, rows), el('p', { class: 'hint' }, hint));
  });
  const show = ({ code }: ShownModel, curves: ModelCurves | undefined): void => {
    const { sites = [] } = code ?? {};
    element.hidden = sites.length === 0;
    // The status has metrics only once the run has ended. Until then, they are at the ends of the curves.
    const hasEnded = sites.some(({ metrics }) => metrics !== undefined);
    const values = sites.map(({ name, metrics }) =>
      hasEnded ? metrics : curves?.lines.find(({ validator }) => validator === name)?.points.at(-1)?.[5],
    );
    const metrics = codeMetricsIn(values);
    const rows = sites.map(({ name, rows }, at) => [
      name,
      count(rows),
      ...metrics.map((metric) => measure(valueOfCodeMetric(values[at], metric))),
    ]);
    const whose = hasEnded ? 'the best version and of the last training' : 'the last round';
    draw({
      cells: [['Site', 'Rows', ...metrics.map(nameOfCodeMetric)], ...rows],
      hint: metrics.length === 0 ? '' : `The metrics are those of ${whose}, as the code has told them.`,
    });
  };
  return { element, show };
}
