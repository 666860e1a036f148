import { once } from 'node:events';
import { Readable } from 'node:stream';
import { describe, expect, it, vi } from 'vitest';
import { OverloadedError } from '../../../../src/ml/inference/index.ts';
import { type Sign, signedAnswer } from '../../../../src/ml/serving/receipts/answer-twice.ts';
import { checkedStream } from '../../../../src/ml/serving/receipts/stream-receipt.ts';
import { signReceipt, verifyReceipt } from '../../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import { SigningStand } from './receipt-stand.ts';
import { answerOf, clientOf, type Generate, MODEL, OPTIONS, script, servableOf } from './scripted-model.ts';

const readAll = (events: Iterable<object> | AsyncIterable<object>) => Readable.from(events).toArray();
const chat = { model: 'm', messages: [{ role: 'user' as const, content: 'Hello' }] };
const score = (token: string, logprob: number) => ({ token, logprob, bytes: [...Buffer.from(token)] });
const scored = (text: string) => ({ text, logprobs: [{ ...score(text, -2), top: [score('x', -1)] }] });
const withCalls = script(
  { text: 'Wait.' },
  { toolCalls: [{ index: 0, name: 'f', arguments: '{"a"' }] },
  {
    toolCalls: [
      { index: 0, arguments: ':1}' },
      { index: 1, name: 'g', arguments: '{}' },
    ],
    finishReason: 'tool_calls',
  },
);
const CALLS = [
  { name: 'f', arguments: '{"a":1}' },
  { name: 'g', arguments: '{}' },
];

describe.each(['whole', 'streamed'])("OpenAI's client reads, %s,", (form) => {
  async function complete(generate: Generate, more: object = {}) {
    const { completions } = (await clientOf(generate)).chat;
    const body = { ...chat, ...more, stream_options: { include_usage: true } };
    return form === 'whole' ? completions.create(body) : completions.stream(body).finalChatCompletion();
  }
  async function respond(generate: Generate, more: object = {}) {
    const { responses } = await clientOf(generate);
    const body = { model: 'm', input: 'Hello', ...more };
    return form === 'whole' ? responses.create(body) : responses.stream(body).finalResponse();
  }

  it('calls of tools', async () => {
    const calls = CALLS.map((one) => ({ id: expect.stringMatching(/^call_/), type: 'function', function: one }));
    expect((await complete(withCalls)).choices).toMatchObject([
      { message: { content: 'Wait.', tool_calls: calls }, finish_reason: 'tool_calls' },
    ]);
  });

  it('many choices, of which eight run at once, and whose prompt counts once', async () => {
    let [open, most] = [0, 0];
    const generate: Generate = (request, ...rest) => {
      most = Math.max(most, ++open);
      return script({ text: `${request.sampling.seed}` }, { text: '!' })(request, ...rest).finally(() => open--);
    };
    const { choices, usage } = await complete(generate, { n: 20 });
    expect(choices.map(({ message }) => message.content)).toEqual(Array.from({ length: 20 }, (_, at) => `${at}!`));
    expect(usage).toMatchObject({ prompt_tokens: 3, total_tokens: 43, prompt_tokens_details: { cached_tokens: 2 } });
    expect(most).toBe(8);
  });

  it('logprobs, also of tokens whose text is held back', async () => {
    const { choices } = await complete(script({ ...scored('a'), text: '' }, scored('b')), { logprobs: true });
    expect(choices[0]!.logprobs!.content).toEqual(
      ['a', 'b'].map((one) => ({ ...score(one, -2), top_logprobs: [score('x', -1)] })),
    );
  });

  it('429 if one choice has no room, and the others are cancelled', async () => {
    const signals: AbortSignal[] = [];
    const generate: Generate = async (_request, onPiece, { signal }) => {
      if (signals.push(signal!) === 1) {
        onPiece({ text: '', promptTokens: 1, completionTokens: 0 });
        await once(signal!, 'abort');
      }
      throw new OverloadedError('Send fewer.');
    };
    await expect(complete(generate, { n: 2 })).rejects.toMatchObject({ status: 429 });
    expect(signals[0]!.reason).toBeInstanceOf(OverloadedError);
  });

  it('a refusal of too many logprobs', async () => {
    const generate = script(scored('a'), { completionTokens: 100_001 });
    await expect(complete(generate, { logprobs: true })).rejects.toMatchObject({ param: 'logprobs' });
  });

  it('a response with text and calls', async () => {
    expect(await respond(withCalls)).toMatchObject({
      status: 'completed',
      output: [
        { type: 'message', content: [{ text: 'Wait.' }] },
        ...CALLS.map((one) => ({ type: 'function_call', ...one })),
      ],
      usage: { input_tokens: 3, output_tokens: 3, input_tokens_details: { cached_tokens: 2 } },
    });
  });

  it('a response that is cut off, with its logprobs', async () => {
    expect(
      await respond(script(scored('a'), { ...scored('b'), finishReason: 'length' }), { top_logprobs: 1 }),
    ).toMatchObject({
      status: 'incomplete',
      incomplete_details: { reason: 'max_output_tokens' },
      output: [{ status: 'incomplete', content: [{ text: 'ab', logprobs: [{ token: 'a' }, { token: 'b' }] }] }],
    });
  });

  it('the error of a response that fails', async () => {
    const generate: Generate = async (_request, onPiece) => {
      onPiece({ text: 'a', promptTokens: 1, completionTokens: 1 });
      throw new Error('The worker crashed.');
    };
    await expect(respond(generate)).rejects.toThrow('The worker crashed.');
  });
});

it('the events of a response are named and numbered', async () => {
  const { responses } = await clientOf(script({ text: 'a' }));
  const text = await (await responses.create({ model: 'm', input: 'Hello', stream: true }).asResponse()).text();
  expect(text.replaceAll(/event: response\.(.*)\ndata: .*"sequence_number":(\d)}\n\n/g, '$2 $1 ')).toBe(
    '0 created 1 in_progress 2 output_item.added 3 content_part.added 4 output_text.delta 5 output_text.done 6 content_part.done 7 output_item.done 8 completed ',
  );
});

it('an echoed prompt has logprobs, except for its first token', async () => {
  const promptLogprobs = [{ ...score('Öl', 0), logprob: null, top: [] }];
  const { completions } = await clientOf(script({ ...scored('!'), promptText: 'Öl', promptLogprobs }));
  const { choices } = await completions.create({ model: 'm', prompt: 'Öl', echo: true, logprobs: 1 });
  expect(choices[0]).toMatchObject({
    text: 'Öl!',
    logprobs: {
      tokens: ['Öl', '!'],
      token_logprobs: [null, -2],
      top_logprobs: [null, { x: -1, '!': -2 }],
      text_offset: [0, 2],
    },
  });
});

it('a prompt with too many logprobs is refused before it is scored, and is read only once', async () => {
  const generate = vi.fn(script({ promptTokens: 5000, completionTokens: 0 }, {}));
  const body = JSON.stringify({ model: 'm', prompt: 'a', echo: true, logprobs: 20, n: 8, stream: true });
  await expect(answerOf(generate, { verb: 'completions', body })).rejects.toMatchObject({ param: 'logprobs' });
  expect(generate).toHaveBeenCalledOnce();
});

it('a generation is cancelled when its reader is far behind', async () => {
  const generate: Generate = async (_request, onPiece, { signal }) => {
    const piece = { text: '', promptTokens: 1, completionTokens: 1 };
    for (let count = 0; count < 20_000; count++) onPiece(piece);
    signal!.throwIfAborted();
    return { ...piece, finishReason: 'stop' };
  };
  const { events } = await answerOf(generate, { verb: 'chat', body: JSON.stringify({ ...chat, stream: true }) });
  await expect(readAll(events!)).rejects.toThrow('tokens behind');
});

describe('a signed stream', () => {
  const input = JSON.stringify({ ...chat, n: 2, seed: 1, stream: true });
  const text = script({ text: 'a' }, { text: 'b' });

  async function eventsOf(second: Generate, onMismatch = () => undefined) {
    const identity = parseIdentity((await generateIdentity()).key);
    const { receipt } = (await new SigningStand().ask()).receipt!;
    const sign: Sign = (what) => signReceipt({ ...receipt, ...what, validator: identity.peerId }, identity);
    const copies = [servableOf(text), servableOf(second)] as const;
    const twins = { version: copies[0].version, copies, onMismatch };
    const { events } = await signedAnswer(twins, MODEL, { verb: 'chat', body: input }, { ...OPTIONS, sign });
    return readAll(events!);
  }

  it('is passed on only with all its events and its receipt', async () => {
    const events = await eventsOf(text);
    const passOn = (all: object[]) =>
      readAll(checkedStream(all, (receipt, output) => verifyReceipt(receipt, { input, output })));
    expect(await passOn(events)).toEqual(events);
    await expect(passOn(events.slice(1))).rejects.toThrow('no valid receipt');
    await expect(passOn(events.slice(0, -1))).rejects.toThrow('no valid receipt');
  });

  it('ends with an error if the copies disagree', async () => {
    const onMismatch = vi.fn();
    await expect(eventsOf(script({ text: 'a' }, { text: 'c' }), onMismatch)).rejects.toThrow('different answers');
    expect(onMismatch).toHaveBeenCalledOnce();
  });
});
