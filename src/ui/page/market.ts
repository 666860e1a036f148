/** The deposits, jobs and earnings of a network with a chain. */
import type { ShownMarket } from '../page-state.ts';
import { el, whenChanged } from './dom.ts';
import { count, tokens } from './format.ts';
import { tableOf } from './table.ts';

export function makeMarket(): { readonly element: HTMLElement; readonly show: (market?: ShownMarket) => void } {
  const element = el('section', { class: 'card tables market' });
  const draw = whenChanged(({ market }: { readonly market: ShownMarket | undefined }) => {
    element.replaceChildren(...(market === undefined ? [] : partsOf(market)));
    element.hidden = market === undefined;
  });
  return { element, show: (market) => draw({ market }) };
}

function partsOf({ symbol, period, settledPeriod, gas, earned, deposits, jobs }: ShownMarket): readonly HTMLElement[] {
  const summary = [
    `Earned ${tokens(earned)} ${symbol}.`,
    `Period ${count(period)}${settledPeriod === undefined ? '' : `, last statement for ${count(settledPeriod)}`}.`,
    ...(gas === undefined ? [] : [`The gas account has ${tokens(gas)} ether.`]),
    `Amounts are in ${symbol}, and prices for a million units of work.`,
  ];
  const depositRows = deposits.map((one) => [one.name, one.state, tokens(one.amount), tokens(one.earned)]);
  const jobRows = jobs.map((job) => [`${job.id}: ${job.phase}`, ...[job.price, job.budget, job.earned].map(tokens)]);
  const notes = jobs.flatMap(({ id, message }) => (message ? [el('li', {}, `Job ${id}: ${message}`)] : []));
  return [
    el('h2', {}, 'Deposits and jobs'),
    el('p', { class: 'hint' }, summary.join(' ')),
    ...(deposits.length === 0 ? [] : [tableOf(['Validator', 'State', 'Deposit', 'Earned'], depositRows)]),
    ...(jobs.length === 0 ? [] : [tableOf(['Job', 'Price', 'Budget', 'Earned'], jobRows)]),
    el('ul', { class: 'notes' }, ...notes),
  ];
}
