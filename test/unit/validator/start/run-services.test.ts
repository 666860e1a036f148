import { EventEmitter, once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, it } from 'vitest';
import { sleep } from '../../../../src/lib/base/index.ts';
import type { ValidatorEventMap } from '../../../../src/validator/events.ts';
import type { Service, Services } from '../../../../src/validator/service.ts';
import { runServices } from '../../../../src/validator/start/run-services.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';

/** Records the calls of services, the pauses of loops and the log in one list. */
function recorder() {
  const events: string[] = [];
  const opened = new AsyncDisposableStack();
  const note = async (event: string): Promise<void> => void events.push(await turn(event));
  const log = pino({}, { write: (line) => void events.push(JSON.parse(line).msg) });
  return {
    events,
    service: (name: string): Service => ({
      start: () => note(`start ${name}`),
      loops: [
        {
          what: 'wait',
          run: (until) =>
            once(until, 'abort')
              .then(() => turn())
              .then(() => note(`end ${name}`)),
        },
      ],
      drain: () => note(`drain ${name}`),
      stop: () => note(`stop ${name}`),
    }),
    run: (services: Services) =>
      runServices(
        services,
        { charters: { open: async () => undefined }, sleep: (ms) => note(`sleep ${ms}`), log },
        opened,
      ),
    close: () => opened.disposeAsync(),
  };
}

const fail = (): Promise<never> => Promise.reject(new Error('broken'));

it('drains all services, then waits for their loops, then stops them in the reverse order', async () => {
  const { events, service, run, close } = recorder();
  await run({ a: service('a'), absent: undefined, b: service('b') });
  await close();
  expect(events).toEqual(['start a', 'start b', 'drain b', 'drain a', 'end a', 'end b', 'stop b', 'stop a']);
});

it('stops all services after a failed start, without running a loop or draining', async () => {
  const { events, service, run, close } = recorder();
  await expect(run({ a: service('a'), b: { ...service('b'), start: fail }, c: service('c') })).rejects.toThrow(
    'broken',
  );
  await close();
  expect(events).toEqual(['start a', 'stop c', 'stop b', 'stop a']);
});

it.each(['drain', 'stop'])('stops the other services if one cannot %s', async (phase) => {
  const { events, service, run, close } = recorder();
  await run({ a: service('a'), b: { [phase]: fail } });
  await expect(close()).rejects.toThrow('broken');
  expect(events).toEqual(['start a', 'drain a', 'end a', 'stop a']);
});

it('repeats a loop that has failed, and does not log a failure that stopping has caused', async () => {
  const { events, run, close } = recorder();
  const repeated = Promise.withResolvers<void>();
  let calls = 0;
  const save = async (until: AbortSignal): Promise<never> => {
    if (++calls === 1) return fail();
    repeated.resolve();
    return once(until, 'abort').then(fail);
  };
  await run({ a: { loops: [{ what: 'save', everyMs: 7, run: save }] } });
  await repeated.promise;
  await close();
  expect(events).toEqual(['sleep 7', 'could not save; trying again', 'sleep 7']);
});

it('logs the failure of a loop that keeps its own pace, and does not call it again', async () => {
  const { events, run, close } = recorder();
  await run({ a: { loops: [{ what: 'listen', run: fail }] } });
  await turn();
  await close();
  expect(events).toEqual(['could not listen']);
});

it('runs a loop less often while the validator is idle, and at once when that ends', async () => {
  const [clock, events] = [new ManualClock(), new EventEmitter<ValidatorEventMap>()];
  const times: number[] = [];
  await using opened = new AsyncDisposableStack();
  await runServices(
    { a: { loops: [{ what: 'look', everyMs: 1000, run: () => times.push(clock.monotonic()) }] } },
    {
      charters: { open: async () => undefined },
      events,
      sleep: (ms, signal) => sleep(clock, ms, signal),
      log: pino({ level: 'silent' }),
    },
    opened,
  );
  events.emit('idle', true);
  await clock.pass(20_000);
  events.emit('idle', false);
  await clock.pass(1000);
  expect(times).toEqual([1000, 16_000, 20_000, 21_000]);
});
