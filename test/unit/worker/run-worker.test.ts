import { describe, expect, it } from 'vitest';
import { WorkerProgress } from '../../../src/cli/render/worker-progress.ts';
import { type Clock, seeded } from '../../../src/lib/base/index.ts';
import { type Assignment, type HostLink, RequestError } from '../../../src/network/overlay/index.ts';
import { TaskError, type WorkerError } from '../../../src/worker/errors.ts';
import { runWorker } from '../../../src/worker/run-worker.ts';
import type { WorkerEvent } from '../../../src/worker/types.ts';
import { digitsHost, taskOf } from '../ml/learning/rounds/hosts.ts';
import { invitationOf } from './fixtures.ts';

const second = 1000;
const minute = 60 * second;
const TASK_MS = 10 * second;
const at = { peer: 'host', protocol: 'join' };
const refusal = (code: string, text = 'No.'): Error => new RequestError('refused', { ...at, code }, text);
const outage = new RequestError('unreachable', at, 'reset');
const wait = (reason: 'idle' | 'finished'): Assignment => ({ kind: 'wait', reason, retryMs: 5 * second });

interface Script {
  readonly minutes?: number;
  readonly cpus?: number;
  /** Fails a connection or a request, or replaces a task. */
  readonly host?: (now: number, address: string) => Error | Assignment | false;
  readonly compute?: (nth: number) => Error | 'diverges' | false;
}

let work: { readonly setup: Assignment; readonly task: Assignment } | undefined;

/** Runs a worker in simulated time. Its invitation has the addresses `a` and `b`, and expires after an hour. */
async function play({ minutes = 5, cpus = 8, host = () => false, compute = () => false }: Script) {
  work ??= await digitsHost().then((engine) => ({
    setup: { kind: 'setup' as const, digest: 'digest', bytes: engine.taskSetup().bytes },
    task: { kind: 'task' as const, id: 1, timeoutMs: minute, ...taskOf(engine) },
  }));
  const seen = { now: 0, loads: 0, closedAt: [] as number[], computed: 0, results: 0, dialed: new Set<string>() };
  const events: (readonly [WorkerEvent, number])[] = [];
  const stop = new AbortController();
  const pass = (ms: number): void => {
    seen.now += ms;
    if (seen.now >= minutes * minute) stop.abort();
  };
  const clock: Clock = {
    now: () => seen.now,
    monotonic: () => seen.now,
    after(ms, run) {
      void Promise.resolve(ms).then(pass).then(run);
      return () => {};
    },
  };
  const unlessError = <T>(value: T | Error): T => {
    if (value instanceof Error) throw value;
    return value;
  };
  const linkTo = (address: string): HostLink => ({
    ...{ host: address, model: 'digits', closed: stop.signal, [Symbol.asyncDispose]: async () => {} },
    next: async (setup) => unlessError(host(seen.now, address)) || (setup === undefined ? work!.setup : work!.task),
    async submit() {
      seen.results++;
      return 'accepted';
    },
    chunk: () => Promise.reject(outage),
  });
  const error = await runWorker({
    invitation: await invitationOf({ addresses: ['a', 'b'], until: new Date(60 * minute) }),
    ...{ release: '1', folder: '', env: {}, clock, random: seeded(1), signal: stop.signal },
    cpuMs: () => 0,
    limits: { cpus, memory: 1, disk: 1 },
    onEvent: (event) => events.push([event, seen.now]),
    async connect({ address }) {
      seen.dialed.add(address);
      unlessError(host(seen.now, address));
      return linkTo(address);
    },
    async startProcess({ onCpu }) {
      seen.loads++;
      return {
        ...{ backend: 'wasm', maxStartBytes: 1, close: async () => void seen.closedAt.push(seen.now) },
        async compute() {
          pass(TASK_MS);
          onCpu(TASK_MS);
          return unlessError(compute(++seen.computed)) ? undefined : new Uint8Array();
        },
      };
    },
  }).catch((thrown: WorkerError) => thrown);
  expect(seen.closedAt).toHaveLength(seen.loads);
  const progress = new WorkerProgress(false);
  const total = { accepted: 0, probation: 0, late: 0, rows: 0, computeMs: 0 };
  const lines = events.flatMap(([event, now]) => progress.lineFor(event, total, now) ?? []);
  return { ...seen, lines, error: error?.message };
}

describe('a worker', () => {
  it('rests so that it keeps to a fraction of a core', async () => {
    expect(await play({ minutes: 10, cpus: 0.2 })).toMatchObject({ results: 12 });
    expect(await play({ minutes: 10 })).toMatchObject({ results: 60 });
  });

  it('saves up no CPU time while it waits', async () => {
    const { results } = await play({ cpus: 0.2, host: (now) => now < 4 * minute && wait('idle') });
    expect(results).toBe(2);
  });

  it('moves to another host without loading the model again', async () => {
    const played = await play({ host: (now, address) => now > minute && address === 'a' && outage });
    expect(played).toMatchObject({ loads: 1, results: 30, error: undefined });
    expect(played.lines).toContain('Connected to b at b.');
  });

  it.each([
    ['an outage', outage],
    ['a pause of training', wait('idle')],
  ])('frees its memory during %s, says little, and then goes on', async (_, answer) => {
    const played = await play({ minutes: 31, host: (now) => now >= minute && now < 30 * minute && answer });
    expect(played).toMatchObject({ loads: 2, error: undefined });
    expect(played.closedAt[0]).toBeLessThan(7 * minute);
    expect(played.results).toBeGreaterThan(10);
    expect(played.lines.length).toBeLessThan(18);
  });

  it('is silent when a host without work sends it away, but tells of an outage after that', async () => {
    let asked = 0;
    const { lines } = await play({ host: (now) => (++asked % 6 === 0 || now > 4 * minute ? outage : wait('idle')) });
    expect(lines).toEqual([
      'Connected to a at a.',
      'The model is not being trained now. Waiting.',
      expect.stringContaining('No connection'),
      expect.stringContaining('No connection'),
    ]);
  });

  it('stops dialing when its invitation expires', async () => {
    expect((await play({ minutes: 61, host: () => outage })).error).toContain('expired at 1970-01-01T01:00');
  });

  it('ends when training stays finished', async () => {
    const host = (now: number) => (now < 20 * second || now >= minute) && wait('finished');
    expect(await play({ host })).toMatchObject({ results: 4, now: 90 * second, error: undefined });
  });

  it('goes on after occasional crashes, and after tasks that diverge', async () => {
    const compute = (nth: number) => (nth < 5 ? 'diverges' : nth % 2 === 0 && new TaskError('Crashed.', ''));
    const { results, error } = await play({ compute });
    expect(error).toBeUndefined();
    expect(results).toBeGreaterThan(10);
  });

  it('ends after three crashes in a row', async () => {
    expect(await play({ compute: () => new TaskError('Crashed.', '') })).toMatchObject({ loads: 3, error: 'Crashed.' });
  });

  it.each([
    ['a setup that is none', () => ({ ...work!.setup, bytes: Buffer.from('{}') }), 'setup of the host is invalid'],
    ['a task before the setup', () => work!.task, 'before its model'],
  ])('refuses %s', async (_, host, message) => {
    expect(await play({ host })).toMatchObject({ loads: 0, error: expect.stringContaining(message) });
  });
});

describe('a refusal', () => {
  it.each([
    ['expired', 'has expired'],
    ['dropped', 'has dropped this worker. It says: No.'],
    ['release', 'another release. It says: No.'],
    ['not-invited', 'was revoked'],
    ['unknown-host', 'not a validator that the invitation names'],
  ])('with the code %s ends the worker', async (code, message) => {
    expect((await play({ minutes: 20, host: () => refusal(code) })).error).toContain(message);
  });

  it('of a copied invitation does not make the worker try another host', async () => {
    expect(await play({ host: () => refusal('duplicate') })).toMatchObject({
      error: 'Another worker is running with this invitation.',
      dialed: new Set('a'),
    });
  });

  it.each([
    ['not-invited', 10],
    ['duplicate', 45],
    ['not-host', 200],
    ['constructor', 200],
  ])('with the code %s may last for %i s', async (code, seconds) => {
    const played = await play({ host: (now) => now < seconds * second && refusal(code) });
    expect(played).toMatchObject({ loads: 1, error: undefined });
  });

  it('cannot control the terminal', async () => {
    const { lines, error } = await play({ host: (now) => refusal(now > 0 ? 'dropped' : 'busy', '\u001b[2J\nFix:') });
    expect(`${lines}${error}`).toMatch(/^[ -~]+Fix:[ -~]+Fix:$/);
  });
});
