import { existsSync } from 'node:fs';
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ModelSpec, withValue } from '../../../src/api/index.ts';
import { mergeAdapter, readAdapter } from '../../../src/ml/pretrained/index.ts';
import type { CharterModel } from '../../../src/network/membership/index.ts';
import { FakeCluster } from '../cli/pull/fake-cluster.ts';
import { jsonLines, modelFolder } from '../ml/learning/lora/engines.ts';
import { MockHub } from '../ml/pretrained/mock-hub.ts';
import { adapterFolder, RECORDED } from '../ml/pretrained/recorded-adapters.ts';
import { eventually, Flock } from './flock.ts';

const NAMES = ['flock-0', 'flock-1'];
const claim = (path: string) => ({ claim: { claimName: 'files', path } });

let flock: Flock;
let hub: MockHub;
let birds: Awaited<ReturnType<Flock['hatch']>>[];
const models: Record<string, CharterModel> = {};

function charter(): Promise<void> {
  const [members, all] = [birds.map(({ member }) => member), Object.values(models)];
  const holders = members.map(({ peerId }) => peerId);
  return flock.charter(
    members,
    all,
    all.map(({ uid }) => ({ model: uid, index: 0, of: 1, holders })),
  );
}
const statusOf = async (name: string, bird = 'flock-0') =>
  (await flock.status(bird)).models.find(({ uid }: CharterModel) => uid === models[name]!.uid);
const ask = (bird: string, route: string, body: object) =>
  eventually(`an answer to ${route}`, 60, async () => {
    const answer = await fetch(`${flock.birds.get(bird)!.running.url}/v1/${route}`, {
      method: 'POST',
      body: JSON.stringify(body),
    });
    return answer.ok ? JSON.parse(await answer.text()) : undefined;
  });

async function servedLoss(bird: string): Promise<number> {
  const prompt = Array.from({ length: 12 }, (_, at) => 5 + ((7 * at) % 90));
  const { choices } = await ask(bird, 'completions', {
    model: 'served',
    prompt,
    echo: true,
    logprobs: 0,
    max_tokens: 1,
  });
  return choices[0].logprobs.token_logprobs.slice(1, 12).reduce((sum: number, x: number) => sum - x / 11, 0);
}

const ended = (age: number) =>
  eventually(`the end after ${age} steps`, 90, async () => {
    const all = await Promise.all(NAMES.map((bird) => statusOf('tuned', bird)));
    return all.every((one) => one?.hasEnded && one.age === age) ? all[0] : undefined;
  });

/** The test pins what validators report, as the operator would. */
beforeAll(async () => {
  hub = await MockHub.start({ 'test/llama': modelFolder('llama'), 'test/tuned': adapterFolder('llama') });
  flock = await Flock.make();
  birds = await Promise.all(NAMES.map((name) => flock.hatch(name)));
  for (const { folder } of birds) {
    const files = join(folder, 'mounts/claim/files');
    await cp(modelFolder('bert'), join(files, 'base'), { recursive: true });
    await cp(adapterFolder(''), files, { recursive: true });
    await writeFile(
      join(files, 'rows.jsonl'),
      jsonLines(Array.from({ length: 32 }, (_, row) => ({ text: `the owl has ${row} eggs` }))),
    );
  }
  const llama = (more: object) => ({
    task: 'generation',
    architecture: { pretrained: { hub: 'test/llama', endpoint: hub.url, adapter: { hub: 'test/tuned' }, ...more } },
  });
  const specs = {
    served: llama({}),
    renamed: llama({ adapter: claim('gpt2') }),
    misfit: llama({ adapter: { ...claim('gpt2'), ignoreBaseName: true } }),
    encoder: { task: 'embedding', architecture: { pretrained: { ...claim('base'), adapter: claim('bert') } } },
    tuned: {
      ...llama({ lora: { rank: 4, targetModules: ['all-linear'] } }),
      data: { source: claim('rows.jsonl'), split: { testRows: 4, validationRows: 4 } },
      // With the default rate, two validators can drift so far apart that one rejects the version of the other. A later height is certified then.
      learning: { epochs: 1, waitMilliseconds: 30, optimizer: { name: 'adam', learningRate: '0.0002' } },
      serving: { version: 'best' },
    },
  };
  for (const [at, [name, spec]] of Object.entries(specs).entries())
    models[name] = {
      name,
      uid: `b8a7c0de-0000-4000-8000-00000000030${at}`,
      generation: 1,
      probeSeed: 7,
      spec: ModelSpec.parse(spec),
    };
  await charter();
  await Promise.all(birds.map((bird) => flock.start(bird)));
  for (const field of ['pin', 'base']) {
    for (const name of Object.keys(specs).filter((one) => one !== 'renamed')) {
      const value = await eventually(
        `the ${field} of ${name}`,
        60,
        async () => (await statusOf(name))?.pretrained?.[field],
      );
      models[name] = { ...models[name]!, [field]: value };
    }
    await charter();
  }
});

afterAll(async () => {
  await flock?.[Symbol.asyncDispose]();
  await hub?.[Symbol.asyncDispose]();
});

it('serves an adapter of the hub as peft does, on the base that other Models have', async () => {
  expect(await servedLoss('flock-0')).toBeCloseTo(RECORDED.llama.loss, 3);
  expect(models.served!.pin?.adapter?.commit).toBe(hub.commit('test/tuned'));
  expect(models.served!.base).toEqual(models.misfit!.base);
});

it('serves the embeddings of an adapter in a claim as peft does', async () => {
  const { data } = await ask('flock-0', 'embeddings', { model: 'encoder', input: 'the card' });
  expect(data[0].embedding).toEqual(RECORDED.bert.embedding.map((x) => expect.closeTo(x, 4)));
});

it.each([
  ['renamed', 'was trained on test/gpt2'],
  ['misfit', 'is of another base'],
])('says why the adapter of the Model %s is not used', async (name, message) => {
  const problem = await eventually('a problem', 60, async () => (await statusOf(name))?.problem);
  expect(problem).toEqual({ reason: 'PretrainedUnsupported', message: expect.stringContaining(message) });
});

it('certifies the result of the last epoch, and again after one more', async () => {
  const first = await ended(12);
  const spec = ModelSpec.parse(withValue(models.tuned!.spec, 'learning.epochs', 2));
  // As if one validator had taken the first steps alone.
  models.tuned = { ...models.tuned!, generation: 2, spec, trained: { age: 12, rows: 12, rowsPerStep: 2 } };
  await charter();
  // If both validators propose at once, their votes are split, and the last weights get the next height.
  expect(first.certified.age).toBeGreaterThanOrEqual(100);
  expect((await ended(30)).certified.age).toBeGreaterThan(first.certified.age);
});

it('trains the epochs of a second file in full, from the last version on', async () => {
  const before = (await ended(30)).certified.age;
  const rows = jsonLines(Array.from({ length: 24 }, (_, row) => ({ text: `the wren has ${row} eggs` })));
  for (const { folder } of birds) await writeFile(join(folder, 'mounts/claim/files/second.jsonl'), rows);
  const spec = ModelSpec.parse(withValue(models.tuned!.spec, 'data.source', claim('second.jsonl')));
  models.tuned = { ...models.tuned!, generation: 3, spec };
  await charter();
  // Two epochs over 16 training rows, on two validators.
  const last = (await ended(before + 16)).certified.age;
  expect(last).toBeGreaterThan(before);
  await flock.stop('flock-1');
  await flock.start(birds[1]!);
  expect((await ended(before + 16)).certified.age).toBe(last);
});

it('pulls the base with the trained adapter merged into it', async () => {
  await using cluster = await FakeCluster.start({
    pods: () => new Map([...flock.birds].map(([name, { running }]) => [name, running])),
    models: () => Object.values(models),
    charter: flock.charterFile,
    authority: flock.authority,
  });
  const { out, err } = await cluster.murmur('pull', 'tuned', '--merge', '--out', 'merged');
  expect(out, err).toContain('merged into its base');
  await cluster.murmur('pull', 'tuned');
  const at = (...names: string[]) => join(cluster.folder, ...names);
  await cp(modelFolder('llama'), at('expected'), { recursive: true });
  await mergeAdapter(await readAdapter({ folder: at('tuned') }), at('expected'), new AbortController());
  const weights = (name: string) => readFile(at(name, 'model.safetensors'));
  expect((await weights('merged')).equals(await weights('expected'))).toBe(true);
  expect((await readdir(at())).join()).not.toContain('.part');
  expect((await cluster.murmur('pull', 'tuned', '--merge')).err).toContain('./tuned exists');
  expect((await cluster.murmur('pull', 'served', '--merge')).err).toContain('trains no LoRA adapter');
});

it('gets a lost adapter from a peer while the hub is down, and deletes those of deleted Models', async () => {
  const folderOf = (name: string) => join(birds[1]!.folder, 'state/adapters', models[name]!.uid);
  const unused = folderOf('tuned');
  expect(existsSync(unused)).toBe(true);
  delete models.tuned;
  hub.faults.status = 503;
  await flock.stop('flock-1');
  await rm(folderOf('served'), { recursive: true });
  await charter();
  await flock.start(birds[1]!);
  const file = join(folderOf('served'), 'files/adapter_model.safetensors');
  await eventually('the copy', 60, async () => (existsSync(file) && !existsSync(unused)) || undefined);
  await flock.stop('flock-0');
  expect(await servedLoss('flock-1')).toBeCloseTo(RECORDED.llama.loss, 3);
});
