/** The learning curves of a model: thin lines for validators, a bold one for their mean, and marks for the target and the served version. */
import type { MetricName, ModelCurves, ShownModel } from '../page-state.ts';
import { type CodeMetric, codeMetricsIn, isCodeMetric, nameOfCodeMetric } from './code-metrics.ts';
import { drawingOf, margin, valueAt } from './curve-lines.ts';
import type { DrawnMark, MarkedVersions } from './curve-marks.ts';
import { el, set, setText, svg, whenChanged } from './dom.ts';
import { duration, measure } from './format.ts';
import { metricLabel } from './metric-labels.ts';
import { metricNames, metricTitle, metricValue } from './metrics.ts';

export interface Chart {
  readonly element: HTMLElement;
  show(curves: ModelCurves, model: MarkedVersions & Pick<ShownModel, 'classes' | 'state' | 'updates'>): void;
}

const height = 220;
const noHistory =
  'The validators could not be asked how they learned: that takes the permission to get pods/proxy. The curve begins with the next change.';
const noMeasurements = 'No measurements yet.';
const noPods = 'The validators keep the curve, and show it when they run again.';
const fromStatus = 'Since this page was started. The validators could not be asked for more.';

export function makeChart(model: string, first: MetricName): Chart {
  let metric: MetricName | CodeMetric = first;
  let curves: ModelCurves | undefined;
  let versions: MarkedVersions = {};
  let classes: ShownModel['classes'];
  let whyEmpty = noMeasurements;
  let width = 0;
  const clipId = `curves-of-${model}`;
  const picture = svg('svg', { role: 'img' });
  const note = el('p', { class: 'hint' });
  const frame = el('div', { class: 'frame' }, picture);
  const element = el('div', { class: 'chart empty' });
  const optionFor = (option: MetricName | CodeMetric) => {
    const input = el('input', { type: 'radio', name: `metric of ${model}`, value: option });
    input.checked = option === metric;
    input.addEventListener('change', () => {
      metric = option;
      draw();
    });
    const title = el('span', {}, titleOf(option));
    return { option, title, label: el('label', { hidden: option !== first }, input, title) };
  };
  const options = metricNames.map(optionFor);
  const choice = el(
    'fieldset',
    { class: 'choice' },
    el('legend', { class: 'unseen' }, `Learning curve of ${model}`),
    ...options.map(({ label }) => label),
  );

  const draw = (): void => {
    if (width === 0) return;
    const drawing = curves && drawingOf(curves, metric, { width, height }, versions);
    set(picture, { width, height, viewBox: `0 0 ${width} ${height}` });
    if (curves === undefined || drawing === undefined) {
      picture.replaceChildren();
      set(picture, { 'aria-label': 'No learning curve yet' });
      element.classList.add('empty');
      note.textContent = curves?.isForbidden ? noHistory : whyEmpty;
      return;
    }
    element.classList.remove('empty');
    const { rows, columns, single, mean, marks, cutsOff, end, span } = drawing;
    // The room of 2 pixels is for the width of a line at the very edge.
    const area = { x: 0, y: margin.top - 2, width, height: height - margin.top - margin.bottom + 4 };
    const isEndShown = end !== undefined && end.y >= area.y && end.y <= area.y + area.height;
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
      svg('clipPath', { id: clipId }, svg('rect', area)),
      ...marks.map(({ kind, line }) => svg('path', { class: `mark ${kind}`, d: line })),
      svg(
        'g',
        { 'clip-path': `url(#${clipId})` },
        svg('path', { class: 'single', d: single.join('') }),
        svg('path', { class: 'mean', d: mean }),
      ),
      ...(isEndShown ? [svg('circle', { class: 'end', cx: end.x, cy: end.y, r: 3 })] : []),
      ...marks.flatMap(dotAndLabel),
    );
    const [name, value] = isCodeMetric(metric)
      ? [nameOfCodeMetric(metric), measure(end?.value)]
      : [metricLabel(metric, classes), metricValue(metric, end?.value)];
    const marked = marks.length === 0 ? '' : `. Marked: ${marks.map(({ label }) => label.text).join(', ')}`;
    set(picture, {
      'aria-label': `${name} of ${model} over ${duration(span)}, now ${value}${marked}`,
    });
    const thin = `Thin lines: ${curves.lines.length} validators. Bold line: their mean.`;
    const lines = curves.isFromStatus ? fromStatus : single.length > 0 ? thin : '';
    note.textContent = `${lines}${cutsOff ? ' Values beyond the axis are cut off.' : ''}`.trim();
  };
  new ResizeObserver(() => {
    const now = Math.floor(frame.clientWidth);
    if (now === width || now === 0) return;
    width = now;
    draw();
  }).observe(frame);
  const showCurves = whenChanged((next: ModelCurves) => {
    curves = next;
    const ofCode = codeMetricsIn(next.lines.flatMap(({ points }) => points.map((point) => point[5])));
    const added = ofCode.filter((one) => !options.some(({ option }) => option === one)).map(optionFor);
    options.push(...added);
    choice.append(...added.map(({ label }) => label));
    for (const { option, label } of options) {
      const isMeasured = next.lines.some(({ points }) => points.some((point) => valueAt(point, option) !== undefined));
      label.hidden = !isMeasured && option !== first && option !== metric;
    }
    draw();
  });
  const showVersions = whenChanged((next: MarkedVersions) => {
    versions = next;
    draw();
  });
  const showWhyEmpty = whenChanged((next: string) => {
    whyEmpty = next;
    draw();
  });
  element.append(choice, frame, note);
  return {
    element,
    show(next, shown) {
      const { servedVersion, heldBack } = shown;
      classes = shown.classes;
      for (const { option, title } of options) setText(title, titleOf(option, classes));
      showVersions({ ...(servedVersion && { servedVersion }), ...(heldBack && { heldBack }) });
      showWhyEmpty(shown.updates > 0 && !['Training', 'Trained'].includes(shown.state.phase) ? noPods : noMeasurements);
      showCurves(next);
    },
  };
}

const titleOf = (metric: MetricName | CodeMetric, classes?: ShownModel['classes']): string =>
  isCodeMetric(metric) ? nameOfCodeMetric(metric) : metricTitle(metric, classes);

const dotAndLabel = ({ kind, dot, label }: DrawnMark): readonly SVGElement[] => [
  ...(dot === undefined ? [] : [svg('circle', { class: `mark ${kind}`, cx: dot.x, cy: dot.y, r: 4.5 })]),
  svg('text', { class: `mark ${kind}`, x: label.x, y: label.y }, label.text),
];
