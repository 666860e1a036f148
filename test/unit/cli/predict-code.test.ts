import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Model } from '../../../src/api/index.ts';
import { PredictionPrinter } from '../../../src/cli/predict/printer.ts';
import { unproxied } from '../../../src/client/pod/exchange.ts';
import { checkCodeFlags } from '../../../src/client/predict/code/flags.ts';
import { openInput } from '../../../src/client/predict/input-file.ts';
import { predictFile } from '../../../src/client/predict/predict.ts';
import { checkCommand } from '../../../src/client/predict/servers.ts';
import type { TransportRequest } from '../../../src/lib/kube/index.ts';
import { npy, png } from '../ml/data/data-files.ts';
import { scratch } from '../ml/data/read-data.ts';
import { fixture } from '../ml/data/typed/fixtures.ts';
import { fakeIo } from './fake-io.ts';
import { model } from './fleet/objects.ts';

const predictors = [{ id: 'a1b2c3d4e5f6', isRunning: true, code: { runtime: 'local' } }];
const withCode = (code: object = { predictors }) =>
  ({ ...model(), spec: { network: 'flock', code: { runtime: 'local' } }, status: { code } }) as unknown as Model;

interface Given {
  readonly predict?: (instance: never) => unknown;
  /** Can refuse a request. @param batches how many have been answered */
  readonly refuse?: (pod: string, batches: number) => readonly [status: number, error: string] | undefined;
  readonly output?: 'json' | 'csv' | undefined;
  readonly keep?: readonly string[] | 'all';
  readonly version?: string;
}

type Input = string | Uint8Array | { readonly texts: readonly string[] } | { readonly file: string };

/** Predicts with two validators, which serve version 10, and version 20 after the first batch. */
async function predicted(given: Input, { predict = () => 1, refuse, keep, ...options }: Given = {}) {
  const batches: unknown[][] = [];
  const paths = new Set<string>();
  const answer = ({ path: proxied, body }: TransportRequest): readonly [number, object] => {
    const { pod = '', path = '' } = unproxied(proxied) ?? {};
    const [status, error] = refuse?.(pod, batches.length) ?? [];
    if (status !== undefined) return [status, { error }];
    const age = Number(/\/versions\/(\d+)/.exec(path)?.[1] ?? (batches.length === 0 ? 10 : 20));
    const about = { model_version: String(age), version: { cid: `cid${age}`, age, updates: age } };
    if (body === undefined) return [200, { ...about, code: true }];
    const { instances, ...others } = JSON.parse(String(body));
    expect(others).toEqual({});
    batches.push(instances);
    paths.add(`${pod} ${path.split('?')[0]}`);
    return [200, { ...about, predictions: instances.map(predict) }];
  };
  const request = async (asked: TransportRequest) => {
    const [status, json] = answer(asked);
    const body = async function* () {
      yield Buffer.from(JSON.stringify(json));
    };
    return { status, retryAfter: undefined, body: body() };
  };
  const transport = { host: 'h', request, refreshCredentials: () => undefined, close: async () => undefined };
  const source = typeof given === 'string' || given instanceof Uint8Array ? { file: '-' } : given;
  const io = fakeIo({ readBytes: async () => Buffer.from(given as string) });
  const printer = new PredictionPrinter({ model: 'digits', output: 'csv', ...options }, io);
  const question = {
    connection: { transport, namespace: 'default', where: '-n default' },
    model: withCode(),
    input: 'file' in source ? await openInput(source.file, io, { isLazy: true }) : source,
    keep: keep && { columns: keep, flag: '--keep' },
    options,
    apiKey: undefined,
    signal: io.signal,
    time: io,
  };
  let error: string | undefined;
  try {
    await printer.end((await predictFile(['a', 'b'], question, printer)).last);
  } catch (thrown) {
    error = (thrown as Error).message;
    printer.abandon();
  }
  printer.close();
  return { sent: batches.flat(), batches, paths: [...paths], out: io.written.out(), err: io.written.err(), error };
}

const numbered = (rows: number): string => `x,y\n${Array.from({ length: rows }, (_, at) => `${at},1\n`).join('')}`;

describe('the instances for a Model with its own code', () => {
  // biome-ignore format: a table
  it.each<[string, Input, unknown[]]>([
    ['texts', { texts: ['12', 'a b'] }, ['12', 'a b']],
    ['a table with a header', 'x,name\n0.1,a\n,\tb\nNA,\n', [{ x: 0.1, name: 'a' }, { x: null, name: 'b' }, { x: null, name: '' }]],
    ['a table with decimal commas', 'x;y\n1,5;2\n-2,25;3\n', [{ x: 1.5, y: 2 }, { x: -2.25, y: 3 }]],
    ['a table without a header', '1.5,2\n3,\n', [[1.5, 2], [3, null]]],
    ['one column of texts', 'text\ngood film\nbad film\n', [{ text: 'good film' }, { text: 'bad film' }]],
    ['a column without any number', 'x,y\n1,none\n2,none\n', [{ x: 1, y: 'none' }, { x: 2, y: 'none' }]],
    ['the items of a list', 'x[0],x[1],y\n1,2,3\n', [{ x: [1, 2], y: 3 }]],
    ['JSON Lines of objects', '{"x": [[1], [2]], "t": " 7"}\n\n{"x": null}\n', [{ x: [[1], [2]], t: ' 7' }, { x: null }]],
    ['JSON Lines of tensors', '[[1, 2]]\n[[3, 4]]\n', [[[1, 2]], [[3, 4]]]],
    ['a request', '{"instances": [\n1,\n2]}', [1, 2]],
    ['a list of tensors', '[[[1]], [[2]]]', [[[1]], [[2]]]],
    ['one row', '[1, 2]', [[1, 2]]],
    ['an array', npy([2, 2, 2], [1, 2, 3, 4, 5, 6, 7, 8]), [[[1, 2], [3, 4]], [[5, 6], [7, 8]]]],
    ['an array with one axis', npy([2], [1, 2]), [1, 2]],
  ])('are read from %s', async (_what, input, sent) => {
    expect(await predicted(input)).toMatchObject({ error: undefined, sent, err: expect.not.stringMatching(/no prediction/i) });
  });

  it('are read from Parquet as from the same table in CSV', async () => {
    // The two files spell dates and truth values differently.
    const keep = ['seen', 'adult'];
    const csv = await predicted(fixture('birds.csv'), { keep });
    const parquet = await predicted(fixture('snappy.parquet'), { keep });
    expect(csv.sent.length).toBeGreaterThan(1);
    expect(parquet.sent).toEqual(csv.sent);
  });

  it('have texts in all batches if only the last cell of a column is no number', async () => {
    const { sent, batches } = await predicted(`${numbered(1000)}many,1\n`);
    expect(batches.length).toBeGreaterThan(2);
    expect([sent[0], sent.at(-1)]).toEqual([
      { x: '0', y: 1 },
      { x: 'many', y: 1 },
    ]);
  });

  it('are the bytes of each image in a folder', async () => {
    const [file, image] = [mkdtempSync(path.join(scratch, 'images-')), png(1, 1, [7])];
    writeFileSync(path.join(file, 'a.png'), image);
    expect(await predicted({ file })).toMatchObject({
      sent: [{ b64: image.toString('base64') }],
      out: 'file,output\na.png,1\n',
    });
  });

  it.each([
    ['a table', 'id,x\n1234567890123456789,1\n', 'ID', [{ x: 1 }], 'row,id,output\n2,1234567890123456789,1\n'],
    ['a table without a header', 'a,1\na,2\n', '1', [[1], [2]], 'row,column_1,output\n1,a,1\n2,a,1\n'],
    ['JSON', '{"id": 1234567890123456789, "x": 1}\n', 'id', [{ x: 1 }], 'row,id,output\n1,1234567890123456789,1\n'],
  ])('lack the kept columns of %s', async (_what, file, column, sent, out) => {
    expect(await predicted(file, { keep: [column] })).toMatchObject({ sent, out });
  });

  it('have all columns if all are kept', async () => {
    expect(await predicted('output,x\n007,1\n', { keep: 'all' })).toMatchObject({
      sent: [{ output: 7, x: 1 }],
      out: 'row,input_output,x,output\n2,007,1,1\n',
    });
  });

  it.each<[Input, Given, string]>([
    ['1,2\n3,4\n5,x\n', {}, 'Row 3 of the input has text in column 2'],
    ['{"x": 1}\n{"x": NaN}\n', {}, 'Row 2 of the input is not JSON'],
    ['{"x": [1e999]}\n', {}, 'Row 1 of the input has a number that is too large'],
    ['x,y\n1,2\n', { keep: ['z'] }, 'has no column "z"'],
    ['x,y\n1,2\n', { keep: ['x', 'y'] }, 'none is left for the model'],
    ['{"x": 1}\n', { keep: ['id'] }, 'Row 1 of the input has no "id"'],
    [npy([1, 1], [1]), { keep: ['id'] }, '--keep needs a table'],
    [Buffer.from([0, 0, 8, 1, 0, 0, 0, 1, 7]), {}, 'has arrays in a format that is not read'],
  ])('are refused if they cannot be sent (%#)', async (input, given, message) => {
    expect(await predicted(input, given)).toMatchObject({ out: '', error: expect.stringContaining(message) });
  });
});

describe('the outputs of a Model with its own code', () => {
  const one = { texts: ['a'] };
  const named = { logits: [[Math.fround(0.1), null]], id: 123456789, ok: true, row: '=1+1\u001b[2J' };

  it.each([
    [null, 'row,output\n1,\n'],
    [[0.25, 0.75], 'row,output_0,output_1\n1,0.25,0.75\n'],
    [1234567.891, 'row,output\n1,1234567.891\n'],
    [named, "row,logits_0_0,logits_0_1,id,ok,output_row\n1,0.1,,123456789,true,'=1+1 [2J\n"],
  ])('have a column for each value: %j', async (output, out) => {
    expect(await predicted(one, { predict: () => output })).toMatchObject({
      out,
      err: expect.not.stringContaining('No prediction'),
    });
  });

  it('move no cursor in a terminal', async () => {
    expect((await predicted(one, { predict: () => named, output: undefined })).out).toBe(
      'ROW  LOGITS_0_0  LOGITS_0_1  ID         OK    OUTPUT_ROW\n1    0.100       NaN         123456789  true  =1+1 [2J\n',
    );
  });

  it.each([1, 10_500])('keep their nesting in JSON, for %i rows', async (rows) => {
    const { predictions, ...others } = JSON.parse(
      (await predicted(numbered(rows), { predict: () => named, output: 'json' })).out,
    );
    expect([predictions.length, predictions.at(-1)]).toEqual([rows, named]);
    expect(Object.keys(others).sort()).toEqual([
      'apiVersion',
      'kind',
      'model',
      'notes',
      'rows',
      'validator',
      'version',
    ]);
  });

  it('can differ in length', async () => {
    const { out } = await predicted({ texts: ['a', 'bc'] }, { predict: (text: string) => [...text] });
    expect(out).toBe('row,output_0,output_1\n1,a,\n2,b,c\n');
  });

  it('are not cut if they get longer after the header is printed', async () => {
    const predict = ({ x }: { x: number }) => (x < 10_999 ? [1] : [1, 2]);
    const { out, err, error } = await predicted(numbered(11_000), { predict });
    expect(error).toContain('The output for row 11001 has output_1');
    expect(err).toContain(`ends with row ${out.split('\n').at(-2)?.split(',')[0]}.`);
  });

  it('are asked for in smaller batches if they are large', async () => {
    const { batches } = await predicted(numbered(100), { predict: () => 'x'.repeat(100_000), output: 'json' });
    expect(batches.map(({ length }) => length)).toEqual([32, 49, 19]);
  });
});

describe('the validators of a Model with its own code', () => {
  it('go on with the first version if one fails', async () => {
    const refuse: Given['refuse'] = (pod, batches) => (pod === 'a' && batches > 0 ? [500, 'Down'] : undefined);
    expect((await predicted(numbered(100), { refuse })).paths).toEqual([
      'a /v1/models/digits/versions/10:predict',
      'b /v1/models/digits/versions/10:predict',
    ]);
  });

  it('answer with the version that is asked for', async () => {
    expect((await predicted('[1]', { version: '5' })).err).toBe('Certified version 5 (cid5) answered.\n');
  });

  it.each([1, 2])('are waited for if the code is being loaded at request %i', async (loading) => {
    let requests = 0;
    const refuse: Given['refuse'] = () => (++requests === loading ? [503, 'Model digits is being loaded'] : undefined);
    expect((await predicted('[1]', { refuse })).paths).toEqual(['a /v1/models/digits/versions/10:predict']);
  });

  it('pass on an error of the code', async () => {
    let requests = 0;
    const refuse: Given['refuse'] = () => (++requests > 1 ? [400, "KeyError: 'x'"] : undefined);
    expect((await predicted('[1]', { refuse })).error).toBe("Model digits rejected the request: KeyError: 'x'");
  });
});

describe('commands for a Model with its own code', () => {
  it('include predict only if its script gives a function for it', () => {
    expect(() => checkCommand(withCode(), 'predict')).not.toThrow();
    expect(() => checkCommand(withCode({}), 'predict')).toThrow('its script gives no predict function');
  });

  it.each(['evaluate', 'embed', 'chat'] as const)('do not include %s', (command) => {
    expect(() => checkCommand(withCode(), command)).toThrow('answers only murmur predict');
  });

  it.each([
    ['--threshold', { threshold: 'a=0.5' }],
    ['--verify', { verify: true }],
    ['--save-receipts', { verify: true, saveReceipts: 'receipts' }],
    ['--mapping', { mapping: 'flock-0' }],
    ['--no-mapping', { mapping: false }],
    ['--allow-unknown', { allowUnknown: true }],
    ['--column', { column: ['text'] }],
  ] as const)('refuse %s', (flag, flags) => {
    expect(() => checkCodeFlags(withCode(), flags)).toThrow(`${flag} cannot be used with model digits`);
    expect(() => checkCodeFlags(model(), flags)).not.toThrow();
  });
});
