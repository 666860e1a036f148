import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { PNG } from 'pngjs';
import { beforeAll, describe, expect, it } from 'vitest';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import { GraphBuilder } from '../../../../src/ml/graph/index.ts';
import { batchesOf } from '../../../../src/ml/pretrained/encoder/load-encoder.ts';
import {
  encodeSafetensors,
  type LoadModelOptions,
  loadEncoder,
  openCheckpoint,
  openEncoder,
} from '../../../../src/ml/pretrained/index.ts';
import { jpeg } from '../data/images/jpeg-files.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { type Edits, editedCheckpoint, tensorsOf } from './edited-checkpoint.ts';
import { differenceFromRecord, inputsOf, largestDifference, tinyFolder, tinyRecord } from './recorded-encoders.ts';

const TOLERANCE = 1e-4;
const scratch = scratchFolder();
const open = async (name: string, edits?: Edits) =>
  openEncoder(await openCheckpoint(edits === undefined ? tinyFolder(name) : editedCheckpoint(scratch, name, edits)));

describe.each(EXECUTORS)('encoders on %s', (_, load) => {
  let options: LoadModelOptions;
  beforeAll(async () => {
    options = { executor: await load(), cache: scratch, memoryLimit: 2 ** 32 };
  });

  it.each(['bert', 'bert-regression', 'distilbert', 'roberta', 'mpnet', 'modernbert', 'vit', 'dinov2'])(
    'computes what transformers does for %s',
    async (name) => {
      expect(await differenceFromRecord(tinyFolder(name), tinyRecord(name), options)).toBeLessThan(TOLERANCE);
    },
  );

  it.each([
    ['cls', { pooling_mode: 'cls' }],
    ['max', { pooling_mode_max_tokens: true, pooling_mode_mean_tokens: false }],
    ['mean_sqrt_len_tokens', { pooling_mode_mean_sqrt_len_tokens: true }],
  ])('pools a padded batch by %s as sentence-transformers does', async (mode, config) => {
    const modules = [
      { type: 'sentence_transformers.models.Transformer', path: '' },
      { type: 'sentence_transformers.models.Pooling', path: '1_Pooling' },
    ];
    const model = await open('bert', {
      'modules.json': JSON.stringify(modules),
      '1_Pooling/config.json': JSON.stringify(config),
    });
    const record = tinyRecord('bert');
    const g = new GraphBuilder();
    const session = await options.executor.load(g.build({ y: model.forward(g).embeddings }), options);
    const { y } = session.run(model.feeds(await Promise.all(inputsOf(record).map(model.prepare))));
    expect(largestDifference(y!.data, record.pooled![mode]!)).toBeLessThan(TOLERANCE);
    session.dispose();
  });

  it('reads shards whose tensors have a prefix and the names gamma and beta', async () => {
    const tensors = (await tensorsOf(tinyFolder('bert'))).map((tensor) => ({
      ...tensor,
      name: `bert.${tensor.name.replace('Norm.weight', 'Norm.gamma').replace('Norm.bias', 'Norm.beta')}`,
    }));
    const files = tensors.map(({ name }, at) => [name, at < 9 ? 'a.safetensors' : 'b.safetensors']);
    const folder = editedCheckpoint(scratch, 'bert', {
      'model.safetensors': null,
      'model.safetensors.index.json': JSON.stringify({ weight_map: Object.fromEntries(files) }),
      'a.safetensors': encodeSafetensors(tensors.slice(0, 9)),
      'b.safetensors': encodeSafetensors(tensors.slice(9)),
    });
    expect(await differenceFromRecord(folder, tinyRecord('bert'), options)).toBeLessThan(TOLERANCE);
  });

  it('refuses logits without a classifier, and a model that exceeds the memory limit', async () => {
    const model = await open('bert');
    await expect(loadEncoder(model, { ...options, output: 'logits' })).rejects.toThrow('has no classifier');
    await expect(loadEncoder(model, { ...options, memoryLimit: 2 ** 20 })).rejects.toMatchObject({
      reason: 'InsufficientMemory',
    });
  });
});

describe('classifiers', () => {
  it.each([
    ['bert', undefined],
    ['distilbert', { labels: ['bad', 'neutral', 'good'], activation: 'softmax' }],
    ['roberta', { labels: ['urgent', 'polite'], activation: 'sigmoid' }],
    ['bert-regression', { labels: ['score'], activation: 'none' }],
  ])('reads that of %s', async (name, expected) => {
    expect((await open(name)).classifier).toEqual(expected);
  });
});

describe('texts', () => {
  it('keeps the special tokens of a huge text, and the length that sentence-transformers names', async () => {
    const model = await open('bert', { 'sentence_bert_config.json': { max_seq_length: 5 } });
    expect([...(await model.prepare('a b '.repeat(1_000_000)))]).toEqual([2, 5, 6, 5, 3]);
  });

  it('ignores padding and truncation in tokenizer.json', async () => {
    const stored = { truncation: { max_length: 3 }, padding: { strategy: { Fixed: 9 }, pad_id: 0 } };
    const model = await open('bert', { 'tokenizer.json': stored });
    expect([...(await model.prepare('a b c'))]).toEqual([2, 5, 6, 7, 3]);
  });

  it('lowers the case if sentence-transformers says so', async () => {
    const model = await open('bert', {
      'tokenizer.json': { normalizer: null },
      'sentence_bert_config.json': { do_lower_case: true },
    });
    expect([...(await model.prepare('A'))]).toEqual([2, 5, 3]);
  });

  it('tokenizes with vocab.txt as with tokenizer.json', async () => {
    const { vocab } = JSON.parse(readFileSync(join(tinyFolder('bert'), 'tokenizer.json'), 'utf8')).model;
    const lines = Object.keys(vocab).sort((a, b) => vocab[a] - vocab[b]);
    const old = await open('bert', { 'tokenizer.json': null, 'vocab.txt': `${lines.join('\n')}\n` });
    const model = await open('bert');
    for (const text of tinyRecord('bert').texts!) expect(await old.prepare(text)).toEqual(await model.prepare(text));
  });

  it.each(['bert', 'roberta'])('turns any string into tokens of %s', async (name) => {
    const model = await open(name);
    const any = fc.array(fc.nat(0x1ffff), { maxLength: 60 }).map((points) => String.fromCodePoint(...points));
    const odd = fc.constantFrom('constructor', '__proto__', '\ud83d', '\0');
    await fc.assert(
      fc.asyncProperty(fc.oneof(odd, any), async (text) => {
        const { length } = await model.prepare(text);
        return length >= 2 && length <= model.maxTokens;
      }),
    );
  });

  it('refuses an image', async () => {
    await expect((await open('bert')).prepare(new Uint8Array(4))).rejects.toThrow(BadInputError);
  });
});

describe('images', () => {
  const png = (width: number, height: number): Buffer => PNG.sync.write(new PNG({ width, height }));
  const huge = png(1, 1);
  huge.writeUInt32BE(2 ** 30, 16);

  it.each([
    ['a text', 'a cat', 'reads images'],
    ['another format', Buffer.from('GIF89a'), 'not a PNG, JPEG or WebP'],
    ['a truncated file', png(9, 9).subarray(0, 45), 'damaged PNG'],
    ['too many pixels', huge, 'the limit is'],
    ['a thin strip', png(1, 300), 'at most 200 times'],
  ])('refuses %s', async (_, input, message) => {
    const prepared = (await open('dinov2')).prepare(input);
    await expect(prepared).rejects.toThrow(BadInputError);
    await expect(prepared).rejects.toThrow(message);
  });

  it('reads a JPEG', async () => {
    const pixels = await (await open('vit')).prepare(jpeg('baseline'));
    // The first corner is red, and the last one grey.
    expect([0, 16, 32, pixels.length - 1].map((at) => Math.round(pixels[at]!) + 1)).toEqual([2, 0, 0, 1]);
  });

  it('neither rescales nor normalizes if the preprocessor says so', async () => {
    const model = await open('vit', { 'preprocessor_config.json': { do_rescale: false, do_normalize: false } });
    expect(new Set(await model.prepare(png(1, 1)))).toEqual(new Set([255]));
  });
});

it('puts each input into one batch of bounded memory and little padding', () => {
  const bytes = (tokens: number): number => tokens * 2 ** 17;
  fc.assert(
    fc.property(fc.array(fc.record({ tokens: fc.integer({ min: 1, max: 300 }) }), { size: 'medium' }), (items) => {
      const batches = batchesOf(items, (tokens) => bytes(tokens) / (32 * 2 ** 20));
      expect(batches.flat()).toHaveLength(items.length);
      expect(new Set(batches.flat()).size).toBe(items.length);
      for (const batch of batches.filter(({ length }) => length > 1)) {
        const padded = batch.length * Math.max(...batch.map(({ tokens }) => tokens));
        expect(bytes(padded)).toBeLessThanOrEqual(32 * 2 ** 20);
        expect(batch.reduce((sum, { tokens }) => sum + tokens, 0) / padded).toBeGreaterThan(0.79);
      }
    }),
    { numRuns: 30 },
  );
});
