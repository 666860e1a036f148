/** Times such as `4 min ago`, which stay right while the page is open. */
import { el, setText } from './dom.ts';
import { ago } from './format.ts';

/** @param at unix ms */
export function time(at: number): HTMLElement {
  const date = new Date(at);
  if (!Number.isFinite(at)) return el('span');
  return el('time', { datetime: date.toISOString(), title: date.toLocaleString() }, ago(at, Date.now()));
}

/** Call it from time to time. */
export function refreshTimes(): void {
  for (const element of document.querySelectorAll('time'))
    setText(element, ago(Date.parse(element.dateTime), Date.now()));
}
