import { globSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { checkBackends } from '../../src/cli/gpu-check/check-backends.ts';
import { adapterOf, LORA } from '../../src/cli/gpu-check/workloads.ts';
import { systemClock as clock, silent, sleep } from '../../src/lib/base/index.ts';
import { realDisk } from '../../src/lib/disk/index.ts';
import {
  type CompletionPiece,
  type CompletionRequest,
  PretrainedCache,
  type PretrainedPredictor,
  Sidecar,
  type TrainedWeights,
  VllmEngine,
} from '../../src/ml/inference/index.ts';
import { openCheckpoint, openDecoder } from '../../src/ml/pretrained/index.ts';
import { Model } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from '../scenario/cluster.ts';
import { fakeIo } from '../unit/cli/fake-io.ts';
import { MockHub } from '../unit/ml/pretrained/mock-hub.ts';
import { tinyFolder } from '../unit/ml/pretrained/recorded-encoders.ts';
import { realVllm, VLLM_PYTHON } from '../vllm/real.ts';
import { startSidecar } from '../vllm/sidecar.ts';

const folder = tinyFolder('llama');
const prompt = { messages: [{ role: 'user', content: 'What is the capital of France?' }] };
const sampling = { temperature: 0, seed: 0, maxTokens: 12 };

/** With numbers that match within 0.005, for `toEqual`. */
const roughly = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value), (key, one) => (key === 'logprob' && one !== null ? expect.closeTo(one) : one));

async function piecesOf(predictor: PretrainedPredictor, more: Partial<CompletionRequest>) {
  const pieces: CompletionPiece[] = [];
  pieces.push(await predictor.generate({ prompt, sampling, ...more }, (piece) => pieces.push(piece), {}));
  return pieces;
}

describe.runIf(VLLM_PYTHON)('the server of vLLM', () => {
  test('gives the answers of the built-in engine', async () => {
    const shared = startSidecar(realVllm());
    const files = readdirSync(folder).map((path) => ({ path, bytes: statSync(join(folder, path)).size, digest: '' }));
    const plain = { base: { cid: 'llama', folder, cache: join(shared, 'cache'), files }, output: 'text' } as const;
    const use = { ...plain, lora: LORA };
    const sidecar = new Sidecar({ folder: shared, pod: 'test', disk: realDisk, clock, log: silent });
    const cache = new PretrainedCache({ clock, log: silent });
    onTestFinished(async () => void (await Promise.all([cache.close(), sidecar.client.close()])));
    const { signal } = new AbortController();
    for (; sidecar.runningFor(use) === undefined; await sleep(clock, 1000, signal)) {
      await sidecar.reconcile(use, signal);
      expect(sidecar.problem).toBeUndefined();
    }
    const engine = new VllmEngine({ cache, sidecar, clock, whyRefused: () => undefined, isWanted: () => true });
    const trained = {
      description: { task: 'generation', architecture: { pretrained: { lora: LORA } } },
      tensors: adapterOf(await openDecoder(await openCheckpoint(folder))),
    } as TrainedWeights;
    const properties = { city: { type: 'string', pattern: '^[ä-ü]{2}$' }, note: { type: 'string', maxLength: 3 } };
    const schema = { type: 'object', properties, required: ['city', 'note'], additionalProperties: false };
    const tools = { definitions: [{ name: 'f' }], isParallel: false };
    const long = { prompt: { text: 'Hi' }, sampling: { ...sampling, maxTokens: 60 } };
    const others = { topK: 5, topP: 0, minP: 0.1, frequencyPenalty: 0, presencePenalty: 0, repetitionPenalty: 1 };
    const requests: readonly Partial<CompletionRequest>[] = [
      {},
      { sampling: { ...sampling, ...others, logitBias: { 2: 100 } }, cacheSalt: 'a/b' },
      { sampling: { ...sampling, logprobs: 2, scoresPrompt: true }, echo: true },
      { sampling: { ...sampling, logprobs: 0, scoresPrompt: true, maxTokens: 0 }, echo: true },
      { ...long, format: { schema } },
      { ...long, tools: { ...tools, choice: 'required' } },
      { ...long, sampling: { ...sampling, logitBias: { 70: 100 } }, tools: { ...tools, choice: 'auto' } },
    ];
    for (const [one, weights] of [
      [plain, undefined],
      [use, trained],
    ] as const) {
      const [remote, local] = [engine.predictor(one, weights), cache.predictor(one, weights)];
      for (const request of requests) {
        const answers = [await piecesOf(remote, request), await piecesOf(local, request)];
        const [got, expected] = answers.map((pieces) => pieces.map(({ cachedTokens, ...piece }) => piece));
        expect.soft(got, JSON.stringify(request)).toEqual(roughly(expected));
      }
      const repeated = { prompt: { tokens: Array(140).fill(9) } };
      const cached = async (cacheSalt: string) =>
        (await piecesOf(remote, { ...repeated, cacheSalt })).at(-1)?.cachedTokens;
      expect.soft([await cached('a'), await cached('a'), await cached('b')]).toEqual([0, 128, 0]);
      remote.unload();
    }
    await sidecar.reconcile(use, signal);
    expect(await sidecar.client.models()).toHaveLength(1);
  });

  test('passes the check of doctor --gpu', async () => {
    const findings = await checkBackends({ vllm: startSidecar(realVllm()) }, fakeIo({ env: process.env }));
    // The second finding is that of 8-bit weights, whose kernels need a GPU.
    expect(findings, JSON.stringify(findings)).toMatchObject([{ level: 'ok', measured: { backend: 'vllm' } }, {}]);
  });
});

test('a fleet serves each certified adapter from one vLLM process, and gets over its crash', async () => {
  const [home, hub] = [await Home.make(), await MockHub.start({ 'test/llama': folder })];
  onTestFinished(async () => void (await Promise.all([home.remove(), hub[Symbol.asyncDispose]()])));
  const fleet = parse(/```yaml\n(.*?)```/s.exec(readFileSync('docs/operations/vllm.md', 'utf8'))![1]!);
  const bin = VLLM_PYTHON ? realVllm() : join(import.meta.dirname, '../vllm/scripted');
  Object.assign(home.env, { PATH: `${bin}:${process.env.PATH}` });
  fleet.spec.replicas = 1;
  fleet.spec.template.spec.vllm = { image: 'murmuration', resources: { requests: {} } };
  const file = join(home.folder, 'fleet.yaml');
  const lines = readFileSync('samples/lora/chats.jsonl', 'utf8');
  const chats = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'chats' }, data: { 'chats.jsonl': lines } };
  const spec = {
    task: 'generation',
    architecture: { pretrained: { hub: 'test/llama', endpoint: hub.url, lora: { rank: 4 } } },
    data: { source: { configMap: { name: 'chats', key: 'chats.jsonl' } }, split: { testRows: 4 } },
    versions: { everyAge: 20, minimumVoters: 1 },
    learning: { optimizer: { learningRate: '0.0002' } },
    shards: { replicas: 1 },
  };
  const model = { apiVersion: fleet.apiVersion, kind: 'Model', metadata: { name: 'pirate' }, spec };
  writeFileSync(file, [fleet, chats, model].map((one) => stringify(one)).join('---\n'));
  await home.done('up', '--cluster', 'embedded', '--manifest', file);
  const shared = join(home.folder, 'cache/**/vllm-{models,run}');
  const adapters = new Set<string>();
  await eventually('two adapters in vLLM', 300, async () => {
    expect((await home.done('chat', 'pirate', 'Hi', '--max-tokens', '8', '--temperature', '0')).out).toMatch(/\S/);
    for (const one of globSync(`${shared}/adapters/*`)) adapters.add(one);
    return adapters.size > 1;
  });
  expect(JSON.parse(readFileSync(globSync(`${shared}/status.json`)[0]!, 'utf8'))).toMatchObject({ exits: 0 });
  expect((await home.done('logs', 'flock-0', '--tail', '10000')).out.match(/starting vLLM/g)).toHaveLength(1);

  const serving = async () => condition(await home.find(Model, 'pirate'), 'Serving');
  await eventually('a reason for the crashes', 120, async () => {
    for (const { pid, words } of await home.processes())
      if (words.includes('--load-format=')) process.kill(pid, 'SIGKILL');
    return (await serving()).reason === 'EngineUnavailable';
  });
  await eventually('answers', 300, () => home.done('chat', 'pirate', 'Hi', '--max-tokens', '8'));
  expect(await home.restarts('default')).toBe(0);
});
