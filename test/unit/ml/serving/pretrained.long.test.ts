import { afterAll, describe, expect, it } from 'vitest';
import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import type { WorkerHandle } from '../../../../src/lib/threads/index.ts';
import { PretrainedCache } from '../../../../src/ml/inference/index.ts';
import { startPretrainedWorker } from '../../../../src/ml/inference/pretrained/thread.ts';
import { describeModel, type ModelInput } from '../../../../src/ml/learning/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { eventually } from '../../validator/flock.ts';
import { scratchFolder } from '../graph/executors.ts';
import { largestDifference, tinyRecord } from '../pretrained/recorded-encoders.ts';
import { cidOf, learnerOf } from './fixtures.ts';
import { baseCidOf, LLAMA, PretrainedStand, tinyModel } from './pretrained-stand.ts';

const scratch = scratchFolder();
const workers: WorkerHandle[] = [];
const cache = new PretrainedCache({
  clock: systemClock,
  log: silent,
  startWorker: (options) => workers[workers.push(startPretrainedWorker(options)) - 1]!,
});
afterAll(() => cache.close());

const standOf = (model: CharterModel) => new PretrainedStand(cache, scratch, model);
const differs = (rows: number[][], expected: readonly (readonly number[])[]) =>
  largestDifference(Float32Array.from(rows.flat()), expected);
const softmax = (row: readonly number[]) => row.map((x) => Math.exp(x) / row.reduce((sum, y) => sum + Math.exp(y), 0));
const sines = (name: string, shape: number[], phase: number) => ({
  name,
  shape,
  data: Float32Array.from({ length: shape[0]! * shape[1]! }, (_, i) => Math.sin(i + phase) / 4),
});

const BERT = tinyRecord('bert');
const data = { source: { configMap: { name: 'rows', key: 'rows.csv' } }, text: ['subject', 'body'], label: 'kind' };
const best = { version: 'best' };

describe('a checkpoint with its own classifier', () => {
  it('gives the probabilities of transformers, and its labels', async () => {
    const { texts, logits } = tinyRecord('distilbert');
    const { predict, ask } = await standOf(tinyModel('distilbert')).listen();
    const answer = await predict(texts);
    expect(differs(answer.predictions, logits!.map(softmax))).toBeLessThan(1e-4);
    const classes = ['bad', 'neutral', 'good'];
    expect(answer).toMatchObject({ classes, version: { cid: baseCidOf('distilbert'), age: 0 } });
    expect(await ask('/v1/models/distilbert/metadata')).toMatchObject({ modality: 'text', classes, dimensions: 32 });
    expect(await predict(['fine', { b64: 'AAAA' }])).toMatchObject({
      status: 400,
      error: 'Instance 1 must be a text, or a list of two texts.',
    });
  });

  it('gives the quantity of a regression', async () => {
    const { texts, logits } = tinyRecord('bert-regression');
    const { predict } = await standOf(tinyModel('bert-regression', { task: 'regression' })).listen();
    expect(differs((await predict(texts)).predictions, logits!)).toBeLessThan(1e-4);
  });
});

describe('an image model', () => {
  it('embeds data URLs, and names the input that is not an image', async () => {
    const { images, embeddings } = tinyRecord('dinov2');
    const { client } = await standOf(tinyModel('dinov2', { task: 'embedding' })).listen();
    const input = images!.map((image) => `data:image/png;base64,${image}`);
    const embed = (given: string[]) => client.embeddings.create({ model: 'dinov2', input: given });
    const rows = (await embed(input)).data.map(({ embedding }) => embedding);
    expect(differs(rows, embeddings)).toBeLessThan(1e-3);
    await expect(embed([input[0]!, 'a bird'])).rejects.toThrow(/400 Input 1 is not an image/);
    await expect(embed([input[0]!, 'data:image/png;base64,AAAA'])).rejects.toThrow(/400 Input 1: /);
  });
});

describe('a trained classifier', () => {
  const input: ModelInput = {
    columns: 32,
    classes: 2,
    scaling: { factor: 1 },
    schema: { columns: [], classes: ['finch', 'raven'] },
  };
  /** Its logits are the first two dimensions of the embedding, and the bias. */
  const head = (bias: number) => [
    { name: 'kernel', shape: [32, 2], data: Float32Array.from({ length: 64 }, (_, i) => Number(i === 0 || i === 3)) },
    { name: 'bias', shape: [2], data: Float32Array.of(bias, 0) },
  ];
  /** An empty text gets no answer. */
  const withText = <T>(all: readonly T[]) => all.filter((_, at) => BERT.texts![at] !== '');
  const expected = (bias: number, embeddings = BERT.embeddings) =>
    withText(embeddings).map(([a, b]) => softmax([a! + bias, b!]));

  it('answers with a copy of the weights in training, then with the selected version, or the one that is asked for', async () => {
    const stand = standOf(tinyModel('bert', { data, serving: best }));
    const { spec } = stand.model;
    const learner = learnerOf(input, { snapshot: async () => ({ age: 5, tensors: head(5) }) });
    stand.training = { age: 5, spec, learner };
    const { predict } = await stand.listen();
    expect((await predict([' '])).error).toBe('Instance 0 has no text at all.');
    const early = await predict(withText(BERT.texts!));
    expect(early).toMatchObject({ version: { training: true, age: 5 }, classes: ['finch', 'raven'] });
    expect(differs(early.predictions, expected(5))).toBeLessThan(1e-4);
    for (const age of [1, 2]) stand.versions.set(age, { description: describeModel(spec, input), tensors: head(age) });
    for (const [path, age] of [
      ['', 2],
      ['/versions/1', 1],
    ] as const) {
      const answer = await predict(withText(BERT.texts!), path);
      expect(answer.headers.get('murmuration-version')).toBe(cidOf(age));
      expect(differs(answer.predictions, expected(age))).toBeLessThan(1e-4);
    }
  });

  it('joins the text columns of a record in the order of the spec', async () => {
    const stand = standOf(tinyModel('bert', { data, serving: best }));
    stand.versions.set(1, { description: describeModel(stand.model.spec, input), tensors: head(0) });
    const { predict, ask } = await stand.listen();
    const { predictions } = await predict([{ body: 'fly', kind: 1, subject: 'birds' }, 'birds\nfly', 'fly\nbirds']);
    expect(differs([predictions[0]], [predictions[1]])).toBeLessThan(1e-6);
    expect(differs([predictions[0]], [predictions[2]])).toBeGreaterThan(1e-5);
    expect((await predict([{ body: 'fly' }])).error).toBe(
      'Instance 0 must be a text, or an object with "subject", "body".',
    );
    expect(await ask('/v1/models/bert/metadata')).toMatchObject({ modality: 'text', text: data.text });
  });

  it('applies the adapter of a version as peft does', async () => {
    const { lora, tensors, embeddings } = BERT.adapted!;
    const stand = standOf(tinyModel('bert', { data, serving: best }, { lora }));
    const adapter = tensors.map((name, n) => sines(name, name.includes('lora_A') ? [2, 32] : [32, 2], n));
    stand.versions.set(1, { description: describeModel(stand.model.spec, input), tensors: [...head(0), ...adapter] });
    const { predictions } = await (await stand.listen()).predict(withText(BERT.texts!));
    expect(differs(predictions, expected(0, embeddings))).toBeLessThan(1e-4);
  });

  it('keeps its base loaded when a version replaces another', async () => {
    const stand = standOf(tinyModel('bert', { data, serving: best }));
    const version = { description: describeModel(stand.model.spec, input), tensors: head(0) };
    const { predict } = await stand.listen();
    stand.versions.set(1, version);
    await predict(['bird']);
    const started = workers.length;
    stand.versions.set(2, version);
    stand.server.refresh();
    await eventually(
      'the next version',
      30,
      async () => stand.server.serves(stand.model.uid) === cidOf(2) || undefined,
    );
    await cache.stopIfIdle();
    expect((await predict(['bird'])).version.age).toBe(2);
    expect(workers).toHaveLength(started);
  });

  it('does not serve a version of another base', async () => {
    const stand = standOf(tinyModel('bert', { data, serving: best }));
    const { spec } = stand.model;
    stand.training = {
      age: 5,
      spec,
      learner: learnerOf(input, { snapshot: async () => ({ age: 5, tensors: head(5) }) }),
    };
    stand.versions.set(1, { description: describeModel(spec, input), tensors: head(0), base: 'other' });
    const refusal = await (await stand.listen()).predict(['bird']);
    expect(refusal).toMatchObject({ status: 503, error: expect.stringContaining('trained on the base other') });
  });
});

describe('a language model', () => {
  const [{ text: prompt, completion }] = LLAMA.cases as [{ text: string; completion: string }] & typeof LLAMA.cases;
  const greedy = { model: 'llama', prompt, temperature: 0, max_tokens: LLAMA.maxTokens };
  const llama = tinyModel('llama', { task: 'generation' });

  it('serves its base until a version is certified, and again if that is pinned', async () => {
    const lora = { rank: 2, targetModules: ['v_proj'] };
    const spec = (version: string) => ({ task: 'generation', data: { source: data.source }, serving: { version } });
    const stand = standOf(tinyModel('llama', spec('best'), { lora }));
    const { ask } = await stand.listen();
    const text = async () => (await ask('/v1/completions', greedy)).choices[0].text;
    expect(await text()).toBe(completion);
    const tensors = [0, 1].flatMap((layer) => [
      sines(`model.layers.${layer}.self_attn.v_proj.lora_A.weight`, [2, 32], 0),
      sines(`model.layers.${layer}.self_attn.v_proj.lora_B.weight`, [32, 2], 1),
    ]);
    stand.versions.set(1, {
      description: describeModel(stand.model.spec, { columns: 32, scaling: { factor: 1 } }),
      tensors,
    });
    expect(await text()).not.toBe(completion);
    stand.model = { ...stand.model, spec: { ...stand.model.spec, serving: { version: baseCidOf('llama') } } };
    expect(await text()).toBe(completion);
  });

  it('answers with its restored adapter until a version is certified, and never with its base unless that is asked for', async () => {
    const pretrained = { hub: 'test/llama', lora: { rank: 2, targetModules: ['v_proj'] } };
    const from = { url: 'https://models.test/manifest.cbor', sha256: 'a'.repeat(64) };
    const spec = {
      task: 'generation',
      architecture: { pretrained, from },
      data: { source: data.source },
      serving: best,
    };
    const stand = standOf(tinyModel('llama', spec));
    const { ask } = await stand.listen();
    stand.training = { age: 0, spec: stand.model.spec, learner: undefined, problem: 'The bucket cannot be reached.' };
    expect((await ask('/v1/completions', greedy)).status).toBe(503);
    const tensors = [0, 1].flatMap((layer) => [
      sines(`model.layers.${layer}.self_attn.v_proj.lora_A.weight`, [2, 32], 0),
      sines(`model.layers.${layer}.self_attn.v_proj.lora_B.weight`, [32, 2], 1),
    ]);
    // The weights in training do not even fit.
    const learner = learnerOf({ columns: 32 }, { best: async () => ({ age: 0, tensors, validationLoss: 1 }) });
    stand.training = { age: 7, spec: stand.model.spec, learner };
    expect((await ask('/v1/completions', greedy)).choices[0].text).not.toBe(completion);
    stand.model = { ...stand.model, spec: { ...stand.model.spec, serving: { version: baseCidOf('llama') } } };
    expect((await ask('/v1/completions', greedy)).choices[0].text).toBe(completion);
  });

  it('repeats a sampled text for the same seed only, and ends at a stop text', async () => {
    const { client } = await standOf(llama).listen();
    const choice = async (more: object) => (await client.completions.create({ ...greedy, ...more })).choices[0]!;
    const [one, same, other] = await Promise.all([1, 1, 2].map((seed) => choice({ temperature: 1, seed })));
    expect(same).toEqual(one);
    expect(other).not.toEqual(one);
    expect((await choice({ temperature: 1, top_k: 1 })).text).toBe(completion);
    expect(await choice({ stop: ' flock' })).toMatchObject({
      text: completion.split(' flock')[0],
      finish_reason: 'stop',
    });
  });

  it('refuses a prompt beyond the context before a stream begins', async () => {
    const { client } = await standOf(llama).listen();
    const stream = client.completions.create({ ...greedy, max_tokens: 250, stream: true });
    await expect(stream).rejects.toThrow(/400 The prompt has 17 tokens .* context of the model has 256/);
    await expect(stream).rejects.toMatchObject({ code: 'context_length_exceeded' });
  });

  it('has a code for a missing chat template, also in the answer of a neighbour', async () => {
    const stand = standOf(tinyModel('gpt2', { task: 'generation' }));
    stand.progress = 'It is not here.';
    stand.neighbour = standOf(stand.model);
    const { client } = await stand.listen();
    const chat = client.chat.completions.create({ model: 'gpt2', messages: [{ role: 'user', content: 'Hi' }] });
    await expect(chat).rejects.toMatchObject({ status: 400, code: 'no_chat_template' });
  });

  it('answers 429 beyond 64 open completions, and takes more once their clients have left', async () => {
    const stand = standOf(llama);
    const { ask } = await stand.listen();
    await ask('/v1/completions', greedy);
    const left = new AbortController();
    const call = {
      verb: 'completions',
      body: JSON.stringify({ ...greedy, max_tokens: 200 }),
      signal: left.signal,
    } as const;
    const open = Array.from({ length: 64 }, () => stand.server.answer(llama, call));
    const refused = await stand.server.answer(llama, call);
    left.abort();
    expect(refused).toMatchObject({ status: 429, body: expect.stringContaining('add validators') });
    expect((await Promise.all(open)).map(({ status }) => status)).not.toContain(200);
    expect((await ask('/v1/completions', greedy)).status).toBe(200);
  });

  it('forwards a stream while its base is missing, and else tells the progress', async () => {
    const stand = standOf(llama);
    stand.progress = '40 % of 90 MB';
    const { client } = await stand.listen();
    await expect(client.completions.create(greedy)).rejects.toMatchObject({
      status: 503,
      type: 'server_error',
      message: '503 40 % of 90 MB',
    });
    stand.neighbour = standOf(llama);
    let text = '';
    for await (const { choices } of await client.completions.create({ ...greedy, stream: true }))
      text += choices[0]!.text;
    expect(text).toBe(completion);
  });

  it('answers again after its thread has ended', async () => {
    const { ask } = await standOf(llama).listen();
    await ask('/v1/completions', greedy);
    const started = workers.length;
    await workers.at(-1)!.terminate();
    expect((await ask('/v1/completions', greedy)).choices[0].text).toBe(completion);
    expect(workers).toHaveLength(started + 1);
  });
});

describe('a base that cannot be loaded', () => {
  it('has a problem without a request, and is not said to be served', async () => {
    const small = new PretrainedCache({ clock: systemClock, log: silent, memoryLimit: 200 * 2 ** 20 });
    const { server, model } = new PretrainedStand(small, scratch, tinyModel('bert', { task: 'embedding' }));
    server.refresh();
    const problem = await eventually('the problem', 30, async () => server.problem(model.uid)).finally(() =>
      small.close(),
    );
    expect(problem).toEqual({ reason: 'InsufficientMemory', message: expect.stringContaining('at least 256Mi') });
    expect(server.serves(model.uid)).toBeUndefined();
  });
});
