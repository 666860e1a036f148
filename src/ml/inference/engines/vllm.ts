import { hash, randomUUID } from 'node:crypto';
import { REASONS } from '../../../api/index.ts';
import { type Clock, errorMessage } from '../../../lib/base/index.ts';
import { BadInputError } from '../../data/index.ts';
import { BaseUnusableError, OverloadedError } from '../errors.ts';
import type { Passes, PretrainedCache } from '../pretrained/cache.ts';
import type { BaseUse, Engine, PretrainedPredictor, Sampled, TrainedWeights } from '../types.ts';
import { VllmError } from '../vllm/client.ts';
import { completionBody, sampledIn } from '../vllm/completions.ts';
import type { Held, Running, Sidecar } from '../vllm/sidecar.ts';

/** How long a Model reports an adapter that could not be loaded, before a request tries again. */
const REFUSED_MS = 30_000;

export interface VllmEngineOptions {
  readonly cache: PretrainedCache;
  readonly sidecar: Sidecar;
  readonly clock: Clock;
  /** Why the sidecar is not given to this use. */
  readonly whyRefused: (use: BaseUse) => string | undefined;
  /** False once the Model no longer has this use. */
  readonly isWanted: (use: BaseUse) => boolean;
}

const unavailable = (message: string): BaseUnusableError => new BaseUnusableError(REASONS.EngineUnavailable, message);

/** Lets vLLM choose the tokens of one Model. Its part in the worker is `sidecarRunner`. Exact work stays in this process. */
export class VllmEngine implements Engine {
  readonly hasExactArithmetic = true;
  readonly #options: VllmEngineOptions;
  #refused: { readonly message: string; readonly until: number } | undefined;

  constructor(options: VllmEngineOptions) {
    this.#options = options;
  }

  problem(use: BaseUse): ReturnType<NonNullable<Engine['problem']>> {
    const { whyRefused, sidecar, clock } = this.#options;
    const ofAdapter = this.#refused && clock.monotonic() < this.#refused.until ? this.#refused.message : undefined;
    const message = use.isExact === true ? undefined : (whyRefused(use) ?? sidecar.problem ?? ofAdapter);
    return message === undefined ? undefined : { reason: REASONS.EngineUnavailable, message };
  }

  predictor(use: BaseUse, trained?: TrainedWeights): PretrainedPredictor {
    const { cache, sidecar, isWanted } = this.#options;
    if (use.isExact === true) return cache.predictor(use, trained);
    const held = { use, trained };
    const scope = randomUUID();
    const inWorker = cache.predictor({ ...use, isInSidecar: true }, undefined, () => this.#passes({ ...held }, scope));
    sidecar.held.add(held);
    // Meanwhile, `problem` says what is wrong.
    const started = async (): Promise<Running> => {
      while (sidecar.runningFor(use) === undefined && isWanted(use)) await sidecar.reconciled();
      return this.#running(use);
    };
    return {
      ...inWorker,
      load: async () => {
        const info = await inWorker.load();
        const { contextLength } = await started();
        if (info.hasLongRope === true && contextLength > info.contextLength) {
          throw unavailable(
            `With a context above ${info.contextLength} tokens, vLLM computes this model with other rotations than it is trained and judged with. ` +
              'Remove --max-model-len from vllm.args.',
          );
        }
        return { ...info, contextLength: Math.min(info.contextLength, contextLength) };
      },
      // A refusal is no problem of the whole Model, whose previous adapter goes on answering.
      loadAdapter: async () => {
        const { adapters } = await started();
        if (trained !== undefined)
          await adapters.nameOf(trained).catch((error: unknown) => Promise.reject(this.#refusalOf(error)));
      },
      unload() {
        sidecar.held.delete(held);
        inWorker.unload();
      },
    };
  }

  /** @param held keeps the adapter until the job ends, also if its version is replaced */
  #passes(held: Held, scope: string): Passes {
    const { sidecar } = this.#options;
    const ended = new AbortController();
    let stream: AsyncIterator<Sampled, undefined> | undefined;
    sidecar.held.add(held);
    const run: Passes['run'] = async (pass) => {
      if (pass.kind === 'room') return this.#running(held.use).contextLength;
      if (pass.kind === 'sample') {
        const salt = pass.scope ? hash('sha256', JSON.stringify([scope, pass.scope.salt])) : randomUUID();
        const body = completionBody(pass, await this.#nameOf(held, ended.signal), salt);
        stream = sampledIn(await sidecar.client.complete(body, ended.signal));
        return { tokens: [] };
      }
      const sampled = (await stream?.next())?.value;
      if (sampled === undefined) throw new Error('the completion has ended early');
      return sampled;
    };
    return {
      run: (pass) => run(pass).catch((error: unknown) => Promise.reject(this.#errorOf(error))),
      end() {
        ended.abort();
        sidecar.held.delete(held);
      },
    };
  }

  async #nameOf({ use, trained }: Held, signal: AbortSignal): Promise<string> {
    const { launch, adapters } = this.#running(use);
    if (trained === undefined) return launch.id;
    return adapters.nameOf(trained).catch((error: unknown) => {
      const refusal = this.#refusalOf(error);
      const until = this.#options.clock.monotonic() + REFUSED_MS;
      if (!signal.aborted) this.#refused = { message: refusal.message, until };
      throw refusal;
    });
  }

  #refusalOf(error: unknown): BaseUnusableError {
    return unavailable(
      `vLLM cannot load the adapter: ${errorMessage(error)}. Set serving.version to another version, or check the disk of the node. ${this.#options.sidecar.seeLog}`,
    );
  }

  #running(use: BaseUse): Running {
    const running = this.#options.sidecar.runningFor(use);
    if (running === undefined) throw unavailable(this.problem(use)?.message ?? 'vLLM is starting. Try again later.');
    return running;
  }

  #errorOf(error: unknown): Error {
    if (error instanceof BaseUnusableError) return error;
    const status = error instanceof VllmError ? error.status : undefined;
    if (status === 400) return new BadInputError(`vLLM refuses the request: ${errorMessage(error)}`);
    if (status === 429) return new OverloadedError('vLLM has too many requests. Send fewer, or add validators.');
    return unavailable(`vLLM has failed: ${errorMessage(error).slice(0, 300)}. ${this.#options.sidecar.seeLog}`);
  }
}
