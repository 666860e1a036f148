import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import OpenAI from 'openai';
import { onTestFinished } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import { localEngine, type PretrainedCache, type TrainedWeights } from '../../../../src/ml/inference/index.ts';
import { Drain, ModelServer, serveOpenAi, servePredictions, type Training } from '../../../../src/ml/serving/index.ts';
import type { Manifest } from '../../../../src/network/chunks/index.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import type { DecoderRecord } from '../pretrained/compare-decoder.ts';
import { tinyFolder } from '../pretrained/recorded-encoders.ts';
import { cidOf } from './fixtures.ts';

export const LLAMA: DecoderRecord = JSON.parse(
  readFileSync(join(import.meta.dirname, '../pretrained/recorded/llama.json'), 'utf8'),
);

export const baseCidOf = (tiny: string): string => `base-${tiny}`;

/** A Model with the name of the tiny model that is its base. */
export const tinyModel = (name: string, spec: object = {}, pretrained: object = {}, number = 1): CharterModel => ({
  uid: `b8a7c0de-0000-4000-8000-00000000020${number}`,
  name,
  generation: 1,
  probeSeed: 7,
  spec: ModelSpec.parse({
    network: 'default',
    architecture: { pretrained: { hub: `test/${name}`, ...pretrained } },
    ...spec,
  }),
});

/** A server with real pretrained models behind real HTTP. Its base, versions, learner and neighbour are simulated. */
export class PretrainedStand {
  model: CharterModel;
  /** Set while the base is not here. */
  progress: string | undefined;
  training: Training | undefined;
  /** By age. The last one is selected. */
  readonly versions = new Map<number, TrainedWeights & { readonly base?: string }>();
  neighbour: PretrainedStand | undefined;
  outputTokens = 0;
  readonly server: ModelServer;

  constructor(cache: PretrainedCache, scratch: string, model: CharterModel) {
    this.model = model;
    const list = () => [...this.versions.keys()].map((age) => ({ age, cid: cidOf(age) }));
    this.server = new ModelServer({
      models: () => [this.model],
      store: {
        list,
        served: ({ spec }) => (spec.serving?.version === 'best' ? list().at(-1) : undefined),
        hasHadVersion: () => this.versions.size > 0,
        read: async (cid) => {
          const { age } = list().find((one) => one.cid === cid)!;
          const { description, tensors, base = baseCidOf(model.name) } = this.versions.get(age)!;
          return { manifest: { v: 2, age, updates: age, description, base } as unknown as Manifest, tensors };
        },
      },
      sign: () => undefined,
      training: () => this.training,
      forward: async ({ uid }, call) => this.neighbour?.server.streamForwarded(uid, call),
      cache: { load: () => Promise.reject(new Error('the worker of small models was used')) },
      pretrained: {
        base: () =>
          this.progress ?? {
            cid: baseCidOf(model.name),
            folder: tinyFolder(model.name),
            cache: join(scratch, model.name),
          },
        engineOf: () => localEngine(cache),
        usage: {
          tokens: (_model, _input, output) => {
            this.outputTokens += output;
          },
          firstToken: () => undefined,
        },
        random: Math.random,
      },
      clock: systemClock,
      log: silent,
    });
    onTestFinished(() => this.server.close());
  }

  async listen() {
    const http = createServer();
    const routes = {
      model: (name: string) => (name === this.model.name ? this.model : undefined),
      answer: this.server.answer.bind(this.server),
      drain: new Drain(systemClock),
      clock: systemClock,
    };
    servePredictions(http, routes);
    serveOpenAi(http, routes);
    const url = await http.listen({ host: '127.0.0.1', port: 0 });
    onTestFinished(() => http.close());
    const ask = async (path: string, body?: unknown) => {
      const response = await fetch(
        `${url}${path}`,
        body === undefined ? {} : { method: 'POST', body: JSON.stringify(body) },
      );
      // biome-ignore lint/suspicious/noExplicitAny: an answer is looked at from many sides
      return { status: response.status, headers: response.headers, ...((await response.json()) as any) };
    };
    const predict = (instances: unknown, version = '') =>
      ask(`/v1/models/${this.model.name}${version}:predict`, { instances });
    return { url, ask, predict, client: new OpenAI({ baseURL: `${url}/v1`, apiKey: 'unused', maxRetries: 0 }) };
  }
}
