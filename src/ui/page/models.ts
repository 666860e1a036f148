/** A card for each model: its metrics, its learning curves, its newest version and where that is stored. */
import type { ModelCurves, ShownModel } from '../page-state.ts';
import { type Chart, makeChart } from './chart.ts';
import { el, setText, syncChildren } from './dom.ts';
import { ago, bytes, count, duration, measure, share } from './format.ts';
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
        ({ name }) => name,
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

function makeCard({ name, target }: ShownModel): Card {
  const value = el('strong');
  const aim = el('span', { class: 'aim' });
  const standing = el('p', { class: 'standing' });
  const updates = el('dd');
  const other = el('dd');
  const otherName = el('dt');
  const version = el('dd');
  const chart = makeChart(name, target?.metric === 'loss' ? 'loss' : 'accuracy');
  const shards = makeShards();
  const element = el(
    'article',
    { class: 'card model', 'aria-label': `Model ${name}` },
    el(
      'div',
      { class: 'figures' },
      el('h3', {}, name),
      el('p', { class: 'score' }, value, ' ', aim),
      standing,
      el(
        'dl',
        {},
        el('div', {}, otherName, other),
        el('div', {}, el('dt', {}, 'Updates'), updates),
        el('div', {}, el('dt', {}, 'Version'), version),
      ),
    ),
    chart.element,
    shards.element,
  );
  const update = (model: ShownModel): void => {
    const isLoss = model.target?.metric === 'loss';
    const aimed = model.target === undefined ? '' : `, target ${model.target.value}`;
    const score = isLoss ? model.loss : model.accuracy;
    setText(value, isLoss ? measure(score) : share(score));
    value.className = score === undefined ? 'none' : '';
    setText(aim, `${isLoss ? 'loss' : 'accuracy'}${aimed}`);
    setText(standing, standingOf(model));
    standing.className = `standing ${model.health === 'troubled' ? 'troubled' : model.isConverged ? 'done' : ''}`;
    setText(otherName, isLoss ? 'Accuracy' : 'Loss');
    setText(other, isLoss ? share(model.accuracy) : measure(model.loss));
    setText(updates, count(model.updates));
    setText(version, versionText(model));
    version.title = model.version?.cid ?? '';
  };
  return { element, chart, shards, update };
}

function standingOf({ health, isConverged, taken, left, updates }: ShownModel): string {
  if (health === 'troubled') return 'has a problem, see above';
  if (isConverged)
    return taken === undefined ? 'has reached its target' : `reached its target after ${unbroken(duration(taken))}`;
  if (updates === 0) return 'has not begun to learn';
  return left === undefined ? 'is learning' : `is learning, about ${unbroken(duration(left))} left`;
}

function versionText({ version }: ShownModel): string {
  if (version === undefined) return 'none certified yet';
  const by = version.by === undefined ? '' : ` by ${version.by}`;
  return `${version.short}, certified${by}, ${ago(version.at, Date.now())}, ${bytes(version.bytes)}`;
}

/** Keeps a number and its unit on one line. */
const unbroken = (text: string): string => text.replaceAll(' ', '\u00a0');
