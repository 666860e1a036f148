import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { hubFetcher } from '../../../../src/ml/downloads/index.ts';
import { checkSettings, inspectCheckpoint, PretrainedError } from '../../../../src/ml/pretrained/index.ts';
import { sourceOf } from '../../../../src/validator/pretrained/sources.ts';
import { scratchFolder } from '../graph/executors.ts';
import { type Edits, editedCheckpoint } from './edited-checkpoint.ts';
import { MockHub } from './mock-hub.ts';
import { tinyFolder } from './recorded-encoders.ts';

const scratch = scratchFolder();
const source = { configMap: { name: 'rows', key: 'rows.csv' } };
const [images, texts] = [{ source }, { source, text: ['text'] }];
const specOf = ({ lora, ...fields }: { task?: string; data?: object; lora?: object }): ModelSpec =>
  ModelSpec.parse({ ...fields, architecture: { pretrained: { hub: 'tiny', lora } } });
const embedding = specOf({ task: 'embedding' });
const refusal = (reason: string, text: string) => ({ reason, message: expect.stringContaining(text) });

describe('a model and a spec', () => {
  it('says what the model is', async () => {
    expect(await inspectCheckpoint(tinyFolder('bert-regression'), embedding)).toEqual({
      family: 'bert',
      modality: 'text',
      dimensions: 8,
      // Embeddings, attention, feed-forward network, normalizations, pooler and classifier.
      parameters: (104 + 64 + 2) * 8 + 4 * 72 + (108 + 104) + 3 * 16 + 72 + 9,
      sizes: { layers: 1, layerBytes: 4 * (4 * 64 + 2 * 96), headBytes: 0 },
    });
  });

  it.each([
    ['bert', { data: texts, lora: { rank: 2, targetModules: ['dense'] } }, 'text'],
    ['distilbert', {}, 'text'],
    ['bert-regression', { task: 'regression' }, 'text'],
    ['vit', { task: 'regression', data: images }, 'image'],
    ['llama', { task: 'generation', data: images, lora: { rank: 2 } }, 'text'],
  ])('accepts %s for %j', async (name, fields, modality) => {
    const { modality: found, chat } = await inspectCheckpoint(tinyFolder(name), specOf(fields));
    expect([found, chat]).toEqual([modality, name === 'llama' || undefined]);
  });

  it.each([
    ['gpt2', { task: 'embedding' }, 'Set task: generation'],
    ['bert', { task: 'generation' }, 'cannot generate text'],
    ['bert', {}, 'has no classifier'],
    ['distilbert', { task: 'regression' }, 'predicts classes'],
    ['bert-regression', {}, 'predicts numbers'],
    ['vit', { data: texts }, 'Remove data.text'],
    ['bert', { data: images }, 'data.text is not set'],
    ['bert', { data: texts, lora: { rank: 2, targetModules: ['q_proj'] } }, 'query, key, value, dense'],
    ['gpt2', { task: 'generation', data: images, lora: { rank: 2, targetModules: ['query'] } }, 'c_attn'],
  ])('refuses %s for %j', async (name, fields, text) => {
    await expect(inspectCheckpoint(tinyFolder(name), specOf(fields))).rejects.toMatchObject(
      refusal('PretrainedUnsupported', text),
    );
  });

  it('refuses LoRA with max pooling', async () => {
    const folder = editedCheckpoint(scratch, 'bert', { '1_Pooling/config.json': { pooling_mode: 'max' } });
    await expect(inspectCheckpoint(folder, specOf({ data: texts, lora: { rank: 2 } }))).rejects.toThrow('max pooling');
  });
});

describe('a model on a hub', () => {
  async function pin(name: string, edits: Edits, spec: ModelSpec) {
    await using hub = await MockHub.start({ 'a/b': editedCheckpoint(scratch, name, edits) });
    await using fetcher = hubFetcher();
    const { signal } = new AbortController();
    return await sourceOf({ hub: 'a/b', endpoint: hub.url }, '', fetcher.fetch)
      .pin({ check: (checkpoint) => checkSettings(checkpoint, spec), signal })
      .finally(() => expect(hub.requests.map(({ url }) => url).join()).not.toMatch(/safetensors|tokenizer\.json/));
  }
  const generation = specOf({ task: 'generation' });
  const savedAs = (name: string): Edits => ({ 'config.json': { architectures: [name] } });

  it('can generate without a head if its embeddings are tied', async () => {
    expect((await pin('qwen3', savedAs('Qwen3Model'), generation)).files).toContainEqual(
      expect.objectContaining({ path: 'model.safetensors' }),
    );
  });

  it.each<[string, string, Edits, ModelSpec]>([
    ['rope_type', 'mistral', { 'config.json': { rope_scaling: { type: 'dynamic' } } }, generation],
    ['Qwen3ForSequenceClassification', 'qwen3', savedAs('Qwen3ForSequenceClassification'), generation],
    ['MistralModel', 'mistral', savedAs('MistralModel'), generation],
    ['tokenizer.json', 'phi3', { 'tokenizer.json': null }, generation],
    ['Set task: generation', 'gemma3_text', {}, embedding],
    ['MPNetForTokenClassification', 'mpnet', savedAs('MPNetForTokenClassification'), specOf({})],
    ['rope_scaling', 'modernbert', { 'config.json': { rope_scaling: { type: 'yarn' } } }, embedding],
    ['lasttoken', 'bert', { '1_Pooling/config.json': { pooling_mode: 'lasttoken' } }, embedding],
    ['resample', 'vit', { 'preprocessor_config.json': { resample: 1 } }, embedding],
  ])('is refused before its weights are downloaded: %s', async (text, name, edits, spec) => {
    await expect(pin(name, edits, spec)).rejects.toMatchObject(refusal('PretrainedUnsupported', text));
  });
});

describe('the files of an encoder', () => {
  const config = (keys: Record<string, unknown>): Edits => ({ 'config.json': keys });
  const preprocessor = (keys: Record<string, unknown>): Edits => ({ 'preprocessor_config.json': keys });
  const modules = (...kinds: string[]): Edits => ({
    'modules.json': JSON.stringify(kinds.map((kind) => ({ type: `sentence_transformers.models.${kind}`, path: '' }))),
  });
  const inspect = (name: string, edits: Edits) => inspectCheckpoint(editedCheckpoint(scratch, name, edits), embedding);

  it('takes XLM-RoBERTa for RoBERTa', async () => {
    expect((await inspect('roberta', config({ model_type: 'xlm-roberta' }))).family).toBe('xlm-roberta');
  });

  it.each<[string, string, Edits]>([
    ['vit, dinov2) or a decoder (gpt2', 'bert', config({ model_type: 'constructor' })],
    ['position_embedding_type', 'bert', config({ position_embedding_type: 'relative_key' })],
    ['is_decoder', 'roberta', config({ is_decoder: true })],
    ['hidden_act', 'bert', config({ hidden_act: 'mish' })],
    ['auto_map', 'bert', config({ auto_map: { AutoModel: 'code.Model' } })],
    ['use_swiglu_ffn', 'dinov2', config({ use_swiglu_ffn: true })],
    ['Dense', 'bert', modules('Transformer', 'Pooling', 'Dense')],
    ['lasttoken', 'bert', { '1_Pooling/config.json': { pooling_mode: 'lasttoken' } }],
    ['cls and mean', 'bert', { '1_Pooling/config.json': { pooling_mode: ['cls', 'mean'] } }],
    [
      'default_prompt_name',
      'bert',
      { 'config_sentence_transformers.json': { prompts: { query: 'query: ' }, default_prompt_name: 'query' } },
    ],
    ['tokenizer.json', 'bert', { 'tokenizer.json': null }],
    ['resample', 'vit', preprocessor({ resample: 1 })],
    ['image_processor_type', 'vit', preprocessor({ image_processor_type: 'ConvNextImageProcessor' })],
    ['do_center_crop', 'dinov2', preprocessor({ do_center_crop: false })],
    ['crop_size', 'dinov2', preprocessor({ crop_size: 20 })],
  ])('names what is not supported: %s', async (text, name, edits) => {
    await expect(inspect(name, edits)).rejects.toMatchObject(refusal('PretrainedUnsupported', text));
  });

  it.each<[string, string, Edits]>([
    ['num_hidden_layers', 'bert', config({ num_hidden_layers: 1e9 })],
    ['encoder.layer.2', 'bert', config({ num_hidden_layers: 3 })],
    ['config.json implies', 'distilbert', config({ dim: 64 })],
    ['do not divide', 'bert', config({ num_attention_heads: 5 })],
    ['vocab_size', 'bert', { 'tokenizer.json': { added_tokens: [{ id: 5000, content: '<new>' }] } }],
    ['no room', 'roberta', config({ pad_token_id: 33 })],
    ['id2label', 'vit', config({ id2label: { 0: 'a', 7: 'b' } })],
    ['classifier.weight', 'vit', config({ id2label: { 0: 'a', 1: 'b' } })],
    ['image_size', 'vit', preprocessor({ size: 32 })],
    ['patches', 'dinov2', preprocessor({ size: 2048, crop_size: 2048 })],
    ['preprocessor_config.json', 'vit', { 'preprocessor_config.json': null }],
    ['1_Pooling/config.json', 'bert', { '1_Pooling/config.json': null }],
    ['tokenizer.json', 'bert', { 'tokenizer.json': '{}' }],
  ])('names what is wrong: %s', async (text, name, edits) => {
    await expect(inspect(name, edits)).rejects.toMatchObject(refusal('PretrainedMalformed', text));
  });

  it.each([
    ['roberta', 'config.json'],
    ['modernbert', 'config.json'],
    ['dinov2', 'config.json'],
    ['dinov2', 'preprocessor_config.json'],
    ['bert', 'tokenizer.json'],
  ])('accepts or refuses, but never fails otherwise, whatever %s has in %s', async (name, path) => {
    const folder = editedCheckpoint(scratch, name, {});
    const original = JSON.parse(readFileSync(join(folder, path), 'utf8'));
    const value = fc.oneof(fc.constantFrom(0, -1, 1, 3, 0.5, 2 ** 24, 1e300), fc.jsonValue({ maxDepth: 1 }));
    await fc.assert(
      fc.asyncProperty(fc.constantFrom(...Object.keys(original)), value, async (key, lie) => {
        writeFileSync(join(folder, path), JSON.stringify({ ...original, [key]: lie }));
        await inspectCheckpoint(folder, embedding).catch((error) => expect(error).toBeInstanceOf(PretrainedError));
      }),
      { numRuns: 25 },
    );
  });
});
