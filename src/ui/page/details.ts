/** The panel beside the picture: the chosen validator, or the network as a whole. */
import type { ShownNetwork, ShownValidator } from '../page-state.ts';
import { connectionsText } from './connections.ts';
import { stateText } from './describe.ts';
import { type Child, el } from './dom.ts';
import { bytes, count, plural, share } from './format.ts';
import { metricsText } from './metrics.ts';
import { totalWorkText, workText } from './work.ts';

export interface Details {
  readonly element: HTMLElement;
  show(network: ShownNetwork, chosen: ShownValidator | undefined): void;
}

/** @param close called when the viewer wants to see the whole network again */
export function makeDetails(close: () => void): Details {
  const element = el('section', { class: 'details', 'aria-label': 'Details' });
  const show = (network: ShownNetwork, chosen: ShownValidator | undefined): void => {
    const next = el('div', {}, ...(chosen === undefined ? ofNetwork(network) : ofValidator(chosen, network, close)));
    if (next.textContent === element.textContent) return;
    // The button is recreated, so it gets the focus again if it had it.
    const hadFocus = element.contains(document.activeElement);
    element.replaceChildren(...next.children);
    if (hadFocus) element.querySelector('button')?.focus();
  };
  return { element, show };
}

const fact = (name: string, ...value: readonly Child[]): HTMLElement =>
  el('div', {}, el('dt', {}, name), el('dd', {}, ...value));

function ofNetwork({ validators, fleets }: ShownNetwork): readonly HTMLElement[] {
  const ready = validators.filter(({ isReady }) => isReady).length;
  const wanted = Math.max(
    validators.length,
    fleets.reduce((sum, fleet) => sum + fleet.wanted, 0),
  );
  const held = sum(validators.map(({ chunks }) => chunks?.held ?? 0));
  const assigned = sum(validators.map(({ chunks }) => chunks?.assigned ?? 0));
  const work = totalWorkText(validators.flatMap((one) => one.work ?? []));
  const nodes = new Set(validators.flatMap(({ machine }) => (machine === undefined ? [] : [machine]))).size;
  return [
    el('h3', {}, 'All validators'),
    el(
      'dl',
      {},
      fact('Ready', `${count(ready)} of ${count(wanted)}`),
      fact('Exchange', connectionsText(validators)),
      work === undefined ? undefined : fact('Work of the last day', work),
      assigned === 0 ? undefined : fact('Chunks of models', `${count(held)} of ${count(assigned)} in place`),
      nodes === 0 ? undefined : fact('Kubernetes nodes', count(nodes)),
      ...counted(
        'Release',
        validators.map(({ release }) => release),
      ),
      ...counted(
        'Trains with',
        validators.map(({ backend }) => backend),
      ),
    ),
    el('p', { class: 'hint' }, 'Choose a validator in the picture or in the list to see more.'),
  ];
}

function ofValidator(chosen: ShownValidator, network: ShownNetwork, close: () => void): readonly HTMLElement[] {
  const { name, health, message, reputation, ratings, peers, chunks } = chosen;
  const button = el('button', { type: 'button', class: 'quiet' }, 'Show all');
  button.addEventListener('click', close);
  const copies = network.models.flatMap((model) => {
    const held = model.shards.filter((shard) => shard.copies.some(({ validator }) => validator === name));
    return held.length === 0 ? [] : [`${model.name} ${held.map(({ index }) => index).join(', ')}`];
  });
  const placement = [chosen.machine, chosen.release && `release ${chosen.release}`, chosen.backend].filter(
    (text) => text !== undefined,
  );
  return [
    el('div', { class: 'head' }, el('h3', {}, name), button),
    el('p', { class: `state ${health}` }, stateText(chosen)),
    ...(message === undefined ? [] : [el('p', { class: 'message' }, message)]),
    el(
      'dl',
      {},
      reputation === undefined ? undefined : fact('Reputation', rating(reputation)),
      ratings?.storage === undefined ? undefined : fact('for storage', rating(ratings.storage)),
      ratings?.learning === undefined ? undefined : fact('for learning', rating(ratings.learning)),
      ratings?.interactions === undefined ? undefined : fact('for answers', rating(ratings.interactions)),
      chosen.votingWeight === undefined
        ? undefined
        : fact('Vote', `weight ${chosen.votingWeight}, from stake ${chosen.stake} and factor ${chosen.factor}`),
      ...chosen.models.map((model) =>
        fact(
          model.name,
          [metricsText(model), plural(model.updates, 'update')].filter((text) => text !== '').join(', '),
        ),
      ),
      ...(chosen.work ?? []).map((work) => fact(`Work on ${work.model}`, workText(work))),
      peers === undefined
        ? undefined
        : fact('Exchanges with', `${count(peers)} of ${plural(network.validators.length - 1, 'other')}`),
      chosen.foreignPeers === undefined
        ? undefined
        : fact('Other owners', `${plural(chosen.foreignPeers, 'seat')} connected`),
      chunks === undefined
        ? undefined
        : fact('Chunks', `${count(chunks.held)} of ${count(chunks.assigned)}, ${bytes(chunks.bytes)}`),
      copies.length === 0 ? undefined : fact('Shards', copies.join('; ')),
      placement.length === 0 ? undefined : fact('Runs on', placement.join(', ')),
    ),
  ];
}

/** A share as number and bar. */
function rating(value: number): HTMLElement {
  const bar = el('span', { class: 'bar', 'aria-hidden': 'true' }, el('span'));
  bar.style.setProperty('--part', `${Math.round(value * 100)}%`);
  return el('span', { class: 'rating' }, share(value), bar);
}

/** `0.1.0`, or `0.2.0 (3), 0.1.0 (1)` if validators differ. */
function counted(name: string, values: readonly (string | undefined)[]): readonly HTMLElement[] {
  const known = values.filter((value) => value !== undefined);
  const groups = [...Map.groupBy(known, (value) => value)].sort(([, a], [, b]) => b.length - a.length);
  if (groups.length === 0) return [];
  const text =
    groups.length === 1 ? groups[0]?.[0] : groups.map(([value, all]) => `${value} (${all.length})`).join(', ');
  return [fact(name, text)];
}

const sum = (values: readonly number[]): number => values.reduce((all, one) => all + one, 0);
