import { silent, systemClock } from '../../../../src/lib/base/index.ts';
import { encode, type NamedTensor } from '../../../../src/lib/codec/index.ts';
import type { Instance } from '../../../../src/ml/data/index.ts';
import type { ModelCache } from '../../../../src/ml/inference/index.ts';
import type { ModelDescription } from '../../../../src/ml/learning/index.ts';
import {
  answerForwarded,
  type Call,
  Drain,
  Forwarder,
  ModelServer,
  streamForwarded,
  type VersionStore,
} from '../../../../src/ml/serving/index.ts';
import type { PretrainedOptions } from '../../../../src/ml/serving/pretrained/types.ts';
import { type Manifest, manifestCid } from '../../../../src/network/chunks/index.ts';
import {
  type Charter,
  type CharterModel,
  generateIdentity,
  parseIdentity,
} from '../../../../src/network/membership/index.ts';
import type { RequestHandler, StreamedHandler } from '../../../../src/network/overlay/index.ts';
import { signerIn, signingAs } from '../../../../src/validator/receipts/signing.ts';
import { digits } from '../../validator/flock.ts';
import { learnerOf } from './fixtures.ts';

export const NEVER = new AbortController().signal;
export const BODY = '{"instances": [[1]]}';

const identities = await Promise.all([0, 1].map(async () => parseIdentity((await generateIdentity()).key)));
const charter = {
  network: 'test/default',
  members: identities.map(({ peerId }, n) => ({ peerId, role: 'validator', stakeKey: `02${String(n).repeat(64)}` })),
} as unknown as Charter;

export interface Version {
  readonly cid: string;
  readonly age: number;
  readonly manifest: Manifest;
  readonly tensors: readonly NamedTensor[];
}

/** A version whose CID is the hash of its manifest. By default it predicts its age. */
export function versionOf(age: number, fields: object = {}, tensors?: readonly NamedTensor[]): Version {
  const { architecture } = digits().spec;
  const description: ModelDescription = {
    task: 'regression',
    architecture,
    classes: 0,
    columns: 1,
    scaling: { factor: 1 },
  };
  const manifest = JSON.parse(JSON.stringify({ v: 2, age, updates: age, description, ...fields }));
  const cid = manifestCid(encode(manifest)).toString();
  return { cid, age, manifest, tensors: tensors ?? [{ name: 'age', shape: [1], data: Float32Array.of(age) }] };
}

/** One of two validators that sign, with simulated weights of layers. The last version is the best. */
export class SigningStand {
  model: CharterModel = digits({ serving: { version: 'best' } });
  versions = [versionOf(100), versionOf(200)];
  neighbour: SigningStand | undefined;
  /** What its receipts name in place of the true arithmetic. */
  arithmetic: number | undefined;
  /** Changes what it sends to a neighbour. */
  meddle: (reply: Uint8Array) => Uint8Array = (reply) => reply;
  /** Replaces what the weights predict. */
  predict: ((rows: readonly Instance[]) => number[][]) | undefined;
  /** The weights that are loaded. A test may flip their bits. */
  readonly loaded = new Set<Float32Array>();
  readonly peerId: string;
  readonly server: ModelServer;
  readonly forwarder: Forwarder;
  readonly #handlers: RequestHandler[] = [];
  readonly #streamed: StreamedHandler[] = [];

  constructor(number = 0, pretrained: Partial<PretrainedOptions> = {}) {
    const identity = identities[number]!;
    const common = { clock: systemClock, log: silent, random: () => 0 };
    this.peerId = identity.peerId;
    const store: VersionStore = {
      list: () => this.versions,
      served: ({ spec }) => (spec.serving?.version === 'latest' ? undefined : this.versions.at(-1)),
      hasHadVersion: () => this.versions.length > 0,
      read: async (cid) => {
        const { manifest, tensors } = this.versions.find((one) => one.cid === cid)!;
        return { manifest, tensors: structuredClone(tensors) };
      },
    };
    this.forwarder = new Forwarder({
      ...common,
      store,
      overlay: {
        peerId: this.peerId,
        request: async (_peer, _protocol, bytes) => this.neighbour!.#reply(bytes),
        requestStreamed: (_peer, _protocol, bytes, { signal }) => this.neighbour!.#parts(bytes, signal),
      },
      peers: () => (this.neighbour ? [this.neighbour.peerId] : []),
      reportOf: () => undefined,
      signerOf: (peer) => signerIn(charter, peer),
    });
    this.server = new ModelServer({
      ...common,
      models: () => [this.model],
      store,
      training: () => ({ age: 300, spec: this.model.spec, learner: learnerOf() }),
      forward: (...call) => this.forwarder.forward(...call),
      sign: (what) => signingAs(identity, () => charter)({ ...what, arithmetic: this.arithmetic ?? what.arithmetic }),
      cache: { load: async (weights) => this.#load(weights) },
      pretrained: {
        base: () => 'There is no base.',
        engineOf: () => undefined as never,
        usage: { tokens: () => undefined, firstToken: () => undefined },
        random: Math.random,
        ...pretrained,
      },
    });
    streamForwarded(
      {
        roleOf: () => 'validator',
        handleStreamed: (_protocol, _options, handler) => void this.#streamed.push(handler),
      },
      (uid, call) => this.server.streamForwarded(uid, call),
      new Drain(systemClock),
    );
    answerForwarded(
      { roleOf: () => 'validator', handle: (_protocol, _options, handler) => void this.#handlers.push(handler) },
      (uid, call) => this.server.answerForwarded(uid, call),
      new Drain(systemClock),
    );
  }

  ask(call: Partial<Call> = {}) {
    return this.server.answer(this.model, { verb: 'predict', body: BODY, needsReceipt: true, ...call });
  }

  async *#parts(bytes: Uint8Array, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for await (const part of this.#streamed[0]!(bytes, 'validator', signal)) yield this.meddle(part);
  }

  async #reply(bytes: Uint8Array): Promise<Uint8Array> {
    return this.meddle(await this.#handlers[0]!(bytes, 'validator', NEVER));
  }

  /** Without exact arithmetic the predictions are a little off. */
  #load({ description, tensors }: Parameters<ModelCache['load']>[0]): Awaited<ReturnType<ModelCache['load']>> {
    const { data } = tensors[0]!;
    const loaded = this.loaded.add(data);
    return {
      description,
      get isLoaded() {
        return loaded.has(data);
      },
      predict: async (rows, options) =>
        this.predict?.(rows) ?? rows.map(() => [data[0]! + (options?.isExact ? 0 : 0.5)]),
      unload: () => void loaded.delete(data),
    };
  }
}
