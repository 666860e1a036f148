/** Draws learning curves as SVG. Pure. */
import { type ClassSummary, isHigherBetter, type MetricName, metricLabel } from '../../api/index.ts';
import { duration, plural } from '../../client/numbers.ts';
import {
  type DrawnMark,
  drawMarks,
  isCodeMetric,
  linearScale,
  linePath,
  type Mark,
  type MarkedVersions,
  marksOf,
  px,
  timeTicks,
  valueAxis,
  valueScale,
} from '../../ui/index.ts';
import { DEFAULT_METRICS, type PlotMetric, plainName, valueAt } from './choose-metrics.ts';
import type { Curve, Sample } from './fetch-curves.ts';

/** Title, marks and size of the picture. */
export interface PlotOptions extends MarkedVersions {
  readonly model: string;
  readonly target?: { readonly metric: MetricName; readonly value: number } | undefined;
  /** What F1 is about. */
  readonly classes?: ClassSummary | undefined;
  /** One panel for each. Default: those of classification. */
  readonly metrics?: readonly PlotMetric[];
  /** Pixels. */
  readonly width: number;
  readonly height: number;
}

interface Point {
  /** ms since the first point of all. */
  readonly t: number;
  readonly y: number;
}
interface Line {
  readonly validator: string;
  readonly spots: readonly Point[];
}
interface Panel {
  readonly metric: PlotMetric;
  readonly label: string;
  readonly lines: readonly Line[];
  readonly marks: readonly Mark[];
}
interface Box {
  readonly left: number;
  readonly top: number;
  readonly right: number;
  readonly bottom: number;
}

/** How many validators the legend names. */
const MAX_LEGEND_NAMES = 12;
/** About how far apart the ticks of a panel are, in pixels. */
const TICK_HEIGHT = 24;
/** Number of points of the mean curve. */
const MEAN_STEPS = 200;
const margin = { left: 56, right: 16, top: 44, between: 26, bottom: 40, legend: 18 };
const colours = ['#4477aa', '#ee6677', '#228833', '#ccbb44', '#66ccee', '#aa3377', '#997700', '#44bb99'];

/** Returns an SVG document with a panel for each metric, leaving out those without data. */
export function plot(curves: readonly Curve[], options: PlotOptions): string {
  const { model, width, height, metrics = DEFAULT_METRICS.classification } = options;
  const start = Math.min(...curves.flatMap(({ points }) => points.map(({ at }) => at)));
  const end = Math.max(...curves.flatMap(({ points }) => points.map(({ at }) => at)));
  const span = Math.max(1000, end - start) || 1000;
  const panels = metrics.flatMap((metric) => panelOf(metric, curves, start, options));
  const legend = legendOf(curves, width);
  const free = height - margin.top - margin.bottom - legend.rows * margin.legend - margin.between * (panels.length - 1);
  const each = Math.max(20, free / Math.max(1, panels.length));
  const boxes = panels.map((_, index): Box => {
    const top = margin.top + index * (each + margin.between);
    return { left: margin.left, right: width - margin.right, top, bottom: top + each };
  });
  const last = boxes.at(-1)?.bottom ?? height - margin.bottom;
  const title = `How model ${model} learns`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}" role="img" aria-labelledby="title desc">`,
    `<title id="title">${escaped(title)}</title>`,
    `<desc id="desc">${escaped(describe(curves, panels, span, options))}</desc>`,
    `<style>${style}</style>`,
    `<rect class="paper" width="${width}" height="${height}"/>`,
    `<text class="head" x="${margin.left}" y="22">${escaped(title)}</text>`,
    ...panels.flatMap((panel, index) => drawPanel(panel, boxes[index] as Box, span, index)),
    ...timeAxis(span, { left: margin.left, right: width - margin.right, top: last, bottom: last }),
    ...legend.draw(last + margin.bottom),
    '</svg>',
    '',
  ].join('\n');
}

/** Colours for light and dark mode. */
const style =
  '.paper{fill:#fff}text{fill:#333;font:12px system-ui,sans-serif}.head{font-size:15px;font-weight:600}' +
  '.axis,.grid{fill:none;stroke:#999}.grid{stroke-opacity:.3}.one{fill:none;stroke-width:1;stroke-opacity:.7}' +
  '.mean{fill:none;stroke:#111;stroke-width:2.5}path.target,path.served,path.held-back{fill:none;stroke-width:1.5;stroke-dasharray:2 3}' +
  'path.target{stroke:#c00;stroke-dasharray:6 4}path.served{stroke:#05a}path.held-back{stroke:#a50}' +
  '.target{fill:#c00}.served{fill:#05a}.held-back{fill:#a50}circle,.halo{stroke:#fff;stroke-width:1.5}.halo{stroke-width:4;stroke-linejoin:round}' +
  '@media(prefers-color-scheme:dark){.paper{fill:#16181d}text{fill:#ddd}.mean{stroke:#fff}circle,.halo{stroke:#16181d}' +
  'path.target{stroke:#f77}path.served{stroke:#7bf}path.held-back{stroke:#fb5}.target{fill:#f77}.served{fill:#7bf}.held-back{fill:#fb5}}';

function panelOf(metric: PlotMetric, curves: readonly Curve[], start: number, options: PlotOptions): readonly Panel[] {
  const lines = curves.flatMap(({ validator, points }): Line[] => {
    const spots = points.flatMap((point: Sample) => {
      const y = valueAt(point, metric);
      return y === undefined || !Number.isFinite(y) ? [] : [{ t: point.at - start, y }];
    });
    return spots.length === 0 ? [] : [{ validator, spots }];
  });
  if (lines.length === 0) return [];
  const updates = curves.map(({ points }) => points.map((point) => [point.at - start, point.updates] as const));
  if (metric === 'divergence' || isCodeMetric(metric)) return [{ metric, label: plainName(metric), lines, marks: [] }];
  const marks = marksOf(metric, options.target, options, updates);
  return [{ metric, label: metricLabel(metric, options.classes), lines, marks }];
}

function drawPanel({ metric, label, lines, marks }: Panel, box: Box, span: number, index: number): readonly string[] {
  const isScore = metric !== 'divergence' && !isCodeMetric(metric) && isHigherBetter(metric);
  const axis = valueAxis({
    curves: lines.map(({ spots }) => spots.map((spot) => spot.y)),
    // A divergence says most beside 0, where validators agree.
    marked: metric === 'divergence' ? [0] : marks.flatMap(({ value }) => value ?? []),
    isScore,
    showsAll: isCodeMetric(metric),
    steps: Math.min(8, (box.bottom - box.top) / TICK_HEIGHT),
  });
  const x = linearScale([0, span], [box.left, box.right]);
  const y = valueScale(axis, [box.bottom, box.top]);
  const path = (spots: readonly Point[]): string => {
    const points = spots.map((spot) => [spot.t, spot.y] as const);
    return linePath(points, x, y);
  };
  const mean = meanOf(lines, span);
  const clip = `clip${index}`;
  return [
    `<clipPath id="${clip}"><rect x="${box.left}" y="${px(box.top - 2)}" width="${px(box.right - box.left)}" height="${px(box.bottom - box.top + 4)}"/></clipPath>`,
    `<g aria-label="${escaped(label)}">`,
    `<text x="${box.left}" y="${px(box.top - 7)}">${escaped(label)}</text>`,
    ...(axis.cutsOff
      ? [`<text x="${box.right}" y="${px(box.top - 7)}" text-anchor="end">values beyond the axis are cut off</text>`]
      : []),
    ...axis.ticks.flatMap(({ value, text }) => [
      `<path class="grid" d="M${box.left} ${px(y(value))}H${box.right}"/>`,
      `<text x="${box.left - 6}" y="${px(y(value) + 4)}" text-anchor="end">${text}</text>`,
    ]),
    `<path class="axis" d="M${box.left} ${px(box.top)}V${px(box.bottom)}H${box.right}"/>`,
    `<g clip-path="url(#${clip})">`,
    ...lines.map(
      ({ validator, spots }, nth) =>
        `<path class="one" stroke="${colourOf(nth)}" d="${path(spots)}"><title>${escaped(validator)}</title></path>`,
    ),
    `<path class="mean" d="${path(mean)}"/>`,
    '</g>',
    ...marksSvg(drawMarks(marks, { ...box, x, y, mean: mean.map((spot) => [spot.t, spot.y]) }, isScore)),
    '</g>',
  ];
}

/** Labels come last, each on a halo in the colour of the paper, so that lines do not cross them. */
const marksSvg = (marks: readonly DrawnMark[]): readonly string[] => [
  ...marks.map(({ kind, line }) => `<path class="${kind}" d="${line}"/>`),
  ...marks.flatMap(({ kind, dot }) =>
    dot ? `<circle class="${kind}" cx="${px(dot.x)}" cy="${px(dot.y)}" r="5"/>` : [],
  ),
  ...marks.flatMap(({ kind, label: { x, y, text } }) =>
    ['halo', kind].map((name) => `<text class="${name}" x="${px(x)}" y="${px(y)}">${escaped(text)}</text>`),
  ),
];

/** The mean wherever at least half of the curves have data, with linear interpolation between points. */
export function meanOf(lines: readonly Line[], span: number): readonly Point[] {
  const places = Array.from({ length: MEAN_STEPS + 1 }, (_, index) => (index / MEAN_STEPS) * span);
  const next = lines.map(() => 0);
  return places.flatMap((t) => {
    const values = lines.flatMap(({ spots }, nth) => {
      let to = next[nth] as number;
      while (to < spots.length && (spots[to] as Point).t < t) to += 1;
      next[nth] = to;
      const [before, after] = [spots[to - 1], spots[to]];
      if (after?.t === t) return [after.y];
      if (before === undefined || after === undefined) return [];
      return [before.y + ((after.y - before.y) * (t - before.t)) / (after.t - before.t)];
    });
    if (values.length === 0 || values.length * 2 < lines.length) return [];
    return [{ t, y: values.reduce((sum, value) => sum + value, 0) / values.length }];
  });
}

function timeAxis(span: number, { left, right, top }: Box): readonly string[] {
  const x = linearScale([0, span], [left, right]);
  return [
    ...timeTicks(span, 6).map(
      (t) => `<text x="${px(x(t))}" y="${px(top + 16)}" text-anchor="middle">${t === 0 ? '0' : duration(t)}</text>`,
    ),
    `<text x="${px((left + right) / 2)}" y="${px(top + 32)}" text-anchor="middle">time since the first point</text>`,
  ];
}

function legendOf(curves: readonly Curve[], width: number) {
  const named = curves.slice(0, MAX_LEGEND_NAMES);
  const more = curves.length - named.length;
  const entries = [
    { text: 'mean', line: 'class="mean"' },
    ...named.map(({ validator }, nth) => ({ text: validator, line: `class="one" stroke="${colourOf(nth)}"` })),
    ...(more > 0 ? [{ text: `and ${more} more`, line: undefined }] : []),
  ];
  const entryWidth = 140;
  const across = Math.max(1, Math.floor((width - margin.left - margin.right) / entryWidth));
  return {
    rows: Math.ceil(entries.length / across),
    draw: (top: number): readonly string[] =>
      entries.flatMap(({ text, line }, nth) => {
        const x = margin.left + (nth % across) * entryWidth;
        const y = top + Math.floor(nth / across) * margin.legend + 8;
        return [
          ...(line === undefined ? [] : [`<path ${line} d="M${x} ${px(y - 4)}h18"/>`]),
          `<text x="${x + 24}" y="${px(y)}">${escaped(text.length > 16 ? `${text.slice(0, 15)}…` : text)}</text>`,
        ];
      }),
  };
}

/** Text description for screen readers. */
function describe(curves: readonly Curve[], panels: readonly Panel[], span: number, options: PlotOptions): string {
  const { target, servedVersion, heldBack } = options;
  const ends = panels.map(({ label, lines }) => {
    const values = lines.map(({ spots }) => spots.at(-1)?.y ?? 0);
    const [least, most] = [Math.min(...values), Math.max(...values)];
    return `${label} ends between ${tickText(least)} and ${tickText(most)}`;
  });
  const targetText =
    target === undefined ? '' : ` The target is ${metricLabel(target.metric, options.classes)} ${target.value}.`;
  const served = servedVersion?.age ? ` Version ${servedVersion.age} is served.` : '';
  const held = heldBack === undefined ? '' : ` Version ${heldBack.age} is held back.`;
  return `${plural(curves.length, 'validator')} over ${duration(span)}: ${ends.join(', ')}.${targetText}${served}${held}`;
}

const colourOf = (nth: number): string => colours[nth % colours.length] as string;
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 });
const tickText = (value: number): string =>
  Math.abs(value) >= 1e5 ? compact.format(value) : String(Number(value.toPrecision(3)));

/** Escapes text for XML. Characters that XML does not allow become spaces. */
export const escaped = (text: string): string =>
  text
    .replace(/[^\t\n\r\u0020-\uD7FF\uE000-\uFFFD\u{10000}-\u{10FFFF}]/gu, ' ')
    .replace(/[&<>"']/g, (found) => `&#${found.charCodeAt(0)};`);
