import { describe, expect, it } from 'vitest';
import { certainPairs, connectionsText, sharers } from '../../../src/ui/page/connections.ts';
import { drawingOf } from '../../../src/ui/page/curve-lines.ts';
import { ago, duration, measure, share } from '../../../src/ui/page/format.ts';
import { layoutOf, nearest } from '../../../src/ui/page/layout.ts';
import type { ModelCurves, ShownModel, ShownValidator } from '../../../src/ui/page-state.ts';

const validators = (...peers: readonly number[]): readonly ShownValidator[] =>
  peers.map((count, index) => ({ name: `v${index}`, health: 'ready', isReady: true, peers: count, models: [] }));

describe('the places in the picture', () => {
  it.each([1, 2, 4, 12, 14, 15, 40, 100, 1000])(
    'are inside of it and apart from each other, for %i validators',
    (count) => {
      for (const width of [280, 700]) {
        const { places, height, radius } = layoutOf(count, width);
        expect(places).toHaveLength(count);
        const room = places.map(({ x, y }) => Math.min(x, width - x, y, height - y));
        expect(Math.min(...room)).toBeGreaterThanOrEqual(radius);
        const apart = places.slice(1).map(({ x, y }, index) => Math.hypot(x - places[index]!.x, y - places[index]!.y));
        expect(Math.min(width, ...apart)).toBeGreaterThan(radius * 1.4);
      }
    },
  );

  it('stay the same when others join a large network', () => {
    const [before, after] = [layoutOf(900, 700), layoutOf(1000, 700)];
    const turn = ({ places, height }: typeof before) => Math.atan2(places[500]!.y - height / 2, places[500]!.x - 350);
    expect(turn(after)).toBeCloseTo(turn(before));
  });

  it('are found by a finger that points beside them', () => {
    const layout = layoutOf(4, 600);
    const { x, y } = layout.places[2]!;
    expect(nearest(layout, { x: x + 20, y })).toBe(2);
    expect(nearest(layout, { x: 300, y: 5 })).toBeUndefined();
  });
});

describe('connections', () => {
  it('are drawn only where the statuses leave no doubt', () => {
    expect(certainPairs(validators(2, 2, 2))).toHaveLength(3);
    expect(certainPairs(validators(3, 1, 1, 1))).toEqual([
      [0, 1],
      [0, 2],
      [0, 3],
    ]);
    expect(certainPairs(validators(1, 1, 1, 1))).toEqual([]);
  });

  it('are put into words', () => {
    expect(connectionsText(validators(2, 2, 2))).toBe('Every validator exchanges with all others.');
    expect(connectionsText(validators(1, 1, 2, 2))).toBe('A validator exchanges with 1.5 of 3 others on average.');
  });

  it('include those that hold copies of the same shards', () => {
    const copies = ['a', 'b', 'c'].map((validator) => ({ validator, state: 'Verified', chunks: 1 }));
    const shards = [{ copies }, { copies: [{ validator: 'd' }] }];
    expect([...sharers('a', [{ shards } as unknown as ShownModel])]).toEqual(['b', 'c']);
  });
});

describe('learning curves', () => {
  const size = { width: 400, height: 200 };
  const curves: ModelCurves = {
    model: 'digits',
    uid: 'a',
    target: { metric: 'accuracy', value: 0.95 },
    isFromStatus: false,
    lines: [
      {
        validator: 'a',
        points: [
          [0, 0, null],
          [60_000, 1, 0.1],
        ],
      },
      {
        validator: 'b',
        points: [
          [0, 0, null],
          [60_000, 0.5, 0.3],
        ],
      },
    ],
  };

  it('have a mean that lies between the validators, and the target', () => {
    const drawing = drawingOf(curves, 'accuracy', size);
    expect(drawing?.single).toHaveLength(2);
    expect(drawing?.end?.value).toBeCloseTo(0.75);
    expect(drawing?.marks.map(({ label }) => label.text)).toEqual(['target 0.95']);
    expect(drawing?.columns.map(({ text }) => text)).toEqual(['0 s', '30 s', '1 min']);
  });

  it('leave the chart where a value is beyond the axis, and shorten large errors', () => {
    const points = [
      [0, null, 41, { r2: -40, rmse: 480_000 }],
      [30_000, null, 0.3, { r2: 0.7, rmse: 60_000 }],
      [60_000, null, 0.2, { r2: 0.8, rmse: 50_000 }],
    ] as const;
    const regression = { ...curves, lines: [{ validator: 'a', points }] };
    expect(drawingOf(regression, 'r2', size)).toMatchObject({ mean: 'M52 16576L220 176L388 12', cutsOff: true });
    expect(drawingOf(regression, 'rmse', size)?.rows.map(({ text }) => text)).toContain('52K');
  });

  it('are not drawn from a single point', () => {
    expect(drawingOf(curves, 'loss', size)).toBeUndefined();
  });
});

describe('numbers', () => {
  it('are written as the command line writes them', () => {
    expect([share(0.9499), measure(0.14127), measure(12_345), measure(0)]).toEqual([
      '0.949',
      '0.141',
      '12\u202f300',
      '0',
    ]);
    expect([duration(58_000), duration(252_000), duration(3_600_000)]).toEqual(['58 s', '4 min 12 s', '1 h']);
    expect([ago(0, 1000), ago(0, 252_000)]).toEqual(['now', '4 min ago']);
  });
});
