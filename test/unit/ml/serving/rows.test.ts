import { describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { ModelSpec, type OwnReading } from '../../../../src/api/index.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { decodeChecked, encode } from '../../../../src/lib/codec/index.ts';
import { featuresIn, featuresOf, type SourceColumn } from '../../../../src/ml/data/index.ts';
import { Drain, servePredictions } from '../../../../src/ml/serving/index.ts';
import { receiptInHeader } from '../../../../src/network/audit/index.ts';
import { nodeReadingsOf } from '../../../../src/operator/network/node-readings.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { forgeryCheck } from '../../../../src/validator/receipts/check-forgery.ts';
import { typed } from '../../cli/mapping-words.ts';
import { NEVER, SigningStand, versionOf } from './receipt-stand.ts';

const GAPS = { fill: null, empty: 'feature' } as const;
const COLUMNS: readonly SourceColumn[] = [
  { name: 'weight', kind: 'number', ...GAPS, mean: 70 },
  { name: 'plan', kind: 'category', categories: ['monthly', 'yearly'], open: false, ...GAPS },
];

/** A validator whose answer is the features of the row, or with `isSum` their sum. */
function validator({ columns = COLUMNS, number = 0, isSum = false } = {}) {
  const stand = new SigningStand(number);
  const shape = { columns: featuresIn(columns), schema: { columns, label: 'dose' } };
  const { architecture } = stand.model.spec;
  const description = { task: 'regression', architecture, classes: 0, scaling: { factor: 1 }, ...shape };
  stand.versions = [versionOf(100, { description })];
  stand.predict = (rows) =>
    rows.map((row) => {
      const features = [...featuresOf([row], { ...shape, model: 'digits', vocabulary: undefined })];
      return isSum ? [features.reduce((sum, one) => sum + one)] : features;
    });
  const http = createServer();
  const answer = stand.server.answer.bind(stand.server);
  servePredictions(http, { model: () => stand.model, answer, drain: new Drain(systemClock) });
  onTestFinished(() => http.close());
  const post = (payload: string, query = '', headers = {}) =>
    http.inject({ method: 'POST', url: `/v1/models/digits:predict${query}`, payload, headers });
  return {
    stand,
    post,
    ask: async (instances: readonly unknown[], query = '', more = {}) =>
      (await post(JSON.stringify({ instances, ...more }), query)).json(),
    metadata: async (query = '') => (await http.inject(`/v1/models/digits/metadata${query}`)).json(),
    /** The readings are in the ValidatorNodes, and reach the validator through the charter. */
    atSite(readings: Readonly<Record<string, OwnReading>>, serving = {}) {
      const data = { source: { configMap: { name: 'rows' } }, partition: 'own', label: 'dose' };
      const spec = ModelSpec.parse({ data, serving: { version: 'best', ...serving } });
      const nodes = Object.entries(readings).map(([name, data]) => ({ node: { metadata: { name }, spec: { data } } }));
      stand.model = { ...stand.model, spec, ...nodeReadingsOf(spec, nodes as never) };
      return this;
    },
  };
}

describe('a value that the model does not know', () => {
  const rows = [
    [80, 'yearly'],
    [80, 'montly'],
  ];

  it('is refused in a closed column, with the known ones and the way to allow it', async () => {
    const answer = await validator().post(JSON.stringify({ instances: rows }));
    expect([answer.statusCode, answer.json().error]).toEqual([
      400,
      expect.stringContaining(
        'Instance 1 has "montly" for "plan", which must be one of monthly, yearly. To have it answered all the same, add "allow_unknown": true to the request.',
      ),
    ]);
  });

  it.each([
    ['if the request allows it', { fill: null, open: false }, { allow_unknown: true }],
    ['in an open column', { fill: null, open: true }, {}],
  ])('is answered and named %s', async (_, fields, more) => {
    const plan = { name: 'plan', kind: 'category', categories: ['monthly', 'yearly'], ...fields } as const;
    const answer = await validator({ columns: [COLUMNS[0]!, plan] }).ask(rows, '', more);
    expect(answer.predictions[1]).toEqual([80, 0, 0, 0]);
    expect(answer.unknown).toEqual([{ column: 'plan', value: 'montly', instances: [1] }]);
  });

  it.each(['montly', null])(
    'such as %j is refused without the names of a list that may have rare ones',
    async (cell) => {
      const street = { name: 'street', kind: 'category', categories: ['Elm Row 4'] } as const;
      const { error } = await validator({ columns: [COLUMNS[0]!, street] }).ask([[80, cell]]);
      expect(error).toContain('for "street"');
      expect(error).not.toContain('Elm');
    },
  );

  it('is not another spelling of a known one', async () => {
    const stage = { name: 'stage', kind: 'category', categories: ['3.0', 'Four'] } as const;
    const { predictions } = await validator({ columns: [stage] }).ask([[3], ['3'], ['3,0'], [' FOUR']]);
    expect(predictions.map(([three]: number[]) => three)).toEqual([1, 1, 1, 0]);
  });
});

describe('empty cells', () => {
  it('are named, in any spelling, and a complete row gets no such field', async () => {
    const { ask } = validator();
    const rows = [null, 80, '', 'NA', 'none'].map((weight) => ({ weight, plan: 'yearly' }));
    expect((await ask(rows)).filled).toEqual([{ column: 'weight', instances: [0, 2, 3, 4] }]);
    expect(Object.keys(await ask([[80, 'yearly']]))).toEqual(['predictions', 'model_version', 'version']);
  });

  it('include data.missingValues in a column that never had one, unless the answer is signed', async () => {
    const { stand, ask, metadata } = validator();
    const { spec } = stand.model;
    stand.model = { ...stand.model, spec: { ...spec, data: { ...spec.data!, missingValues: ['-999'] } } };
    expect((await ask([[-999, 'yearly']])).filled).toEqual([{ column: 'weight', instances: [0] }]);
    expect((await metadata()).schema.columns[0].missingValues).toEqual(['-999']);
    expect((await stand.ask({ body: '{"instances": [[-999, "yearly"]]}' })).body).toContain('send null');
  });

  it('alone get no answer', async () => {
    expect((await validator().ask([{ weight: null, plan: '' }])).error).toContain('Instance 0 has no value at all');
  });
});

describe('a date that can be two days', () => {
  const columns = [{ name: 'day', kind: 'date' }] as const;

  it('is refused', async () => {
    expect((await validator({ columns }).ask([['3/4/2024']])).error).toContain('the day or the month can come first');
  });

  it("has the site's order, although the site has no other mapping", async () => {
    const { ask } = validator({ columns: [{ ...columns[0], dates: 'monthFirst' }] }).atSite({
      a: { dialect: { dates: 'dayFirst' } },
    });
    expect((await ask([['3/4/2024']])).predictions).toEqual((await ask([['2024-04-03']])).predictions);
  });
});

describe("a site's mapping", () => {
  const mapping = typed(
    '--rename lbs=weight --factor weight=0.5 --unknown weight=0 --map plan:Y=yearly --factor dose=0.1',
  );
  const site = (options = {}, serving = {}) =>
    validator({ isSum: true, ...options }).atSite({ a: { mapping } }, serving);
  const ROW = { lbs: 160, plan: 'Y' };

  it('applies to each format, and to the unit of the answer', async () => {
    const { ask, post } = site();
    expect(await ask([ROW, [160, 'y'], { LBS: 0, plan: 'Y' }])).toMatchObject({
      predictions: [[810], [810], [720]],
      filled: [{ column: 'weight', instances: [2] }],
      mapped: true,
    });
    expect((await post('\uFEFF {"inputs": {"lbs": [160], "plan": ["Y"]}}')).json().outputs).toEqual([[810]]);
  });

  it('refuses the names of the Model, unless the request asks for them', async () => {
    const row = { weight: 80, plan: 'yearly' };
    expect((await site().ask([row])).error).toContain('"weight", which this site calls "lbs"');
    expect((await site().ask([row], '?mapping=none')).predictions).toEqual([[81]]);
  });

  it('takes a number as text only if the decimal mark is stated', async () => {
    const row = { lbs: '1.600', plan: 'Y' };
    expect((await site().ask([row])).error).toContain('must be a number');
    const comma = site().atSite({ a: { mapping, dialect: { decimal: 'comma' } } });
    expect((await comma.ask([row])).predictions).toEqual([[8010]]);
  });

  it('is in the metadata, whose columns are written as the site has them', async () => {
    const metadata = await site().metadata();
    expect(metadata.schema.columns).toMatchObject([{ name: 'lbs' }, { name: 'plan', categories: ['Y', 'monthly'] }]);
    expect(Object.keys(metadata.metadata.signature_def.signature_def.serving_default.inputs)).toEqual(['lbs', 'plan']);
    expect(metadata.mapping.columns).toEqual(mapping?.columns);
  });

  it('must be chosen if the validators differ', async () => {
    const { ask, metadata } = site().atSite({ a: { mapping }, b: {} });
    expect((await ask([ROW])).error).toContain('Add ?mapping= with one of a, b');
    expect((await metadata()).mappings).toEqual(['a', 'b']);
    expect((await ask([ROW], '?mapping=a')).predictions).toEqual([[810]]);
    expect((await ask([[80, 'yearly']], '?mapping=b')).predictions).toEqual([[81]]);
    expect((await ask([ROW], '?mapping=c')).error).toContain('names no validator');
  });

  describe('in a forwarded request', () => {
    function pair() {
      const [entry, other] = [site(), site({ number: 1 })];
      entry.stand.versions = [];
      entry.stand.model = {
        ...entry.stand.model,
        spec: { ...entry.stand.model.spec, serving: { version: other.stand.versions[0]!.cid } },
      } as never;
      entry.stand.neighbour = other.stand;
      return { entry, other };
    }

    it('is applied once', async () => {
      expect((await pair().entry.ask([ROW])).predictions).toEqual([[810]]);
    });

    it('is not left to a neighbour that would overlook it', async () => {
      const { entry, other } = pair();
      other.stand.meddle = (reply) => {
        const { appliesMappings: _, ...earlier } = decodeChecked(reply, z.looseObject({}), { what: '', maxBytes: 1e6 });
        return encode(earlier);
      };
      const forward = (isMapped: boolean) =>
        entry.stand.forwarder.forward(entry.stand.model, {
          verb: 'predict',
          body: '{"instances": [[80, "yearly"]]}',
          isMapped,
        });
      expect([(await forward(false))?.status, await forward(true)]).toEqual([200, undefined]);
    });
  });

  describe('and a receipt', () => {
    const RECEIPT = { 'murmuration-receipt': 'required' };
    /** By a validator that knows no mapping. */
    const verdictOn = (header: unknown, body: string) =>
      forgeryCheck(validator({ isSum: true, number: 1 }).stand.server)(
        { v: 1, reason: 'ForgedAnswer', receipt: receiptInHeader(String(header))!, input: Buffer.from(body) },
        NEVER,
      );

    it('need the mapping in the body, with which others repeat the answer', async () => {
      const { post, metadata } = site();
      expect((await post(JSON.stringify({ instances: [ROW] }), '', RECEIPT)).json().error).toContain(
        'Copy the field "mapping"',
      );
      const body = JSON.stringify({ instances: [ROW], mapping: (await metadata()).mapping });
      const answer = await post(body, '', RECEIPT);
      expect(answer.json().predictions).toEqual([[810]]);
      expect(await verdictOn(answer.headers['murmuration-receipt'], body)).toBe('refuted');
    });

    it('cover the body with the mapping in front, if every answer is signed', async () => {
      const { post, metadata } = site({}, { receipts: 'always' });
      const body = JSON.stringify({ instances: [ROW] });
      const signed = `{"mapping":${JSON.stringify((await metadata()).mapping)},${body.slice(1)}`;
      expect(await verdictOn((await post(body)).headers['murmuration-receipt'], signed)).toBe('refuted');
    });
  });
});

describe('the arithmetic of a receipt', () => {
  const bodyOf = (row: readonly unknown[]) => JSON.stringify({ instances: [row] });

  it('is a new one only if the answer differs from that of earlier releases', async () => {
    const { stand } = validator();
    const arithmeticFor = async (row: readonly unknown[]) =>
      (await stand.ask({ body: bodyOf(row) })).receipt?.receipt.arithmetic;
    expect([await arithmeticFor([80, 'Yearly']), await arithmeticFor([null, 'yearly'])]).toEqual([1, 4]);
  });

  it('of an earlier release is repeated without naming or refusing cells', async () => {
    const [{ stand }, body] = [validator(), bodyOf([null, 'montly'])];
    const earlier = await stand.ask({ body, readsCells: false });
    expect(Object.keys(JSON.parse(earlier.body))).toEqual(['predictions', 'model_version', 'version']);
    const accusation = { v: 1, reason: 'ForgedAnswer', receipt: earlier.receipt!, input: Buffer.from(body) } as const;
    expect(await forgeryCheck(validator({ number: 1 }).stand.server)(accusation, NEVER)).toBe('refuted');
  });
});
