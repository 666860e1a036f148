import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { LEARNING_DEFAULTS, Model, specOf } from '../../../../src/api/index.ts';
import { checkAuditedEpochs, specToContinue } from '../../../../src/cli/train/earlier-model.ts';
import { MockHub } from '../../ml/pretrained/mock-hub.ts';
import { adapterFolder } from '../../ml/pretrained/recorded-adapters.ts';
import { CHURN, csv, homeWith, train } from './files.ts';

const sentence = (row: number) => `my parcel number ${row} has not arrived yet`;
const FILES = {
  'chats.csv': csv({ instruction: sentence, output: sentence }),
  'texts.csv': csv({ body: sentence, label: (row) => row % 2 }),
  'own.jinja': '{% for m in messages %}{{ m.content }}{% endfor %}',
  'table.csv': csv(CHURN),
};

async function dryRun(words: string) {
  await using hub = await MockHub.start({ 'test/tuned': adapterFolder('gpt2') });
  const io = await homeWith(FILES);
  return await train({ ...io, env: { ...io.env, HF_ENDPOINT: hub.url } }, ...words.split(/[\s\\]+/), '--dry-run');
}

it('sets the fields with the command of the guide', async () => {
  const [, flags] = /murmur train chats\.jsonl (.*\\\n.*)/.exec(readFileSync('docs/pretrained/lora.md', 'utf8'))!;
  const { architecture, learning } = specOf(Model.parse(parse((await dryRun(`chats.csv ${flags}`)).out)));
  expect(architecture.pretrained?.lora).toEqual({ rank: 16, targetModules: ['all-linear'], maxLength: 2048 });
  expect(learning).toEqual({
    ...{ ...LEARNING_DEFAULTS, batchSize: 32 },
    ...{ pace: 'adaptive', fanout: 3, merge: 'pooled', epochs: 3, gradientAccumulationSteps: 4, localSteps: 1 },
    optimizer: {
      name: 'sgd',
      momentum: '0.85',
      nesterov: true,
      learningRate: '0.0002',
      warmupSteps: 10,
      schedule: 'cosine',
    },
  });
});

it.each([
  [
    'chats.csv --adapter test/tuned',
    { hub: 'test/gpt2', adapter: { hub: 'test/tuned' }, lora: { rank: 2, alpha: 3, targetModules: ['c_attn'] } },
  ],
  ['chats.csv --chat-template own.jinja', { chatTemplate: FILES['own.jinja'] }],
  ['chats.csv --quantize int4 --quantized-base', { quantize: 'int4', lora: { quantizedBase: true } }],
  ['texts.csv --epochs 2', { lora: { rank: 8 } }],
])('makes a Model of %s', async (words, pretrained) => {
  const { out, err } = await dryRun(words);
  expect(parse(out), err).toMatchObject({ spec: { architecture: { pretrained } } });
});

it.each([
  ['table.csv --epochs 2', '--epochs is for pretrained models'],
  ['table.csv --batch-size 64', 'To set learning.batchSize, print the Model with --dry-run'],
  ['texts.csv --max-length 64', 'without task: generation'],
  ['chats.csv --schedule cosine', 'set --epochs'],
  ['chats.csv --learning-rate fast', 'such as 2e-4'],
  ['chats.csv --adapter test/tuned --base test/other', 'was trained on test/gpt2'],
  ['chats.csv --adapter test/tuned --rank 1', 'Raise --rank'],
  ['chats.csv --adapter test/none', 'Check --adapter'],
  ['chats.csv --adapter ./pulled', 'adapter_config.json'],
])('refuses %s', async (words, message) => {
  expect(await dryRun(words)).toMatchObject({ out: '', err: expect.stringContaining(message) });
});

it('goes on with more epochs, or with a new file, but not with another rank', async () => {
  const model = { ...Model.parse(parse((await dryRun('chats.csv --epochs 2')).out)), status: { updates: 40 } } as Model;
  expect(specToContinue(model, { file: 'chats.csv', epochs: 3, rank: 8 })).toEqual(specOf(model));
  expect(() => specToContinue(model, { file: 'chats.csv', rank: 4 })).toThrow('has --rank 8');
  const withLearning = (more: object): Model => ({
    ...model,
    spec: { ...model.spec, learning: { ...model.spec.learning, ...more } },
  });
  const scheduled = { optimizer: { ...model.spec.learning.optimizer, schedule: 'linear' } };
  for (const more of [{}, scheduled, { audit: {} }])
    expect(() => checkAuditedEpochs(withLearning(more), 'another', {})).not.toThrow();
  expect(() => checkAuditedEpochs(withLearning({ ...scheduled, audit: {} }), 'another', {})).toThrow(
    'count from its first step',
  );
});
