import { onTestFinished } from 'vitest';
import { type Clock, silent, systemClock } from '../../../../src/lib/base/index.ts';
import { BadInputError } from '../../../../src/ml/data/index.ts';
import type { Engine, ModelCache } from '../../../../src/ml/inference/index.ts';
import type { BaseModel, ModelDescription, ModelInput } from '../../../../src/ml/learning/index.ts';
import {
  Drain,
  ModelServer,
  type OpenAiRoutesOptions,
  type RoutesOptions,
  servePredictions,
  type Training,
  type VersionId,
} from '../../../../src/ml/serving/index.ts';
import type { Answer, Call } from '../../../../src/ml/serving/types.ts';
import { type Manifest, manifestCid } from '../../../../src/network/chunks/manifest.ts';
import type { CharterModel } from '../../../../src/network/membership/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { digits } from '../../validator/flock.ts';

type Learner = NonNullable<Training['learner']>;

/** The CID of the version of an age. */
export const cidOf = (age: number): string => manifestCid(Buffer.from(String(age))).toString();

const weightsOf = (age: number) => [{ name: 'age', shape: [1], data: Float32Array.of(age) }];

/** A learner whose weights are too large to be copied. */
export const learnerOf = (input: Partial<ModelInput> = {}, more: Partial<Learner> = {}): Learner => ({
  input: { columns: 1, classes: 2, scaling: { factor: 1 }, ...input },
  maxMessageBytes: Number.POSITIVE_INFINITY,
  predict: async (rows) => rows.map(() => [0.25, 0.75]),
  snapshot: async () => ({ age: 1100, tensors: weightsOf(1100) }),
  best: async () => undefined,
  ...more,
});

/** A model server with simulated versions, learner and neighbours. Loaded weights predict their own age. */
export class Stand {
  model: CharterModel = digits();
  training: Training = { age: 1200, spec: this.model.spec, learner: learnerOf() };
  /** Ages of the stored versions, and of the one that the policy selects. */
  stored: readonly number[] = [];
  selected: number | undefined;
  hasLostVersions = false;
  /** It has just started, and has not heard the other trainers yet. */
  isListening = false;
  /** Called before a version is read. */
  fetch: (age: number) => Promise<void> = async () => undefined;
  format: 1 | 2 = 2;
  neighbour: (call: Call, signal: AbortSignal) => Promise<undefined> | Answer | undefined = () => undefined;
  isExpected = false;
  isPendingElsewhere = false;
  /** If it is set, versions refuse rows of another length. */
  columns: number | undefined;
  /** For a pretrained model. */
  base: BaseModel | string = 'There is no base.';
  engine?: Engine;
  /** Ages of the loaded weights. */
  readonly loaded = new Set<number>();
  readonly server: ModelServer;
  readonly routes: OpenAiRoutesOptions;

  constructor(clock: Clock = systemClock) {
    const idOf = (age: number): VersionId => ({ cid: cidOf(age), age });
    this.server = new ModelServer({
      models: () => [this.model],
      store: {
        list: () => this.stored.map(idOf),
        served: () => (this.selected === undefined ? undefined : idOf(this.selected)),
        hasHadVersion: () => (this.isListening ? undefined : this.hasLostVersions || this.stored.length > 0),
        read: (cid) => this.#read(this.stored.find((age) => cidOf(age) === cid)!),
      },
      training: () => this.training,
      forward: async (_model, call, signal = new AbortController().signal) => this.neighbour(call, signal),
      isExpected: () => this.isExpected,
      isPendingElsewhere: () => this.isPendingElsewhere,
      sign: () => undefined,
      cache: { load: async (weights) => this.#load(weights) },
      pretrained: {
        base: () => this.base,
        engineOf: () => this.engine!,
        usage: { tokens: () => undefined, firstToken: () => undefined },
        random: Math.random,
      },
      clock,
      log: silent,
    });
    this.routes = {
      model: (name) => (name === this.model.name ? this.model : undefined),
      answer: (model, call) => this.server.answer(model, call),
      drain: new Drain(clock),
      clock,
    };
  }

  /** Sets the policy, the stored versions and the one that is selected. */
  serve(version: string, stored: readonly number[], selected?: number): this {
    this.model = digits({ serving: { version } });
    this.stored = stored;
    this.selected = selected;
    return this;
  }

  /** Asks without HTTP. */
  async ask(call: Partial<Call> = {}) {
    const { status, body } = await this.server.answer(this.model, {
      verb: 'predict',
      body: '{"instances": [[1]]}',
      ...call,
    });
    return { status, ...JSON.parse(body) };
  }

  http(more: Partial<RoutesOptions> = {}) {
    const http = createServer();
    servePredictions(http, { ...this.routes, ...more });
    onTestFinished(() => http.close());
    const predict = (payload: unknown, url = '/v1/models/digits:predict', headers: Record<string, string> = {}) =>
      http.inject({
        method: 'POST',
        url,
        headers: { 'content-type': 'application/json', ...headers },
        payload: typeof payload === 'string' ? payload : JSON.stringify(payload),
      });
    return { http, predict, get: (url: string) => http.inject({ url }) };
  }

  async #read(age: number) {
    await this.fetch(age);
    const description: ModelDescription = {
      task: 'classification',
      architecture: this.model.spec.architecture,
      classes: 2,
      columns: 1,
      scaling: { factor: 1 },
      schema: { columns: [], classes: [`finch of ${age}`, 'raven'] },
    };
    const base = typeof this.base === 'string' ? undefined : this.base.cid;
    const manifest = this.format === 1 ? { v: 1, age } : { v: 2, age, updates: age - 50, description, base };
    return { manifest: manifest as Manifest, tensors: weightsOf(age) };
  }

  #load({ description, tensors }: Parameters<ModelCache['load']>[0]) {
    const age = tensors[0]!.data[0]!;
    const loaded = this.loaded.add(age);
    return {
      description,
      get isLoaded() {
        return loaded.has(age);
      },
      predict: async (rows: readonly unknown[]) => {
        if (rows.some((row) => Array.isArray(row) && row.length !== (this.columns ?? row.length)))
          throw new BadInputError('The row has another length.');
        return rows.map(() => [age]);
      },
      unload: () => void loaded.delete(age),
    };
  }
}
