import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { inferenceIn } from '../../../../src/ml/serving/open-inference/messages.ts';
import { apiKeyDigestOf } from '../../../../src/network/membership/index.ts';
import { inferenceStand } from './inference-stand.ts';

const INFER = '/v2/models/digits/infer';
const IMAGE = { name: 'inputs', datatype: 'FP32', shape: [1, 2, 3], data: [1, 2, 3, 4, 5, 6] };
const column = (name: string, datatype: string, data: readonly unknown[]) => ({
  name,
  datatype,
  shape: [data.length],
  data,
});

function post(takes: Parameters<typeof inferenceStand>[0], payload: object, url = INFER) {
  return inferenceStand(takes).http.inject({ method: 'POST', url, payload });
}

/** The body of `:predict` for one input in bytes. */
function translated(input: object, bytes: Uint8Array, size = bytes.length): unknown {
  const json = Buffer.from(
    JSON.stringify({ inputs: [{ name: 'x', parameters: { binary_data_size: size }, ...input }] }),
  );
  return JSON.parse(inferenceIn(Buffer.concat([json, bytes]), String(json.length)).body).inputs.x;
}

const bytesOf = ({ buffer }: ArrayBufferView): Uint8Array => new Uint8Array(buffer);

describe('the Open Inference Protocol', () => {
  it('gives a row of a table the answer that :predict gives, and names the cells that it has filled in', async () => {
    const { http, codes } = inferenceStand('table');
    const inputs = [column('plan', 'BYTES', ['yearly', 'monthly']), column('weight', 'FP64', [80, null])];
    const answer = await http.inject({ method: 'POST', url: INFER, payload: { id: 'a', inputs } });
    const payload = { inputs: { plan: ['yearly', 'monthly'], weight: [80, null] } };
    const { outputs, filled } = (
      await http.inject({ method: 'POST', url: '/v1/models/digits:predict', payload })
    ).json();
    expect(answer.json()).toEqual({
      ...{ model_name: 'digits', model_version: '100', id: 'a', parameters: { filled: JSON.stringify(filled) } },
      outputs: [{ name: 'outputs', datatype: 'FP32', shape: [2, outputs[0].length], data: outputs.flat() }],
    });
    expect(answer.headers['murmuration-version']).toMatch(/^baf/);
    expect(codes).toEqual([200, 200]);
  });

  it('refuses an unknown category, unless a parameter allows it', async () => {
    const inputs = [column('plan', 'BYTES', ['montly']), column('weight', 'FP32', [80])];
    expect((await post('table', { inputs })).json().error).toContain('must be one of monthly, yearly');
    const allowed = await post('table', { inputs, parameters: { allow_unknown: true } });
    expect(allowed.json().parameters.unknown).toContain('plan');
  });

  it.each([
    [{ inputs: [{ ...IMAGE, shape: [1, 3, 2] }] }, 'has the shape 3 x 2; the model takes 2 x 3'],
    [{ inputs: [{ ...IMAGE, shape: [2, 2, 3] }] }, 'has 6 values, which do not fit the shape [2,2,3]'],
    [{ inputs: [{ ...IMAGE, shape: [1e9, 0], data: [] }] }, 'invalid at inputs.0.shape.1'],
    [{ inputs: [{ ...IMAGE, datatype: 'BF16' }] }, 'invalid at inputs.0.datatype'],
    [{ inputs: [IMAGE, IMAGE] }, 'Two inputs have the same name'],
    [{ inputs: [IMAGE], outputs: [{ name: 'logits' }] }, 'the only output is "outputs"'],
    [{ inputs: [IMAGE], outputs: [{ name: 'outputs', parameters: { classification: 3 } }] }, 'probabilities'],
  ])('refuses %j', async (payload, said) => {
    const answer = await post('images', payload);
    expect([answer.statusCode, answer.json().error]).toEqual([400, expect.stringContaining(said)]);
  });

  it('takes NaN in JSON for an empty cell, and leaves texts as they are', () => {
    const json = '{"inputs": [{"name": "NaN \\" NaN", "datatype": "FP32", "shape": [2], "data": [NaN, 1]}]}';
    expect(JSON.parse(inferenceIn(Buffer.from(json), undefined).body).inputs).toEqual({ 'NaN " NaN': [null, 1] });
  });

  it('lets no other version answer for the one that is named', async () => {
    const statusOf = async (version: number) =>
      (await post('images', { inputs: [IMAGE] }, `/v2/models/digits/versions/${version}/infer`)).statusCode;
    expect([await statusOf(100), await statusOf(1)]).toEqual([200, 404]);
  });

  it('needs the API key on each route of a Model', async () => {
    const { stand, http } = inferenceStand('images');
    const spec = ModelSpec.parse({ ...stand.model.spec, serving: { version: 'best', apiKeySecretRef: { name: 'k' } } });
    stand.model = { ...stand.model, spec, apiKeyDigest: apiKeyDigestOf(stand.model.uid, 'key') };
    const statuses = (headers: Record<string, string>) =>
      Promise.all(
        ['/v2/models/digits', '/v2/models/digits/versions/100'].flatMap((url) =>
          [
            http.inject({ url, headers }),
            http.inject({ url: `${url}/ready`, headers }),
            http.inject({ method: 'POST', url: `${url}/infer`, headers, payload: { inputs: [IMAGE] } }),
          ].map(async (answer) => (await answer).statusCode),
        ),
      );
    expect(await statuses({})).toEqual(Array(6).fill(401));
    await http.inject({ url: '/v2/models/digits', headers: { 'x-api-key': 'key' } });
    expect(await statuses({ 'x-api-key': 'key' })).toEqual(Array(6).fill(200));
  });

  it('gives no answer without a receipt to a client that asks for one', async () => {
    const headers = { 'murmuration-receipt': 'true' };
    const answer = await inferenceStand('images').http.inject({
      method: 'POST',
      url: INFER,
      headers,
      payload: { inputs: [IMAGE] },
    });
    expect(answer.json().error).toContain('Use POST /v1/models/digits:predict');
  });
});

describe('binary tensors', () => {
  it.each([
    ['FP32', Float32Array.of(0.1, -999.9, Number.NaN, 1 / 3), [0.1, -999.9, null, 0.333333343]],
    ['FP16', Uint16Array.of(0x3e00), [1.5]],
    ['INT64', BigInt64Array.of(-2n, 2n ** 60n + 1n), [-2, '1152921504606846977']],
    ['BOOL', Uint8Array.of(0, 1), [false, true]],
    ['BYTES', Uint8Array.of(2, 0, 0, 0, 0xc3, 0xa4, 1, 0, 0, 0, 0xff), ['ä', { b64: '/w==' }]],
  ])('of the type %s keep their values', (datatype, numbers, values) => {
    expect(translated({ datatype, shape: [values.length] }, bytesOf(numbers))).toEqual(values);
  });

  it('do not turn an infinite number into a missing one', () => {
    const bytes = bytesOf(Float32Array.of(Number.POSITIVE_INFINITY));
    expect(() => translated({ datatype: 'FP32', shape: [1] }, bytes)).toThrow('has an infinite number');
  });

  it('of any bytes are read or refused', () => {
    const input = fc.record({
      datatype: fc.constantFrom('BYTES', 'FP32', 'INT64', 'BOOL'),
      shape: fc.array(fc.integer({ min: 0, max: 3 }), { maxLength: 3 }),
    });
    const property = fc.property(input, fc.uint8Array({ max: 4 }), fc.nat(12), (one, bytes, size) => {
      for (const claimed of [size, bytes.length])
        try {
          expect(translated(one, bytes, claimed)).toHaveLength(one.shape[0]!);
        } catch (error) {
          expect(error).toBeInstanceOf(BadInputError);
        }
    });
    fc.assert(property, { seed: 1, numRuns: 300 });
  });
});
