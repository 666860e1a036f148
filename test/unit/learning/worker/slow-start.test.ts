import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { DataProgress } from '../../../../src/data/index.ts';
import { createLearner, type TrainingThread } from '../../../../src/learning/worker/learner.ts';
import type { Report } from '../../../../src/learning/worker/protocol.ts';
import { DIGITS, digitsSpec } from '../fleet.ts';

/** Stands for the training thread: reports what the test has it report. */
let thread: EventEmitter & TrainingThread;

const minute = 60_000;
const say = (report: Report): void => void thread.emit('message', [report]);
const progress = (bytes: number): DataProgress => ({ file: 'large.csv', step: 'reading', bytes, of: 3.9e9 });

function start(onProgress?: (progress: DataProgress) => void) {
  const model = { uid: 'uid-1', name: 'digits', spec: digitsSpec(), probeSeed: 7 };
  thread = Object.assign(new EventEmitter(), { postMessage: () => undefined, terminate: async () => 0 });
  const init = { model, partition: { index: 0, of: 1 }, data: DIGITS, log: () => undefined, onProgress };
  return createLearner(init, () => thread);
}

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('waits for a table that takes an hour to read, and does what was asked meanwhile', async () => {
  const heard: DataProgress[] = [];
  const learner = start((one) => heard.push(one));
  const update = learner.update();
  for (let at = 1; at <= 60; at++) {
    say({ kind: 'progress', progress: progress(at * 65e6) });
    await vi.advanceTimersByTimeAsync(minute);
  }
  expect(heard).toHaveLength(60);
  const input = { columns: 64, scaling: { factor: 1 } };
  say({ kind: 'ready', backend: 'wasm', audit: undefined, maxStateBytes: 0, maxMessageBytes: 1, input });
  await learner.ready();
  say({ kind: 'done', id: 0, cpuSeconds: 1, result: { age: 10, loss: 1 } });
  expect(await update).toEqual({ age: 10, loss: 1 });
});

it('ends a start that no longer advances, and says what it was doing', async () => {
  const learner = start();
  const ready = expect(learner.ready()).rejects.toThrow('did not advance for 180 s while it read large.csv');
  say({ kind: 'progress', progress: progress(65e6) });
  await vi.advanceTimersByTimeAsync(6 * minute);
  await ready;
});

it('ends a call that takes too long once the learner is ready', async () => {
  const learner = start();
  const update = expect(learner.update()).rejects.toThrow('did not answer update within 60 s');
  await vi.advanceTimersByTimeAsync(2 * minute);
  say({
    kind: 'ready',
    backend: 'wasm',
    audit: undefined,
    maxStateBytes: 0,
    maxMessageBytes: 1,
    input: { columns: 64, scaling: { factor: 1 } },
  });
  await vi.advanceTimersByTimeAsync(minute);
  await update;
});
