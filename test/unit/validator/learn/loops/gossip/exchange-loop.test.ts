import { describe, expect, it } from 'vitest';
import { type MergeOutcome, type Routing, STEADY } from '../../../../../../src/ml/learning/index.ts';
import {
  ExchangeLoop,
  type ExchangeLoopOptions,
} from '../../../../../../src/validator/learn/loops/gossip/exchange-loop.ts';
import { gate, Sleeps } from '../../../fixtures.ts';

const accepted: MergeOutcome = { age: 1, accepted: true, isNews: true, distance: 0, gain: 0 };
const bytes = (text: string) => new TextEncoder().encode(text);

/** Sends to the first who is free. */
const first: Routing = {
  next: ({ neighbours, isFree }) => [{ way: 'peer', to: neighbours.filter(isFree).slice(0, 1) }],
  relation: () => 'peer',
  failed: () => undefined,
};

/** A loop around a learner that writes down what is done with it. */
function loop(overrides: Partial<ExchangeLoopOptions> = {}) {
  const done: string[] = [];
  const sleeps = new Sleeps();
  let now = 0;
  const made = new ExchangeLoop({
    learner: {
      message: async () => bytes('own'),
      merge: async (message) => {
        done.push(`merge ${new TextDecoder().decode(message)}`);
        return accepted;
      },
      update: async () => {
        done.push('update');
        now += 40;
        return { age: 10, loss: 0.5 };
      },
    },
    routing: first,
    sendPolicy: STEADY,
    waitMilliseconds: 1000,
    members: () => [],
    trust: () => 1,
    neighbours: () => ['anna'],
    send: async (peer) => void done.push(`send to ${peer}`),
    random: () => 0.5,
    sleep: sleeps.sleep,
    monotonic: () => now,
    now: () => now,
    on: { sent: () => undefined, merged: () => undefined, updated: () => undefined },
    ...overrides,
  });
  return { loop: made, done, sleeps };
}

/** Every promise that could be settled by now is. */
const settled = () => new Promise((resolve) => setImmediate(resolve));
const never = new AbortController().signal;

describe('a round of gossip learning', () => {
  it('merges received models, trains, then sends the result', async () => {
    const { loop: one, done } = loop();
    one.receive('bert', bytes('from bert'));
    await one.round(never);
    expect(done).toEqual(['merge from bert', 'update', 'send to anna']);
  });

  it('merges no model of a convicted validator, not even one that was waiting', async () => {
    const convicted = ['bert'];
    const { loop: one, done } = loop({ isConvicted: (peer) => convicted.includes(peer) });
    for (const peer of ['anna', 'bert', 'carl']) one.receive(peer, bytes(`from ${peer}`));
    convicted.push('carl');
    await one.round(never);
    expect(done).toEqual(['merge from anna', 'update', 'send to anna']);
  });

  it('only merges received models while training is paused', async () => {
    let isPaused = true;
    const { loop: one, done } = loop({ isPaused: () => isPaused });
    one.receive('bert', bytes('from bert'));
    await one.round(never);
    expect(done).toEqual(['merge from bert']);
    isPaused = false;
    await one.round(never);
    expect(done).toEqual(['merge from bert', 'update', 'send to anna']);
  });

  it('makes all calls to the learner at once, unless received models influence what is sent', async () => {
    const asked: string[] = [];
    const merged = gate();
    const learner = {
      merge: async () => {
        asked.push('merge');
        await merged.passed;
        return accepted;
      },
      update: async () => {
        asked.push('update');
        return { age: 10, loss: 0.5 };
      },
      message: async () => {
        asked.push('message');
        return bytes('own');
      },
    };
    const { loop: gossiping } = loop({ learner });
    gossiping.receive('bert', bytes('from bert'));
    const all = gossiping.round(never);
    expect(asked.splice(0)).toEqual(['merge', 'update', 'message']);
    const { loop: listening } = loop({ learner, routing: { ...first, heard: () => void asked.push('heard') } });
    listening.receive('bert', bytes('from bert'));
    const inTurn = listening.round(never);
    await settled();
    expect(asked).toEqual(['merge']);
    merged.open();
    await Promise.all([all, inTurn]);
    expect(asked).toEqual(['merge', 'heard', 'update', 'message']);
  });

  it('does not treat a neighbour as busy when there was nothing to send', async () => {
    const said = [undefined, bytes('own')];
    const { loop: one, done } = loop({
      learner: {
        merge: async () => accepted,
        update: async () => ({ age: 1, loss: 0 }),
        message: async () => said.shift(),
      },
    });
    await one.round(never);
    expect(done).toEqual([]);
    await one.round(never);
    expect(done).toEqual(['send to anna']);
  });

  it('merges only the newest model of each neighbour, once', async () => {
    const { loop: one, done } = loop({ neighbours: () => [] });
    one.receive('bert', bytes('old'));
    one.receive('carl', bytes('from carl'));
    one.receive('bert', bytes('new'));
    await one.round(never);
    await one.round(never);
    expect(done).toEqual(['merge new', 'merge from carl', 'update', 'update']);
  });

  it('does not wait for a slow neighbour, nor sends it a second model meanwhile', async () => {
    const slow = gate();
    const sent: string[] = [];
    const { loop: one, done } = loop({
      neighbours: () => ['slow', 'quick'],
      random: () => 0,
      send: async (peer) => {
        sent.push(peer);
        if (peer === 'slow') await slow.passed;
      },
    });
    await one.round(never);
    await one.round(never);
    expect(done).toEqual(['update', 'update']);
    expect(sent).toEqual(['slow', 'quick']);
    slow.open();
    await settled();
    await one.round(never);
    expect(sent.at(-1)).toBe('slow');
  });

  it('continues when a neighbour does not accept the model, and reports which one', async () => {
    const failures: string[] = [];
    const unreached: string[] = [];
    const { loop: one, done } = loop({
      routing: { ...first, failed: (peer) => void unreached.push(peer) },
      send: async () => {
        throw new Error('gone');
      },
      on: {
        sent: (peer, _bytes, error) =>
          void failures.push(`${peer}: ${error instanceof Error ? error.message : 'taken'}`),
        merged: () => undefined,
        updated: () => undefined,
      },
    });
    await one.round(never);
    await settled();
    expect(done).toEqual(['update']);
    expect(failures).toEqual(['anna: gone']);
    expect(unreached).toEqual(['anna']);
  });

  it('trains without neighbours', async () => {
    const { loop: one, done } = loop({ neighbours: () => [] });
    await one.round(never);
    expect(done).toEqual(['update']);
  });

  it('reports the duration of an update', async () => {
    const took: number[] = [];
    const on = {
      sent: () => undefined,
      merged: () => undefined,
      updated: (u: { milliseconds: number }) => void took.push(u.milliseconds),
    };
    await loop({ on }).loop.round(never);
    expect(took).toEqual([40]);
  });
});

it('passes the reported ages to the learner with each message', async () => {
  const told: unknown[] = [];
  const { loop: one } = loop({
    trust: () => 0.5,
    ages: () => [30, 40],
    learner: {
      message: async () => bytes(''),
      update: async () => ({ age: 10, loss: 0.5 }),
      merge: async (_message, sender) => {
        told.push(sender);
        return accepted;
      },
    },
  });
  one.receive('bert', bytes('from bert'));
  await one.round(never);
  expect(told).toEqual([{ relation: 'peer', peer: 'bert', trust: 0.5, ages: [30, 40] }]);
});

describe('the loop', () => {
  it('begins a round after half to one and a half of the wait, training included, until aborted', async () => {
    const draws = [0, 0.999];
    const stop = new AbortController();
    const { loop: one, done, sleeps } = loop({ neighbours: () => [], random: () => draws.shift() ?? 0.5 });
    const running = one.run(stop.signal);
    await sleeps.next();
    await sleeps.next();
    stop.abort();
    await running;
    expect(sleeps.asked[0]).toBe(500);
    expect(sleeps.asked[1]).toBeCloseTo(1499 - 40);
    expect(done.length).toBeLessThanOrEqual(2);
    expect(done[0]).toBe('update');
  });

  it('hardly waits if training takes longer than the wait', async () => {
    const stop = new AbortController();
    const { loop: one, sleeps } = loop({ neighbours: () => [], waitMilliseconds: 20 });
    const running = one.run(stop.signal);
    await sleeps.next(20);
    await sleeps.next(1);
    stop.abort();
    await running;
    expect(sleeps.asked.slice(0, 2)).toEqual([20, 1]);
  });

  it('ends with the error of a learner that has stopped', async () => {
    const { loop: one, sleeps } = loop({
      neighbours: () => [],
      learner: {
        message: async () => bytes(''),
        merge: async () => accepted,
        update: async () => {
          throw new Error('the worker ended');
        },
      },
    });
    const running = one.run(never);
    await sleeps.next();
    await expect(running).rejects.toThrow('the worker ended');
  });
});
