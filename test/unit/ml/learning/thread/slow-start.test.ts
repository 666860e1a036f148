import { EventEmitter } from 'node:events';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import type { WorkerHandle } from '../../../../../src/lib/threads/index.ts';
import { type DataProgress, safe } from '../../../../../src/ml/data/index.ts';
import { createLearner } from '../../../../../src/ml/learning/create-learner.ts';
import { TrainingThreads } from '../../../../../src/ml/learning/thread/sharing.ts';
import { DIGITS, digitsSpec } from '../fleet.ts';

/** Stands for the training thread: reports what the test has it report. */
let thread: EventEmitter & WorkerHandle;
let another: () => unknown;
let started: number;
let learnerId: number;

const minute = 60_000;
const say = (message: object): void => void thread.emit('message', message);
const READY = { id: 0, result: {} };
const progress = (bytes: number): DataProgress => ({ file: safe`large.csv`, step: 'reading', bytes, of: 3.9e9 });

async function start(onProgress?: (progress: DataProgress) => void) {
  const model = { uid: 'uid-1', name: 'digits', spec: digitsSpec(), probeSeed: 7 };
  const postMessage = ({ request }: { request: { learner: number } }) => {
    learnerId = request.learner;
  };
  thread = Object.assign(new EventEmitter(), { postMessage, terminate: async () => 0 });
  const init = { model, partition: { index: 0, of: 1 }, data: DIGITS, log: () => undefined, onProgress };
  started = 0;
  const threads = new TrainingThreads(undefined, () => {
    started++;
    return thread;
  });
  another = () => createLearner({ ...init, model: { ...model, uid: 'uid-2' } }, threads);
  const learner = createLearner(init, threads);
  await vi.advanceTimersByTimeAsync(0);
  return learner;
}

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

it('waits for a table that takes an hour to read, and does what was asked meanwhile', async () => {
  const heard: DataProgress[] = [];
  const learner = await start((one) => heard.push(one));
  const update = learner.update();
  for (let at = 1; at <= 60; at++) {
    say({ notice: { learner: learnerId, progress: progress(at * 65e6) } });
    await vi.advanceTimersByTimeAsync(minute);
  }
  expect(heard).toHaveLength(60);
  say(READY);
  await learner.ready();
  say({ id: 1, result: [{ cpuSeconds: 1, result: { age: 10, loss: 1 } }] });
  expect(await update).toEqual({ age: 10, loss: 1 });
});

it('ends a start that no longer advances, and says what it was doing', async () => {
  const learner = await start();
  const ready = expect(learner.ready()).rejects.toThrow('did not advance for 180 s while it read large.csv');
  say({ notice: { learner: learnerId, progress: progress(65e6) } });
  await vi.advanceTimersByTimeAsync(6 * minute);
  await ready;
});

it('ends a call that takes too long once the learner is ready', async () => {
  const learner = await start();
  const update = expect(learner.update()).rejects.toThrow('did not answer update within 60 s');
  await vi.advanceTimersByTimeAsync(2 * minute);
  say(READY);
  await vi.advanceTimersByTimeAsync(minute);
  await update;
});

it('lets the next model start as soon as the first turns out to be large', async () => {
  await start();
  another();
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toBe(1);
  say({ notice: { learner: learnerId, isLarge: true } });
  await vi.advanceTimersByTimeAsync(0);
  expect(started).toBe(2);
});
