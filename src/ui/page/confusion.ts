import type { Confusion } from '../page-state.ts';
import { el } from './dom.ts';
import { count } from './format.ts';
import { tableOf } from './table.ts';

/** The matrix and, where that is not read at a glance, the most frequent errors. A shade is the share of the actual class. */
export function confusionFigures({ classes, otherClasses, counts, mistakes }: Confusion): readonly HTMLElement[] {
  const names = otherClasses === 0 ? classes : [...classes, `${count(otherClasses)} more`];
  const heading = (name: string | undefined): HTMLElement => el('span', { class: 'class', title: name }, name);
  const rows = counts.map((line, actual) => {
    const total = Math.max(
      1,
      line.reduce((sum, value) => sum + value, 0),
    );
    const cells = line.map((value, predicted) => {
      // The last cell of the joined classes has both right and wrong answers.
      const kind = value === 0 ? 'zero' : actual !== predicted ? 'wrong' : actual < classes.length ? 'right' : 'mixed';
      const cell = el('span', { class: `cell ${kind}` }, count(value));
      cell.style.setProperty('--share', String(value / total));
      return cell;
    });
    return [heading(names[actual]), ...cells];
  });
  const table = tableOf(['', ...names.map(heading)], rows);
  table.classList.toggle('upright', names.length > 4 && names.some(({ length }) => length > 4));
  const matrix = el('div', { class: 'matrix' }, el('h4', {}, 'Rows: actual class. Columns: predicted class.'), table);
  if (names.length <= 2 || mistakes.length === 0) return [matrix];
  const list = tableOf(
    ['Actual', 'Predicted', 'Rows'],
    mistakes.map((one) => [one.actual, one.predicted, count(one.rows)]),
  );
  return [matrix, el('div', { class: 'mistakes' }, el('h4', {}, 'Most frequent errors'), list)];
}
