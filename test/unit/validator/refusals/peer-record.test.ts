import { describe, expect, it } from 'vitest';
import { PeerRecord } from '../../../../src/validator/refusals/peer-record.ts';

/** One verdict each second, where `x` is a refusal. @returns the summary after each */
function summaries(verdicts: string) {
  const record = new PeerRecord();
  return [...verdicts].map((verdict, second) => {
    record.judged(verdict !== 'x', 1000 * second);
    return record.summary(0);
  });
}

describe('the record of a peer', () => {
  it.each([
    ['a few percent', `${'.'.repeat(19)}x`.repeat(50)],
    ['every second model', '.x'.repeat(500)],
    ['the first half minute', `${'x'.repeat(30)}${'.'.repeat(100)}`],
  ])('says nothing if gossip refuses %s', (_, verdicts) => {
    expect(summaries(verdicts).filter(Boolean)).toEqual([]);
  });

  it('tells of gossip that refuses most models for a minute, until most are merged again', () => {
    const all = summaries(`${'x'.repeat(80)}${'.'.repeat(11)}`);
    expect(all[79]).toMatchObject({ weights: 20, judged: 20, lasting: true });
    expect(all.slice(-2)).toMatchObject([{ lasting: true }, undefined]);
  });

  it('counts each rejected height once, until a version is certified', () => {
    const record = new PeerRecord();
    for (const height of [100, 200, 200, 300]) record.rejected(height, 100);
    expect(record.summary(100)).toMatchObject({ versions: 2, height: 300 });
    expect(record.summary(300)).toBeUndefined();
  });
});
