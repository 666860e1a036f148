import { describe, expect, it } from 'vitest';
import { silent } from '../../../../src/lib/base/index.ts';
import { featuresOf, type TableSchema } from '../../../../src/ml/data/index.ts';
import { bodyDigest, type ForgedAnswer, type Receipt, verifyReceipt } from '../../../../src/network/audit/index.ts';
import { ReputationBook } from '../../../../src/network/trust/index.ts';
import { AnswerChecks } from '../../../../src/validator/receipts/answer-checks.ts';
import { forgeryCheck } from '../../../../src/validator/receipts/check-forgery.ts';
import { testRequest } from '../../../../src/validator/receipts/test-request.ts';
import { BODY, NEVER, SigningStand, versionOf } from '../../ml/serving/receipt-stand.ts';
import { digits } from '../flock.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);
const audited = { serving: { version: 'best' }, learning: { audit: {} } };

/** Its chunks have other weights than those of honest validators. */
function forger(): SigningStand {
  const stand = new SigningStand(1);
  stand.versions = stand.versions.map((version) => ({ ...version, tensors: versionOf(7).tensors }));
  return stand;
}

async function check(neighbour: SigningStand, spec: Record<string, unknown> = audited) {
  const stand = Object.assign(new SigningStand(), { neighbour, model: digits(spec) });
  const seen = { outcomes: [] as string[], accusations: [] as ForgedAnswer[] };
  let now = 0;
  await new AnswerChecks({
    ...{ server: stand.server, forwarder: stand.forwarder, random: () => 0, log: silent },
    models: () => [stand.model],
    peers: () => [neighbour.peerId],
    servedBy: () => stand.versions[0]!.cid,
    stored: { list: () => stand.versions, served: () => stand.versions[1] },
    validationRow: async () => Float32Array.of(42),
    accuse: async (accusation) => void seen.accusations.push(accusation),
    onOutcome: (_peer, _model, outcome) => void seen.outcomes.push(outcome),
    monotonic: () => now,
    sleep: async (ms) => {
      now += 10 * ms;
    },
  }).checkOne(NEVER);
  return { ...seen, inputs: seen.accusations.map(({ input }) => Buffer.from(input).toString()) };
}

describe('a check of a neighbour', () => {
  it('finds nothing against an honest one', async () => {
    expect(await check(new SigningStand(1))).toMatchObject({ outcomes: ['right'], accusations: [] });
  });

  it('accuses a forger with a validation row, and others find that proven', async () => {
    const { outcomes, inputs, accusations } = await check(forger());
    expect([outcomes, inputs]).toEqual([['forged'], ['{"instances":[[42]]}']]);
    expect(await forgeryCheck(new SigningStand().server)(accusations[0]!, NEVER)).toBe('proven');
  });

  it('uses no row of a model with private rows', async () => {
    const { inputs } = await check(forger(), { ...audited, data: { ...digits().spec.data, partition: 'own' } });
    expect(inputs).toEqual(['{"instances":[[0]]}']);
  });

  it('counts silence as a missing receipt, not as a forgery', async () => {
    const silentOne = Object.assign(new SigningStand(1), { versions: [] });
    expect(await check(silentOne)).toMatchObject({ outcomes: ['missing'], accusations: [] });
  });

  it.each([
    [2, 'forged'],
    [99, 'missing'],
  ])('does not let a forger escape by naming arithmetic %i', async (arithmetic, outcome) => {
    expect((await check(Object.assign(forger(), { arithmetic }))).outcomes).toEqual([outcome]);
  });

  it('is made only with learning.audit or receipts: always', async () => {
    expect((await check(forger(), { serving: { version: 'best' } })).outcomes).toEqual([]);
    expect((await check(forger(), { serving: { version: 'best', receipts: 'always' } })).outcomes).toEqual(['forged']);
  });

  it('sends the cells that give the features of its row', () => {
    const schema: TableSchema = {
      columns: [
        { kind: 'category', categories: ['red', 'blue'] },
        { kind: 'date', origin: 1_700_000_000 },
        { kind: 'boolean' },
        { kind: 'number', origin: 1e9 },
      ],
    };
    const features = Float32Array.of(0, 1, 3600, 1, 2.5);
    const metadata = JSON.stringify({ task: 'regression', columns: 5, schema });
    const { instances } = JSON.parse(testRequest({ name: 'm', metadata, features, random: Math.random }).body);
    expect(featuresOf(instances, { model: 'm', columns: 5, vocabulary: undefined, schema })).toEqual(features);
  });
});

it('a missing receipt costs reputation that other answers do not give back, but receipts do', () => {
  const book = new ReputationBook({ now: () => 0 });
  book.spotCheck('silent', false);
  for (let answers = 0; answers < 500; answers++) book.interaction('silent', 'ok');
  expect(book.of('silent').interactions).toBeCloseTo(0.7);
  book.spotCheck('silent', true);
  expect(book.of('silent').interactions).toBeCloseTo(0.79);
});

describe('an accusation', () => {
  const judge = async (by: SigningStand, change: Partial<Receipt> = {}, input = BODY, checker = new SigningStand()) => {
    const { receipt, signature } = (await by.ask()).receipt!;
    const changed = { receipt: { ...receipt, ...change }, signature };
    return forgeryCheck(checker.server)(
      { v: 1, reason: 'ForgedAnswer', receipt: changed, input: bytesOf(input) },
      NEVER,
    );
  };
  const other = '{"instances": [[1], [2]]}';

  it.each<[string, Partial<Receipt>, string?]>([
    ['its true answer', {}],
    ['another input', {}, other],
    ['another input and its digest', { input: bodyDigest(other) }, other],
    ['another version', { version: versionOf(100).cid }],
    ['another verb', { verb: 'embeddings' }],
    ['another output', { output: bodyDigest('{}') }],
  ])('against an honest validator is refuted with %s', async (_what, change, input) => {
    expect(await judge(new SigningStand(1), change, input)).toBe('refuted');
  });

  it('cannot be moved to another network, model or key', async () => {
    const { receipt, signature } = (await forger().ask()).receipt!;
    const { peerId: validator } = new SigningStand();
    for (const change of [{ network: 'a/b' }, { model: 'x' }, { stakeKey: '' }, { validator }, { arithmetic: 2 }])
      expect(verifyReceipt({ receipt: { ...receipt, ...change }, signature }, { input: BODY })).toBe(false);
  });

  it('is undecided for a version that is not known to be certified, which is not loaded', async () => {
    const checker = Object.assign(new SigningStand(), { versions: [versionOf(100)] });
    expect([await judge(forger(), {}, BODY, checker), checker.loaded.size]).toEqual(['undecided', 0]);
  });
});
