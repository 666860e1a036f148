import { mkdtempSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { Model } from '../../../src/api/index.ts';
import { answerNotes, csvHeader, csvLines, layoutOf, rowFields, textColumns } from '../../../src/cli/render/answer.ts';
import { apiKeyOf } from '../../../src/client/cluster/api-key.ts';
import { unproxied } from '../../../src/client/pod/exchange.ts';
import { openInput } from '../../../src/client/predict/input-file.ts';
import type { Answer } from '../../../src/client/predict/instances.ts';
import { type Question, wholeAnswer } from '../../../src/client/predict/predict.ts';
import { Forbidden, type TransportRequest } from '../../../src/lib/kube/index.ts';
import { BadInputError } from '../../../src/ml/data/index.ts';
import { apiKeyDigestOf } from '../../../src/network/membership/index.ts';
import { scratch } from '../ml/data/read-data.ts';
import { cidOf, learnerOf, Stand } from '../ml/serving/fixtures.ts';
import { digits } from '../validator/flock.ts';
import { fakeIo } from './fake-io.ts';
import { model } from './fleet/objects.ts';

/** Three batches of one number each. */
const LONG = `size\n${'1\n'.repeat(2100)}`;

const ALL = { rows: 1, dropped: 0 };

type Before = (path: string) => readonly [status: number, body: object] | undefined;

interface Given extends Partial<Pick<Question, 'apiKey' | 'options'>> {
  /** Called before each request; can answer it. */
  readonly before?: Before;
}

/** Predicts a file with the routes of a validator. */
async function predicted(stand: Stand, text: string, { before, apiKey, options = {} }: Given = {}) {
  const { http } = stand.http();
  const request = async ({ method, path: proxied, headers, body }: TransportRequest) => {
    const url = unproxied(proxied)?.path ?? '';
    const given = before?.(url);
    const { statusCode, payload } = given
      ? { statusCode: given[0], payload: JSON.stringify(given[1]) }
      : await http.inject({ method, url, headers, ...(body === undefined ? {} : { payload: body }) });
    const bytes = async function* () {
      yield Buffer.from(payload);
    };
    return { status: statusCode, retryAfter: undefined, body: bytes() };
  };
  const transport = { host: 'h', request, refreshCredentials: () => undefined, close: async () => undefined };
  const io = fakeIo({ readInput: async () => text });
  const connection = { transport, namespace: 'default', where: '-n default' };
  const input = await openInput('-', io);
  return wholeAnswer(['flock-0'], { connection, model: model(), input, apiKey, options, signal: io.signal });
}

const valuesOf = ({ predictions }: Awaited<ReturnType<typeof predicted>>) => [...new Set(predictions.flat())];

describe('a file to predict', () => {
  it('is answered by one version, although a better one is served after the first batch', async () => {
    const stand = new Stand().serve('best', [100, 200], 100);
    let batches = 0;
    const before = (url: string): undefined => {
      if (url.includes(':predict') && ++batches === 2) stand.selected = 200;
    };
    const answer = await predicted(stand, LONG, { before });
    expect([batches, valuesOf(answer), answer.rows?.length, answer.rows?.at(-1)]).toEqual([3, [100], 2100, 2101]);
    expect(answerNotes(answer, ALL)).toEqual([`Certified version 100 (${cidOf(100)}) answered.`]);
  });

  it('is started again if its version is removed', async () => {
    const stand = new Stand().serve('best', [100, 200], 100);
    // Loads the other version, so that it can take over at once.
    await stand.ask({ version: '200' });
    let batches = 0;
    const before = (url: string): undefined => {
      if (url.includes(':predict') && ++batches === 2) stand.serve('best', [200], 200);
    };
    const answer = await predicted(stand, LONG, { before });
    expect([valuesOf(answer), answer.version]).toMatchObject([[200], { cid: cidOf(200) }]);
  });

  it.each(['100', cidOf(100)])('is answered by the version %s, if that is asked for', async (version) => {
    expect(
      valuesOf(await predicted(new Stand().serve('best', [100, 200], 200), '[1]', { options: { version } })),
    ).toEqual([100]);
  });

  it('is not answered by another version than the one that is asked for', () =>
    expect(predicted(new Stand().serve('best', [200], 200), '[1]', { options: { version: '150' } })).rejects.toThrow(
      'flock-0: version 150 is not stored',
    ));

  it('says that the weights in training have answered', async () => {
    expect(answerNotes(await predicted(new Stand(), '{"instances": [1, 2]}'), ALL)).toEqual([
      'The weights in training on flock-0 answered, not a certified version.',
    ]);
  });

  it('names the row that a validator refuses in a later batch', async () => {
    const stand = new Stand();
    let batches = 0;
    const predict = async (rows: readonly unknown[]) => {
      if (++batches === 2) throw new BadInputError('Instance 1 has values so large.');
      return rows.map(() => [0.5, 0.5]);
    };
    stand.training = { ...stand.training, learner: learnerOf({}, { predict }) };
    await expect(predicted(stand, LONG)).rejects.toMatchObject({
      message: expect.stringContaining('Instance 1025 has'),
      fix: 'Correct row 1027.',
      kind: 'misused',
    });
  });
});

describe('the API key', () => {
  const serving = { apiKeySecretRef: { name: 'key', key: 'apiKey' } };

  it('is sent in a header', async () => {
    const stand = new Stand();
    stand.model = { ...digits({ serving }), apiKeyDigest: apiKeyDigestOf(stand.model.uid, 'sésame') };
    expect(valuesOf(await predicted(stand, '[1]', { apiKey: 'sésame' }))).toEqual([0.25, 0.75]);
    await expect(predicted(stand, '[1]', { apiKey: 'other' })).rejects.toMatchObject({
      fix: expect.stringContaining('--api-key-file'),
    });
  });

  const folder = mkdtempSync(path.join(scratch, 'key-'));
  writeFileSync(path.join(folder, 'key'), 'from a file\n');
  const guarded = Model.parse({ ...model(), spec: { ...model().spec, serving } });
  const stored = async () => ({ data: { apiKey: btoa('from the Secret') } });
  const keyOf = (
    file: string | undefined,
    env: Record<string, string>,
    find: () => Promise<unknown> = stored,
    of = guarded,
  ) => apiKeyOf(of, file, { namespace: 'default', client: { find: find as never } }, { env, folder });

  it('is taken from a file, else from the environment, else from the Secret', async () => {
    const env = { MURMURATION_API_KEY: 'from a variable' };
    expect(await Promise.all([keyOf('key', env), keyOf(undefined, env), keyOf(undefined, {})])).toEqual([
      'from a file',
      'from a variable',
      'from the Secret',
    ]);
    expect(await keyOf(undefined, env, stored, model())).toBeUndefined();
  });

  it('must be given by those who may not read the Secret', async () => {
    const forbidden = () => Promise.reject(Object.create(Forbidden.prototype));
    await expect(keyOf(undefined, {}, forbidden)).rejects.toMatchObject({
      fix: expect.stringContaining('MURMURATION_API_KEY'),
    });
  });
});

describe('predictions as CSV', () => {
  const answerCsv = (answer: Answer) => [csvHeader(layoutOf(answer)), ...csvLines(answer, layoutOf(answer))];

  it('have a line for each row, and names that no spreadsheet runs', () => {
    const answer = { validator: 'v', classes: ['=1+1', 'a,"b";@c', '-1'], rows: [2, 3, 5, 6] };
    expect(answerCsv({ ...answer, predictions: [[1, 0, 0], null, [0, Math.fround(0.9), 0.1], [0, 0, 1]] })).toEqual([
      `row,class,probability,probability_=1+1,"probability_a,""b"";'@c",probability_-1`,
      "2,'=1+1,1,1,0,0",
      '3,,,,,',
      `5,"a,""b"";'@c",0.9,0,0.9,0.1`,
      '6,-1,1,0,0,1',
    ]);
  });

  it('name images by their paths, and have one number for a regression', () => {
    const answer = { validator: 'v', predictions: [[-12345.5]], files: ['+a\n.png'], isRegression: true };
    expect(answerCsv(answer)).toEqual(['file,value', "'+a .png,-12345.5"]);
    expect(textColumns(layoutOf(answer)).map(({ head }) => head)).toEqual(['FILE', 'VALUE']);
    expect(rowFields(answer, layoutOf(answer))).toEqual({ predictions: [-12345.5], files: ['+a\n.png'] });
  });
});
