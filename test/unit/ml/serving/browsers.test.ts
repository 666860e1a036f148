import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { answerPreflights, Drain, serveOpenAi } from '../../../../src/ml/serving/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { tinyModel } from './pretrained-stand.ts';
import { answerOf, MODEL, script } from './scripted-model.ts';

const PAGE = 'https://chat.example';
const models = [MODEL, tinyModel('open', { task: 'generation', serving: { allowedOrigins: [PAGE] } })];
const http = createServer();
answerPreflights(http, () => models);
serveOpenAi(http, {
  model: (wanted) => models.find(({ name }) => name === wanted),
  answer: (_model, call) => answerOf(script({ text: 'a' }, { text: 'b' }), call),
  drain: new Drain(systemClock),
  clock: systemClock,
});

it.each([
  ['open', PAGE, false, PAGE],
  ['open', PAGE, true, PAGE],
  ['open', `${PAGE}.test`, false, undefined],
  ['m', PAGE, false, undefined],
])('the model %s, asked by %s with stream: %s, admits %s', async (model, origin, stream, admitted) => {
  const payload = { model, prompt: 'a', stream };
  const { statusCode, headers } = await http.inject({
    method: 'POST',
    url: '/v1/completions',
    headers: { origin },
    payload,
  });
  expect([statusCode, headers['access-control-allow-origin']]).toEqual([200, admitted]);
});

it.each([
  [PAGE, 'authorization'],
  ['https://other.example', undefined],
])('the preflight of %s allows the header %s', async (origin, allowed) => {
  const headers = {
    origin,
    'access-control-request-method': 'POST',
    'access-control-request-headers': 'authorization',
  };
  const answer = await http.inject({ method: 'OPTIONS', url: '/v1/completions', headers });
  expect(answer.headers['access-control-allow-headers']).toBe(allowed);
});
