/** The table of validators: the same facts as the picture, to read, search and choose from. */
import type { ShownNetwork, ShownValidator } from '../page-state.ts';
import { progressIn, stateText, validatorMetric } from './describe.ts';
import { el, set, setText, syncChildren } from './dom.ts';
import { count, measure, plural, share } from './format.ts';

/** A validator and the network that it belongs to. */
interface Row {
  readonly validator: ShownValidator;
  readonly network: ShownNetwork;
}

export interface List {
  readonly element: HTMLElement;
  show(networks: readonly ShownNetwork[], chosen: string | undefined): void;
}

/** Rows that are shown at first. */
const MAX_ROWS = 12;

interface Column {
  readonly title: string;
  readonly cell: (row: Row) => string;
  /** Left out on narrow screens. */
  readonly isMinor?: true;
  readonly isText?: true;
  /** Hidden while there is only one model. */
  readonly isModel?: true;
  /** Hidden if the table shows regression only. */
  readonly isAccuracy?: true;
  /** Takes the place of the accuracy then. */
  readonly isLoss?: true;
}

const columns: readonly Column[] = [
  { title: 'State', cell: ({ validator }) => stateText(validator), isText: true },
  { title: 'Model', cell: ({ network }) => network.models[0]?.name ?? count(undefined), isText: true, isModel: true },
  {
    title: 'Accuracy',
    cell: ({ validator, network }) => share(progressIn(validator, network)?.accuracy),
    isAccuracy: true,
  },
  {
    title: 'Loss',
    cell: ({ validator, network }) => measure(progressIn(validator, network)?.loss),
    isMinor: true,
    isLoss: true,
  },
  { title: 'Updates', cell: ({ validator, network }) => count(progressIn(validator, network)?.updates), isMinor: true },
  { title: 'Reputation', cell: ({ validator }) => share(validator.reputation) },
  {
    title: 'Exchanges with',
    cell: ({ validator: { peers, foreignPeers = 0 } }) => count(peers === undefined ? peers : peers + foreignPeers),
    isMinor: true,
  },
  {
    title: 'Chunks',
    cell: ({ validator: { chunks } }) =>
      chunks === undefined ? count(undefined) : `${count(chunks.held)}/${count(chunks.assigned)}`,
    isMinor: true,
  },
  { title: 'Node', cell: ({ validator }) => validator.machine ?? count(undefined), isMinor: true, isText: true },
];

const order = { troubled: 0, waiting: 1, ready: 2, stopped: 3 };

/** Those with problems first. */
const sorted = (networks: readonly ShownNetwork[]): readonly Row[] =>
  networks
    .flatMap((network) => network.validators.map((validator) => ({ validator, network })))
    .sort((a, b) => order[a.validator.health] - order[b.validator.health]);

/** @param choose called with the name of a validator */
export function makeList(choose: (name: string) => void): List {
  const search = el('input', {
    type: 'search',
    placeholder: 'Name, state or node',
    'aria-label': 'Search validators',
    autocomplete: 'off',
    spellcheck: 'false',
  });
  const found = el('p', { class: 'hint', role: 'status' });
  const body = el('tbody');
  const classOf = ({ isMinor, isText, isAccuracy, isLoss, isModel }: Column): string | undefined =>
    [isMinor && 'minor', isText && 'text', isAccuracy && 'accuracy', isLoss && 'loss', isModel && 'of-model']
      .filter(Boolean)
      .join(' ') || undefined;
  const head = el(
    'tr',
    {},
    el('th', { scope: 'col', class: 'text' }, 'Validator'),
    ...columns.map((column) => el('th', { scope: 'col', class: classOf(column) }, column.title)),
  );
  const more = el('button', { type: 'button' });
  const element = el(
    'section',
    { class: 'card list', id: 'list', tabindex: -1 },
    el('div', { class: 'head' }, el('h2', {}, 'Validators'), search),
    found,
    el('table', {}, el('thead', {}, head), body),
    more,
  );
  const made = new Map<string, HTMLTableRowElement>();
  let last: readonly ShownNetwork[] | undefined;
  let rows: readonly Row[] = [];
  let chosen: string | undefined;
  let isWhole = false;

  const makeRow = ({ validator: { name } }: Row): HTMLTableRowElement => {
    const button = el('button', { type: 'button', class: name.length <= 12 ? 'name short' : 'name' }, name);
    button.addEventListener('click', () => choose(name));
    return el(
      'tr',
      {},
      el('th', { scope: 'row', class: 'text' }, button),
      ...columns.map((column) => el('td', { class: classOf(column) })),
    );
  };
  const updateRow = (element: HTMLTableRowElement, row: Row): void => {
    const { name, health } = row.validator;
    set(element, { class: name === chosen ? `${health} chosen` : health });
    const [first, ...cells] = element.cells;
    if (first?.firstElementChild) set(first.firstElementChild, { 'aria-pressed': String(name === chosen) });
    for (const [index, cell] of cells.entries()) setText(cell, columns[index]?.cell(row) ?? '');
  };
  const draw = (): void => {
    const words = search.value
      .toLowerCase()
      .split(/\s+/)
      .filter((word) => word !== '');
    const fits = ({ validator }: Row): boolean => {
      const text = `${validator.name} ${stateText(validator)} ${validator.machine ?? ''}`.toLowerCase();
      return words.every((word) => text.includes(word));
    };
    const fitting = words.length === 0 ? rows : rows.filter(fits);
    const shown = isWhole ? fitting : fitting.slice(0, MAX_ROWS);
    syncChildren(body, shown, ({ validator }) => validator.name, makeRow, updateRow, made);
    setText(found, words.length === 0 ? '' : `${plural(fitting.length, 'validator')} found.`);
    more.hidden = shown.length === fitting.length;
    setText(more, `Show all ${count(fitting.length)}`);
    search.hidden = rows.length <= MAX_ROWS;
  };
  search.addEventListener('input', draw);
  more.addEventListener('click', () => {
    const next = body.rows.length;
    isWhole = true;
    draw();
    // The button is gone, so the focus goes to the first of the new rows.
    body.rows[next]?.querySelector('button')?.focus();
  });
  return {
    element,
    show: (networks, name) => {
      chosen = name;
      if (networks !== last) rows = sorted(networks);
      last = networks;
      element.classList.toggle(
        'regression',
        networks.every((network) => validatorMetric(network) === 'loss'),
      );
      element.classList.toggle('one-model', networks.flatMap(({ models }) => models).length <= 1);
      element.hidden = rows.length === 0;
      draw();
    },
  };
}
