import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  aggregate,
  type Interaction,
  NEUTRAL,
  ReputationBook,
  trustInModels,
} from '../../../../../src/network/trust/index.ts';

const clock = { time: 0, now: () => clock.time };
const book = (): ReputationBook => new ReputationBook(clock);
const hour = 3_600_000;

describe('a reputation', () => {
  it('is neutral at first', () => {
    expect(book().of('anybody')).toEqual({ score: 0.5, storage: 0.5, learning: 0.5, interactions: 0.5 });
  });

  it('is bad for a peer that sends harmful models, however good its other parts are', () => {
    const one = book();
    for (let nth = 0; nth < 80; nth++) {
      one.challengePassed('liar');
      one.interaction('liar', 'ok');
      one.mergeEffect('liar', -19);
    }
    const { score, storage } = one.of('liar');
    expect(storage).toBeGreaterThan(0.95);
    expect(score).toBeLessThan(0.2);
  });

  it('stays within 0..1 and its score between its parts, whatever happens', () => {
    const event = fc.oneof(
      fc
        .constantFrom<Interaction>('ok', 'malformed', 'timeout', 'refused', 'oversize', 'wrong-bytes')
        .map((what) => (b: ReputationBook) => b.interaction('p', what)),
      fc.boolean().map((good) => (b: ReputationBook) => (good ? b.challengePassed('p') : b.challengeFailed('p'))),
      fc.double().map((gain) => (b: ReputationBook) => b.mergeEffect('p', gain)),
    );
    fc.assert(
      fc.property(fc.array(event, { maxLength: 60 }), (events) => {
        const one = book();
        for (const happen of events) happen(one);
        const { score, ...parts } = one.of('p');
        for (const value of [score, ...Object.values(parts)]) {
          expect(value).toBeGreaterThanOrEqual(0);
          expect(value).toBeLessThanOrEqual(1);
        }
        expect(score).toBeGreaterThanOrEqual(Math.min(...Object.values(parts)) - 1e-9);
        expect(score).toBeLessThanOrEqual(Math.max(...Object.values(parts)) + 1e-9);
      }),
    );
  });

  it('rises with good events and falls faster with bad ones, each in its own part', () => {
    const one = book();
    for (let deed = 0; deed < 50; deed++) {
      one.interaction('p', 'ok');
      one.challengePassed('p');
      one.mergeEffect('p', 0.05);
    }
    const before = one.of('p');
    expect(before.storage).toBeGreaterThan(0.95);
    expect(before.interactions).toBeGreaterThan(0.75);
    expect(before.learning).toBeGreaterThan(0.7);
    one.interaction('p', 'wrong-bytes');
    one.interaction('p', 'wrong-bytes');
    const after = one.of('p');
    expect(after.interactions).toBeLessThan(0.25);
    expect(after.storage).toBe(before.storage);
  });

  it.each([Number.NaN, Number.NEGATIVE_INFINITY, -1])('counts a gain of %d as harmful', (gain) => {
    const one = book();
    one.mergeEffect('p', gain);
    expect(one.of('p').learning).toBeLessThan(NEUTRAL);
  });

  it('returns to neutral, half of the way in six hours', () => {
    const one = book();
    one.challengeFailed('p');
    const low = one.of('p').storage;
    clock.time += 6 * hour;
    expect(one.of('p').storage).toBeCloseTo((low + NEUTRAL) / 2);
    clock.time += 1_000 * hour;
    expect(one.of('p').storage).toBeCloseTo(NEUTRAL);
  });

  it('is restored after a restart, with its age', () => {
    const one = book();
    one.challengeFailed('p');
    one.interaction('q', 'ok');
    clock.time += hour;
    const json = JSON.parse(JSON.stringify(one)) as unknown;
    const later = { now: () => 5 };
    const again = ReputationBook.fromJSON(json, later);
    expect(again.of('p').storage).toBeCloseTo(one.of('p').storage);
    expect(again.of('q').interactions).toBeCloseTo(one.of('q').interactions);
    expect(() => ReputationBook.fromJSON({ v: 1, peers: { p: { storage: 7 } } }, later)).toThrow();
  });

  it('from many reports is the median, which less than half of the reporters cannot control', () => {
    const part = fc.double({ min: 0, max: 1, noNaN: true });
    const report = fc.record({ storage: part, learning: part, interactions: part });
    const anything = fc.record({ storage: fc.double(), learning: fc.double(), interactions: fc.double() });
    fc.assert(
      fc.property(
        fc.array(report, { minLength: 3, maxLength: 9 }),
        fc.array(anything, { maxLength: 8 }),
        (honest, liars) => {
          const result = aggregate([...honest, ...liars.slice(0, honest.length - 1)]);
          for (const name of ['storage', 'learning', 'interactions'] as const) {
            const values = honest.map((one) => one[name]);
            expect(result[name]).toBeGreaterThanOrEqual(Math.min(...values));
            expect(result[name]).toBeLessThanOrEqual(Math.max(...values));
          }
        },
      ),
    );
    expect(aggregate([]).score).toBe(NEUTRAL);
  });

  it('from many reports counts stake: dishonest raters move it past no more honest stake than they have', () => {
    const rating = fc.record({
      learning: fc.double({ min: 0, max: 1, noNaN: true }),
      weight: fc.integer({ min: 1, max: 9 }),
    });
    const weigh = (some: readonly { readonly weight: number }[]) => some.reduce((sum, { weight }) => sum + weight, 0);
    const view = (some: readonly { readonly learning: number; readonly weight: number }[]) =>
      aggregate(some.map((one) => ({ storage: 1, interactions: 1, ...one }))).learning;
    fc.assert(
      fc.property(fc.array(rating, { minLength: 1 }), fc.array(rating), (honest, liars) => {
        const [without, result] = [view(honest), view([...honest, ...liars])];
        const [low, high] = [Math.min(without, result), Math.max(without, result)];
        const passed = honest.filter(({ learning }) => learning > low && learning < high);
        expect(weigh(passed)).toBeLessThanOrEqual(weigh(liars));
      }),
    );
    const crowd = Array.from({ length: 20 }, () => ({ learning: 0, weight: 1 }));
    expect(view([{ learning: 0.9, weight: 30 }, ...crowd])).toBe(0.9);
  });

  it('stays at zero for a peer with evidence against it, whatever it does and however long it waits', () => {
    const one = book();
    one.convict(new Set(['p']));
    for (let deed = 0; deed < 50; deed++) one.interaction('p', 'ok');
    clock.time += 1_000 * hour;
    expect(one.of('p')).toMatchObject({ score: 0, interactions: 0 });
    expect(one.of('q').score).toBe(0.5);
    one.convict(new Set());
    expect(one.of('p').score).toBeGreaterThan(0.4);
  });
});

describe('the trust in models of a peer', () => {
  const neighbours = ['a', 'b', 'c', 'new'];
  const judge = (one: ReputationBook, peer: string, times: number, gain = 0) => {
    for (let nth = 0; nth < times; nth++) one.mergeEffect(peer, gain);
  };

  it('is full for everybody in a new fleet', () => {
    for (const peer of neighbours) expect(trustInModels(book(), peer, neighbours)).toBe(1);
  });

  it('is small for a newcomer in an old fleet, and full after some judged models', () => {
    const one = book();
    for (const peer of ['a', 'b', 'c']) judge(one, peer, 50);
    expect(trustInModels(one, 'a', neighbours)).toBe(1);
    expect(trustInModels(one, 'new', neighbours)).toBeLessThan(0.15);
    judge(one, 'new', 10);
    expect(trustInModels(one, 'new', neighbours)).toBe(1);
  });

  it('is never greater for a new identity than for a known one with harmless models', () => {
    const one = book();
    for (const peer of ['a', 'b']) judge(one, peer, 50);
    judge(one, 'c', 50, -1);
    expect(trustInModels(one, 'new', neighbours)).toBeLessThan(trustInModels(one, 'a', neighbours));
    expect(trustInModels(one, 'c', neighbours)).toBeLessThan(0.2);
  });

  it('is 0 for a peer with evidence against it, and is not lost in a restart', () => {
    const one = book();
    for (const peer of ['a', 'b', 'c']) judge(one, peer, 50);
    one.convict(new Set(['a']));
    expect(trustInModels(one, 'a', neighbours)).toBe(0);
    const again = ReputationBook.fromJSON(JSON.parse(JSON.stringify(one)), clock);
    expect(trustInModels(again, 'b', neighbours)).toBe(1);
    expect(trustInModels(again, 'new', neighbours)).toBeLessThan(0.15);
  });
});
