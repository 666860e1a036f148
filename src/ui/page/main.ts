/** Starts the page: receives states from the server and shows them. */

import type { ModelCurves, PageState, ShownNetwork } from '../page-state.ts';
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

let state: PageState | undefined;
/** Name of the validator that the viewer has chosen. */
let chosen: string | undefined;
const curves = new Map<string, ModelCurves>();

const choose = (name: string | undefined): void => {
  chosen = name;
  draw();
};
const overview = makeOverview();
const problems = makeProblems();
const fleets = makeFleets();
const events = makeEvents();
const list = makeList((name) => {
  choose(name === chosen ? undefined : name);
  // On a narrow screen, the details are far above the list.
  if (chosen !== undefined)
    document.querySelector('.network:has(.dot.chosen) .details')?.scrollIntoView({ block: 'nearest' });
});

interface Part {
  readonly element: HTMLElement;
  show(network: ShownNetwork, isOnly: boolean): void;
}

function makeNetwork({ name }: ShownNetwork): Part {
  const heading = el('h2', {}, `Network ${name}`);
  const flock = makeFlock(choose);
  const details = makeDetails(() => choose(undefined));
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
  const headline = trouble ?? verdict;
  setText(title, headline?.title ?? 'Reading the cluster…');
  setText(summary, headline?.text ?? '');
  // The namespace can be chosen above.
  showCommands((headline?.commands ?? []).filter((line) => !(isShared() && line.startsWith('murmur ui'))));
  if (headline !== undefined) main.dataset.mood = trouble === undefined ? verdict?.mood : 'bad';
  main.classList.toggle('old', trouble !== undefined);
  setText(place, isShared() ? '' : `Namespace ${namespace}, ${cluster}`);
  setText(connection, trouble === undefined ? 'Live' : 'Trying again');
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
}

/** Whether others use this page too, so that it has a namespace selector. */
function isShared(): boolean {
  return !access.controls.hidden;
}

function connect(): void {
  const live = new EventSource('live');
  live.addEventListener('open', () => {
    document.body.classList.remove('cut');
  });
  live.addEventListener('error', () => {
    const advice = isShared() ? 'Trying again.' : 'If murmur ui has ended, start it again and open its new address.';
    setText(connection, `Not connected. ${advice}`);
    document.body.classList.add('cut');
    if (live.readyState === EventSource.CLOSED) void findOutWhy();
  });
  live.addEventListener('access', ({ data }: MessageEvent<string>) => {
    access.enter(JSON.parse(data) as string);
  });
  live.addEventListener('state', ({ data }: MessageEvent<string>) => {
    state = JSON.parse(data) as PageState;
    draw();
  });
  live.addEventListener('curves', ({ data }: MessageEvent<string>) => {
    const next = JSON.parse(data) as ModelCurves;
    curves.set(next.model, next);
    draw();
  });
}

/** The server has refused the stream. An EventSource does not tell why. */
async function findOutWhy(): Promise<void> {
  const stop = new AbortController();
  const answer = await fetch('live', { signal: stop.signal }).catch(() => undefined);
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
