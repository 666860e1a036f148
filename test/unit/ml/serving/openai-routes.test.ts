import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Clock, systemClock } from '../../../../src/lib/base/index.ts';
import { errorAnswer } from '../../../../src/ml/serving/answers.ts';
import { Drain, serveOpenAi } from '../../../../src/ml/serving/index.ts';
import type { Answer, Call } from '../../../../src/ml/serving/types.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { ManualClock } from '../../network/chunks/manual-clock.ts';
import { digits } from '../../validator/flock.ts';

const BODY = '{"model": "m"}';

function serverOf(answer: (call: Call) => Answer | Promise<Answer>, clock: Clock = systemClock) {
  const http = createServer();
  const code = Promise.withResolvers<number>();
  serveOpenAi(http, {
    model: () => digits(),
    answer: async (_model, call) => answer(call),
    completed: (_model, status) => code.resolve(status),
    drain: new Drain(systemClock),
    clock,
  });
  onTestFinished(() => http.close());
  /** Sends a request, and reads nothing. */
  const open = async () => {
    const { port } = new URL(await http.listen({ host: '127.0.0.1', port: 0 }));
    const socket = connect(Number(port), '127.0.0.1').on('error', () => undefined);
    onTestFinished(() => void socket.destroy());
    socket.write(`POST /v1/completions HTTP/1.1\r\nhost: a\r\ncontent-length: ${BODY.length}\r\n\r\n${BODY}`);
    return socket;
  };
  const post = (payload = BODY) => http.inject({ method: 'POST', url: '/v1/completions', payload });
  return { open, post, code: code.promise };
}

describe("OpenAI's routes", () => {
  it('cancel the call of a client that leaves, and do not count it as a failure', async () => {
    const called = Promise.withResolvers<AbortSignal>();
    const { open, code } = serverOf(async ({ signal }) => {
      called.resolve(signal!);
      await once(signal!, 'abort');
      return errorAnswer(503, 'Cancelled.');
    });
    const socket = await open();
    const signal = await called.promise;
    socket.destroy();
    expect(await code).toBe(499);
    expect(signal.aborted).toBe(true);
  });

  it('disconnect a client that does not read its stream', async () => {
    let signal: AbortSignal | undefined;
    function* events() {
      for (let i = 0; i < 1000; i++) yield { text: 'a'.repeat(256 * 1024) };
    }
    const hasty: Clock = { ...systemClock, after: (_ms, act) => systemClock.after(20, act) };
    const { open, code } = serverOf((call) => {
      signal = call.signal;
      return { status: 200, body: '', events: events() };
    }, hasty);
    await open();
    await code;
    expect(signal?.aborted).toBe(true);
  });

  it('end a stream that fails with its error, instead of [DONE]', async () => {
    function* events() {
      yield { text: 'a' };
      throw new Error('The worker crashed.');
    }
    const { body } = await serverOf(() => ({ status: 200, body: '', events: events() })).post();
    const error = { message: 'The worker crashed.', type: 'server_error', param: null, code: null };
    expect(body).toBe(`data: {"text":"a"}\n\ndata: ${JSON.stringify({ error })}\n\n`);
  });

  it.each([
    [true, 200, /^(: keep-alive\n\n){2}data: {"error":.*"rate_limit_exceeded"}}\n\n$/],
    [false, 429, /^{"error":/],
  ])('begin only a stream before its status is known, and keep it alive (stream: %s)', async (stream, status, body) => {
    const clock = new ManualClock();
    const { post } = serverOf(async () => {
      await clock.pass(26_000);
      return errorAnswer(429, 'Send fewer.');
    }, clock);
    const response = await post(JSON.stringify({ model: 'm', stream }));
    expect([response.statusCode, response.body]).toEqual([status, expect.stringMatching(body)]);
  });

  it('write comments while a stream is silent', async () => {
    const clock = new ManualClock();
    async function* events() {
      yield {};
      await clock.pass(10_000);
      yield {};
    }
    const { body } = await serverOf(() => ({ status: 200, body: '', events: events() }), clock).post();
    expect(body).toBe('data: {}\n\n: keep-alive\n\ndata: {}\n\ndata: [DONE]\n\n');
  });

  it('say when to try again after too many requests', async () => {
    const response = await serverOf(() => errorAnswer(429, 'Send fewer.')).post();
    expect(response.headers['retry-after']).toBe('2');
    expect(response.json()).toMatchObject({ error: { message: 'Send fewer.', code: 'rate_limit_exceeded' } });
  });

  it('refuse a body without a model', async () => {
    const response = await serverOf(() => errorAnswer(500, 'It was called.')).post('{}');
    expect([response.statusCode, response.json().error.param]).toEqual([400, 'model']);
  });
});
