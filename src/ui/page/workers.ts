/** The workers of a model: a summary that opens to a table. */
import type { Panel } from './ask.ts';
import { el, setText } from './dom.ts';
import { count, plural } from './format.ts';
import { tableOf } from './table.ts';

export function makeWorkers(): Panel {
  const [summary, body] = [el('summary'), el('div', { class: 'panel', tabindex: 0 })];
  const element = el('details', { class: 'workers', open: '' }, summary, body);
  let shown = '';
  return {
    element,
    show({ name, workers }) {
      element.hidden = workers === undefined;
      if (workers === undefined || shown === JSON.stringify(workers)) return;
      shown = JSON.stringify(workers);
      const { connected, invited, tasks, replays, peers, pay } = workers;
      setText(
        summary,
        `Workers: ${connected} of ${invited} connected, ${plural(tasks, 'task')}, ${plural(replays, 'replay')}${pay ? `, ${pay.spent} of ${pay.budget} tokens spent in this period` : ''}`,
      );
      const rows = peers.map((one) => [
        one.name,
        one.reason === undefined ? one.state : `${one.state}: ${one.reason}`,
        count(one.tasks),
        count(one.rows),
        one.deposit ? '-' : one.until.slice(0, 10),
        ...(pay ? [one.deposit?.amount, one.deposit?.earned, one.deposit?.paid].map((tokens) => tokens ?? '-') : []),
      ]);
      body.replaceChildren(
        rows.length > 0
          ? tableOf(
              ['Worker', 'State', 'Tasks', 'Rows', 'Invited until', ...(pay ? ['Deposit', 'Earned', 'Paid'] : [])],
              rows,
            )
          : el('p', {}, 'To invite one: ', el('code', {}, `murmur worker invite ${name} --out laptop.json`)),
      );
    },
  };
}
