/** The problems that need attention. */
import type { ShownProblem } from '../page-state.ts';
import { el, whenChanged } from './dom.ts';
import { time } from './times.ts';

const MAX_NAMES = 8;

export function makeProblems(): {
  readonly element: HTMLElement;
  readonly show: (problems: readonly ShownProblem[]) => void;
} {
  const element = el('ul', { class: 'problems', 'aria-label': 'Problems' });
  const show = whenChanged((problems: readonly ShownProblem[]) => {
    element.replaceChildren(
      ...problems.map(({ kind, names, reason, message, since }) => {
        const more = names.length - MAX_NAMES;
        const who = `${names.slice(0, MAX_NAMES).join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
        return el(
          'li',
          {},
          el('h2', {}, reason),
          el('p', { class: 'who' }, `${kind} ${who}, `, time(since)),
          el('p', {}, message),
        );
      }),
    );
    element.hidden = problems.length === 0;
  });
  return { element, show };
}
