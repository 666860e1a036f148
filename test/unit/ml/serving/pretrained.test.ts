import OpenAI from 'openai';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import {
  InferenceUnavailableError,
  OverloadedError,
  type PretrainedPredictor,
} from '../../../../src/ml/inference/index.ts';
import { serveOpenAi } from '../../../../src/ml/serving/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { ManualClock, settled } from '../../network/chunks/manual-clock.ts';
import { Stand } from './fixtures.ts';

const call = { verb: 'completions', body: '{"model": "digits", "prompt": "Once"}' } as const;
const base = { cid: 'base', folder: 'folder', cache: 'cache' };

/** A language model with simulated predictors. `held` has those that are not unloaded. */
function setUp(more: Partial<PretrainedPredictor> = {}) {
  const clock = new ManualClock();
  const stand = new Stand(clock);
  const held = new Set<PretrainedPredictor>();
  const setSpec = (pretrained: object = {}) => {
    const architecture = { pretrained: { hub: 'a/b', ...pretrained } };
    const spec = { network: 'default', task: 'generation', architecture, serving: { version: 'best' } };
    stand.model = { ...stand.model, spec: ModelSpec.parse(spec) };
  };
  setSpec();
  stand.base = base;
  const create = () => {
    const predictor: PretrainedPredictor = {
      load: async () => ({ modality: 'text', contextLength: 8 }),
      encode: () => Promise.reject(new Error('it is a decoder')),
      tokenize: () => Promise.reject(new Error('it has no tokenizer')),
      generate: async () => ({ text: ' upon', promptTokens: 1, completionTokens: 1, finishReason: 'stop' }),
      unload: () => void held.delete(predictor),
      ...more,
    };
    held.add(predictor);
    return predictor;
  };
  stand.engine = { hasExactArithmetic: false, predictor: create };
  return { clock, stand, held, setSpec };
}

describe('any engine', () => {
  it("chats with OpenAI's client over HTTP, and streams a piece before the next one exists", async () => {
    const received = Promise.withResolvers<void>();
    const { stand } = setUp({
      async generate({ prompt, sampling }, onPiece) {
        onPiece({
          text: 'messages' in prompt ? prompt.messages[0]!.content : '',
          promptTokens: 3,
          completionTokens: 1,
        });
        await received.promise;
        return { text: ` ${sampling.seed}`, promptTokens: 3, completionTokens: 2, finishReason: 'length' };
      },
    });
    const http = createServer();
    serveOpenAi(http, stand.routes);
    onTestFinished(() => http.close());
    const baseURL = `${await http.listen({ host: '127.0.0.1', port: 0 })}/v1`;
    const { completions } = new OpenAI({ baseURL, apiKey: 'unused', maxRetries: 0 }).chat;
    const request = { model: 'digits', messages: [{ role: 'user' as const, content: 'Hello' }], seed: 7 };

    const texts = [];
    for await (const { choices } of await completions.create({ ...request, stream: true })) {
      texts.push(choices[0]!.delta.content);
      if (texts.includes('Hello')) received.resolve();
    }
    expect(texts).toEqual(['', 'Hello', ' 7', undefined]);
    expect(await completions.create(request)).toMatchObject({
      choices: [{ message: { content: 'Hello 7' }, finish_reason: 'length' }],
      usage: { total_tokens: 5 },
    });
  });

  it('leaves answers with receipts to neighbours if it has no exact arithmetic', async () => {
    const { stand, held, clock } = setUp();
    const signed = { ...call, body: '{"model": "digits", "prompt": "Once", "seed": 1}', needsReceipt: true };
    const alone = stand.ask(signed);
    await clock.pass(10_000);
    expect(await alone).toEqual({ status: 503, error: expect.stringContaining('no exact arithmetic') });
    stand.neighbour = () => ({ status: 200, body: '{"from": "neighbour"}' });
    expect((await stand.ask(signed)).from).toBe('neighbour');
    expect(held.size).toBe(0);
  });
});

describe('a pretrained model', () => {
  it('is loaded again only if its base or the use of it changes', async () => {
    const { stand, held, setSpec } = setUp();
    const isReplacedBy = async (change: () => void) => {
      const [before] = held;
      change();
      await stand.ask(call);
      expect(held.size).toBe(1);
      return !held.has(before!);
    };
    await stand.ask(call);
    expect(await isReplacedBy(() => setSpec())).toBe(false);
    expect(await isReplacedBy(() => Object.assign(stand, { base: { ...base } }))).toBe(false);
    expect(await isReplacedBy(() => setSpec({ quantize: 'int8' }))).toBe(true);
    expect(await isReplacedBy(() => Object.assign(stand, { base: { ...base, cid: 'other' } }))).toBe(true);
  });

  it('is reported as served only once it was loaded, and has a problem after any error', async () => {
    let load: PretrainedPredictor['load'] = () => Promise.reject(new Error('ENOENT: mkdir converted'));
    const { stand, clock } = setUp({ load: () => load() });
    const reported = () => [stand.server.serves(stand.model.uid), stand.server.problem(stand.model.uid)?.reason];
    expect(reported()).toEqual([undefined, undefined]);
    stand.server.refresh();
    await settled();
    expect(reported()).toEqual([undefined, 'PretrainedLoadFailed']);
    load = async () => ({ modality: 'text', contextLength: 8 });
    await clock.pass(10_000);
    stand.server.refresh();
    await settled();
    expect(reported()).toEqual(['base', undefined]);
  });

  it('is answered by a neighbour during its first load', async () => {
    const { stand } = setUp({ load: () => new Promise(() => undefined) });
    stand.server.refresh();
    stand.neighbour = () => ({ status: 200, body: '{"from": "neighbour"}' });
    expect((await stand.ask(call)).from).toBe('neighbour');
  });

  it('holds a request while a restarted validator checks its files', async () => {
    const { stand, clock } = setUp();
    Object.assign(stand, { base: 'checking its files', isExpected: true });
    const answer = stand.ask(call);
    await clock.pass(3_000);
    stand.base = base;
    await clock.pass(200);
    expect((await answer).status).toBe(200);
  });

  it('stops generating for a neighbour that has left', async () => {
    let given: AbortSignal | undefined;
    const left = new AbortController();
    const { stand } = setUp({
      generate: async (_request, _onPiece, { signal }) => {
        given = signal;
        left.abort();
        throw new InferenceUnavailableError('The request was cancelled.');
      },
    });
    await stand.server.answerForwarded(stand.model.uid, { ...call, signal: left.signal });
    expect(given?.aborted).toBe(true);
  });

  it('passes on the 429 of a neighbour while its base is missing', async () => {
    const other = setUp({ generate: () => Promise.reject(new OverloadedError('Send fewer.')) }).stand;
    const refusal = await other.server.answerForwarded(other.model.uid, call);
    const { stand } = setUp();
    Object.assign(stand, { base: '40 % of 90 MB', neighbour: () => refusal });
    expect((await stand.ask(call)).status).toBe(429);
  });

  it('offers neighbours what it has no room for', async () => {
    const { stand } = setUp({ generate: () => Promise.reject(new OverloadedError('Send fewer.')) });
    stand.server.refresh();
    await settled();
    expect(await stand.ask(call)).toEqual({ status: 429, error: 'Send fewer.' });
    stand.neighbour = () => ({ status: 200, body: '{"from": "neighbour"}' });
    expect((await stand.ask(call)).from).toBe('neighbour');
  });

  it('asks a neighbour however late its own attempt fails', async () => {
    const generation = Promise.withResolvers<never>();
    const { stand, clock } = setUp({ generate: () => generation.promise });
    const answer = stand.ask(call);
    await clock.pass(30_000);
    stand.neighbour = () => ({ status: 200, body: '{"from": "neighbour"}' });
    generation.reject(new InferenceUnavailableError('The worker has stopped.'));
    expect((await answer).from).toBe('neighbour');
  });

  it('lets a neighbour go on computing when its own attempt to load the version is over', async () => {
    const { stand, clock } = setUp();
    const fetching = Promise.withResolvers<void>();
    Object.assign(stand, { stored: [200], selected: 200, fetch: () => fetching.promise });
    let given: AbortSignal | undefined;
    stand.neighbour = (_call, signal) => {
      given = signal;
      return new Promise(() => undefined);
    };
    void stand.ask(call);
    await clock.pass(10_000);
    fetching.resolve();
    await settled();
    expect(given?.aborted).toBe(false);
  });

  it('does not keep the request of a client that leaves while the base is being loaded', async () => {
    const { stand } = setUp({ load: () => new Promise(() => undefined) });
    const left = new AbortController();
    const answer = stand.ask({ ...call, signal: left.signal });
    await settled();
    left.abort();
    expect(await Promise.race([answer, settled()])).toMatchObject({ status: 503 });
  });

  it('frees a base that was replaced while a request waited for a neighbour', async () => {
    const { stand, held, clock } = setUp();
    Object.assign(stand, { stored: [200], selected: 200, fetch: () => Promise.reject(new Error('it is lost')) });
    stand.neighbour = () => {
      stand.fetch = async () => undefined;
      stand.base = { ...base, cid: 'other' };
      stand.server.refresh();
      return undefined;
    };
    const answer = stand.ask(call);
    await clock.pass(1_000);
    expect((await answer).status).toBe(200);
    stand.server.close();
    await settled();
    expect(held.size).toBe(0);
  });
});
