import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { PretrainedCache, type PretrainedPredictor, type TrainedWeights } from '../../../../src/ml/inference/index.ts';
import { useOf } from '../../../../src/ml/serving/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import type { BaseState } from '../../../../src/validator/pretrained/types.ts';
import { buildVllm } from '../../../../src/validator/serving/build-vllm.ts';
import { patient } from '../../../time-limits.ts';
import { startSidecar } from '../../../vllm/sidecar.ts';
import { scratchFolder } from '../graph/executors.ts';
import { editedCheckpoint } from '../pretrained/edited-checkpoint.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';
import { tinyModel } from './pretrained-stand.ts';

const cache = new PretrainedCache({ clock: systemClock, log: silent });
afterAll(() => cache.close());

const LLAMA = tinyModel('llama', { task: 'generation' });
const QWEN = tinyModel('qwen2', { task: 'generation' }, {}, 2);
const PHI = tinyModel('phi3', { task: 'generation' }, {}, 3);
const WITH_LONG_ROPE = editedCheckpoint(scratchFolder(), 'phi3', {
  'config.json': {
    rope_parameters: null,
    partial_rotary_factor: 0.75,
    rope_scaling: { type: 'longrope', short_factor: [1, 1, 1], long_factor: [2, 9, 30] },
  },
});

function baseOf({ name }: CharterModel) {
  const folder = name === PHI.name ? WITH_LONG_ROPE : tinyFolder(name);
  const files = readdirSync(folder).map((path) => ({ path, bytes: statSync(join(folder, path)).size, digest: '' }));
  return { cid: name, folder, cache: '', files };
}

/** A validator's side, with the real supervisor and a scripted server. */
async function validator(folder = startSidecar(), models = [LLAMA]) {
  const world = { models, skippedMs: 0, disk: { ...realDisk } };
  const vllm = buildVllm({
    folder,
    stateDir: folder,
    pod: 'flock-0',
    disk: world.disk,
    clock: { ...systemClock, monotonic: () => performance.now() + world.skippedMs },
    log: silent,
    bases: {
      state: ({ uid }) =>
        ({ kind: 'ready', base: baseOf([QWEN, PHI].find((one) => one.uid === uid) ?? LLAMA) }) as BaseState,
    },
    models: () => world.models,
    isServedHere: () => true,
    isJob: (uid) => uid === 'job',
  });
  await vllm.start?.();
  onTestFinished(async () => void (await vllm.stop?.()));
  const tick = () => vllm.loops![0]!.run(new AbortController().signal);
  const until = (check: () => unknown) => vi.waitFor(async () => [await tick(), await check()], patient(10_000));
  const engine = vllm.engineOf(LLAMA, cache)!;
  const use = useOf(LLAMA, baseOf(LLAMA));
  return {
    ...{ folder, world, vllm, tick, until, engine, use },
    problem: (model = LLAMA) => vllm.engineOf(model, cache)!.problem!(useOf(model, baseOf(model)))?.message,
    answers: (predictor = engine.predictor(use)) => until(() => ask(predictor)),
    fault: (what: string) => writeFileSync(join(folder, 'fault'), what),
    list: (path: string) => readdirSync(join(folder, 'models', path)),
    seen: (url: string) =>
      readFileSync(join(folder, 'requests'), 'utf8')
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
        .filter((one) => one.url === url),
    version(rank = 4) {
      const lora = { rank };
      const description = { task: 'generation', architecture: { pretrained: { lora } } };
      const tensors = [
        { name: 'model.layers.0.self_attn.q_proj.lora_A.weight', shape: [rank, 1], data: new Float32Array(rank) },
      ];
      return engine.predictor({ ...use, lora }, { description, tensors } as unknown as TrainedWeights);
    },
  };
}

async function ask(predictor: PretrainedPredictor, more: object = {}, signal?: AbortSignal) {
  const texts: string[] = [];
  const request = { prompt: { text: '123' }, sampling: { temperature: 0, seed: 0, ...more }, ...more };
  const last = await predictor.generate(request, ({ text }) => texts.push(text), { signal });
  return { ...last, text: texts.join('') + last.text };
}

it('starts vLLM with the files of the base, and turns its tokens into an answer', async () => {
  const { engine, use, answers, folder, seen } = await validator();
  const predictor = engine.predictor(use);
  const [info] = await Promise.all([predictor.load(), answers()]);
  expect(info.contextLength).toBe(100);
  const weightsIn = (base: string) => readFileSync(join(base, 'model.safetensors'), 'hex');
  expect(weightsIn(join(folder, seen('start')[0].args[0]))).toBe(weightsIn(use.base.folder));
  expect(await ask(predictor)).toMatchObject({
    text: '123',
    finishReason: 'stop',
    completionTokens: 4,
    cachedTokens: 1,
  });
  expect((await ask(predictor, { stop: ['23'] })).text).toBe('1');
  await expect(ask(predictor, { maxTokens: 98 })).rejects.toMatchObject({ code: 'context_length_exceeded' });
});

it('shares prefixes only within a Model and a salt, and never without prefixCache', async () => {
  const { engine, use, answers, seen } = await validator();
  const [one, uncached] = [engine.predictor(use), engine.predictor({ ...use, hasPrefixCache: false })];
  await answers();
  for (const predictor of [one, one, uncached, uncached]) await ask(predictor);
  await ask(one, { cacheSalt: 'a/b' });
  const salts = seen('/v1/completions').map(({ cache_salt }) => cache_salt);
  expect(salts.map((salt) => salts.indexOf(salt))).toEqual([0, 1, 1, 3, 4, 5]);
});

it('serves a new adapter without a restart, and keeps the old one until its last request ends', async () => {
  const { version, answers, seen, fault, until, tick, list, vllm } = await validator();
  const [old, cancelled] = [version(), new AbortController()];
  await answers(old);
  expect((await ask(version())).text).toBe('321');
  fault('stall');
  const open = ask(old, {}, cancelled.signal).catch(() => 'cancelled');
  await until(() => expect(seen('/v1/completions')).toHaveLength(3));
  old.unload();
  await tick();
  expect([list('adapters').length, vllm.queue()]).toEqual([2, { waiting: 1, cacheUsage: 0.25 }]);
  cancelled.abort();
  await open;
  await until(() => expect([seen('cancelled').length, list('adapters').length]).toEqual([1, 1]));
  expect([seen('/v1/unload_lora_adapter').length, seen('start').length]).toEqual([1, 1]);
  fault('');
  await answers(version(20));
  expect(seen('start')[1].args).toContain('--max-lora-rank=32');
});

it('ends open requests when vLLM is killed, says why, and loads the adapter again', async () => {
  const { version, answers, seen, fault, until, problem } = await validator();
  const predictor = version();
  await answers(predictor);
  fault('stall');
  const open = ask(predictor).catch((error: unknown) => error);
  await until(() => expect(seen('/v1/completions')).toHaveLength(2));
  fault('/health');
  process.kill(seen('start')[0].pid, 'SIGKILL');
  expect(await open).toMatchObject({ reason: 'EngineUnavailable' });
  await until(() => expect(problem()).toMatch(/lack of memory.*kubectl logs flock-0 -c vllm/));
  fault('');
  await answers(predictor);
  expect(problem()).toBeUndefined();
});

it('reports the root cause of a failed start', async () => {
  const { fault, until, problem } = await validator();
  fault('start');
  await until(() => expect(problem()).toContain('(exit code 1, OutOfMemoryError: CUDA out of memory.)'));
});

it('does not report the text of an error that follows a prompt', async () => {
  const { answers, engine, use, fault, until, problem } = await validator();
  await answers();
  fault('crash');
  await ask(engine.predictor(use)).catch(() => undefined);
  await until(() => expect(problem()).toContain('vLLM has ended (exit code 1, ValueError),'));
});

it('names the driver that the image needs', async () => {
  const { fault, until, problem } = await validator();
  fault('driver');
  await until(() => expect(problem()).toContain('needs the NVIDIA driver 580'));
});

it('quantizes only the weights, which older GPUs can do too', async () => {
  const model = tinyModel('llama', { task: 'generation' }, { quantize: 'int8' });
  const { until, seen } = await validator(startSidecar(), [model]);
  await until(() => expect(seen('start')[0].args).toContain('--quantization-config={"linear":{"activation":null}}'));
});

it('refuses a context in which vLLM rotates differently than training does', async () => {
  const { vllm, fault, until } = await validator(startSidecar(), [PHI]);
  fault('long context');
  let failure: unknown;
  const predictor = vllm.engineOf(PHI, cache)!.predictor(useOf(PHI, baseOf(PHI)));
  predictor.load().catch((error: unknown) => {
    failure = error;
  });
  await until(() => expect(String(failure)).toContain('Remove --max-model-len'));
});

it('goes on after an end token with ignore_eos', async () => {
  const { engine, use, answers, seen } = await validator();
  await answers();
  expect(await ask(engine.predictor(use), { ignoresEnd: true, maxTokens: 4 })).toMatchObject({
    finishReason: 'length',
  });
  expect(seen('/v1/completions').at(-1)).toMatchObject({ ignore_eos: true });
  expect(seen('/v1/completions').at(-1)).not.toHaveProperty('stop_token_ids');
});

it('passes min_tokens on, with the end tokens that must wait for it', async () => {
  const { engine, use, answers, seen } = await validator();
  await answers();
  await ask(engine.predictor(use), { minTokens: 3, maxTokens: 4 });
  expect(seen('/v1/completions').at(-1)).toMatchObject({ min_tokens: 3, stop_token_ids: expect.any(Array) });
});

it('restarts a vLLM that stays unhealthy', async () => {
  const { answers, fault, until, tick, problem, world, seen } = await validator();
  await answers();
  fault('/health');
  await tick();
  expect(problem()).toContain('does not answer');
  world.skippedMs = 120_000;
  await until(() => expect(seen('start')).toHaveLength(2));
});

it('never passes off a broken stream or a refused adapter as an answer', async () => {
  const { version, answers, fault, engine, use } = await validator();
  await answers(version());
  for (const [what, message] of Object.entries({
    short: 'ended early',
    event: 'is dead',
    '/v1/load_lora_adapter': 'cannot load',
  })) {
    fault(what);
    await expect(ask(version())).rejects.toThrow(message);
  }
  expect(engine.problem!(use)?.message).toContain('serving.version');
});

it('loads an adapter without a request, and keeps the Model answering if that is refused', async () => {
  const { version, answers, fault, seen, problem } = await validator();
  await answers(version());
  await version().loadAdapter!();
  expect([seen('/v1/load_lora_adapter').length, seen('/v1/completions').length]).toEqual([2, 1]);
  fault('/v1/load_lora_adapter');
  await expect(version().loadAdapter!()).rejects.toMatchObject({ reason: 'EngineUnavailable' });
  expect(problem()).toBeUndefined();
});

it('leaves nothing on a full disk, and goes on when there is room', async () => {
  const { world, tick, problem, list, answers } = await validator();
  world.disk.open = (path, flags) =>
    path.endsWith('.safetensors') ? Promise.reject(new Error('ENOSPC')) : realDisk.open(path, flags);
  await tick();
  expect([problem(), list('bases')]).toEqual([expect.stringMatching(/ENOSPC.*ephemeral-storage/), []]);
  world.disk.open = realDisk.open;
  world.skippedMs = 10_000;
  await answers();
});

it('keeps the first base through a restart of the validator, until its Model is deleted', async () => {
  const before = await validator();
  await before.answers(before.version());
  const { answers, problem, world, until, seen, list, tick } = await validator(before.folder, [QWEN, LLAMA]);
  await answers();
  expect([seen('start').length, list('adapters')]).toEqual([1, []]);
  expect(problem(QWEN)).toMatch(/that of Model llama.*validatorSelector/);
  world.models = [QWEN];
  await until(() => expect([problem(QWEN), list('bases')]).toEqual([undefined, ['qwen2']]));
  await until(() => expect(seen('start')).toHaveLength(2));
  world.models = [];
  await tick();
  await until(() => expect(() => process.kill(seen('start')[1].pid, 0)).toThrow('ESRCH'));
});

it('leaves encoders and jobs to the built-in engine', async () => {
  const { vllm } = await validator();
  for (const model of [tinyModel('bert', { task: 'embedding' }), { ...LLAMA, uid: 'job' }])
    expect(vllm.engineOf(model, cache)).toBeUndefined();
});
