import { Counter, Registry } from 'prom-client';
import { describe, expect, it, onTestFinished } from 'vitest';
import { BadInputError } from '../../../../src/data/index.ts';
import { featuresOf } from '../../../../src/data/instances.ts';
import { LearnerStoppedError, TrainingDivergedError } from '../../../../src/learning/index.ts';
import type { ServedModel } from '../../../../src/validator/http/predictions.ts';
import { createHttp, type HttpOptions } from '../../../../src/validator/http/server.ts';

function http(overrides: Partial<HttpOptions> = {}, model: Partial<ServedModel> = {}) {
  const digits: ServedModel = {
    name: 'digits',
    age: 1200,
    predict: async (rows) => rows.map(() => [0.25, 0.75]),
    ...model,
  };
  const made = createHttp({
    metrics: new Registry(),
    refresh: () => undefined,
    notReady: () => undefined,
    status: () => ({ name: 'flock-0' }),
    model: (name) => (name === 'digits' ? digits : undefined),
    catalog: { find: () => [], certificate: () => undefined },
    evidence: () => [],
    history: () => undefined,
    ...overrides,
  });
  onTestFinished(() => made.close());
  const predict = (payload: unknown, url = '/v1/models/digits:predict') =>
    made.inject({
      method: 'POST',
      url,
      headers: { 'content-type': 'application/json' },
      payload: typeof payload === 'string' ? payload : JSON.stringify(payload),
    });
  return { http: made, predict, get: (url: string) => made.inject({ url }) };
}

describe('serving, as TensorFlow Serving does', () => {
  it('answers rows with predictions, one a row', async () => {
    const answer = await http().predict({ instances: [[1], [2]] });
    expect(answer.statusCode).toBe(200);
    expect(answer.json()).toEqual({
      predictions: [
        [0.25, 0.75],
        [0.25, 0.75],
      ],
    });
  });

  it.each([{}, { 'content-type': 'application/x-www-form-urlencoded' }])(
    'takes JSON whatever it is called: %o',
    async (headers) => {
      const payload = '{"instances": [[1]]}';
      const answer = await http().http.inject({ method: 'POST', url: '/v1/models/digits:predict', headers, payload });
      expect(answer.json()).toEqual({ predictions: [[0.25, 0.75]] });
    },
  );

  it.each([false, true])('names the instance and the position of 1e999; with named columns: %s', async (hasColumns) => {
    const shape = { model: 'digits', columns: 2, vocabulary: undefined };
    const { predict } = http({}, { hasColumns, predict: async (rows) => [[...featuresOf(rows, shape)]] });
    const answer = await predict('{"instances": [[1, 2], [1e999, 2]]}');
    expect(answer.statusCode).toBe(400);
    expect(answer.json().error).toMatch(/^Instance 1 has a value at position 0 .* range of float32/);
  });

  it('answers 503 if the model has diverged, so that clients ask another validator', async () => {
    const { predict } = http({}, { predict: () => Promise.reject(new TrainingDivergedError('diverged')) });
    const answer = await predict({ instances: [[1]] });
    expect([answer.statusCode, answer.json()]).toEqual([503, { error: 'diverged' }]);
  });

  it('shows the version and whether it is available', async () => {
    const status = (await http().get('/v1/models/digits')).json();
    expect(status.model_version_status).toEqual([
      { version: '1200', state: 'AVAILABLE', status: { error_code: 'OK', error_message: '' } },
    ]);
    const loading = (await http({}, { unavailable: 'is being loaded' }).get('/v1/models/digits')).json();
    expect(loading.model_version_status[0]).toEqual({
      version: '1200',
      state: 'LOADING',
      status: { error_code: 'UNAVAILABLE', error_message: 'is being loaded' },
    });
  });

  it.each([
    ['no JSON', '{"instances": [[1'],
    ['no instances', {}],
    ['no rows', { instances: [] }],
    ['text in a row', { instances: [['a']] }],
    ['the column format', { inputs: [[1]] }],
    ['too many rows', { instances: new Array(4097).fill([1]) }],
  ])('refuses %s with 400 and a message', async (_what, payload) => {
    const answer = await http().predict(payload);
    expect(answer.statusCode).toBe(400);
    expect(Object.keys(answer.json())).toEqual(['error']);
    expect(answer.json().error).toMatch(/\w+ \w+/);
  });

  it('takes texts and names of columns where the table has them, and names the classes', async () => {
    const asked: unknown[] = [];
    const predict = async (rows: readonly unknown[]) => {
      asked.push(...rows);
      return rows.map(() => [0.25, 0.75]);
    };
    const instances = [['red', 1, true], { colour: 'red', size: 1 }];
    const answer = await http({}, { predict, hasColumns: true, classes: ['cat', 'dog'] }).predict({ instances });
    expect(asked).toEqual(instances);
    expect(answer.json()).toEqual({
      predictions: [
        [0.25, 0.75],
        [0.25, 0.75],
      ],
      classes: ['cat', 'dog'],
    });
  });

  it.each([
    [
      'an image',
      [
        [[1], [2]],
        [[3], [4]],
      ],
    ],
    [
      'an image without channels',
      [
        [1, 2],
        [3, 4],
      ],
    ],
    [
      'an image with the name of the input',
      {
        conv2d_input: [
          [[1], [2]],
          [[3], [4]],
        ],
      },
    ],
    ['a flat row', [1, 2, 3, 4]],
  ])('accepts %s as a nested list', async (_what, instance) => {
    const asked: unknown[] = [];
    const predict = async (rows: readonly unknown[]) => {
      asked.push(...rows);
      return [[1]];
    };
    const answer = await http({}, { predict, shape: [2, 2, 1] }).predict({ instances: [instance] });
    expect(answer.statusCode).toBe(200);
    expect(asked).toEqual([[1, 2, 3, 4]]);
  });

  it.each([
    ['another shape', [[1, 2, 3, 4]], 'Instance 0 has the shape 1 x 4; the model takes 2 x 2 x 1.'],
    ['different lengths', [[1, 2], [3]], 'Instance 0 is a nested list whose parts have different lengths.'],
    [
      'deeper parts',
      [
        [1, 2],
        [3, [4]],
      ],
      'Instance 0 is a nested list whose parts have different lengths.',
    ],
  ])('refuses a nested list with %s', async (_what, instance, error) => {
    const answer = await http({}, { shape: [2, 2, 1] }).predict({ instances: [instance] });
    expect([answer.statusCode, answer.json()]).toEqual([400, { error }]);
  });

  it('answers for every version up to the newest', async () => {
    const { get, predict } = http();
    expect((await predict({ instances: [[1]] }, '/v1/models/digits/versions/1:predict')).statusCode).toBe(200);
    expect((await get('/v1/models/digits/versions/1200')).json().model_version_status[0].version).toBe('1200');
    for (const version of ['1201', 'new', '-1']) {
      const answer = await predict({ instances: [[1]] }, `/v1/models/digits/versions/${version}:predict`);
      expect([answer.statusCode, answer.json().error]).toEqual([404, expect.stringContaining('the newest is 1200')]);
    }
  });

  it('passes on the message for rows of a wrong length', async () => {
    const predict = async () => {
      throw new BadInputError('instance 0 has 3 numbers, the model takes 64');
    };
    const answer = await http({}, { predict }).predict({ instances: [[1, 2, 3]] });
    expect([answer.statusCode, answer.json()]).toEqual([
      400,
      { error: 'instance 0 has 3 numbers, the model takes 64' },
    ]);
  });

  it('answers 404 for an unknown model, and for other verbs', async () => {
    const { predict, get } = http();
    const answers = [
      await predict({ instances: [[1]] }, '/v1/models/cats:predict'),
      await predict({ instances: [[1]] }, '/v1/models/digits:classify'),
      await get('/v1/models/cats'),
      await get('/nowhere'),
    ];
    expect(answers.map(({ statusCode }) => statusCode)).toEqual([404, 404, 404, 404]);
    expect(answers[0]?.json()).toEqual({ error: 'This validator has no model "cats". GET /status lists its models.' });
    for (const answer of answers) expect(Object.keys(answer.json())).toEqual(['error']);
  });

  it('answers 503 while the model is loaded, and when its worker is restarting', async () => {
    const loading = await http({}, { unavailable: 'is being loaded' }).predict({ instances: [[1]] });
    expect([loading.statusCode, loading.json()]).toEqual([503, { error: 'is being loaded' }]);
    const predict = async () => {
      throw new LearnerStoppedError('The training worker ended');
    };
    const ended = await http({}, { predict }).predict({ instances: [[1]] });
    expect(ended.statusCode).toBe(503);
  });

  it('serves no blocks: only the gateway does, which is reachable from the pod alone', async () => {
    const answer = await http().get('/ipfs/bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e?format=raw');
    expect(answer.statusCode).toBe(404);
  });

  it('refuses a body beyond 4 MiB before it is parsed', async () => {
    const answer = await http().predict(`{"instances": [[${' '.repeat(4 * 1024 * 1024)}1]]}`);
    expect(answer.statusCode).toBe(413);
    expect(Object.keys(answer.json())).toEqual(['error']);
  });
});

describe('health', () => {
  it('is always alive, and ready once there is a charter', async () => {
    let why: string | undefined = 'no charter yet';
    const { get } = http({ notReady: () => why });
    expect((await get('/healthz')).statusCode).toBe(200);
    const unready = await get('/readyz');
    expect([unready.statusCode, unready.body]).toEqual([503, 'no charter yet\n']);
    why = undefined;
    expect((await get('/readyz')).statusCode).toBe(200);
  });

  it('brings metrics up to date before they are read', async () => {
    const metrics = new Registry();
    const peers = new Counter({ name: 'peers_total', help: 'Peers.', registers: [metrics] });
    const answer = await http({ metrics, refresh: () => peers.inc(3) }).get('/metrics');
    expect(answer.body).toContain('peers_total 3');
  });
});

describe('the catalog', () => {
  const answer = { certificate: { version: 'bafy' } } as never;
  const catalog = {
    find: (words: string) => [{ name: words } as never],
    certificate: (name: string, version?: string) =>
      name === 'digits' && (version === undefined || version === 'bafy') ? answer : undefined,
  };

  it('lists models by search words', async () => {
    const { get } = http({ catalog });
    expect((await get('/v1/models')).json()).toEqual({ models: [{ name: '' }] });
    expect((await get('/v1/models?q=two%20words')).json()).toEqual({ models: [{ name: 'two words' }] });
  });

  it('gives the certificate of the newest or a given version', async () => {
    const { get } = http({ catalog });
    expect((await get('/v1/models/digits/certificate')).json()).toEqual(answer);
    expect((await get('/v1/models/digits/certificate?version=bafy')).json()).toEqual(answer);
    const other = await get('/v1/models/digits/certificate?version=other');
    expect([other.statusCode, other.json().error]).toEqual([
      404,
      'This validator knows no certificate of version other of a model "digits", or not yet.',
    ]);
    expect((await get('/v1/models/cats/certificate')).statusCode).toBe(404);
  });

  it.each([
    '/v1/models?q=a&q=b',
    `/v1/models?q=${'x'.repeat(300)}`,
    '/v1/models/digits/certificate?version=a&version=b',
  ])('refuses an invalid request: %s', async (url) => {
    const refused = await http({ catalog }).get(url);
    expect([refused.statusCode, Object.keys(refused.json())]).toEqual([400, ['error']]);
  });
});

describe('the learning curve', () => {
  it('is given for a model that is trained here, and for no other', async () => {
    const points = [{ at: 1, updates: 2, loss: 0.5, accuracy: 0.8, divergence: null }];
    const { get } = http({ history: (name) => (name === 'digits' ? { uid: 'u', points } : undefined) });
    expect((await get('/v1/models/digits/history')).json()).toEqual({ model: { name: 'digits', uid: 'u' }, points });
    const other = await get('/v1/models/letters/history');
    expect([other.statusCode, other.json().error]).toEqual([404, expect.stringContaining('"letters"')]);
  });
});
