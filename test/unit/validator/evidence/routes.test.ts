import { expect, it, onTestFinished } from 'vitest';
import { encodeAccusation } from '../../../../src/network/audit/index.ts';
import { apiKeyDigestOf } from '../../../../src/network/membership/index.ts';
import { SendingPace } from '../../../../src/validator/evidence/accusation-protocol.ts';
import { serveEvidence } from '../../../../src/validator/evidence/routes.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { digits } from '../flock.ts';
import { ANNA, CHARTER, forgedAnswer, judgeOf, MODEL } from './fixtures.ts';

const model = {
  ...digits({ serving: { apiKeySecretRef: { name: 'api', key: 'key' } } }),
  apiKeyDigest: apiKeyDigestOf(MODEL.uid, 'sesame'),
};

async function server(waitMs = 0) {
  const { store, accusations } = await judgeOf();
  const http = createServer();
  onTestFinished(() => http.close());
  serveEvidence(http, {
    doubleVotes: { list: () => [], add: async () => true },
    convictions: store,
    inbox: { clientWaitMs: () => waitMs, submit: (bytes, signal) => accusations.judge(bytes, signal) },
    charter: () => ({ ...CHARTER, models: [model] }),
    maxBytes: () => 300,
    pace: new SendingPace(() => 0),
  });
  const post = (payload: string) =>
    http.inject({ method: 'POST', url: '/v1/evidence', headers: { 'content-type': 'application/json' }, payload });
  return { http, post, store, accusations };
}

it('gives the request of a forged answer only to those with the API key of the model', async () => {
  const { http, store, accusations } = await server();
  await accusations.add(forgedAnswer(ANNA));
  const get = (key: string) =>
    http.inject({ url: `/v1/evidence/${store.list()[0]?.id}`, headers: { 'x-api-key': key } });
  expect((await get('guess')).statusCode).toBe(401);
  expect(new Uint8Array((await get('sesame')).rawPayload)).toEqual(encodeAccusation(forgedAnswer(ANNA)));
});

it('refuses submissions that are malformed, too large or too early', async () => {
  const { post } = await server();
  expect((await post('{"accusation": "AAAA"}')).json()).toMatchObject({ finding: 'refuted' });
  for (const [body, status] of [
    ['{', 400],
    ['{"accusation": 1}', 400],
    ['x'.repeat(401), 413],
  ] as const)
    expect((await post(body)).statusCode).toBe(status);
  expect(await (await server(2500)).post('{}')).toMatchObject({ statusCode: 429, headers: { 'retry-after': '3' } });
});
