import { describe, expect, it } from 'vitest';
import { oneAtATime } from '../../../../src/lib/base/index.ts';

describe('one at a time', () => {
  it('starts a task when all earlier ones have ended, and reports an error only to its caller', async () => {
    const inTurn = oneAtATime();
    const seen: string[] = [];
    const act = (name: string, fails = false) =>
      inTurn(async () => {
        seen.push(`${name} begins`);
        await new Promise((resolve) => setImmediate(resolve));
        seen.push(`${name} ends`);
        if (fails) throw new Error(name);
        return name;
      });
    const all = await Promise.allSettled([act('first', true), act('second')]);
    expect(all).toEqual([
      { status: 'rejected', reason: new Error('first') },
      { status: 'fulfilled', value: 'second' },
    ]);
    expect(seen).toEqual(['first begins', 'first ends', 'second begins', 'second ends']);
  });
});
