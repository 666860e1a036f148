import { afterAll, describe, expect, it } from 'vitest';
import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import { PretrainedCache } from '../../../../src/ml/inference/index.ts';
import { scratchFolder } from '../graph/executors.ts';
import { largestDifference, tinyFolder, tinyRecord } from '../pretrained/recorded-encoders.ts';
import { PretrainedStand, tinyModel } from './pretrained-stand.ts';

const scratch = scratchFolder();
const cache = new PretrainedCache({ clock: systemClock, log: silent });
afterAll(() => cache.close());

const model = 'bert-regression';
const { pairs, logits } = tinyRecord(model).paired!;
/** The first three pairs have the same question. */
const request = { model, query: pairs[0]![0], documents: pairs.slice(0, 3).map(([, text]) => text) };
const ranked = request.documents
  .map((text, index) => ({ index, score: 1 / (1 + Math.exp(-logits[index]![0]!)), document: { text } }))
  .sort((a, b) => b.score - a.score)
  .map(({ score, ...result }) => ({ ...result, relevance_score: expect.closeTo(score, 5) }));

const serve = (spec: object = {}, name = model) =>
  new PretrainedStand(cache, scratch, tinyModel(name, { task: 'regression', ...spec })).listen();

describe('a cross-encoder', () => {
  it('predicts the logits of sentence-transformers for pairs', async () => {
    const { predictions } = await (await serve()).predict(pairs);
    expect(largestDifference(Float32Array.from(predictions.flat()), logits)).toBeLessThan(1e-5);
  });

  it('names a tokenization for pairs whose receipts 0.3.0 does not judge', async () => {
    const base = { cid: model, folder: tinyFolder(model), cache: scratch };
    const predictor = cache.predictor({ base, output: 'logits', isExact: true });
    const [text, pair] = [await predictor.encode(['a'], {}), await predictor.encode([['a', 'b']], {})];
    expect([text.tokenization, pair.tokenization]).toEqual([1, 2]);
  });
});

describe('POST /v1/rerank', () => {
  it('sorts the documents by the sigmoid of their logits', async () => {
    expect(ranked.map(({ index }) => index)).not.toEqual([0, 1, 2]);
    expect(await (await serve()).ask('/v1/rerank', request)).toMatchObject({ status: 200, model, results: ranked });
  });

  it('takes objects as documents, and can return only the best without their texts', async () => {
    const documents = request.documents.map((text) => ({ text }));
    const { ask } = await serve();
    const { results } = await ask('/v1/rerank', { ...request, documents, top_n: 1, return_documents: false });
    expect(results).toEqual([{ ...ranked[0], document: undefined }]);
  });

  it.each([
    ['documents', { documents: [] }],
    ['documents', { documents: [{ image: 'a' }] }],
    ['query', { query: 'a'.repeat(3000), documents: Array(2048).fill('a') }],
    ['top_n', { top_n: 0 }],
    ['rank_fields', { rank_fields: ['title'] }],
  ])('names a wrong %s', async (param, fields) => {
    const { ask } = await serve();
    expect(await ask('/v1/rerank', { ...request, ...fields })).toMatchObject({ status: 400, error: { param } });
  });

  it.each([
    ['is no cross-encoder', 'bert', { task: 'embedding' }],
    ['does not give one score', 'distilbert', {}],
    ['no receipts', model, { serving: { receipts: 'always' } }],
  ])('refuses a Model with the words "%s"', async (words, name, spec) => {
    const answer = await (await serve(spec, name)).ask('/v1/rerank', { ...request, model: name });
    expect(answer).toMatchObject({ status: 400, error: { message: expect.stringContaining(words) } });
  });

  it('refuses a request for a receipt', async () => {
    const { client } = await serve();
    const asked = client.post('/rerank', { body: request, headers: { 'Murmuration-Receipt': 'true' } });
    await expect(asked).rejects.toThrow('no receipts');
  });
});
