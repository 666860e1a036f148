import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { serveOpenAi, servePredictions } from '../../../../src/ml/serving/index.ts';
import { apiKeyDigestOf } from '../../../../src/network/membership/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { AdapterStand, BASE_CID } from './adapter-stand.ts';
import { cidOf, Stand } from './fixtures.ts';

const ROWS = { instances: [[1]] };
const LISTED = expect.stringContaining('Its stored versions are 400, 200.');

describe('a path', () => {
  const setUp = () => new Stand().serve('best', [400, 200], 200);

  it.each(['@400', `@${cidOf(400)}`, '/versions/400', `/versions/${cidOf(400)}`])(
    'with %s asks that version',
    async (version) => {
      const stand = setUp();
      const name = 'a'.repeat(63);
      stand.model = { ...stand.model, name };
      const { predict, get } = stand.http();
      expect((await predict(ROWS, `/v1/models/${name}${version}:predict`)).json().predictions).toEqual([[400]]);
      expect((await get(`/v1/models/${name}${version}/metadata`)).json().model_version).toBe('400');
      expect((await get(`/v1/models/${name}${version}`)).json().model_version_status[0].version).toBe('400');
    },
  );

  it.each(['@300', '@0', '@', '@base', `@${cidOf(300)}`, `/versions/${cidOf(300)}`])(
    'with %s gets the stored numbers',
    async (version) => {
      const answer = await setUp().http().predict(ROWS, `/v1/models/digits${version}:predict`);
      expect([answer.statusCode, answer.json().error]).toEqual([404, LISTED]);
    },
  );

  it('with the number of a deleted version gets a warning, whose advice gives 404', async () => {
    const { predict } = setUp().http();
    const answer = await predict(ROWS, '/v1/models/digits/versions/300:predict');
    const { warning, model_version: answered } = answer.json();
    expect([answered, answer.headers['murmuration-warning']]).toEqual(['200', warning]);
    expect((await predict(ROWS, `/v1/models/${/digits@\d+/.exec(warning)}:predict`)).statusCode).toBe(404);
  });

  it('with a version that only a neighbour knows yet is forwarded', async () => {
    const [stand, other] = [setUp(), new Stand().serve('best', [600, 400], 400)];
    stand.neighbour = (call) => other.server.answerForwarded(other.model.uid, call) as never;
    expect((await stand.http().predict(ROWS, '/v1/models/digits@600:predict')).json().predictions).toEqual([[600]]);
    expect((await stand.http().predict(ROWS, '/v1/models/digits@500:predict')).statusCode).toBe(404);
  });
});

describe("OpenAI's model", () => {
  function setUp() {
    const stand = new AdapterStand(systemClock).serve('best', [400, 200], 200);
    const labels: string[] = [];
    const http = createServer();
    serveOpenAi(http, { ...stand.routes, completed: (label) => void labels.push(label) });
    servePredictions(http, stand.routes);
    onTestFinished(() => http.close());
    const post = (url: string, payload: object, headers = {}) => http.inject({ method: 'POST', url, payload, headers });
    return { stand, labels, http, post };
  }

  describe.each([
    ['/v1/completions', { prompt: 'Once' }],
    ['/v1/chat/completions', { messages: [{ role: 'user', content: 'Once' }] }],
    ['/v1/responses', { input: 'Once' }],
  ])('at %s', (url, fields) => {
    it.each([
      ['digits', 200],
      ['digits@400', 400],
      [`digits@${cidOf(400)}`, 400],
      ['digits@base', 0],
      [`digits@${BASE_CID}`, 0],
    ])('can be %s', async (model, age) => {
      const answer = await setUp().post(url, { model, ...fields });
      expect([answer.json().model, answer.headers['murmuration-version']]).toEqual([model, cidOf(age)]);
      expect(answer.body).toContain(`"${age} ${age} "`);
    });
  });

  it('needs the key of the Model, and makes no new label for metrics', async () => {
    const { stand, post, labels } = setUp();
    const { uid, spec } = stand.model;
    const serving = { ...spec.serving, apiKeySecretRef: { name: 'keys', key: 'apiKey' } };
    stand.model = { ...stand.model, spec: { ...spec, serving }, apiKeyDigest: apiKeyDigestOf(uid, 'key') };
    expect((await post('/v1/completions', { model: 'digits@base', prompt: 'Once' })).statusCode).toBe(401);
    const unknown = await post('/v1/completions', { model: 'digits@300', prompt: 'Once' }, { 'x-api-key': 'key' });
    expect(unknown.json().error).toMatchObject({ code: 'model_not_found', message: LISTED });
    expect(new Set(labels)).toEqual(new Set(['digits']));
  });

  it('can be retrieved with its version', async () => {
    const { http } = setUp();
    expect((await http.inject('/v1/models/digits%40400')).json()).toMatchObject({ id: 'digits@400', object: 'model' });
    expect((await http.inject('/v1/models/digits@300')).statusCode).toBe(404);
  });
});
