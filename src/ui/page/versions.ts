/** The stored versions of a model: a summary that opens to a table. */
import type { ClassSummary, ListedVersion, MetricName, ShownModel } from '../page-state.ts';
import type { Panel } from './ask.ts';
import { type Child, el, set, setText, whenChanged } from './dom.ts';
import { count, unknown } from './format.ts';
import { metricNames, metricTitle, metricValue } from './metrics.ts';
import { tableOf } from './table.ts';
import { time } from './times.ts';

const ROLE_NAMES: Readonly<Record<ListedVersion['roles'][number], string>> = {
  served: 'served',
  heldBack: 'held back',
  best: 'best',
  newest: 'newest',
  earlier: 'served earlier',
  withdrawn: 'withdrawn',
};

/** @param isOpen whether the table is shown unasked */
export function makeVersions({ name, mainMetric, code }: ShownModel, isOpen: boolean): Panel {
  const summary = el('summary');
  // On a narrow screen the table scrolls, also with the keyboard.
  const region = el('div', { class: 'scrolls', role: 'region', 'aria-label': `Versions of ${name}`, tabindex: 0 });
  const command = el('code');
  const purpose = code === undefined ? 'To let an earlier version answer again:' : 'To go back to an earlier version:';
  const advice = el('p', { class: 'rollback' }, purpose, command);
  const element = el('details', { class: 'history', open: isOpen, hidden: true }, summary, region, advice);
  const showTable = whenChanged(({ versions = [], classes }: Pick<ShownModel, 'versions' | 'classes'>) => {
    setText(summary, `Stored versions: ${versions.length}`);
    region.replaceChildren(versionsTable(versions, mainMetric, classes));
  });
  return {
    element,
    show({ versions = [], classes, rollbackCommand }) {
      element.hidden = versions.length === 0;
      showTable({ versions, ...(classes && { classes }) });
      advice.hidden = rollbackCommand === undefined;
      setText(command, rollbackCommand ?? '');
    },
  };
}

function versionsTable(
  versions: readonly ListedVersion[],
  mainMetric: MetricName,
  classes?: ClassSummary,
): HTMLElement {
  const others = metricNames.filter(
    (metric) => metric !== mainMetric && versions.some(({ metrics }) => metrics[metric] !== undefined),
  );
  const shown = [mainMetric, ...others];
  const rows = versions.map(({ age, cid, roles, certifiedAt, data, metrics, voters }): readonly Child[] => [
    el('span', { title: cid }, String(age)),
    roles.map((role) => ROLE_NAMES[role]).join(', '),
    certifiedAt === undefined ? unknown : time(Date.parse(certifiedAt)),
    data === undefined ? unknown : dataOf(data),
    ...shown.map((metric) => metricValue(metric, metrics[metric])),
    count(voters),
  ]);
  const titles = shown.map((metric) => metricTitle(metric, classes));
  const table = tableOf(['Version', 'Role', 'Certified', 'Data', ...titles, 'Voters'], rows);
  for (const [index, row] of table.querySelectorAll('tbody tr').entries())
    set(row, { 'data-roles': versions[index]?.roles.join(' ') });
  return table;
}

/** The name is isolated, so that one which is written from right to left does not reorder the digest. */
function dataOf({ name, digest }: NonNullable<ListedVersion['data']>): HTMLElement {
  const shownDigest = el('span', { class: 'digest' }, digest);
  return name === undefined ? shownDigest : el('span', {}, el('bdi', {}, name), ' ', shownDigest);
}
