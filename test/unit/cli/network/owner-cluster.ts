import { Network } from '../../../../src/api/index.ts';
import type { Io } from '../../../../src/cli/io.ts';
import { run } from '../../../../src/cli/run.ts';
import {
  decodeAgreements,
  encodeAgreements,
  maySign,
  mergeRecord,
  resolveAgreements,
  type SignedAgreement,
} from '../../../../src/network/joint/index.ts';
import { type Party, signed } from '../../network/joint/owners.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';

const KINDS = '/apis/murmuration.dev/v1alpha1/namespaces/default';
const START = Date.parse('2026-11-21T12:00:00Z');
const SECRETS = '/api/v1/namespaces/default/secrets';
const listOf = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });

/** The cluster of one owner. Its operator merges and signs whenever a command waits. */
export class OwnerCluster implements AsyncDisposable {
  network: Network | undefined;
  fleet: object | undefined;
  record: readonly SignedAgreement[] = [];
  models: readonly object[] = [];
  isOperatorDown = false;
  /** The owners whose records arrive once the Network collects signatures. */
  connected: readonly OwnerCluster[] = [];
  /** Secret ward-proxy. */
  secret: { metadata: object; data: Record<string, string> } | undefined;
  mayUseSecrets = true;
  /** More variables for commands. */
  env: Readonly<Record<string, string>> = {};
  readonly #party: Party;
  readonly #folder: string;
  #api!: FakeApi;

  private constructor(party: Party, folder: string) {
    this.#party = party;
    this.#folder = folder;
  }

  static async start(party: Party, folder: string, ordinals = [10, 2, 1, 0]): Promise<OwnerCluster> {
    const cluster = new OwnerCluster(party, folder);
    const nodes = ordinals.map((at) => ({ metadata: { name: `flock-${at}` }, spec: { network: 'ward' } }));
    const set = (change: Partial<OwnerCluster>) => Object.assign(cluster, change).fleet ?? {};
    cluster.#api = await FakeApi.start({
      'GET /apis/murmuration.dev/v1alpha1': {
        resources: ['ValidatorFleet', 'Network'].map((kind) => ({
          kind,
          name: `${kind.toLowerCase()}s`,
          namespaced: true,
        })),
      },
      [`GET ${KINDS}/modelshards`]: listOf([]),
      [`GET ${KINDS}/validatorfleets`]: () => listOf([cluster.fleet ?? []].flat()),
      [`PATCH ${KINDS}/validatorfleets/ward`]: (_url, body) => set({ fleet: JSON.parse(body) }),
      [`DELETE ${KINDS}/validatorfleets/ward`]: () => set({ fleet: undefined }),
      [`DELETE ${KINDS}/networks/ward`]: () => set({ network: undefined }),
      [`GET ${KINDS}/validatornodes`]: listOf(nodes),
      [`GET ${KINDS}/models`]: () => listOf(cluster.models),
      [`GET ${KINDS}/models/ward`]: 404,
      [`GET ${KINDS}/networks`]: () => listOf([cluster.network ?? []].flat()),
      [`GET ${KINDS}/networks/ward`]: () => cluster.network ?? 404,
      [`POST ${KINDS}/networks`]: (_url, body) => cluster.#store(JSON.parse(body)),
      [`PATCH ${KINDS}/networks/ward`]: (_url, body) => cluster.#store(JSON.parse(body)),
      [`GET ${SECRETS}/ward-proxy`]: () => (cluster.mayUseSecrets ? (cluster.secret ?? 404) : 403),
      [`POST ${SECRETS}`]: (_url, body) => Object.assign(cluster, { secret: JSON.parse(body) }).secret,
      [`PATCH ${SECRETS}/ward-proxy`]: (_url, body) => {
        const data = Object.entries(JSON.parse(body).data).filter(([, value]) => value !== null);
        return Object.assign(cluster.secret!, { data: Object.fromEntries(data) });
      },
      [`DELETE ${SECRETS}/ward-proxy`]: () => ({ ...set({ secret: undefined }), kind: 'Status' }),
      'GET /api/v1/namespaces/default/configmaps/ward-agreements': () => ({
        metadata: {},
        data: { 'agreements.json': encodeAgreements(cluster.record) },
      }),
    });
    return cluster;
  }

  #store({ spec, metadata }: Partial<Network>): Network {
    const fields = Object.entries({ ...this.network?.spec, ...spec }).filter(([, value]) => value !== null);
    const generation = (this.network?.metadata.generation ?? 0) + 1;
    this.network = Network.parse({
      ...{ apiVersion: 'murmuration.dev/v1alpha1', kind: 'Network', status: this.network?.status },
      metadata: {
        ...this.network?.metadata,
        ...metadata,
        annotations: { ...this.network?.metadata.annotations, ...metadata?.annotations },
        name: 'ward',
        namespace: 'default',
        generation,
        resourceVersion: String(generation),
      },
      spec: Object.fromEntries(fields),
    });
    return this.network;
  }

  /** @param others owners whose records have arrived */
  async reconcile(...others: readonly OwnerCluster[]): Promise<void> {
    const { metadata, spec, status } = this.network!;
    const { card } = this.#party;
    const own = [this.record, decodeAgreements(spec.agreements ?? '')];
    this.record = await mergeRecord({ own, received: others.map(({ record }) => record) });
    for (const { digest, agreement } of resolveAgreements(this.record).pending) {
      if (!spec.approved?.includes(digest) || !maySign(this.record, digest, card.authority).ok) continue;
      this.record = await mergeRecord({ own: [this.record, [await signed(agreement, this.#party)]] });
    }
    const { id, current, digest } = resolveAgreements(this.record);
    const agreement = current && { id, number: current.number, digest };
    this.network = Network.parse({
      ...this.network,
      status: { ...status, observedGeneration: metadata.generation, card, agreement },
    });
  }

  /** @param answer what is typed, at all questions or at each; without it there is no terminal */
  async murmur(line: string, answer?: string | string[]) {
    let time = START;
    const openPrompt: Io['openPrompt'] = () => ({
      ask: async () => ({
        line: Array.isArray(answer) ? answer.shift()! : answer!,
        cancelled: new AbortController().signal,
      }),
      close: () => undefined,
    });
    const io = fakeIo({
      env: { KUBECONFIG: await this.#api.kubeconfig(this.#folder), HOME: this.#folder, ...this.env },
      folder: this.#folder,
      now: () => time,
      wait: async (milliseconds) => {
        time += milliseconds;
        // No validator runs here, and nobody else types, so `train` would wait for good.
        if (line.startsWith('train') && time > START + 5000) throw new Error('interrupted');
        if (!this.isOperatorDown) await this.reconcile(...(this.network?.spec.collectSignatures ? this.connected : []));
      },
      ...(answer === undefined ? {} : { openPrompt }),
    });
    const code = await run(['network', ...line.split(' ')], io);
    return { code, out: io.written.out(), err: io.written.err() };
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#api[Symbol.asyncDispose]();
  }
}
