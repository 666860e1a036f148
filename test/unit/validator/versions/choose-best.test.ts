import { describe, expect, it } from 'vitest';
import { type Ballot, chooseBest, type Election } from '../../../../src/validator/versions/choose-best.ts';

const [a, b, c] = [
  { cid: 'a', age: 100 },
  { cid: 'b', age: 200 },
  { cid: 'c', age: 300 },
];
const ballot = (best: Ballot['best'], losses: Record<string, number> = {}): Ballot => ({
  best,
  losses: Object.entries(losses).map(([cid, loss]) => ({ cid, loss })),
});
const chosen = (ballots: readonly Ballot[], more: Partial<Election> = {}) =>
  chooseBest({ ballots, validators: 3, certified: [c, b, a], isUsable: () => true, ...more })?.cid;

describe('the best version on own rows', () => {
  it('is replaced when most validators measure a lower loss, whatever the level of their losses', () => {
    const convinced = [ballot(a, { a: 0.2, b: 0.1, c: 0.15 }), ballot(a, { a: 9, b: 8, c: 8.5 })];
    expect(chosen([...convinced, ballot(a, { a: 0.3, b: 50, c: 0 })])).toBe('b');
  });

  it('stays if only a minority has measured a gain, or the gain is noise', () => {
    expect(chosen([ballot(a, { a: 1, b: 0 }), ballot(a, { a: 1 }), ballot(a, { a: 1, b: 0.9999 })])).toBe('a');
  });

  it('is not replaced by the only validator that runs, once training rests', () => {
    const alone = [ballot(a, { a: 1, b: 0.5 })];
    expect([chosen(alone), chosen(alone, { isAtRest: true })]).toEqual(['b', 'a']);
  });

  it('is not replaced with an old version by the first validator that trains again', () => {
    const alone = [ballot(a, { a: 1, b: 0.5 })];
    expect([a, b].map(({ age }) => chosen(alone, { resumedAt: age }))).toEqual(['b', 'a']);
  });

  it('is taken over by a newcomer that has only the newest version, and kept when the others leave', () => {
    const newcomer = { isNewcomer: true, certified: [c], validators: 2 };
    const heard = [[], [ballot(a)], [ballot(a), ballot(a)], [ballot(undefined)]];
    expect(heard.map((ballots) => chosen(ballots, newcomer))).toEqual([undefined, undefined, 'a', 'c']);
    expect(chosen([ballot(a)], { own: a, certified: [c] })).toBe('a');
  });

  it('is taken over from one validator by many newcomers if the charter names it too', () => {
    const newcomer = { isNewcomer: true, certified: [c] };
    expect([a, b].map((chartered) => chosen([ballot(a)], { ...newcomer, chartered }))).toEqual(['a', undefined]);
  });

  it('is that of the charter on a new volume, if no validator names one', () => {
    const facts = { certified: [c, b], chartered: a };
    expect(chosen([ballot(undefined)], facts)).toBe('a');
    expect(chosen([ballot(undefined)], { ...facts, own: b })).toBe('b');
    expect(chosen([ballot(undefined), ballot(c)], facts)).toBe('c');
    expect(chosen([ballot(undefined)], { ...facts, isUsable: (cid) => cid !== 'a' })).toBe('b');
  });

  it('is that of most validators after they have differed, or the later of two', () => {
    expect(chosen([ballot(c), ballot(b), ballot(b)])).toBe('b');
    expect(chosen([ballot(b), ballot(c)])).toBe('c');
  });

  it('needs a certificate here, or more than half of all validators', () => {
    const unknown = { cid: 'x', age: 400 };
    expect(chosen([ballot(a), ballot(unknown)])).toBe('a');
    expect(chosen([ballot(undefined), ballot(unknown), ballot(unknown)])).toBe('x');
  });

  it('is the oldest that is kept after a restart of all, and never one that cannot be used', () => {
    expect(chosen([ballot(undefined)])).toBe('a');
    expect(chosen([ballot(a), ballot(a)], { isUsable: (cid) => cid !== 'a' })).toBe('b');
  });
});
