/** The shards of a model's newest certified version, and who holds copies of them. */
import type { ShownShard } from '../page-state.ts';
import { el, whenChanged } from './dom.ts';
import { bytes, plural } from './format.ts';

export interface Shards {
  readonly element: HTMLElement;
  show(shards: readonly ShownShard[]): void;
}

const MAX_OPEN = 4;

/** What the states of copies mean. Verified is the normal one and needs no word. */
const words: Readonly<Record<string, string>> = {
  Assigned: 'waiting',
  Fetching: 'copying',
  Stale: 'silent',
  Draining: 'leaving',
  Lost: 'lost',
  Corrupt: 'corrupt',
};

export function makeShards(): Shards {
  const summary = el('p', { class: 'total' });
  const open = el('ul', { class: 'shards' });
  const rest = el('ul', { class: 'shards' });
  const more = el('summary');
  const fold = el('details', {}, more, rest);
  const element = el('div', {}, el('h4', {}, 'Shards and their copies'), summary, open, fold);
  const show = whenChanged((all: readonly ShownShard[]) => {
    const shards = all.filter(({ whyUncounted }) => whyUncounted === undefined);
    const short = shards.filter(({ complete, wanted }) => complete < wanted);
    summary.textContent = (shards.length === 0 ? all[0]?.whyUncounted : undefined) ?? textOf(shards, short.length);
    // Incomplete ones first, since somebody may look for them.
    const sorted = [...short, ...shards.filter((shard) => !short.includes(shard))];
    open.replaceChildren(...sorted.slice(0, MAX_OPEN).map(rowOf));
    rest.replaceChildren(...sorted.slice(MAX_OPEN).map(rowOf));
    more.textContent = `${plural(shards.length - MAX_OPEN, 'more shard')}`;
    fold.hidden = shards.length <= MAX_OPEN;
  });
  return { element, show };
}

function textOf(shards: readonly ShownShard[], short: number): string {
  if (shards.length === 0) return 'There are none until a version is certified.';
  if (short === 0) return shards.length === 1 ? 'The shard has all its copies.' : 'Every shard has all its copies.';
  return `${short} of ${plural(shards.length, 'shard')} ${short === 1 ? 'has' : 'have'} fewer copies than wanted.`;
}

function rowOf({ index, wanted, complete, isRepairing, stage, copies, chunks, bytes: size }: ShownShard): HTMLElement {
  const of = `${stage === undefined ? '' : `${stage}; `}${complete} of ${wanted} copies${isRepairing ? ', repairing' : ''}`;
  return el(
    'li',
    { class: complete < wanted ? 'short' : undefined },
    el('span', { class: 'part' }, `${stage === undefined ? 'Shard' : 'Stage'} ${index}`),
    el('span', { class: 'of', title: `${plural(chunks, 'chunk')}, ${bytes(size)} each copy` }, of),
    el(
      'span',
      { class: 'copies' },
      ...copies.map(({ validator, state }) => {
        const word = words[state];
        return el(
          'span',
          { class: `copy ${state.toLowerCase()}` },
          word === undefined ? validator : `${validator} (${word})`,
        );
      }),
    ),
  );
}
