import { Registry } from 'prom-client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { fetchJson } from '../../../../src/client/pod/exchange.ts';
import { withApiKeys } from '../../../../src/client/pod/with-api-keys.ts';
import { describeVersion } from '../../../../src/client/predict/describe.ts';
import type { SourceColumn } from '../../../../src/ml/data/index.ts';
import { apiKeyDigestOf } from '../../../../src/network/membership/index.ts';
import { createHttp } from '../../../../src/validator/http/server.ts';
import { digits } from '../../validator/flock.ts';
import { learnerOf, Stand } from './fixtures.ts';
import { transportTo } from './through-proxy.ts';

const extended = { fill: null, empty: 'feature' } as const;
const COLUMNS: readonly SourceColumn[] = [
  { name: 'patient', kind: 'category', codes: ['MRN-100037'], effects: [[0.7771]], ...extended },
  { name: 'note', kind: 'text', words: ['syphilis'], effects: [[0.7772]], ...extended },
  { name: 'street', kind: 'category', categories: ['Elm Row 4', 'Oak Lane 1'], fill: 'Elm Row 4' },
  { name: 'income', kind: 'number', fill: 77730, origin: 77740 },
  { name: 'plan', kind: 'category', categories: ['monthly', 'yearly'], open: false, fill: null },
];
const MARKERS = /MRN|syphilis|Elm|Oak|777/;

function validator(stand = new Stand()) {
  stand.training = {
    ...stand.training,
    learner: learnerOf({ columns: 9, schema: { columns: COLUMNS, ignored: ['id'] } }),
  };
  const http = createHttp({
    metrics: new Registry(),
    refresh: () => undefined,
    notReady: () => undefined,
    status: () => ({}),
    serving: stand.routes,
    catalog: { find: () => [], certificate: () => ({}) as never },
    history: () => ({ uid: 'uid', points: [] }),
  });
  onTestFinished(() => http.close());
  return http;
}

describe('the metadata', () => {
  it('say how to write a row, and have no code, word, effect, median or unchecked category', async () => {
    const answer = await validator().inject('/v1/models/digits/metadata');
    expect(answer.body).not.toMatch(MARKERS);
    expect(answer.json().schema.ignored).toEqual(['id']);
    expect(answer.json().schema.columns).toEqual([
      { name: 'patient', kind: 'category', open: true, ...extended },
      { name: 'note', kind: 'text', open: true, ...extended },
      { name: 'street', kind: 'category', open: false, empty: 'neutral' },
      { name: 'income', kind: 'number', empty: 'neutral' },
      COLUMNS[4],
    ]);
  });

  it('are cut down also if a neighbour has given them', async () => {
    const stand = new Stand();
    const http = validator(stand);
    stand.training = { ...stand.training, learner: undefined };
    stand.neighbour = () => ({ status: 200, body: JSON.stringify({ schema: { columns: COLUMNS } }) });
    const answer = await http.inject('/v1/models/digits/metadata');
    expect(answer.json().schema.columns).toHaveLength(5);
    expect(answer.body).not.toMatch(MARKERS);
  });

  it('list the categories that the spec declares', async () => {
    const stand = new Stand();
    const schema = { columns: [{ name: 'street', categories: ['Oak Lane 1', 'Elm Row 4'] }] };
    stand.model = { ...stand.model, spec: { ...stand.model.spec, data: { ...stand.model.spec.data!, schema } } };
    const answer = await validator(stand).inject('/v1/models/digits/metadata');
    expect(answer.json().schema.columns[2].categories).toEqual(['Elm Row 4', 'Oak Lane 1']);
  });
});

describe('a Model with an API key', () => {
  function guarded() {
    const stand = new Stand();
    const model = digits({ serving: { apiKeySecretRef: { name: 'keys' } } });
    stand.model = { ...model, apiKeyDigest: apiKeyDigestOf(model.uid, 'sesame') };
    return validator(stand);
  }

  it.each(['', '/metadata', '/versions/1', '/versions/1/metadata', '/history'])(
    'needs it for GET /v1/models/digits%s',
    async (route) => {
      const [http, url] = [guarded(), `/v1/models/digits${route}`];
      expect((await http.inject(url)).statusCode).toBe(401);
      expect((await http.inject({ url, headers: { 'x-api-key': 'sesame' } })).statusCode).toBe(200);
    },
  );

  it('needs it for a version after an @', async () => {
    expect((await guarded().inject('/v1/models/digits@400/metadata')).statusCode).toBe(401);
  });

  it('is read by commands, which look the key up once, and again after a refusal', async () => {
    const keys = ['outdated', 'sesame'];
    const transport = withApiKeys(transportTo(guarded()), 'default', async () => keys.shift());
    const [pod, { signal }] = [{ transport, namespace: 'default', pod: 'flock-0' }, new AbortController()];
    expect(await describeVersion(pod, 'digits', undefined, signal)).toMatchObject({ status: 401 });
    expect(await describeVersion(pod, 'digits', undefined, signal)).toMatchObject({
      value: { inputs: { columns: 9 } },
    });
    expect(await fetchJson(pod, '/v1/models/digits/history', z.unknown(), signal)).toHaveProperty('value');
  });
});
