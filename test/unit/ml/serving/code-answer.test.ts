import fc from 'fast-check';
import { expect, test } from 'vitest';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { codeAnswer } from '../../../../src/ml/serving/code/answer.ts';
import { inferenceIn, responseOf } from '../../../../src/ml/serving/open-inference/messages.ts';
import { PREDICT_PROTOCOL } from '../../../../src/ml/serving/routing/messages.ts';
import type { Call } from '../../../../src/ml/serving/types.ts';

const version = { cid: 'cid', age: 5, updates: 5 };
/** Code that returns its inputs. */
const echo = (call: Call) => codeAnswer({ version, compute: async ({ tensors }) => tensors }, 'mine', call);
const asked = async (request: unknown) =>
  JSON.parse((await echo({ verb: 'predict', body: JSON.stringify(request) })).body);

test.each([
  [[[[1, 0.5]], [[null, 2]]]],
  [['ä', '', { b64: '/w==' }]],
  [[true, false]],
  [[123_456_789, Number.MAX_SAFE_INTEGER, 0.1]],
  [
    [
      { age: 50, ids: [1, 2], sex: 'f' },
      { sex: 'm', age: null, ids: [3, 4] },
    ],
  ],
])('the instances %j reach the code and come back unchanged', async (instances) => {
  expect(await asked({ instances })).toMatchObject({ predictions: instances, model_version: '5' });
});

test('named inputs get named outputs', async () => {
  const inputs = { a: [1, 2], b: ['x', 'y'] };
  expect((await asked({ inputs })).outputs).toEqual(inputs);
});

test.each([
  [{ instances: [] }, '1 to 4096 rows'],
  [{ instances: [[1, 2], [3]] }, 'lists of different lengths'],
  [{ instances: [1, 'a'] }, 'numbers and other values'],
  [{ instances: ['a', null] }, 'and other values'],
  [{ instances: [1e39] }, 'out of range for FP32'],
  [{ instances: [-(2 ** 53)] }, 'which JSON may have rounded'],
  [{ instances: [[]] }, 'is empty'],
  [{ instances: [{ a: 1 }, { b: 1 }] }, 'Instance 1 has other names'],
  [{ inputs: { a: [1], b: [1, 2] } }, 'has 2 rows'],
  [{ tensors: [{ name: 'a', datatype: 'INT64', shape: [1], b64: 'AAAA' }] }, 'do not fit INT64 [1]'],
  [{ rows: [1] }, 'The body must be'],
])('%j is refused', async (request, words) => {
  await expect(asked(request)).rejects.toThrow(words);
});

test('any JSON gets an answer or a refusal', async () => {
  await fc.assert(
    fc.asyncProperty(fc.constantFrom('instances', 'inputs', 'tensors'), fc.jsonValue(), async (field, value) => {
      await asked({ [field]: value }).catch((error: unknown) => expect(error).toBeInstanceOf(BadInputError));
    }),
    { numRuns: 500 },
  );
});

const forwarded = (call: Call): Call => {
  const { encode, decode } = PREDICT_PROTOCOL.request;
  return decode(encode({ uid: crypto.randomUUID(), call })).call;
};

async function inferred(request: object, binary: Uint8Array = Buffer.of(), passOn = (call: Call) => call) {
  const json = Buffer.from(JSON.stringify(request));
  const inference = inferenceIn(Buffer.concat([json, binary]), String(json.length), true);
  const response = responseOf(
    'mine',
    inference,
    await echo(passOn({ verb: 'predict', body: inference.body, tensors: inference.tensors })),
  );
  return { outputs: JSON.parse(response.json.toString()).outputs, bytes: Buffer.concat(response.binary) };
}

test('tensors of the Open Inference Protocol keep their types and bits, and a client chooses its outputs', async () => {
  const ids = Buffer.from(BigInt64Array.of(2n ** 60n + 1n).buffer);
  const inputs = [
    { name: 'ids', datatype: 'INT64', shape: [1], parameters: { binary_data_size: 8 } },
    { name: 'x', datatype: 'FP64', shape: [1, 2], data: [0.1, 2] },
  ];
  const outputs = [{ name: 'x' }, { name: 'ids', parameters: { binary_data: true } }];
  expect(await inferred({ inputs, outputs }, ids)).toEqual({ outputs: inputs.toReversed(), bytes: ids });
  expect(await inferred({ inputs, outputs }, ids, forwarded)).toEqual({ outputs: inputs.toReversed(), bytes: ids });
  await expect(inferred({ inputs: [{ ...inputs[1], name: '' }] })).rejects.toThrow('1 to 256 characters');
  await expect(inferred({ inputs, outputs: [{ name: 'y' }] }, ids)).rejects.toThrow('outputs are "ids", "x"');
  await expect(inferred({ inputs: [{ name: 'x', datatype: 'UINT8', shape: [1], data: [256] }] })).rejects.toThrow(
    'out of range',
  );
});
