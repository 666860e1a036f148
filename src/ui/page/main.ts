/** Starts the page: receives states from the server and shows them. */

import type { ModelCurves, PageState, ShownNetwork, Trouble } from '../page-state.ts';
import { makeAccess } from './access.ts';
import { makeDetails } from './details.ts';
import { el, setText, syncChildren, whenChanged } from './dom.ts';
import { makeEvents } from './events.ts';
import { makeFleets } from './fleets.ts';
import { makeFlock } from './flock.ts';
import { makeLegend } from './legend.ts';
import { makeList } from './list.ts';
import { makeMarket } from './market.ts';
import { makeModels } from './models.ts';
import { makeOverview } from './overview.ts';
import { makeOwners } from './owners.ts';
import { makeProblems } from './problems.ts';
import { refreshTimes } from './times.ts';

const byId = (id: string): HTMLElement => {
  const element = document.getElementById(id);
  if (element === null) throw new Error(`the document has no element ${id}`);
  return element;
};
const [main, title, summary, place, connection] = ['main', 'title', 'summary', 'place', 'connection'].map(byId) as [
  HTMLElement,
  HTMLElement,
  HTMLElement,
  HTMLElement,
  HTMLElement,
];

/** Three heartbeats of the server are missing by then. ms */
const MAX_SILENCE_MS = 16_000;

let state: PageState | undefined;
/** Unix ms of the last message from the server. */
let heardAt = Date.now();
let hasScrolled = false;
/** Name of the validator that the viewer has chosen. */
let chosen: string | undefined;
/** By the uid of their model. */
const curves = new Map<string, ModelCurves>();

/** The button of the list that has opened the details. */
let opener: Element | null = null;

const choose = (name: string | undefined): void => {
  opener = null;
  chosen = name;
  draw();
};
const overview = makeOverview();
const problems = makeProblems();
const fleets = makeFleets();
const events = makeEvents();
const list = makeList((name) => {
  choose(name === chosen ? undefined : name);
  if (chosen === undefined) return;
  // The details are far above the list. The focus follows the view, and returns when they are closed.
  const details = document.querySelector('.network:has(.dot.chosen) .details');
  details?.scrollIntoView({ block: 'nearest' });
  opener = document.activeElement;
  details?.querySelector('button')?.focus();
});

interface Part {
  readonly element: HTMLElement;
  show(network: ShownNetwork, isOnly: boolean): void;
}

function makeNetwork({ name }: ShownNetwork): Part {
  const heading = el('h2', {}, `Network ${name}`);
  const flock = makeFlock(choose);
  const details = makeDetails(() => {
    const back = opener instanceof HTMLElement && opener.matches('.list button') ? opener : flock.element;
    choose(undefined);
    back.focus();
  });
  const legend = makeLegend();
  const owners = makeOwners(name);
  const market = makeMarket();
  const models = makeModels();
  const figure = el('div', { class: 'card picture' }, el('div', {}, flock.element, legend.element), details.element);
  return {
    element: el('section', { class: 'network' }, heading, owners.element, market.element, figure, models.element),
    show: (network, isOnly) => {
      heading.className = isOnly ? 'unseen' : '';
      figure.hidden = network.validators.length === 0;
      figure.classList.toggle('few', network.validators.length <= 2);
      flock.show(network, chosen);
      legend.show(network, chosen);
      details.show(
        network,
        network.validators.find((validator) => validator.name === chosen),
      );
      owners.show(network.joint, network.models);
      market.show(network.market);
      models.show(network.models, curves);
    },
  };
}

const access = makeAccess(connect);
place.after(access.controls);
const networks = el('div');
const parts = new Map<string, Part>();
const made = new Map<string, HTMLElement>();
const commands = el('ul', { class: 'commands', 'aria-label': 'Commands' });
const showCommands = whenChanged((lines: readonly string[]) => {
  commands.replaceChildren(...lines.map((line) => el('li', {}, el('code', {}, line))));
  commands.hidden = lines.length === 0;
});
main.append(
  access.form,
  commands,
  overview.element,
  problems.element,
  networks,
  el('div', { class: 'pair' }, fleets.element, events.element),
  list.element,
);

function draw(): void {
  if (state === undefined || !access.form.hidden) return;
  const { trouble, verdict, cluster, namespace } = state;
  const isCut = document.body.classList.contains('cut');
  const headline = isCut ? cutHeadline() : (trouble ?? verdict);
  setText(title, headline?.title ?? 'Reading the cluster…');
  setText(summary, headline?.text ?? '');
  // The namespace can be chosen above.
  showCommands((headline?.commands ?? []).filter((line) => !(isShared() && line.startsWith('murmur ui'))));
  if (headline !== undefined) main.dataset.mood = headline === verdict ? verdict.mood : 'bad';
  document.body.classList.toggle('is-old', trouble !== undefined || verdict?.isOld === true);
  setText(place, isShared() ? '' : `Namespace ${namespace}, ${cluster}`);
  if (!isCut) setText(connection, trouble !== undefined ? 'Trying again' : verdict?.isOld ? 'Out of date' : 'Live');
  document.title = `${title.textContent} ${namespace} · Murmuration`;
  overview.show(state.networks.flatMap((network) => network.models));
  problems.show(state.problems);
  const isOnly = state.networks.length === 1;
  syncChildren(
    networks,
    state.networks,
    ({ name }) => name,
    (network) => {
      const part = makeNetwork(network);
      parts.set(network.name, part);
      return part.element;
    },
    (_, network) => parts.get(network.name)?.show(network, isOnly),
    made,
  );
  fleets.show(state.networks.flatMap((network) => network.fleets));
  events.show(state);
  events.element.hidden = verdict === undefined || verdict.mood === 'empty';
  list.show(state.networks, chosen);
  if (verdict === undefined || hasScrolled) return;
  hasScrolled = true;
  // The browser has looked for the place that the address names before it existed. Pictures get their size in the next frame.
  const scroll = () => document.getElementById(location.hash.slice(1))?.scrollIntoView();
  requestAnimationFrame(() => requestAnimationFrame(scroll));
}

const cutHeadline = (): Trouble => ({
  title: 'Not connected.',
  text: `This is the state of ${new Date(heardAt).toLocaleString()}. It may have changed since.`,
});

function showCut(): void {
  const advice = isShared() ? 'Trying again.' : 'If murmur ui has ended, start it again and open its new address.';
  setText(connection, `Not connected. ${advice}`);
  document.body.classList.add('cut');
  draw();
}

/** Whether others use this page too, so that it has a namespace selector. */
function isShared(): boolean {
  return !access.controls.hidden;
}

function connect(): void {
  const live = new EventSource('live');
  // A tunnel that has stalled gives no error, and may never recover.
  const giveUp = (): void => {
    live.close();
    showCut();
    connect();
  };
  let silence = setTimeout(giveUp, MAX_SILENCE_MS);
  const listen = <T>(event: string, take?: (message: T) => void): void =>
    live.addEventListener(event, ({ data }: MessageEvent<string>) => {
      heardAt = Date.now();
      clearTimeout(silence);
      silence = setTimeout(giveUp, MAX_SILENCE_MS);
      take?.(JSON.parse(data) as T);
    });
  live.addEventListener('error', () => {
    showCut();
    if (live.readyState !== EventSource.CLOSED) return;
    clearTimeout(silence);
    void findOutWhy();
  });
  listen('heartbeat');
  listen<string>('access', (granted) => access.enter(granted));
  listen<PageState>('state', (next) => {
    state = next;
    document.body.classList.remove('cut');
    draw();
  });
  listen<ModelCurves>('curves', (next) => {
    curves.set(next.uid, next);
    draw();
  });
}

/** The server has refused the stream. An EventSource does not tell why. */
async function findOutWhy(): Promise<void> {
  const stop = new AbortController();
  const answer = await fetch('live', {
    signal: AbortSignal.any([stop.signal, AbortSignal.timeout(MAX_SILENCE_MS)]),
  }).catch(() => undefined);
  const isRefused = answer !== undefined && !answer.ok;
  const text = isRefused ? await answer.text() : '';
  stop.abort();
  if (answer?.status !== 401) {
    if (text !== '') setText(connection, text);
    setTimeout(connect, 5000);
    return;
  }
  document.body.classList.remove('cut');
  main.dataset.mood = 'signed-out';
  setText(title, 'Sign in');
  setText(summary, text);
  setText(connection, '');
  access.ask();
}

connect();
setInterval(refreshTimes, 5000);
