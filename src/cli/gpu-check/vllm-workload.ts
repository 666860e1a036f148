import { readdirSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { systemClock as clock, silent, sleep } from '../../lib/base/index.ts';
import { realDisk } from '../../lib/disk/index.ts';
import { type CompletionPiece, PretrainedCache, Sidecar, VllmEngine } from '../../ml/inference/index.ts';
import type { BaseModel, ModelDescription } from '../../ml/learning/index.ts';
import type { DecoderModel } from '../../ml/pretrained/index.ts';
import type { Measured } from './compare.ts';
import { adapterOf, LORA, PROMPT_TOKENS, TOKENS } from './workloads.ts';

/** Takes a validator's way: starts vLLM, loads an adapter while it runs unless it quantizes, and generates. @throws Error with the cause */
export async function measureVllm(
  folder: string,
  base: BaseModel,
  model: DecoderModel,
  quantize?: 'int8',
): Promise<Measured> {
  const files = readdirSync(base.folder).flatMap((path) => {
    const file = statSync(join(base.folder, path));
    return file.isFile() ? { path, bytes: file.size, digest: '' } : [];
  });
  const use = { base: { ...base, files }, output: 'text', quantize, lora: quantize ? undefined : LORA } as const;
  const sidecar = new Sidecar({ folder, pod: hostname(), disk: realDisk, clock, log: silent });
  const { signal } = new AbortController();
  while (sidecar.runningFor(use) === undefined) {
    await sleep(clock, 500, signal);
    await sidecar.reconcile(use, signal);
    if (sidecar.problem !== undefined) throw new Error(sidecar.problem.split(', and is started again')[0]);
  }
  const cache = new PretrainedCache({ clock, log: silent });
  const engine = new VllmEngine({ cache, sidecar, clock, whyRefused: () => undefined, isWanted: () => true });
  // Only this much of a description goes into the files of an adapter.
  const description = { task: 'generation', architecture: { pretrained: { lora: LORA } } } as ModelDescription;
  const predictor = engine.predictor(use, quantize ? undefined : { description, tensors: adapterOf(model) });
  const generate = (tokens: readonly number[], more: object): Promise<CompletionPiece> =>
    predictor.generate({ prompt: { tokens }, sampling: { temperature: 0, seed: 0, ...more } }, () => undefined, {});
  const { promptLogprobs = [] } = await generate(TOKENS, { maxTokens: 1, logprobs: 0, scoresPrompt: true });
  const complete = () => generate(TOKENS.slice(0, PROMPT_TOKENS), { maxTokens: 64 });
  await complete();
  const since = clock.monotonic();
  const { completionTokens } = await complete();
  return {
    values: Float32Array.from(promptLogprobs.slice(PROMPT_TOKENS), ({ logprob }) => logprob ?? Number.NaN),
    tokensPerSecond: (1000 * completionTokens) / (clock.monotonic() - since),
  };
}
