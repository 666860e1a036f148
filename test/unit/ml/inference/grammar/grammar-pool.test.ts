import { EventEmitter } from 'node:events';
import { expect, it } from 'vitest';
import { aborted } from '../../../../../src/lib/base/index.ts';
import { GrammarPool, IDLE_MS, MAX_WAITING, WAIT_MS } from '../../../../../src/ml/inference/grammar/grammar-pool.ts';
import { GRAMMAR_MS } from '../../../../../src/ml/inference/grammar/grammar-thread.ts';
import { ManualClock, settled } from '../../../network/chunks/manual-clock.ts';

const vocabulary = { bytes: '', ends: new Int32Array(), endTokens: [] };

/** Its workers compile at once, but never finish a spec that starts with "slow". */
function poolOf(maxThreads: number, cpuShare = 1) {
  const clock = new ManualClock();
  const seen = { workers: 0, compiled: [] as string[] };
  class Worker extends EventEmitter {
    postMessage({ id, request: { spec } }: { id: number; request: { spec: string } }): void {
      seen.compiled.push(spec);
      if (!spec.startsWith('slow')) queueMicrotask(() => this.emit('message', { id }));
    }
    cpuUsage = async () => ({ user: clock.monotonic() * 1000 * cpuShare, system: 0 });
    terminate = async (): Promise<number> => seen.workers--;
  }
  const startWorker = (): Worker => {
    seen.workers += 1;
    return new Worker();
  };
  const pool = new GrammarPool({ maxThreads, clock, startWorker });
  const start = (spec: string) => {
    const ended = new AbortController();
    const request = { state: 'waiting', end: () => ended.abort() };
    const work = (): Promise<void> => {
      request.state = 'running';
      return aborted(ended.signal);
    };
    pool.using({ vocabulary, spec }, ended.signal, work).catch(({ name }) => Object.assign(request, { state: name }));
    return request;
  };
  return { clock, seen, start };
}

it('equal grammars share a thread, which ends when it is idle', async () => {
  const { clock, seen, start } = poolOf(4);
  const requests = ['a', 'a', 'b'].map(start);
  await clock.pass(IDLE_MS);
  expect(seen).toEqual({ workers: 2, compiled: ['a', 'b'] });
  for (const { end } of requests.slice(1)) end();
  await clock.pass(IDLE_MS);
  expect(seen.workers).toBe(1);
});

it('a free thread goes to the first request that still waits', async () => {
  const { seen, start } = poolOf(1);
  const [first, second] = ['a', 'b', 'c', 'd'].map(start);
  await settled();
  second!.end();
  first!.end();
  await settled();
  expect(seen).toEqual({ workers: 1, compiled: ['a', 'c'] });
});

it('the queue is limited in length and time, but not for a grammar that has a thread', async () => {
  const { clock, start } = poolOf(1);
  const requests = [...Array(MAX_WAITING + 2).keys(), 0].map(String).map(start).slice(-3);
  await settled();
  expect(requests.map(({ state }) => state)).toEqual(['waiting', 'OverloadedError', 'running']);
  await clock.pass(WAIT_MS);
  expect(requests[0]!.state).toBe('OverloadedError');
});

it('two grammars are compiled at a time, each until its deadline', async () => {
  const { clock, seen, start } = poolOf(4);
  const requests = ['slow 1', 'slow 2'].map(start);
  await clock.pass(GRAMMAR_MS - 1);
  requests.push(start('a'));
  expect(seen.workers).toBe(2);
  await clock.pass(1);
  expect(requests.map(({ state }) => state)).toEqual(['BadInputError', 'BadInputError', 'running']);
  expect(seen.workers).toBe(1);
});

it('a schema is not blamed if the machine is busy', async () => {
  const { clock, start } = poolOf(4, 0.1);
  const request = start('slow');
  await clock.pass(GRAMMAR_MS);
  expect(request.state).toBe('OverloadedError');
});

it('a compilation ends when its last request has left', async () => {
  const { seen, start } = poolOf(4);
  for (const { end } of ['slow', 'slow'].map(start)) {
    expect(seen.workers).toBe(1);
    end();
    await settled();
  }
  expect(seen.workers).toBe(0);
});
