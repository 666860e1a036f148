/** The learning curves of a model: thin lines for validators, a bold one for their mean, a dashed one for the target. */
import type { MetricName, ModelCurves } from '../page-state.ts';
import { drawingOf, margin, valueAt } from './curve-lines.ts';
import { el, set, svg, whenChanged } from './dom.ts';
import { duration } from './format.ts';
import { metricLabel, metricNames, metricTitle, metricValue } from './metrics.ts';

export interface Chart {
  readonly element: HTMLElement;
  show(curves: ModelCurves): void;
}

const height = 220;
const noHistory =
  'The validators could not be asked how they learned: that takes the permission to get pods/proxy. The curve begins with the next change.';
const fromStatus = 'Since this page was started. The validators could not be asked for more.';

export function makeChart(model: string, first: MetricName): Chart {
  let metric = first;
  let curves: ModelCurves | undefined;
  let width = 0;
  const picture = svg('svg', { role: 'img' });
  const note = el('p', { class: 'hint' });
  const frame = el('div', { class: 'frame' }, picture);
  const element = el('div', { class: 'chart empty' });
  const options = metricNames.map((option) => {
    const input = el('input', { type: 'radio', name: `metric of ${model}`, value: option });
    input.checked = option === metric;
    input.addEventListener('change', () => {
      metric = option;
      draw();
    });
    return { option, label: el('label', { hidden: option !== first }, input, el('span', {}, metricTitle(option))) };
  });
  const choice = el(
    'fieldset',
    { class: 'choice' },
    el('legend', { class: 'unseen' }, `Learning curve of ${model}`),
    ...options.map(({ label }) => label),
  );

  const draw = (): void => {
    if (width === 0) return;
    const drawing = curves && drawingOf(curves, metric, { width, height });
    set(picture, { width, height, viewBox: `0 0 ${width} ${height}` });
    if (curves === undefined || drawing === undefined) {
      picture.replaceChildren();
      set(picture, { 'aria-label': 'No learning curve yet' });
      element.classList.add('empty');
      note.textContent = curves?.isFromStatus === true ? noHistory : 'The curve begins with the first measurements.';
      return;
    }
    element.classList.remove('empty');
    const { rows, columns, single, mean, target, end, span } = drawing;
    const isBelow = target !== undefined && end !== undefined && end.y > target.y;
    picture.replaceChildren(
      ...rows.flatMap(({ y, text }) => [
        svg('line', { class: 'grid', x1: margin.left, x2: width - 12, y1: y, y2: y }),
        svg('text', { x: margin.left - 6, y: y + 4, 'text-anchor': 'end' }, text),
      ]),
      ...columns.map(({ x, text }, index) =>
        svg(
          'text',
          { x, y: height - 6, 'text-anchor': index === 0 ? 'start' : x > width - 30 ? 'end' : 'middle' },
          text,
        ),
      ),
      svg('path', { class: 'single', d: single.join('') }),
      ...(target === undefined
        ? []
        : [svg('line', { class: 'target', x1: margin.left, x2: width - 12, y1: target.y, y2: target.y })]),
      svg('path', { class: 'mean', d: mean }),
      // On the side of the target line where the curves are not.
      ...(target === undefined
        ? []
        : [
            svg(
              'text',
              { class: 'aim', x: width - 14, y: target.y + (isBelow ? -6 : 16), 'text-anchor': 'end' },
              target.text,
            ),
          ]),
      ...(end === undefined ? [] : [svg('circle', { class: 'end', cx: end.x, cy: end.y, r: 4 })]),
    );
    const value = metricValue(metric, end?.value);
    set(picture, { 'aria-label': `${metricLabel(metric)} of ${model} over ${duration(span)}, now ${value}` });
    const thin = `Thin lines: ${curves.lines.length} validators. Bold line: their mean.`;
    note.textContent = curves.isFromStatus ? fromStatus : single.length > 0 ? thin : '';
  };
  new ResizeObserver(() => {
    const now = Math.floor(frame.clientWidth);
    if (now === width || now === 0) return;
    width = now;
    draw();
  }).observe(frame);
  const show = whenChanged((next: ModelCurves) => {
    curves = next;
    for (const { option, label } of options) {
      const isMeasured = next.lines.some(({ points }) => points.some((point) => valueAt(point, option) !== undefined));
      label.hidden = !isMeasured && option !== first && option !== metric;
    }
    draw();
  });
  element.append(choice, frame, note);
  return { element, show };
}
