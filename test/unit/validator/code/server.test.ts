import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { get } from 'node:http';
import { PassThrough, Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Clock } from '../../../../src/lib/base/index.ts';
import { streamOf, tensorsIn } from '../../../../src/lib/codec/index.ts';
import { CodeFailedError, CodeGoneError } from '../../../../src/ml/learning/index.ts';
import { encodeSafetensors, streamSafetensors } from '../../../../src/ml/pretrained/index.ts';
import { evaluationOf } from '../../../../src/validator/code/messages.ts';
import { codeAddress, createCodeServer } from '../../../../src/validator/code/server.ts';
import { TrainingPod } from '../../../../src/validator/code/training-pod.ts';
import { bodyOf } from '../../../../src/validator/code/weights-body.ts';
import { ANYWHERE, TOKEN, tensorsOf, vector } from './scripted-pod.ts';

function setUp() {
  const timers = new Set<{ readonly ms: number; readonly run: () => void }>();
  const clock: Clock = {
    now: () => 0,
    monotonic: () => 0,
    after(ms, run) {
      const timer = { ms, run };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
  };
  /** Waits for a timer of this length, and lets it run out. */
  const runOut = async (ms: number): Promise<void> => {
    await expect.poll(() => [...timers].some((timer) => timer.ms === ms), { interval: 1 }).toBe(true);
    for (const timer of [...timers]) if (timer.ms === ms && timers.delete(timer)) timer.run();
  };
  const pod = new TrainingPod(clock);
  const http = createCodeServer({
    callerOf: (digest) =>
      digest === createHash('sha256').update(TOKEN).digest('hex')
        ? { pod, upload: 'cid', isFinished: false }
        : undefined,
    uploads: async () => ({ size: 3, parts: Readable.from([Buffer.from('zip')]) }),
  });
  const next = async (session: string, result: object | string = {}, token = TOKEN, payload?: Buffer) => {
    const headers = {
      authorization: `Bearer ${token}`,
      'content-type': 'application/octet-stream',
      'murmuration-session': session,
      'murmuration-result': typeof result === 'string' ? result : JSON.stringify(result),
    };
    const response = await http.inject({ method: 'POST', url: '/v1/next', headers, ...(payload && { payload }) });
    const header = String(response.headers['murmuration-task'] ?? '{}');
    return { status: response.statusCode, header, task: JSON.parse(header) };
  };
  const link = pod.connect();
  const start = () => link.ask({ fields: { do: 'start', config: { town: 'Zürich' } }, place: ANYWHERE }, 5000);
  /** Lets session `a` answer `start`. Its request then waits. */
  const join = async () => {
    const started = start();
    const waiting = next('a', { id: (await next('a')).task.id }, TOKEN, Buffer.from(encodeSafetensors(vector(1))));
    await started;
    return { waiting };
  };
  return { http, pod, link, next, start, join, runOut };
}

describe('the server for training pods', () => {
  it('refuses another token and a bad session', async () => {
    const { next } = setUp();
    expect((await next('a', {}, 'other')).status).toBe(401);
    expect((await next('a-b')).status).toBe(400);
  });

  it('sends the upload', async () => {
    const { http } = setUp();
    expect((await http.inject({ url: '/v1/code', headers: { authorization: `Bearer ${TOKEN}` } })).body).toBe('zip');
  });

  it('sends a task in ASCII, and again until its result comes', async () => {
    const { next, start } = setUp();
    void start();
    const first = await next('a');
    expect(first.header).toContain('Z\\u00fcrich');
    expect((await next('a', { id: 'earlier' })).task).toEqual(first.task);
  });

  it('answers 204 without a task, and notices code that asks no more', async () => {
    const { link, join, runOut } = setUp();
    const { waiting } = await join();
    await runOut(30_000);
    expect((await waiting).status).toBe(204);
    await runOut(15_000);
    expect(link.broken.reason).toBeInstanceOf(CodeGoneError);
  });

  it('stops a session that another has replaced', async () => {
    const { link, next, join } = setUp();
    const { waiting } = await join();
    void next('b');
    expect((await waiting).task.do).toBe('stop');
    expect(link.broken.reason).toBeInstanceOf(CodeGoneError);
  });

  it('gives an open start to the next session', async () => {
    const { next, start } = setUp();
    void start();
    await next('a');
    expect((await next('b')).task.do).toBe('start');
  });

  it('fails a task that takes too long, and stops its code', async () => {
    const { next, start, runOut } = setUp();
    const failure = start().catch(String);
    await next('a');
    await runOut(5000);
    expect(await failure).toContain('has not finished the task start within 5 s');
    expect((await next('a')).task.do).toBe('stop');
  });

  it.each([
    [{ error: 'No module\nnamed torch' }, 204, 'The code has failed: No module named torch'],
    ['{"rows": -1}', 400, 'broken the protocol'],
    [{ padding: 'x'.repeat(9000) }, 400, 'broken the protocol'],
  ])('fails the learner after a bad result %#', async (result, status, message) => {
    const { next, start } = setUp();
    const failure = start().catch(String);
    expect((await next('a', result)).status).toBe(status);
    expect(await failure).toContain(message);
  });

  it('gives further tasks to code that sends an error twice', async () => {
    const { next, start } = setUp();
    void start();
    const failure = { id: (await next('a')).task.id, error: 'no rows' };
    expect((await next('a', failure)).status).toBe(204);
    void start();
    expect((await next('a', failure)).task.do).toBe('start');
  });

  it.each([
    [{ 'transfer-encoding': 'chunked' }, 411],
    [{ 'content-length': String(2 ** 40) }, 413],
  ])('reads no body of unknown or excessive length %#', async (length, status) => {
    const headers = { authorization: `Bearer ${TOKEN}`, 'murmuration-session': 'a', 'content-type': 'x/y', ...length };
    expect((await setUp().http.inject({ method: 'POST', url: '/v1/next', headers })).statusCode).toBe(status);
  });

  describe('after a result has broken off within its weights', () => {
    async function halfTrained() {
      const setup = setUp();
      const { waiting } = await setup.join();
      const hasHeader = Promise.withResolvers<void>();
      const body = streamSafetensors(streamOf({ tensors: vector(1, 2) }));
      const place = { ...ANYWHERE, check: () => hasHeader.resolve() };
      const trained = setup.link.ask({ fields: { do: 'train' }, body, place }, 5000);
      const { id } = (await waiting).task;
      const [slow, bytes] = [new PassThrough(), encodeSafetensors(vector(7, 8))];
      const first = setup.pod.next(
        'a',
        { result: { id }, body: bodyOf(slow, bytes.length) },
        new AbortController().signal,
      );
      slow.write(bytes.subarray(0, -4));
      await hasHeader.promise;
      return { ...setup, id, trained, finishFirst: () => slow.end(bytes.subarray(-4)) && first };
    }

    it('takes it when it comes again, and lets the first request write no more', async () => {
      const { next, id, trained, finishFirst } = await halfTrained();
      void next('a', { id }, TOKEN, Buffer.from(encodeSafetensors(vector(3, 4))));
      const { weights } = await trained;
      await finishFirst();
      expect(await tensorsIn(weights!)).toEqual(vector(3, 4));
    });

    it('does not let the round be trained again', async () => {
      const { next, trained } = await halfTrained();
      void next('a');
      await expect(trained).rejects.toThrow(CodeGoneError);
    });
  });

  it('ends the learner with the error of the disk, and does not ask for the weights again', async () => {
    const { link, next } = setUp();
    const started = link.ask({ fields: { do: 'start' }, place: { ...ANYWHERE, folder: import.meta.filename } }, 5000);
    const tensors = [{ name: 'w', shape: [600_000], data: new Float32Array(600_000) }];
    void next('a', { id: (await next('a')).task.id }, TOKEN, Buffer.from(encodeSafetensors(tensors)));
    await expect(started).rejects.toThrow('EEXIST');
  });

  it('misses code whose connection ends during a task, and does not blame it for the time', async () => {
    const { http, pod, link, join, runOut } = setUp();
    const { waiting } = await join();
    const failure = link.ask({ fields: { do: 'train' } }, 7000).catch((error: unknown) => error);
    await waiting;
    http.server.timeout = 60_000;
    const url = await http.listen({ host: '127.0.0.1', port: 0 });
    onTestFinished(() => http.close());
    const headers = { authorization: `Bearer ${TOKEN}`, 'murmuration-session': 'a' };
    const presence = get(`${url}/v1/presence`, { headers }).on('error', () => undefined);
    const [{ socket }] = await once(http.server, 'request');
    await expect.poll(() => socket.timeout, { interval: 5, message: 'silence must not end it' }).toBe(0);
    expect(pod.hasJoined).toBe(true);
    presence.socket?.end();
    await expect.poll(() => pod.hasJoined, { interval: 5 }).toBe(false);
    await runOut(7000);
    expect(await failure).toBeInstanceOf(CodeGoneError);
  });

  it('takes the result of code that was missed', async () => {
    const { pod, link, next, join } = setUp();
    const { waiting } = await join();
    const trained = link.ask({ fields: { do: 'train' } }, 7000);
    const { id } = (await waiting).task;
    pod.miss('a');
    void next('a', { id, rows: 3 });
    expect([(await trained).result.rows, pod.hasJoined]).toEqual([3, true]);
  });

  it('stops code after five attempts with the same problem, which frees its GPU', async () => {
    const { pod, next, join } = setUp();
    const { waiting } = await join();
    for (const problem of ['other', 'NaN', 'NaN', 'NaN', 'NaN']) pod.connect(problem);
    void pod.connect('NaN').ask({ fields: { do: 'start' } }, 5000);
    expect((await waiting).task.do).toBe('stop');
    expect((await next('b')).task.do).toBe('start');
  });

  it('listens four ports after that for peers', () => {
    expect(codeAddress('/ip4/0.0.0.0/tcp/4001')).toEqual({ host: '', port: 4005 });
    expect(codeAddress('/ip4/127.0.0.1/tcp/20000')).toEqual({ host: '127.0.0.1', port: 20_004 });
  });
});

describe('what the code sends', () => {
  const body = Buffer.from(encodeSafetensors([...vector(1, 2), { name: 'b', shape: [], data: Float32Array.of(3) }]));

  it('has its tensors sorted by name, however the body is cut', async () => {
    const tensors = await tensorsOf(body, 3);
    expect(tensors.map(({ name, data }) => [name, ...data])).toEqual([
      ['b', 3],
      ['w', 1, 2],
    ]);
  });

  it.each([
    [body.subarray(0, -1), 'not a valid safetensors file'],
    [Buffer.alloc(3), 'not a valid safetensors file'],
    [Buffer.from(body.toString('latin1').replace('F32', 'I32'), 'latin1'), 'tensor "w" as I32'],
  ])('is refused if it cannot be used %#', async (bytes, message) => {
    await expect(tensorsOf(bytes)).rejects.toThrow(CodeFailedError);
    await expect(tensorsOf(bytes)).rejects.toThrow(message);
  });

  it('has only known metrics in their range reported, and a limited number of others', () => {
    const many = Object.fromEntries(Array.from({ length: 50 }, (_, at) => [`m${at}`, at]));
    const evaluation = evaluationOf({ loss: 1, metrics: { accuracy: 96, f1: 0.5, auc: null, ...many } });
    if ('error' in evaluation) throw new Error(evaluation.error);
    expect(evaluation.metrics).toEqual({ f1: 0.5 });
    expect(evaluation.otherMetrics.accuracy).toBe(96);
    expect(Object.keys(evaluation.otherMetrics)).toHaveLength(32);
  });
});
