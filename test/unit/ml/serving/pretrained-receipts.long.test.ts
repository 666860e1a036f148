import { cp, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import { localEngine, PretrainedCache } from '../../../../src/ml/inference/index.ts';
import { describeModel } from '../../../../src/ml/learning/index.ts';
import { type Call, Repeater } from '../../../../src/ml/serving/index.ts';
import { decodeReply, encodeReply } from '../../../../src/ml/serving/routing/messages.ts';
import { bodyDigest, receiptInHeader, signReceipt, verifyReceipt } from '../../../../src/network/audit/index.ts';
import { generateIdentity, parseIdentity } from '../../../../src/network/membership/index.ts';
import { forgeryCheck } from '../../../../src/validator/receipts/check-forgery.ts';
import { testRequest } from '../../../../src/validator/receipts/test-request.ts';
import { scratchFolder } from '../graph/executors.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';
import { cidOf } from './fixtures.ts';
import { tinyModel } from './pretrained-stand.ts';
import { NEVER, SigningStand, versionOf } from './receipt-stand.ts';

const scratch = scratchFolder();
const common = { clock: systemClock, log: silent };
const cache = new PretrainedCache(common);
afterAll(() => cache.close());

let bases = 0;
function standOf(name: string, spec: object = {}, folder = tinyFolder(name)) {
  const base = { cid: cidOf(++bases), folder, cache: join(scratch, String(bases)) };
  const stand = new SigningStand(0, { base: () => base, engineOf: () => localEngine(cache) });
  stand.model = tinyModel(name, { ...spec, serving: { version: 'best', receipts: 'always' } });
  stand.versions = [];
  onTestFinished(() => stand.server.close());
  return { stand, base };
}

/** Signs an answer twice, and computes it once more as the command line does. */
async function signed({ stand, base }: ReturnType<typeof standOf>, given?: Pick<Call, 'verb' | 'body'>) {
  const { body: metadata } = await stand.ask({ verb: 'metadata', body: '', needsReceipt: false });
  const call = given ?? testRequest({ name: stand.model.name, metadata, features: undefined, random: Math.random });
  const answer = await stand.ask({ ...call, needsReceipt: false });
  expect(answer).toMatchObject({ status: 200, served: stand.versions[0]?.cid ?? base.cid });
  expect(verifyReceipt(answer.receipt!, { input: call.body, output: answer.body })).toBe(true);
  expect(await stand.ask(call)).toEqual(answer);
  await using repeater = new Repeater(answer.receipt!.receipt, common);
  await repeater.load({ base, trained: stand.versions[0] });
  expect(await repeater.answer(call.body, NEVER)).toBe(answer.body);
  return answer;
}

describe('a pretrained model signs repeatable answers', () => {
  it('of its own classifier', () => signed(standOf('distilbert')));

  it('with the number of cut texts outside of the body', async () => {
    const body = JSON.stringify({ instances: ['a', 'a '.repeat(600), ['a', 'a'], ['a', 'a '.repeat(600)]] });
    const answer = await signed(standOf('distilbert'), { verb: 'predict', body });
    expect(decodeReply(encodeReply(answer))?.truncated).toBe(2);
    expect(answer.body).not.toContain('truncated');
  });

  it('with embeddings of images', () => signed(standOf('dinov2', { task: 'embedding' })));

  it('of a trained head', async () => {
    const data = { source: { configMap: { name: 'rows', key: 'rows.csv' } }, text: ['subject'], label: 'kind' };
    const bert = standOf('bert', { data });
    const description = describeModel(bert.stand.model.spec, { columns: 32, classes: 2, scaling: { factor: 1 } });
    const head = [
      { name: 'kernel', shape: [32, 2], data: Float32Array.from({ length: 64 }, (_, i) => i % 3) },
      { name: 'bias', shape: [2], data: Float32Array.of(1, 0) },
    ];
    bert.stand.versions = [versionOf(100, { description, base: bert.base.cid }, head)];
    await signed(bert);
  });

  it('with completions and chats, whose bytes no release may change', async () => {
    const llama = standOf('llama', { task: 'generation' });
    await signed(llama);
    const body = '{"model": "llama", "messages": [{"role": "user", "content": "Hi"}], "seed": 7, "max_tokens": 4}';
    const answer = await signed(llama, { verb: 'chat', body });
    expect(JSON.parse(answer.body)).toMatchObject({ id: `chatcmpl-${bodyDigest(body).slice(0, 32)}`, created: 0 });
    expect(bodyDigest(answer.body)).toBe('fccf1a61538cd11a1674db5f02bef0ea879f3c7551a77c7082d4f371315b007f');
  });
});

it('a stream ends with a receipt, whose bytes no release may change, and which convicts only a forger', async () => {
  const { stand, base } = standOf('llama', { task: 'generation' });
  const sampling = { seed: 7, max_tokens: 4, n: 2, min_p: 0.01, repetition_penalty: 1.2, logit_bias: { 70: 1 } };
  const body = JSON.stringify({ model: 'llama', prompt: 'Hi', stream: true, logprobs: 2, ...sampling });
  const events = await Readable.from((await stand.ask({ verb: 'completions', body })).events!).toArray();
  const honest = receiptInHeader(JSON.stringify(events.pop().receipt))!;
  const output = events.map((event) => `${JSON.stringify(event)}\n`).join('');
  expect(verifyReceipt(honest, { input: body, output })).toBe(true);
  const forger = parseIdentity((await generateIdentity()).key);
  const forged = signReceipt({ ...honest.receipt, validator: forger.peerId, output: bodyDigest('') }, forger);
  const findings = [honest, forged].map((receipt) =>
    forgeryCheck(stand.server)({ v: 1, reason: 'ForgedAnswer', receipt, input: Buffer.from(body) }, NEVER),
  );
  expect(await Promise.all(findings)).toEqual(['refuted', 'proven']);
  await using repeater = new Repeater(honest.receipt, common);
  await repeater.load({ base });
  expect(await repeater.answer(body, NEVER)).toBe(output);
  expect(bodyDigest(output)).toBe('8d7b023cc3eae3008cbd332d20971e969a55606d06d5b89a3941861b129f20ed');
});

it('an answer that earlier releases would compute differently names an arithmetic that they do not judge', async () => {
  const folder = join(scratch, 'thinking');
  await cp(tinyFolder('llama'), folder, { recursive: true });
  await writeFile(join(folder, 'chat_template.jinja'), '{{ messages[0].content }}<think>');
  const thinking = standOf('llama', { task: 'generation' }, folder);
  const body = '{"model": "llama", "messages": [{"role": "user", "content": "Hi"}], "seed": 7, "max_tokens": 4}';
  const answer = await signed(thinking, { verb: 'chat', body });
  expect(JSON.parse(answer.body).choices[0].message.reasoning_content).toMatch(/\S/);
  expect(answer.receipt?.receipt.arithmetic).toBe(3);
  const evidence = { v: 1, reason: 'ForgedAnswer', receipt: answer.receipt!, input: Buffer.from(body) } as const;
  expect(await forgeryCheck(thinking.stand.server)(evidence, NEVER)).toBe('refuted');
  const plain = await signed(standOf('llama', { task: 'generation' }), { verb: 'chat', body });
  expect(plain.receipt?.receipt.arithmetic).toBe(1);
});

it('ignore_eos gives an answer its full length', async () => {
  const llama = standOf('llama', { task: 'generation' });
  const tokensWith = async (more: object) => {
    const body = JSON.stringify({
      model: 'llama',
      prompt: 'Hi',
      seed: 7,
      max_tokens: 4,
      logit_bias: { 2: 100 },
      ...more,
    });
    return JSON.parse((await llama.stand.ask({ verb: 'completions', body })).body).usage.completion_tokens;
  };
  expect([await tokensWith({}), await tokensWith({ ignore_eos: true })]).toEqual([1, 4]);
});

it('an answer with min_tokens is repeatable', async () => {
  const body = JSON.stringify({ model: 'llama', prompt: 'Hi', seed: 7, min_tokens: 2, logit_bias: { 2: 100 } });
  const answer = await signed(standOf('llama', { task: 'generation' }), { verb: 'completions', body });
  expect([JSON.parse(answer.body).usage.completion_tokens, answer.receipt?.receipt.arithmetic]).toEqual([3, 3]);
});

it('a chat template with the date gives no receipts', async () => {
  const folder = join(scratch, 'dated');
  await cp(tinyFolder('llama'), folder, { recursive: true });
  await writeFile(join(folder, 'chat_template.jinja'), "{{ strftime_now('%d') }}");
  const body = '{"model": "llama", "messages": [{"role": "user", "content": "Hi"}], "seed": 7}';
  const answer = await standOf('llama', { task: 'generation' }, folder).stand.ask({ verb: 'chat', body });
  expect(answer).toMatchObject({ status: 400, body: expect.stringContaining('Use POST /v1/completions') });
});

it('the second copy reads a base of its own, and nothing is signed if that has changed', async () => {
  const folder = join(scratch, 'flipped');
  await cp(tinyFolder('distilbert'), folder, { recursive: true });
  const { stand } = standOf('distilbert', {}, folder);
  // Metadata load only the first copy. The second then reads other weights.
  await stand.ask({ verb: 'metadata', body: '' });
  const weights = await readFile(join(folder, 'model.safetensors'));
  const start = 8 + weights.readUInt32LE(0);
  await writeFile(
    join(folder, 'model.safetensors'),
    weights.map((byte, at) => (at >= start && (at - start) % 4 === 1 ? byte ^ 1 : byte)),
  );
  const call = { verb: 'predict', body: '{"instances": ["a bird"]}' } as const;
  await expect(stand.ask(call)).rejects.toThrow('has changed');
});
