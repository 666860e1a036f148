import { expect, it } from 'vitest';
import { Demand, MAX_HELD_REQUESTS } from '../../../../src/ml/serving/demand.ts';
import type { Call } from '../../../../src/ml/serving/types.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';

/** A pod that only forwards, while the servers sleep. */
function holder(serving: object = { scaleToZero: { holdSeconds: 5 } }) {
  const clock = new ManualClock();
  const model = { uid: 'uid', name: 'loans', spec: { serving } } as CharterModel;
  const state = { isServed: false, isDraining: false };
  const demand = new Demand({
    async answer(_, { body }) {
      await Promise.resolve();
      return { status: state.isServed ? 200 : 503, body: '', events: body === 'stream' ? [{ text: 'a' }] : undefined };
    },
    model: () => model,
    isUnserved: () => !state.isServed,
    isDraining: () => state.isDraining,
    onRequested: () => undefined,
    clock,
  });
  const statuses: number[] = [];
  const ask = (verb: Call['verb'] = 'predict', body = '{}'): void =>
    void demand.answer(model, { verb, body }).then(({ status }) => statuses.push(status));
  const stream = (signal: AbortSignal) => {
    state.isServed = true;
    return demand.answer(model, { verb: 'predict', body: 'stream', signal });
  };
  return { clock, state, demand, statuses, ask, stream };
}

it('holds a request until a server has woken, and reports it for a while longer', async () => {
  const { clock, state, demand, statuses, ask } = holder();
  ask();
  await clock.pass(4000);
  expect([statuses, demand.requested()]).toEqual([[], ['uid']]);
  state.isServed = true;
  await clock.pass(10_000);
  expect([statuses, demand.requested()]).toEqual([[200], ['uid']]);
  await clock.pass(10_000);
  expect(demand.requested()).toEqual([]);
});

it('holds a request whose server stops while it is asked', async () => {
  const { clock, state, statuses, ask } = holder();
  state.isServed = true;
  ask();
  state.isServed = false;
  await clock.pass(1000);
  state.isServed = true;
  await clock.pass(1000);
  expect(statuses).toEqual([200]);
});

it.each(['status', 'metadata'] as const)(
  'neither holds nor reports a call for the %s, which needs no key',
  async (verb) => {
    const { clock, demand, statuses, ask } = holder();
    ask(verb);
    await clock.pass(0);
    expect([statuses, demand.requested()]).toEqual([[503], []]);
  },
);

it('holds nothing for a Model without scaleToZero', async () => {
  const { clock, statuses, ask } = holder({});
  ask();
  await clock.pass(0);
  expect(statuses).toEqual([503]);
});

it('gives up after holdSeconds', async () => {
  const { clock, statuses, ask } = holder();
  ask();
  await clock.pass(5000);
  expect(statuses).toEqual([503]);
});

it('refuses more requests than it may hold, and lets all go when the pod stops', async () => {
  const { clock, state, statuses, ask } = holder();
  for (let count = 0; count <= MAX_HELD_REQUESTS; count++) ask();
  await clock.pass(0);
  expect(statuses).toEqual([429]);
  state.isDraining = true;
  await clock.pass(250);
  expect(statuses).toEqual([429, ...Array(MAX_HELD_REQUESTS).fill(503)]);
});

it('has room for large requests again once the held ones have ended', async () => {
  const { clock, statuses, ask } = holder();
  const body = ' '.repeat(20 * 1024 * 1024);
  ask('predict', body);
  ask('predict', body);
  await clock.pass(5000);
  ask('predict', body);
  await clock.pass(5000);
  expect(statuses).toEqual([429, 503, 503]);
});

it.each(['is read to its end', 'is left unread'])('reports a model until its stream %s', async (how) => {
  const { clock, demand, stream } = holder();
  const client = new AbortController();
  const { events } = await stream(client.signal);
  await clock.pass(60_000);
  expect(demand.requested()).toEqual(['uid']);
  if (how === 'is left unread') client.abort();
  else expect(await Array.fromAsync(events!)).toEqual([{ text: 'a' }]);
  await clock.pass(15_000);
  expect(demand.requested()).toEqual([]);
});

it('does not go on reporting a stream whose client has left before it began', async () => {
  const { clock, demand, stream } = holder();
  await stream(AbortSignal.abort());
  await clock.pass(15_000);
  expect(demand.requested()).toEqual([]);
});
