import { once } from 'node:events';
import { setImmediate as turn } from 'node:timers/promises';
import { pino } from 'pino';
import { expect, it } from 'vitest';
import { sleep } from '../../../../src/lib/base/index.ts';
import type { Report } from '../../../../src/network/overlay/index.ts';
import { Idleness } from '../../../../src/validator/idleness.ts';
import type { Service, Services } from '../../../../src/validator/service.ts';
import { runServices } from '../../../../src/validator/start/run-services.ts';
import { Wakeup } from '../../../../src/validator/wakeup.ts';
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
        {
          charters: { open: async () => undefined },
          idleness: { isIdle: false, sleep: (ms) => note(`sleep ${ms}`) },
          log,
        },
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

it('runs loops less often while the validator is idle, and at once when that ends', async () => {
  const clock = new ManualClock();
  const world = {
    monotonic: () => clock.monotonic(),
    sleep: (ms: number, until: AbortSignal) => sleep(clock, ms, until),
  };
  const idleness = new Idleness(world);
  const report = { models: [], problems: [] } as unknown as Report;
  idleness.observe(report, false);
  await clock.pass(62_000);
  idleness.observe(report, false);
  const [usual, costly]: [number[], number[]] = [[], []];
  const loops = [
    { what: 'look', everyMs: 1000, wakeup: new Wakeup(world.sleep), run: () => usual.push(clock.monotonic()) },
    { what: 'measure', everyMs: 1000, idleEveryMs: 60_000, run: () => costly.push(clock.monotonic()) },
  ];
  await using opened = new AsyncDisposableStack();
  const charters = { open: async () => undefined };
  await runServices({ a: { loops } }, { charters, idleness, log: pino({ level: 'silent' }) }, opened);
  await clock.pass(30_000);
  idleness.interrupt();
  await clock.pass(1000);
  expect({ usual, costly }).toEqual({ usual: [75_000, 90_000, 92_000, 93_000], costly: [92_000, 93_000] });
});
