import { type Child, el } from './dom.ts';

/** A table of figures. The first cell of each row is its heading. */
export function tableOf([corner, ...heads]: readonly Child[], rows: readonly (readonly Child[])[]): HTMLElement {
  const head = (text: Child, scope: string, kind?: string) => el('th', { scope, class: kind }, text);
  const rowOf = ([name, ...cells]: readonly Child[]) =>
    el('tr', {}, head(name, 'row', 'text'), ...cells.map((cell) => el('td', {}, cell)));
  return el(
    'table',
    {},
    el('thead', {}, el('tr', {}, head(corner, 'col', 'text'), ...heads.map((text) => head(text, 'col')))),
    el('tbody', {}, ...rows.map(rowOf)),
  );
}
