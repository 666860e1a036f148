import { describe, expect, it } from 'vitest';
import { csvOf, divide, parseQueries } from '../../../bench/models/banking77-data.ts';
import { creditAfter } from '../../../bench/models/cpu-quota.ts';
import { secondsToLoss } from '../../../bench/models/loss-curve.ts';
import { SLOW_LINK, uplinkOf } from '../../../bench/models/slow-link.ts';

describe('the benchmark of pretrained models', () => {
  const curve = [4, 3, 3.5, 2].map((loss, at) => ({ seconds: 10 * at, loss }));

  it.each([
    [5, 0],
    [3.25, 7.5],
    [3, 10],
    [2, 30],
    [1.9, Number.POSITIVE_INFINITY],
  ])('reaches a loss of %s after %s seconds', (target, seconds) => {
    expect(secondsToLoss(target, curve)).toBe(seconds);
  });

  it('charges a process for its CPU time, and lets it save little', () => {
    expect(creditAfter(0, 0.4, 100, 100)).toBe(-60);
    expect(creditAfter(0, 0.4, 60_000, 0)).toBe(100);
  });

  it('queues the messages of a slow link, and saves no idle time', () => {
    let now = 0;
    const send = uplinkOf(SLOW_LINK, () => now);
    expect([send(25_000), send(25_000)]).toEqual([110, 120]);
    now = 1000;
    expect(send(25_000)).toBe(110);
  });

  it('reads texts with quotes, commas and line breaks', () => {
    const queries = [
      { text: 'a, "b"\nc', category: 'x' },
      { text: 'd', category: 'y' },
    ];
    expect(parseQueries(`${csvOf(queries.slice(0, 1))}d,y\r\n`)).toEqual(queries);
  });

  it('puts each row either into the shared rows or into one part', () => {
    const labels = Array.from({ length: 20 }, (_, row) => row % 2);
    const { shared, parts } = divide(labels, 2, 'byLabel', 2);
    expect([...shared, ...parts.flat()].sort((a, b) => a - b)).toEqual([...labels.keys()]);
    expect(parts.map((rows) => rows.map((row) => labels[row]).join(''))).toEqual(['00000000', '11111111']);
  });
});
