import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { GraphBuilder, gradientsOf, loadOnnxRuntime } from '../../../../src/ml/graph/index.ts';
import {
  adapterFeeds,
  DECODER_FAMILIES,
  type DecoderModel,
  loadDecoder,
  openCheckpoint,
  openDecoder,
} from '../../../../src/ml/pretrained/index.ts';
import { EXECUTORS, scratchFolder } from '../graph/executors.ts';
import { compareDecoder, complete, type DecoderCase, type DecoderRecord } from './compare-decoder.ts';
import { generate, sequenceReader } from './generate.ts';

/** Numbers are float32 in base64. Logits are those after the prompt; variants and the adapter have the third prompt. */
interface TinyRecord extends DecoderRecord {
  readonly cases: readonly (DecoderCase & { logits: string })[];
  readonly variants: readonly { config: object; logits: string }[];
  readonly adapter: {
    lora: { rank: number; alpha: number };
    tensors: { name: string; shape: number[]; data: string }[];
    logits: string;
  };
}

const scratch = scratchFolder();
const cache = join(scratch, 'cache');
const memoryLimit = 2 ** 32;
const folderOf = (family: string) => join(import.meta.dirname, 'models', family);
const readJson = (...path: string[]) => JSON.parse(readFileSync(join(...path), 'utf8'));
const recordOf = (family: string): TinyRecord => readJson(import.meta.dirname, 'recorded', `${family}.json`);
const floats = (text: string) => new Float32Array(Uint8Array.from(Buffer.from(text, 'base64')).buffer);
const open = async (folder: string) => openDecoder(await openCheckpoint(folder));

function distance(actual: Float32Array, expected: Float32Array): number {
  expect(actual.length).toBe(expected.length);
  return Math.max(...actual.map((value, at) => Math.abs(value - expected[at]!)));
}

/** A copy of a tiny model in which these JSON files have other fields, and those that are null are missing. */
function changed(family: string, files: Record<string, object | null>): string {
  const folder = mkdtempSync(join(scratch, family));
  cpSync(folderOf(family), folder, { recursive: true });
  for (const [name, fields] of Object.entries(files)) {
    if (fields === null) rmSync(join(folder, name));
    else writeFileSync(join(folder, name), JSON.stringify({ ...readJson(folder, name), ...fields }));
  }
  return folder;
}

describe.each(EXECUTORS)('on %s', (executorName, load) => {
  async function cachedLogits(
    { network }: DecoderModel,
    prompt: readonly number[],
    more: { lora?: { rank: number }; feeds?: ReturnType<typeof adapterFeeds>; quantize?: 'int8' } = {},
  ) {
    const executor = more.quantize === undefined ? await load() : loadOnnxRuntime(1);
    const session = await executor.load(network.cachedGraph(more.lora), { cache, quantize: more.quantize });
    const read = sequenceReader(network, session, more.feeds ?? {});
    const logits = [prompt.slice(0, 3), prompt.slice(3, -1), prompt.slice(-1)].map(read);
    session.dispose();
    return logits.at(-1)!;
  }

  describe.each(DECODER_FAMILIES)('%s', (family) => {
    const record = recordOf(family);
    const long = record.cases[2]!;
    const { lora } = record.adapter;
    const adapter = record.adapter.tensors.map((tensor) => ({ ...tensor, data: floats(tensor.data) }));

    it('has the prompts, greedy tokens and texts of transformers', async () => {
      const options = { executor: await load(), cache, memoryLimit };
      expect(await compareDecoder(folderOf(family), record, options)).toEqual([]);
    });

    it('has the logits of transformers, both in a padded batch and with the cache', async () => {
      const model = await open(folderOf(family));
      const g = new GraphBuilder();
      const { hidden, logits } = model.forward(g);
      const session = await (await load()).load(g.build({ logits: logits(hidden) }), { cache });
      const { data } = session.run(model.feeds(record.cases.map(({ prompt }) => Int32Array.from(prompt)))).logits!;
      session.dispose();
      const rows = record.cases.map(({ prompt }, row) => {
        const end = (row * long.prompt.length + prompt.length) * model.vocabulary;
        return data.subarray(end - model.vocabulary, end);
      });
      for (const [at, row] of rows.entries())
        expect(distance(row, floats(record.cases[at]!.logits))).toBeLessThan(1e-4);
      const cached = await cachedLogits(model, long.prompt);
      expect(distance(cached, floats(long.logits))).toBeLessThan(1e-4);
      expect(distance(cached, rows[2]!)).toBeLessThan(1e-4);
    });

    for (const { config, logits } of record.variants) {
      it(`follows ${JSON.stringify(config)}`, async () => {
        const model = await open(changed(family, { 'config.json': config }));
        expect(distance(floats(logits), floats(long.logits))).toBeGreaterThan(2e-4);
        expect(distance(await cachedLogits(model, long.prompt), floats(logits))).toBeLessThan(1e-4);
      });
    }

    it('applies an adapter as peft does', async () => {
      const model = await open(folderOf(family));
      const expected = floats(record.adapter.logits);
      const logits = await cachedLogits(model, long.prompt, { lora, feeds: adapterFeeds(adapter) });
      expect(distance(logits, expected)).toBeLessThan(1e-4);
      const decoder = await loadDecoder(model, { executor: await load(), cache, memoryLimit, lora });
      const { tokens } = complete(
        generate(model, decoder, long.prompt, { temperature: 0, seed: 0, maxTokens: 1 }, adapter),
      );
      decoder.dispose();
      expect(tokens).toEqual([expected.indexOf(Math.max(...expected))]);
    });

    it('has gradients by the adapter that predict the change of the loss', async () => {
      const model = await open(folderOf(family));
      const g = new GraphBuilder();
      const values = model.forward(g, lora);
      expect(values.adapter.map(({ name }) => name)).toEqual(adapter.map(({ name }) => name));
      const loss = g.crossEntropy(values.logits(values.hidden), g.input('labels', 'int32', ['rows']));
      const parameters = values.adapter.map(({ value }) => value);
      const [gradient] = gradientsOf(g, loss, g.add(g.mul(loss, 0), 1), parameters);
      const session = await (await load()).load(g.build({ loss, gradient: gradient! }), { cache });
      const feeds = {
        ...model.feeds([Int32Array.of(5, 6, 7), Int32Array.of(8, 9)]),
        ...adapterFeeds(adapter),
        labels: { shape: [6], data: Int32Array.of(6, 7, 8, 9, 10, 11) },
      };
      const slope = session.run(feeds).gradient!.data;
      const norm = Math.hypot(...slope);
      const [before, after] = [-0.002, 0.002].map((step) => {
        const { name, shape, data } = adapter[0]!;
        const moved = { shape, data: data.map((value, at) => value + (step * slope[at]!) / norm) };
        return session.run({ ...feeds, [name]: moved }).loss!.data.reduce((sum, value) => sum + value);
      });
      session.dispose();
      expect((after! - before!) / 0.004 / norm).toBeCloseTo(1, 1);
    });

    if (executorName !== 'onnxruntime') return;
    it('has nearly the same logits with int8', async () => {
      const logits = await cachedLogits(await open(folderOf(family)), long.prompt, { quantize: 'int8' });
      expect(distance(logits, floats(long.logits))).toSatisfy((error: number) => error > 1e-4 && error < 0.4);
    });
  });
});

describe('opening a decoder', () => {
  it.each([
    ['llama', { model_type: 'mamba' }, /"mamba".*gpt2, llama, qwen2/],
    ['llama', { model_type: 'constructor' }, /gpt2, llama, qwen2/],
    ['llama', { hidden_act: 'gelu' }, /hidden_act/],
    ['llama', { rope_scaling: { type: 'dynamic' } }, /rope_type to "dynamic"/],
    ['llama', { partial_rotary_factor: 0.5 }, /partial_rotary_factor/],
    ['llama', { quantization_config: { bits: 4 } }, /quantization_config/],
    ['qwen3', { layer_types: ['full_attention', 'linear_attention'] }, /layer_types to "linear_attention"/],
    ['gemma3_text', { final_logit_softcapping: 30 }, /final_logit_softcapping/],
    ['gemma3_text', { use_bidirectional_attention: true }, /use_bidirectional_attention/],
    ['gpt2', { scale_attn_by_inverse_layer_idx: true }, /scale_attn_by_inverse_layer_idx/],
    ['gpt2', { activation_function: 'mish' }, /activation_function/],
  ])('refuses %s with %j by name', async (family, config, message) => {
    await expect(open(changed(family, { 'config.json': config }))).rejects.toMatchObject({
      reason: 'PretrainedUnsupported',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ['llama', { num_hidden_layers: 10_000_000 }, /no floating-point tensor model.layers.2/],
    ['llama', { num_hidden_layers: 1 }, /more layers/],
    ['llama', { num_key_value_heads: 3 }, /no multiple of num_key_value_heads/],
    ['llama', { head_dim: 2 ** 24 }, /head_dim/],
    ['llama', { vocab_size: 300 }, /implies \[300,32\]/],
    ['llama', { tie_word_embeddings: false }, /lm_head/],
    ['llama', { attention_bias: true }, /q_proj.bias/],
    ['llama', { rope_scaling: { rope_type: 'llama3', factor: 8 } }, /no original_max_position_embeddings/],
    ['mistral', { num_hidden_layers: 10_000_000 }, /num_hidden_layers/],
    ['gemma3_text', { sliding_window: null }, /no sliding_window/],
    ['gemma3_text', { layer_types: ['full_attention'] }, /1 layer_types for 2 layers/],
    ['phi3', { rope_scaling: { type: 'longrope', short_factor: [1] } }, /short_factor/],
    ['gpt2', { n_positions: 4096 }, /wpe/],
    ['gpt2', { n_head: 0 }, /n_head/],
  ])('finds that %s with %j is malformed', async (family, config, message) => {
    await expect(open(changed(family, { 'config.json': config }))).rejects.toMatchObject({
      reason: 'PretrainedMalformed',
      message: expect.stringMatching(message),
    });
  });

  it.each([
    ['qwen3', { type: 'yarn', factor: 4, original_max_position_embeddings: 200 }, 800],
    ['phi3', { type: 'su', partial_rotary_factor: 0.5, short_factor: [1, 2] }, 192],
  ])('gives %s with %j a context of %i tokens', async (family, rope_scaling, tokens) => {
    expect((await open(changed(family, { 'config.json': { rope_scaling } }))).contextLength).toBe(tokens);
  });

  it('takes end tokens from the tokenizer and from both configurations', async () => {
    const files = { 'generation_config.json': { eos_token_id: [7, 2, 9999] }, 'config.json': { eos_token_id: 8 } };
    expect((await open(changed('gpt2', files))).endTokens).toEqual([2, 7, 8]);
  });

  const chat = (model: DecoderModel, role = 'user') =>
    model.tokenizer.decode(model.chat([{ role, content: 'Hi' }], { addGenerationPrompt: false }));
  const template = '{{ messages[0].content }}!';
  const list = [
    { name: 'tool_use', template: '' },
    { name: 'default', template },
  ];

  it.each([[template], [list]])('finds a chat template in tokenizer_config.json', async (chat_template) => {
    const files = { 'chat_template.jinja': null, 'tokenizer_config.json': { chat_template } };
    expect(chat(await open(changed('llama', files)))).toBe('Hi!');
  });

  it('says why a conversation is refused', async () => {
    const [llama, gpt2] = [await open(folderOf('llama')), await open(folderOf('gpt2'))];
    const refusal = (text: string) =>
      expect.objectContaining({ name: 'BadInputError', message: expect.stringContaining(text) });
    expect(() => chat(llama, 'bird')).toThrow(refusal('Unknown role'));
    expect(() => chat(gpt2)).toThrow(refusal('no chat template'));
  });
});
