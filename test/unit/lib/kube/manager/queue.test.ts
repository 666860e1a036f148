import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { WorkQueue } from '../../../../../src/lib/kube/index.ts';
import { StillClock, settle } from '../clock.ts';

function queue(more: { random?: () => number } = {}) {
  const clock = new StillClock();
  return { clock, queue: new WorkQueue({ clock, random: more.random ?? (() => 0) }) };
}

/** Takes all keys that are due, in order, and marks each as done. */
async function drain(of: WorkQueue): Promise<string[]> {
  const taken: string[] = [];
  while (of.depth > 0) {
    const key = (await of.get())!;
    taken.push(key);
    of.done(key);
  }
  return taken;
}

describe('the work queue', () => {
  it('returns a key once, however often it was added', async () => {
    const { queue: q } = queue();
    q.add('a');
    q.add('b');
    q.add('a');
    expect(await drain(q)).toEqual(['a', 'b']);
  });

  it('does not return a key that is being processed, but once more afterwards if it was added meanwhile', async () => {
    const { queue: q } = queue();
    q.add('a');
    expect(await q.get()).toBe('a');
    q.add('a');
    q.add('a');
    expect(q.depth).toBe(0);
    q.done('a');
    expect(await drain(q)).toEqual(['a']);
  });

  it('uses the earlier of two times', async () => {
    const { queue: q, clock } = queue();
    q.add('a', { afterMs: 1000 });
    q.add('a', { afterMs: 100 });
    q.add('a', { afterMs: 5000 });
    await clock.pass(99);
    expect(q.depth).toBe(0);
    await clock.pass(1);
    expect(await drain(q)).toEqual(['a']);
    await clock.pass(10_000);
    expect(q.depth).toBe(0);
  });

  it('returns a key as soon as it is due', async () => {
    const { queue: q, clock } = queue();
    let got: string | undefined;
    void q.get().then((key) => {
      got = key;
    });
    q.add('a', { afterMs: 50 });
    await clock.pass(49);
    expect(got).toBeUndefined();
    await clock.pass(1);
    expect(got).toBe('a');
  });

  it('returns high priority first, and raises the priority of a waiting key', async () => {
    const { queue: q } = queue();
    q.add('resync-1', { priority: 'low' });
    q.add('resync-2', { priority: 'low' });
    q.add('person');
    q.add('resync-2');
    expect(await drain(q)).toEqual(['person', 'resync-2', 'resync-1']);
  });

  it('does not starve low priority', async () => {
    const { queue: q } = queue();
    q.add('low', { priority: 'low' });
    for (let at = 0; at < 100; at += 1) q.add(`high-${at}`);
    expect((await drain(q)).indexOf('low')).toBe(15);
  });

  it('backs off from 5 ms to 16 min, and starts over after forget', async () => {
    const { queue: q } = queue();
    const delays = Array.from({ length: 20 }, () => q.addRateLimited('a'));
    expect(delays.slice(0, 4)).toEqual([5, 10, 20, 40]);
    expect(delays[19]).toBe(16 * 60_000);
    q.forget('a');
    expect(q.addRateLimited('a')).toBe(5);
  });

  it('returns undefined to all waiting callers when it is shut down', async () => {
    const { queue: q, clock } = queue();
    const waiting = q.get();
    q.add('later', { afterMs: 10 });
    q.shutDown();
    expect(await waiting).toBeUndefined();
    q.add('a');
    expect(await q.get()).toBeUndefined();
    expect(clock.timers).toBe(0);
  });

  it('never loses a key, returns it twice or too early, in whatever order it is used', async () => {
    const key = fc.constantFrom('a', 'b', 'c', 'd');
    const step = fc.oneof(
      fc.record({
        do: fc.constant('add' as const),
        key,
        afterMs: fc.constantFrom(0, 0, 5, 50),
        priority: fc.constantFrom('high' as const, 'low' as const),
      }),
      fc.record({ do: fc.constant('take' as const) }),
      fc.record({ do: fc.constant('done' as const), key }),
      fc.record({ do: fc.constant('pass' as const), ms: fc.constantFrom(1, 5, 60) }),
    );
    await fc.assert(
      fc.asyncProperty(fc.array(step, { maxLength: 80 }), async (steps) => {
        const { queue: q, clock } = queue();
        /** The due time of each queued key. */
        const wanted = new Map<string, number>();
        const working = new Set<string>();
        const take = async () => {
          const taken = await q.get();
          expect(working.has(taken!)).toBe(false);
          expect(wanted.get(taken!)).toBeLessThanOrEqual(clock.monotonic());
          wanted.delete(taken!);
          working.add(taken!);
        };
        for (const one of steps) {
          if (one.do === 'add') {
            const due = clock.monotonic() + one.afterMs;
            wanted.set(one.key, Math.min(due, wanted.get(one.key) ?? due));
            q.add(one.key, one);
          } else if (one.do === 'take' && q.depth > 0) {
            await take();
          } else if (one.do === 'done') {
            working.delete(one.key);
            q.done(one.key);
          } else if (one.do === 'pass') {
            clock.passAtOnce(one.ms);
          }
          const ready = [...wanted].filter(([name, due]) => due <= clock.monotonic() && !working.has(name));
          expect(q.depth).toBe(ready.length);
        }
        for (const name of working) q.done(name);
        working.clear();
        clock.passAtOnce(1000);
        await settle();
        while (q.depth > 0) {
          await take();
          for (const name of working) q.done(name);
          working.clear();
        }
        expect([...wanted.keys()]).toEqual([]);
      }),
      { numRuns: 300 },
    );
  });
});
