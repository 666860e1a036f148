/** One line for each Model at the top of the page: what it is doing, and why. */
import type { ShownModel } from '../page-state.ts';
import { el, setText, syncChildren } from './dom.ts';
import { metricLabel } from './metric-labels.ts';
import { metricValue } from './metrics.ts';
import { cardId } from './models.ts';
import { standingClassOf, standingOf } from './standing.ts';

export function makeOverview(): {
  readonly element: HTMLElement;
  readonly show: (models: readonly ShownModel[]) => void;
} {
  const element = el('ul', { class: 'card overview', 'aria-label': 'Models' });
  const made = new Map<string, HTMLElement>();
  const show = (models: readonly ShownModel[]): void => {
    syncChildren(element, models, ({ name }) => name, makeLine, updateLine, made);
    element.hidden = models.length === 0;
  };
  return { element, show };
}

const makeLine = ({ name }: ShownModel): HTMLElement =>
  el('li', {}, el('a', { href: `#${cardId(name)}` }, name), el('span'), el('span'), el('span', { class: 'why' }));

function updateLine(line: HTMLElement, model: ShownModel): void {
  const texts = [model.name, standingOf(model), figureOf(model), whyOf(model)];
  line.children[1]?.setAttribute('class', `standing ${standingClassOf(model)}`);
  for (const [at, cell] of [...line.children].entries()) setText(cell, texts[at] ?? '');
}

/** That the operator is away is said once, as a problem. */
const whyOf = ({ state }: ShownModel): string => (state.phase === 'Unknown' ? '' : state.message);

/** `version 500: accuracy 0.961` */
function figureOf({ headline: { metrics, version }, mainMetric, classes }: ShownModel): string {
  const value = metrics[mainMetric];
  if (value === undefined) return '';
  const whose = version === undefined ? 'in training' : `version ${version.age}`;
  return `${whose}: ${metricLabel(mainMetric, classes, metrics)} ${metricValue(mainMetric, value)}`;
}
