/** A card for each model: its metrics, its learning curves, its served and its newest version, and where that is stored. */

import type { ModelCurves, ShownModel } from '../page-state.ts';
import { type Chart, makeChart } from './chart.ts';
import { el, set, setText, syncChildren } from './dom.ts';
import { ago, bytes, count, plural } from './format.ts';
import { metricLabel } from './metric-labels.ts';
import { metricNames, metricsText, metricTitle, metricValue } from './metrics.ts';
import { makePanels } from './panels.ts';
import { figuresText, servedText } from './served.ts';
import { makeShards, type Shards } from './shards.ts';
import { makeSites, type Sites } from './sites.ts';
import { standingClassOf, standingOf } from './standing.ts';

/** This many models of a network show their versions and errors unasked. Each costs a validator an evaluation. */
const MAX_OPEN = 3;

interface Card {
  readonly element: HTMLElement;
  readonly chart: Chart;
  readonly shards: Shards;
  readonly sites: Sites;
  update(model: ShownModel): void;
}

export interface Models {
  readonly element: HTMLElement;
  /** @param curves by the uid of their model */
  show(models: readonly ShownModel[], curves: ReadonlyMap<string, ModelCurves>): void;
}

export const cardId = (model: string): string => `card-of-${model}`;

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
        ({ uid, task, mainMetric, isServingOnly }) => `${uid} ${task} ${mainMetric} ${isServingOnly}`,
        (model) => {
          const card = makeCard(model, models.indexOf(model) < MAX_OPEN);
          cards.set(model.name, card);
          return card.element;
        },
        (_, model) => {
          const card = cards.get(model.name);
          const known = curves.get(model.uid);
          card?.update(model);
          card?.sites.show(model, known);
          card?.shards.show(model.shards);
          if (known !== undefined) card?.chart.show(known, model);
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

function makeCard(first: ShownModel, showsErrors: boolean): Card {
  const { name, mainMetric, isServingOnly } = first;
  const value = el('strong');
  const aim = el('span', { class: 'aim' });
  const standing = el('p', { class: 'standing' });
  const [facts, versions] = [el('dl'), el('dl', { class: 'versions' })];
  const notes = el('ul', { class: 'notes', 'aria-label': 'Warnings' });
  const rows = (): Map<string, HTMLElement> => new Map();
  const [factRows, versionRows, noteRows] = [rows(), rows(), rows()];
  const chart = makeChart(name, mainMetric);
  const shards = makeShards();
  const panels = makePanels(first, showsErrors);
  const sites = makeSites();
  panels.element.prepend(sites.element);
  const element = el(
    'article',
    { id: cardId(name), class: isServingOnly ? 'card model untrained' : 'card model', 'aria-label': `Model ${name}` },
    el('div', { class: 'figures' }, el('h3', {}, name), el('p', { class: 'score' }, value, ' ', aim), standing, facts),
    ...(isServingOnly ? [] : [chart.element]),
    shards.element,
    versions,
    notes,
    panels.element,
  );
  const update = (model: ShownModel): void => {
    const aimed = model.target === undefined ? '' : `, target ${model.target.value}`;
    const { metrics, version } = model.headline;
    const score = metrics[mainMetric];
    const whose = version === undefined ? 'in training' : `of version ${version.age}`;
    setText(value, isServingOnly ? '' : metricValue(mainMetric, score));
    value.className = score === undefined ? 'none' : '';
    setText(aim, isServingOnly ? model.task : `${metricLabel(mainMetric, model.classes, metrics)} ${whose}${aimed}`);
    setText(standing, standingOf(model));
    standing.className = `standing ${standingClassOf(model)}`;
    syncChildren(facts, factsOf(model), (fact) => fact.name, makeFact, updateFact, factRows);
    syncChildren(versions, versionsOf(model), (fact) => fact.name, makeFact, updateFact, versionRows);
    const texts = [...model.warnings, ...(model.plateau === undefined ? [] : [model.plateau.message])];
    syncChildren(notes, texts, String, () => el('li'), setText, noteRows);
    notes.hidden = texts.length === 0;
    panels.show(model);
  };
  return { element, chart, shards, sites, update };
}

const makeFact = ({ name }: Fact): HTMLElement => el('div', {}, el('dt', {}, name), el('dd'));

function updateFact({ lastElementChild: cell }: HTMLElement, { text, title }: Fact): void {
  if (cell === null) return;
  setText(cell, text);
  set(cell, { title });
}

/** The other figures of the weights that the large one belongs to. */
function factsOf({
  headline: { metrics, version },
  mainMetric,
  updates,
  isServingOnly,
  code,
  classes,
}: ShownModel): readonly Fact[] {
  if (isServingOnly) return [];
  return [
    ...metricNames
      .filter((metric) => metric !== mainMetric && metrics[metric] !== undefined)
      .map((metric) => ({ name: metricTitle(metric, classes, metrics), text: metricValue(metric, metrics[metric]) })),
    code === undefined
      ? { name: 'Updates', text: count(version?.updates ?? updates) }
      : { name: 'Rounds', text: `${count(code.round ?? 0)}${code.rounds ? ` of ${count(code.rounds)}` : ''}` },
  ];
}

function versionsOf(model: ShownModel): readonly Fact[] {
  const { version, url, pretrained, isServingOnly, code } = model;
  const { source, commit, license } = pretrained ?? {};
  return [
    ...(source === undefined ? [] : [{ name: 'Base', text: source, title: pretrained?.base }]),
    ...(commit === undefined ? [] : [{ name: 'Commit', text: commit.slice(0, 12), title: commit }]),
    ...(license === undefined ? [] : [{ name: 'License', text: license }]),
    ...(isServingOnly ? [] : servingFactsOf(model)),
    { name: isServingOnly ? 'Version' : 'Newest', text: versionText(model), title: version?.cid },
    ...(url === undefined ? [] : [{ name: 'URL', text: url }]),
    ...(code?.pullCommand === undefined ? [] : [{ name: 'Download', text: code.pullCommand }]),
  ];
}

/** What answers, and the weights that do not. */
function servingFactsOf(model: ShownModel): readonly Fact[] {
  const { servedVersion, passedOver, heldBack, lostVersion, headline, policy, metrics, updates, code } = model;
  const facts: Fact[] = [];
  if (policy !== undefined) facts.push({ name: 'Serving', text: servedText(model), title: servedVersion?.cid });
  if (code?.pullCommand !== undefined && servedVersion !== undefined)
    facts.push({ name: 'To pull', text: figuresText(servedVersion, model), title: servedVersion.cid });
  if (passedOver !== undefined) {
    const text = `instead of the ${passedOver.role} ${figuresText(passedOver, model)}`;
    facts.push({ name: 'Pinned', text, title: passedOver.cid });
  }
  if (heldBack !== undefined)
    facts.push({ name: 'Held back', text: figuresText(heldBack, model), title: heldBack.cid });
  if (lostVersion !== undefined)
    facts.push({ name: 'Lost', text: `version ${lostVersion.age} (${lostVersion.short})`, title: lostVersion.cid });
  const trained = code === undefined ? plural(updates, 'update') : plural(code.round ?? 0, 'round');
  if (headline.version !== undefined && Object.keys(metrics).length > 0)
    facts.push({ name: 'Training', text: `after ${trained}: ${metricsText(metrics, model.classes)}` });
  return facts;
}

function versionText({ version, lostVersion, isServingOnly }: ShownModel): string {
  if (isServingOnly) return version === undefined ? 'not stored yet' : `${version.short}, ${bytes(version.bytes)}`;
  if (version === undefined) return lostVersion === undefined ? 'none certified yet' : 'none is stored';
  const by = version.by === undefined ? '' : ` by ${version.by}`;
  return `version ${version.updates} (${version.short}), certified${by}, ${ago(version.at, Date.now())}, ${bytes(version.bytes)}`;
}
