/** A card for each model: its metrics, its learning curves, its served and its newest version, and where that is stored. */
import type { ModelCurves, ShownModel } from '../page-state.ts';
import { type Chart, makeChart } from './chart.ts';
import { el, set, setText, syncChildren } from './dom.ts';
import { ago, bytes, count, duration, plural } from './format.ts';
import { metricLabel, metricNames, metricsText, metricTitle, metricValue } from './metrics.ts';
import { makeShards, type Shards } from './shards.ts';

interface Card {
  readonly element: HTMLElement;
  readonly chart: Chart;
  readonly shards: Shards;
  update(model: ShownModel): void;
}

export interface Models {
  readonly element: HTMLElement;
  show(models: readonly ShownModel[], curves: ReadonlyMap<string, ModelCurves>): void;
}

export function makeModels(): Models {
  const element = el('div', { class: 'models' });
  const cards = new Map<string, Card>();
  const made = new Map<string, HTMLElement>();
  return {
    element,
    show: (models, curves) =>
      syncChildren(
        element,
        models,
        ({ name, mainMetric }) => `${name} ${mainMetric}`,
        (model) => {
          const card = makeCard(model);
          cards.set(model.name, card);
          return card.element;
        },
        (_, model) => {
          const card = cards.get(model.name);
          const known = curves.get(model.name);
          card?.update(model);
          card?.shards.show(model.shards);
          if (known !== undefined) card?.chart.show(known);
        },
        made,
      ),
  };
}

/** One row of a card's list. `title` is its tooltip. */
interface Fact {
  readonly name: string;
  readonly text: string;
  readonly title?: string | undefined;
}

function makeCard({ name, mainMetric }: ShownModel): Card {
  const value = el('strong');
  const aim = el('span', { class: 'aim' });
  const standing = el('p', { class: 'standing' });
  const [facts, versions] = [el('dl'), el('dl', { class: 'versions' })];
  const notes = el('ul', { class: 'notes', 'aria-label': 'Warnings' });
  const rows = (): Map<string, HTMLElement> => new Map();
  const [factRows, versionRows, noteRows] = [rows(), rows(), rows()];
  const chart = makeChart(name, mainMetric);
  const shards = makeShards();
  const element = el(
    'article',
    { class: 'card model', 'aria-label': `Model ${name}` },
    el('div', { class: 'figures' }, el('h3', {}, name), el('p', { class: 'score' }, value, ' ', aim), standing, facts),
    chart.element,
    shards.element,
    versions,
    notes,
  );
  const update = (model: ShownModel): void => {
    const aimed = model.target === undefined ? '' : `, target ${model.target.value}`;
    const score = model.metrics[mainMetric];
    setText(value, metricValue(mainMetric, score));
    value.className = score === undefined ? 'none' : '';
    setText(aim, `${metricLabel(mainMetric)}${aimed}`);
    setText(standing, standingOf(model));
    standing.className = `standing ${model.health === 'troubled' ? 'troubled' : model.isConverged ? 'done' : ''}`;
    syncChildren(facts, factsOf(model), (fact) => fact.name, makeFact, updateFact, factRows);
    syncChildren(versions, versionsOf(model), (fact) => fact.name, makeFact, updateFact, versionRows);
    const texts = [...model.warnings, ...(model.plateau === undefined ? [] : [model.plateau.message])];
    syncChildren(notes, texts, String, () => el('li'), setText, noteRows);
    notes.hidden = texts.length === 0;
  };
  return { element, chart, shards, update };
}

const makeFact = ({ name }: Fact): HTMLElement => el('div', {}, el('dt', {}, name), el('dd'));

function updateFact({ lastElementChild: cell }: HTMLElement, { text, title }: Fact): void {
  if (cell === null) return;
  setText(cell, text);
  set(cell, { title });
}

function factsOf({ metrics, mainMetric, updates }: ShownModel): readonly Fact[] {
  return [
    ...metricNames
      .filter((metric) => metric !== mainMetric && metrics[metric] !== undefined)
      .map((metric) => ({ name: metricTitle(metric), text: metricValue(metric, metrics[metric]) })),
    { name: 'Updates', text: count(updates) },
  ];
}

function versionsOf(model: ShownModel): readonly Fact[] {
  const { version, served, policy, url } = model;
  return [
    { name: 'Newest', text: versionText(model), title: version?.cid },
    ...(policy === undefined ? [] : [{ name: 'Serving', text: servedText(model), title: served?.cid }]),
    ...(url === undefined ? [] : [{ name: 'URL', text: url }]),
  ];
}

/** `bafy…q3e (best, 800 updates): accuracy 0.961, loss 0.130` */
function servedText({ served, policy }: ShownModel): string {
  if (served === undefined) return 'the weights in training';
  const measured = metricsText(served.metrics);
  return `${served.short} (${policy}, ${plural(served.updates, 'update')})${measured === '' ? '' : `: ${measured}`}`;
}

function standingOf({ health, isConverged, taken, left, updates, plateau }: ShownModel): string {
  if (health === 'troubled') return 'has a problem, see above';
  if (isConverged)
    return taken === undefined ? 'has reached its target' : `reached its target after ${unbroken(duration(taken))}`;
  if (updates === 0) return 'has not begun to learn';
  if (plateau !== undefined) return plateau.isStopped ? 'has stopped early' : 'is no longer improving';
  return left === undefined ? 'is learning' : `is learning, about ${unbroken(duration(left))} left`;
}

function versionText({ version }: ShownModel): string {
  if (version === undefined) return 'none certified yet';
  const by = version.by === undefined ? '' : ` by ${version.by}`;
  return `${version.short}, certified${by}, ${ago(version.at, Date.now())}, ${bytes(version.bytes)}`;
}

/** Keeps a number and its unit on one line. */
const unbroken = (text: string): string => text.replaceAll(' ', '\u00a0');
