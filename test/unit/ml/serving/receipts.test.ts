import { createHash, createPublicKey, verify } from 'node:crypto';
import { peerIdFromString } from '@libp2p/peer-id';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { ModelSpec } from '../../../../src/api/index.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { decodeChecked, encode } from '../../../../src/lib/codec/index.ts';
import { type Answer, Drain, serveOpenAi, servePredictions } from '../../../../src/ml/serving/index.ts';
import { receiptHeaderOf, receiptInHeader, verifyReceipt } from '../../../../src/network/audit/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { digits } from '../../validator/flock.ts';
import { tinyModel } from './pretrained-stand.ts';
import { BODY, NEVER, SigningStand, versionOf } from './receipt-stand.ts';

const always = digits({ serving: { version: 'best', receipts: 'always' } });
const standWith = (fields: Partial<SigningStand>, number = 0) => Object.assign(new SigningStand(number), fields);
const predicted = ({ body }: Answer) => JSON.parse(body).predictions?.[0][0];
const sha256 = (bytes: string | Uint8Array) => createHash('sha256').update(bytes).digest('hex');

function httpOf(stand: SigningStand) {
  const http = createServer();
  const routes = {
    model: () => stand.model,
    answer: stand.server.answer.bind(stand.server),
    drain: new Drain(systemClock),
    clock: systemClock,
  };
  servePredictions(http, routes);
  serveOpenAi(http, routes);
  onTestFinished(() => http.close());
  return (url: string, payload: string, headers: Record<string, string> = { 'Murmuration-Receipt': 'required' }) =>
    http.inject({ method: 'POST', url, payload, headers: { 'content-type': 'application/json', ...headers } });
}

describe('a receipt', () => {
  it('can be checked as the manual says, against the bytes that were sent and received', async () => {
    const stand = new SigningStand();
    const post = httpOf(stand);
    const sent = '\uFEFF{ "instances": [[1]], "signature_name": "größe" }\n';
    const { headers, rawPayload } = await post('/v1/models/digits:predict', sent);
    const r = JSON.parse(String(headers['murmuration-receipt']));
    const fields = [r.network, r.model, r.version, r.arithmetic, r.validator, r.stakeKey, 'predict'];
    const message = `murmuration/receipt/1\0${[...fields, sha256(sent), sha256(rawPayload)].join('\n')}`;
    const x = Buffer.from(peerIdFromString(stand.peerId).publicKey!.raw).toString('base64url');
    const key = createPublicKey({ key: { kty: 'OKP', crv: 'Ed25519', x }, format: 'jwk' });
    expect(verify(null, Buffer.from(message), key, Buffer.from(r.signature, 'hex'))).toBe(true);
    expect(r).toMatchObject({ network: 'test/default', model: stand.model.uid, version: stand.versions[1]!.cid });
    expect((await post('/v1/models/digits:predict', BODY, {})).headers).not.toHaveProperty('murmuration-receipt');
  });

  it('stands for an answer whose bytes no release may change', async () => {
    const stand = new SigningStand();
    expect((await stand.ask({ version: '100' })).body).toBe(
      `{"predictions":[[100]],"model_version":"100","version":{"cid":"${stand.versions[0]!.cid}","age":100,"updates":100}}`,
    );
  });

  it('is read back from its header, and nothing else is', async () => {
    const header = receiptHeaderOf((await new SigningStand().ask()).receipt!);
    expect(verifyReceipt(receiptInHeader(header)!, { input: BODY })).toBe(true);
    for (const wrong of ['', 'null', '{}', header.replace('{', '{"more":1,'), header.replace('"v":1', '"v":2')])
      expect(receiptInHeader(wrong)).toBeUndefined();
  });

  it('comes with every answer if the spec says always', async () => {
    const answer = await standWith({ model: always }).ask({ needsReceipt: false });
    expect(predicted(answer)).toBe(200);
    expect(verifyReceipt(answer.receipt!, { input: BODY, output: answer.body })).toBe(true);
  });
});

describe('a flipped bit', () => {
  it.each([0, 1])('in copy %i of the weights is never signed, and they are loaded again', async (copy) => {
    const stand = new SigningStand();
    const before = await stand.ask();
    new Uint8Array([...stand.loaded][copy]!.buffer)[0]! ^= 1;
    expect(await stand.ask()).toEqual(before);
    expect(stand.loaded.size).toBe(2);
  });

  it('in the manifest is never signed', async () => {
    const stand = new SigningStand();
    Object.assign(stand.versions[1]!.manifest, { updates: 201 });
    const call = { verb: 'predict', body: BODY, needsReceipt: true } as const;
    expect(await stand.server.answerForwarded(stand.model.uid, call)).toBeUndefined();
    expect((await stand.ask({ verb: 'status' })).body).toContain('its manifest has changed in memory');
  });
});

describe('what cannot be signed is refused:', () => {
  it('weights in training, but not a stored version of that model', async () => {
    const stand = standWith({ model: digits({ serving: { version: 'latest' } }) });
    expect(await stand.ask()).toMatchObject({ status: 400, body: expect.stringContaining('serving.version to best') });
    expect((await stand.ask({ version: '150' })).status).toBe(503);
    expect((await stand.ask({ version: '100' })).receipt).toBeDefined();
  });

  it('a request before the first certificate', async () => {
    const answer = await standWith({ model: always, versions: [] }).ask({ needsReceipt: false });
    expect(answer).toMatchObject({ status: 503, body: expect.stringContaining('no certified version yet') });
  });

  it('a version with a manifest of format 1', async () => {
    const stand = standWith({ model: always, versions: [versionOf(100, { v: 1, description: undefined })] });
    expect(await stand.server.answerForwarded(always.uid, { verb: 'predict', body: BODY })).toBeUndefined();
    expect((await stand.ask({ verb: 'status' })).body).toContain('its manifest has format 1');
  });

  it.each([
    ['JSON mode', { seed: 1, response_format: { type: 'json_object' } }, {}, 'from "response_format"'],
    ['sampling without a seed', {}, {}, 'Set "seed"'],
    ['an unassigned character', { seed: 1, prompt: '\u{50000}' }, {}, 'Unicode does not assign'],
    ['a quantized model', { seed: 1 }, { quantize: 'int8' }, 'without architecture.pretrained.quantize'],
  ])('%s', async (_what, fields, pretrained, fix) => {
    const post = httpOf(standWith({ model: tinyModel('llama', { task: 'generation' }, pretrained) }));
    const answer = await post('/v1/completions', JSON.stringify({ model: 'llama', prompt: 'a', ...fields }));
    expect([answer.statusCode, answer.json().error.message]).toEqual([400, expect.stringContaining(fix)]);
  });

  it.each([
    [
      'chat/completions',
      { messages: [{ role: 'user', content: 'a' }], tools: [{ type: 'function', function: { name: 'f' } }] },
      'from "tools"',
    ],
    ['chat/completions', { messages: [{ role: 'tool', content: 'a', tool_call_id: '1' }] }, 'from "messages"'],
    ['responses', { input: 'a' }, 'Use POST /v1/chat/completions'],
  ])('%s with %j, if the spec says always', async (path, fields, fix) => {
    const post = httpOf(standWith({ model: tinyModel('llama', { task: 'generation', serving: always.spec.serving }) }));
    const answer = await post(`/v1/${path}`, JSON.stringify({ model: 'llama', seed: 1, ...fields }), {});
    expect([answer.statusCode, answer.json().error.message]).toEqual([400, expect.stringContaining(fix)]);
  });

  it.each([
    [{ ...digits().spec, serving: { receipts: 'always', version: 'latest' } }, 'serving.version latest'],
    [
      { serving: { receipts: 'always' }, architecture: { pretrained: { hub: 'a/b', quantize: 'int8' } } },
      'architecture.pretrained.quantize',
    ],
  ])('a spec with always (%#)', (spec, field) => {
    expect(ModelSpec.safeParse(spec).error?.message).toContain(`always cannot be used with ${field}`);
  });
});

describe('a forwarded answer', () => {
  it("keeps the neighbour's receipt", async () => {
    const neighbour = new SigningStand(1);
    const body = `\uFEFF${BODY}${' '.repeat(100)}`;
    const answer = await standWith({ versions: [], neighbour }).ask({ body });
    expect(answer.receipt?.receipt.validator).toBe(neighbour.peerId);
    expect(verifyReceipt(answer.receipt!, { input: body, output: answer.body })).toBe(true);
  });

  it.each<[string, (answer: Answer, other: Answer) => object]>([
    ['without a receipt', ({ receipt: _, ...answer }) => answer],
    ['with another body', (answer) => ({ ...answer, body: '{}' })],
    ['that names another version', (answer) => ({ ...answer, served: versionOf(100).cid })],
    ['that another validator has signed', (_answer, other) => other],
  ])('is not accepted %s', async (_what, change) => {
    const other = await new SigningStand().ask();
    const reply = z.object({ v: z.number(), answer: z.custom<Answer>() });
    const meddle = (bytes: Uint8Array) => {
      const { answer } = decodeChecked(bytes, reply, { what: 'a reply', maxBytes: 4096 });
      return encode({ v: 1, answer: change(answer, other) });
    };
    const { forwarder, model } = standWith({ neighbour: standWith({ meddle }, 1) });
    expect(await forwarder.forward(model, { verb: 'predict', body: BODY, needsReceipt: true }, NEVER)).toBeUndefined();
  });
});
