import type { Residuals } from '../page-state.ts';
import { el, svg } from './dom.ts';
import { measure } from './format.ts';
import { linearScale, px, roundUp } from './geometry.ts';

const SIZE = { width: 440, height: 220 };
const PLOT = { left: 62, right: SIZE.width - 8, top: 10, bottom: SIZE.height - 26 };

/** Residuals against predictions. A model without systematic errors has all dots near zero. */
export function residualFigures({ low, median, high, groups }: Residuals): readonly HTMLElement[] {
  const text = `80 % of the residuals are from ${measure(low)} to ${measure(high)}. Their median is ${measure(median)}.`;
  const [from = 0, to = 0] = [groups[0]?.predicted, groups.at(-1)?.predicted];
  if (from === to) return [el('p', {}, text)];
  const reach = roundUp(Math.max(...groups.flatMap((group) => [-group.low, group.high])), 2);
  const x = linearScale([from, to], [PLOT.left + 8, PLOT.right]);
  const y = linearScale([-reach, reach], [PLOT.bottom, PLOT.top]);
  const picture = svg(
    'svg',
    { role: 'img', 'aria-label': text, viewBox: `0 0 ${SIZE.width} ${SIZE.height}` },
    ...[-reach, 0, reach].flatMap((value) => [
      svg('line', {
        class: value === 0 ? 'target' : 'grid',
        x1: PLOT.left,
        x2: PLOT.right,
        y1: y(value),
        y2: y(value),
      }),
      svg('text', { x: PLOT.left - 6, y: y(value) + 4, 'text-anchor': 'end' }, measure(value)),
    ]),
    ...Object.entries({ start: from, middle: (from + to) / 2, end: to }).map(([anchor, value]) =>
      svg('text', { x: x(value), y: SIZE.height - 6, 'text-anchor': anchor }, measure(value)),
    ),
    ...groups.flatMap((group) => [
      svg('path', { class: 'spread', d: `M${px(x(group.predicted))} ${px(y(group.low))}V${px(y(group.high))}` }),
      svg('circle', { class: 'end', cx: x(group.predicted), cy: y(group.median), r: 3 }),
    ]),
  );
  const legend =
    'Each bar covers 80 % of a group of rows, and its dot is their median. Above zero, predictions are too low.';
  return [
    el('div', { class: 'chart residuals' }, el('h4', {}, 'Actual minus predicted value, by predicted value'), picture),
    el('div', {}, el('p', {}, text), el('p', { class: 'hint' }, legend)),
  ];
}
