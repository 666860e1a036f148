/** The learning curves of a Model, as this site has recorded them. Pure. */
import { commonFigureName, isHigherBetter, metricLabel, OWNER_METRICS, rankOf } from '../../../../api/index.ts';
import { count, measure } from '../../../../client/numbers.ts';
import { linearScale, linePath, px, valueAxis, valueScale } from '../../../../ui/index.ts';
import type { StudiedModel } from '../study.ts';
import { type Content, capitalized, heading, html, paragraph } from './markup.ts';

const BOX = { left: 46, right: 690, top: 32, bottom: 156 };
const LEGEND = { left: 420, step: 160 };
/** More dots than this would hide their line. */
const MAX_DOTS = 60;

type Point = readonly [x: number, y: number];

interface Line {
  readonly name: string;
  readonly look: 'first' | 'second';
  readonly points: readonly Point[];
}

interface Chart {
  /** At most two. */
  readonly lines: readonly Line[];
  readonly x: string;
  readonly y: string;
  readonly isScore: boolean;
  /** Where the weights of the result are. */
  readonly chosen: number | undefined;
  readonly caption: string;
}

function figure({ lines: all, x: xName, y: yName, isScore, chosen, caption }: Chart): Content {
  const lines = all.filter(({ points }) => points.length > 0);
  if (lines.length === 0) return undefined;
  const { left, right, top, bottom } = BOX;
  const curves = lines.map(({ points }) => points.map(([, value]) => value));
  const axis = valueAxis({ curves, marked: [], isScore, showsAll: true, steps: 5 });
  const end = Math.max(1, chosen ?? 0, ...lines.flatMap(({ points }) => points.map(([at]) => at)));
  const [x, y] = [linearScale([0, end], [left, right]), valueScale(axis, [bottom, top])];
  const { ticks } = valueAxis({ curves: [[0, end]], marked: [], isScore: false, showsAll: true, steps: 10 });
  const xTicks = ticks.flatMap(({ value }) => (Number.isInteger(value) && value <= end ? value : []));
  const isLeft = x(chosen ?? 0) < (left + right) / 2;
  const parts = [
    html`<text x="0" y="12">${yName}</text><text x="${(left + right) / 2}" y="186" text-anchor="middle">${xName}</text>\n`,
    axis.ticks.map(
      ({ value, text }) =>
        html`<path class="grid" d="M${left} ${px(y(value))}H${right}"/><text x="${left - 6}" y="${px(y(value) + 4)}" text-anchor="end">${text}</text>\n`,
    ),
    xTicks.map(
      (at) =>
        html`<path class="axis" d="M${px(x(at))} ${bottom}v4"/><text x="${px(x(at))}" y="${bottom + 15}" text-anchor="middle">${count(at)}</text>\n`,
    ),
    html`<path class="axis" d="M${left} ${top}V${bottom}H${right}"/>\n`,
    chosen !== undefined &&
      html`<path class="chosen" d="M${px(x(chosen))} ${top - 10}V${bottom}"/><text x="${px(x(chosen) + (isLeft ? 4 : -4))}" y="${top - 3}" text-anchor="${isLeft ? 'start' : 'end'}">the result</text>\n`,
    lines.map(({ name, look, points }, at) => [
      html`<path class="line ${look}" d="${linePath(points, x, y)}"/>`,
      points.length <= MAX_DOTS &&
        points.map(([a, b]) => html`<circle class="dot ${look}" cx="${px(x(a))}" cy="${px(y(b))}" r="1.5"/>`),
      html`<path class="line ${look}" d="M${LEGEND.left + at * LEGEND.step} 8h22"/><text x="${LEGEND.left + 28 + at * LEGEND.step}" y="12">${name}</text>\n`,
    ]),
  ];
  const ends = lines.map(({ name, points }) => `${name}: it ends at ${measure(points.at(-1)?.[1])}.`).join(' ');
  return html`<figure><svg viewBox="0 0 710 192" role="img" aria-label="${yName} by ${xName}. ${ends}">${parts}</svg><figcaption>${caption}</figcaption></figure>\n`;
}

function validationFigure({ measured, spec, rounds }: StudiedModel): Content {
  const { common = [], own = [] } = measured?.rounds ?? {};
  const asFigures = (points: readonly Point[]): readonly Point[] =>
    points.map(([round, rank]) => [round, rankOf(spec?.code?.best, rank)]);
  return figure({
    lines: [
      { name: 'All sites (common)', look: 'first', points: asFigures(common) },
      { name: 'This site', look: 'second', points: asFigures(own) },
    ],
    x: 'Round',
    y: `Validation ${spec === undefined ? 'loss' : commonFigureName(spec)}`,
    isScore: false,
    chosen: rounds?.best?.round,
    caption:
      'The averaged weights on the validation rows. The common figure is the mean of what the sites state, by their shares. ' +
      'It is known only for rounds that gave a new best result, or were due as a version.',
  });
}

function testFigure({ measured, spec }: StudiedModel): Content {
  const { testCurve = [], rounds: history } = measured ?? {};
  const metric = OWNER_METRICS.find((name) => testCurve.some(({ metrics }) => metrics[name] !== undefined));
  if (metric === undefined) return undefined;
  const inRounds = history?.stretches.length ? history : undefined;
  const points = testCurve.flatMap(({ updates, metrics: { [metric]: value } }): Point[] => {
    const at = inRounds ? (updates - inRounds.firstAge) / inRounds.steps : updates;
    return value === undefined || at < 0 ? [] : [[at, value]];
  });
  return figure({
    lines: [{ name: 'This site', look: 'second', points }],
    x: inRounds ? 'Round' : 'Updates',
    y: `${capitalized(metricLabel(metric))} ${spec?.code ? 'as the code measures it' : 'on the test rows'}`,
    isScore: isHigherBetter(metric),
    chosen: undefined,
    caption:
      'The weights in training at this site. They are measured every few seconds, so a point can be of an earlier round than it is drawn at.',
  });
}

export function curvesPart(model: StudiedModel): Content {
  const figures = [validationFigure(model), testFigure(model)].filter((one) => one !== undefined);
  if (figures.length === 0) return [heading('Curves'), paragraph('This site has no curves of this model.')];
  return [
    heading('Curves', 'measured', ...(model.measured?.rounds?.common.length ? (['stated'] as const) : [])),
    figures,
  ];
}
