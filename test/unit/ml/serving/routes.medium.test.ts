import { describe, expect, it } from 'vitest';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { featuresOf } from '../../../../src/ml/data/instances.ts';
import { type ModelInput, TrainingDivergedError } from '../../../../src/ml/learning/index.ts';
import { apiKeyDigestOf } from '../../../../src/network/membership/index.ts';
import { digits } from '../../validator/flock.ts';
import { cidOf, learnerOf, Stand } from './fixtures.ts';

const inTraining = { model_version: '1200', version: { training: true, age: 1200 } };
const table = {
  schema: {
    columns: [
      { name: 'colour', kind: 'category', categories: ['red', 'blue'] },
      { name: 'size', kind: 'number' },
    ],
    classes: ['cat', 'dog'],
  },
} satisfies Partial<ModelInput>;

function http(...learner: Parameters<typeof learnerOf>) {
  const stand = new Stand();
  stand.training = { ...stand.training, learner: learnerOf(...learner) };
  return stand.http();
}

function broken(problem: string) {
  const stand = new Stand();
  stand.training = { ...stand.training, learner: undefined, problem };
  return stand.http();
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
      ...inTraining,
    });
    expect(answer.headers['murmuration-version']).toBe('training');
  });

  it.each([{}, { 'content-type': 'application/x-www-form-urlencoded' }])(
    'takes JSON whatever it is called: %o',
    async (headers) => {
      const payload = '{"instances": [[1]]}';
      const answer = await http().http.inject({ method: 'POST', url: '/v1/models/digits:predict', headers, payload });
      expect(answer.json()).toEqual({ predictions: [[0.25, 0.75]], ...inTraining });
    },
  );

  it.each([false, true])('names the instance and the position of 1e999; with named columns: %s', async (hasColumns) => {
    const size = { name: 'size', kind: 'number' } as const;
    const shape = { model: 'digits', columns: 2, vocabulary: undefined };
    const { predict } = http(hasColumns ? { schema: { columns: [size, { ...size, name: 'age' }] } } : {}, {
      predict: async (rows) => [[...featuresOf(rows, shape)]],
    });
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
    const loading = (await broken('the data are missing').get('/v1/models/digits')).json();
    expect(loading.model_version_status[0]).toEqual({
      version: '1200',
      state: 'LOADING',
      status: { error_code: 'UNAVAILABLE', error_message: 'the data are missing' },
    });
  });

  it.each([
    ['no JSON', '{"instances": [[1'],
    ['no instances', {}],
    ['no rows', { instances: [] }],
    ['text in a row', { instances: [['a']] }],
    ['no body', ''],
    ['no inputs', { inputs: {} }],
    ['too many inputs', { inputs: new Array(4097).fill([1]) }],
    ['inputs of different lengths', { inputs: { a: [1, 2], b: [1] } }],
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
    const answer = await http(table, { predict }).predict({ instances });
    expect(asked).toEqual([instances[0], ['red', 1]]);
    expect(answer.json()).toEqual({
      predictions: [
        [0.25, 0.75],
        [0.25, 0.75],
      ],
      classes: ['cat', 'dog'],
      ...inTraining,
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
    const answer = await http({ shape: [2, 2, 1] }, { predict }).predict({ instances: [instance] });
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
    const answer = await http({ shape: [2, 2, 1] }).predict({ instances: [instance] });
    expect([answer.statusCode, answer.json()]).toEqual([400, { error }]);
  });

  it('answers for every version up to the newest', async () => {
    const { get, predict } = http();
    expect((await predict({ instances: [[1]] }, '/v1/models/digits/versions/1:predict')).statusCode).toBe(200);
    expect((await get('/v1/models/digits/versions/1200')).json().model_version_status[0].version).toBe('1200');
    for (const version of ['1201', 'new', '-1']) {
      const answer = await predict({ instances: [[1]] }, `/v1/models/digits/versions/${version}:predict`);
      expect([answer.statusCode, answer.json().error]).toEqual([
        404,
        expect.stringContaining(`no version "${version}"`),
      ]);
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
    expect(answers[0]?.json()).toEqual({ error: 'This validator has no model "cats". kubectl get models lists them.' });
    for (const answer of answers) expect(Object.keys(answer.json())).toEqual(['error']);
  });

  it('answers 503 with the cause if the model cannot be loaded', async () => {
    const loading = await broken('the data are missing').predict({ instances: [[1]] });
    expect([loading.statusCode, loading.json()]).toEqual([503, { error: 'the data are missing' }]);
  });

  it('refuses a body beyond 4 MiB before it is parsed', async () => {
    const answer = await http().predict(`{"instances": [[${' '.repeat(4 * 1024 * 1024)}1]]}`);
    expect(answer.statusCode).toBe(413);
    expect(Object.keys(answer.json())).toEqual(['error']);
  });
});

describe('the formats of requests', () => {
  const rows = [
    ['red', 1],
    ['blue', 2],
  ];
  it.each([
    ['scalar instances', {}, { instances: [1, 2] }, [[1], [2]]],
    ['one tensor', {}, { inputs: [[1, 2]] }, [[1, 2]]],
    ['a tensor of scalars', {}, { inputs: [1, 2] }, [[1], [2]]],
    ['a tensor with a name', {}, { inputs: { dense_input: [[1, 2]] } }, [[1, 2]]],
    ['a tensor of images', { shape: [2, 1, 1] }, { inputs: [[[[1]], [[2]]]] }, [[1, 2]]],
    ['columns', table, { inputs: { colour: ['red', 'blue'], size: [1, 2] } }, rows],
    ['columns of the shape (batch, 1)', table, { inputs: { colour: [['red'], ['blue']], size: [[1], [2]] } }, rows],
    ['scalar columns', table, { inputs: { colour: 'red', size: 1 } }, [rows[0]]],
  ])('has %s', async (_what, input, payload, expected) => {
    const asked: unknown[] = [];
    const predict = async (instances: readonly unknown[]) => instances.map((one) => [asked.push(one)]);
    const answer = (await http(input, { predict }).predict(payload)).json();
    expect(asked).toEqual(expected);
    const results = expected.map((_, i) => [i + 1]);
    expect([answer.predictions, answer.outputs]).toEqual(
      'inputs' in payload ? [undefined, results] : [results, undefined],
    );
  });
});

describe('metadata', () => {
  const dims = (...sizes: string[]) => ({ dim: sizes.map((size) => ({ size, name: '' })), unknown_rank: false });

  it('have a signature with the columns, and the schema', async () => {
    const answer = (await http(table).get('/v1/models/digits/metadata')).json();
    expect(answer).toMatchObject({
      model_spec: { name: 'digits', version: '1200' },
      schema: { columns: [{ name: 'colour' }, { name: 'size' }] },
      classes: ['cat', 'dog'],
    });
    expect(answer.metadata.signature_def.signature_def.serving_default).toMatchObject({
      inputs: { colour: { dtype: 'DT_STRING', tensor_shape: dims('-1') }, size: { dtype: 'DT_FLOAT' } },
      outputs: { outputs: { dtype: 'DT_FLOAT', tensor_shape: dims('-1', '2') } },
    });
  });

  it('are those of the version in the path', async () => {
    const { get } = new Stand().serve('best', [400, 200], 400).http();
    const answer = await get('/v1/models/digits/versions/200/metadata');
    expect(answer.json()).toMatchObject({ model_version: '200', classes: ['finch of 200', 'raven'] });
    expect(answer.headers['murmuration-version']).toBe(cidOf(200));
  });
});

describe('the API key', () => {
  const key = 'sesame-ö';
  /** As Node reads the UTF-8 bytes of a header. */
  const sent = Buffer.from(key).toString('latin1');
  function guarded(hasDigest = true) {
    const stand = new Stand();
    const model = digits({ serving: { apiKeySecretRef: { name: 'keys' } } });
    const previousApiKeyDigest = apiKeyDigestOf(model.uid, 'the-previous-key');
    stand.model = hasDigest
      ? { ...model, previousApiKeyDigest, apiKeyDigest: apiKeyDigestOf(model.uid, `${key}\n`) }
      : model;
    return stand.http();
  }

  it.each([
    [{ authorization: `Bearer ${sent}` }, 200],
    [{ authorization: `bearer  ${sent}` }, 200],
    [{ 'x-api-key': sent }, 200],
    [{ authorization: 'Bearer of-a-proxy', 'x-api-key': sent }, 200],
    [{ 'x-api-key': 'the-previous-key' }, 200],
    [{}, 401],
    [{ authorization: sent }, 401],
    [{ authorization: 'Bearer ' }, 401],
    [{ 'x-api-key': `${sent}!` }, 401],
  ])('in %o gives %i', async (headers, status) => {
    const { predict } = guarded();
    for (const url of ['/v1/models/digits:predict', '/v1/models/digits/versions/1:predict']) {
      const answer = await predict({ instances: [[1]] }, url, headers);
      expect(answer.statusCode).toBe(status);
      expect(answer.headers['www-authenticate']).toBe(status === 401 ? 'Bearer' : undefined);
      expect(answer.body).not.toContain('sesame');
    }
  });

  it('is checked before the body is read', async () => {
    expect((await guarded().predict(' '.repeat(5 * 1024 * 1024))).statusCode).toBe(401);
  });

  it('refuses all predictions while the Secret cannot be read', async () => {
    const answer = await guarded(false).predict({ instances: [[1]] }, undefined, { 'x-api-key': sent });
    expect([answer.statusCode, answer.json().error]).toEqual([
      503,
      expect.stringContaining('"apiKey" of Secret "keys"'),
    ]);
  });
});
