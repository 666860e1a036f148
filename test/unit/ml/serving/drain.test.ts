import { describe, expect, it } from 'vitest';
import { Drain } from '../../../../src/ml/serving/index.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';
import { Stand } from './fixtures.ts';

/** Milliseconds from the start of draining until the server stops listening, and until it may be closed. */
async function drained(before: (drain: Drain, clock: ManualClock) => unknown, hasLongRequests = false) {
  const clock = new ManualClock();
  const drain = new Drain(clock, () => hasLongRequests);
  await before(drain, clock);
  const start = clock.monotonic();
  const times: { listening?: number; done?: number } = {};
  void drain
    .run(() => Object.assign(times, { listening: clock.monotonic() - start }))
    .then(() => hasLongRequests && Object.assign(times, { saving: clock.monotonic() - start }))
    .then(() => drain.finish())
    .then(() => Object.assign(times, { done: clock.monotonic() - start }));
  await clock.pass(20_000);
  return times;
}

describe('a validator that is stopped', () => {
  it('does not wait if nobody has asked lately', async () => {
    const times = await drained((drain, clock) => {
      drain.begin()();
      return clock.pass(60_000);
    });
    expect(times).toEqual({ done: 0 });
  });

  it('answers until no request has come for four seconds', async () => {
    const times = await drained((drain, clock) => {
      drain.begin()();
      clock.after(1_490, () => drain.begin()());
    });
    expect(times).toEqual({ done: 5_500 });
  });

  it('waits for open requests', async () => {
    expect(await drained((drain, clock) => clock.after(4_990, drain.begin()))).toEqual({
      listening: 4_000,
      done: 5_000,
    });
  });

  it('ends well within the grace period of its pod, whatever clients do', async () => {
    const times = await drained((drain, clock) => {
      drain.begin();
      for (let ms = 0; ms < 20_000; ms += 500) clock.after(ms, () => drain.begin());
    });
    expect(times).toEqual({ listening: 9_000, done: 13_000 });
  });

  it('saves its state in time, and does not cut off a long completion', async () => {
    expect(await drained((drain, clock) => clock.after(18_990, drain.begin()), true)).toMatchObject({
      saving: 13_000,
      done: 19_000,
    });
  });

  it('tells clients to close their connections', async () => {
    const drain = new Drain(new ManualClock());
    const { predict } = new Stand().http({ drain });
    expect((await predict({ instances: [[1]] })).headers.connection).not.toBe('close');
    void drain.run(() => undefined);
    const answer = await predict({ instances: [[1]] });
    expect([answer.statusCode, answer.headers.connection]).toEqual([200, 'close']);
  });
});
