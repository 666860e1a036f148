import { FIELD_MANAGER, LABELS } from '../../api/index.ts';
import { type Client, ConfigMap, type Existing, ownerReference, selects } from '../../lib/kube/index.ts';
import type { Address, Deployment, Journal } from '../../market/chain/index.ts';
import type { Network } from '../kinds.ts';
import { managed } from '../labels.ts';

const labels = { ...managed, 'app.kubernetes.io/component': 'chain' } as const;

/** A foreign ConfigMap has the name of the record. */
export class RecordTakenError extends Error {
  override readonly name = 'RecordTakenError';
}

type Part = 'journal' | 'earnings' | 'bonds' | 'workers';

/**
 * The ConfigMap `<network>-chain`, with the journal of transactions, the earnings, the bonds and the pay of workers. Each part is stored with what it is about,
 * so that one of another deployment or account is not used.
 */
export class ChainRecord {
  readonly #client: Pick<Client, 'find' | 'create' | 'patch'>;
  readonly #network: Existing<Network>;
  readonly #deployment: string;
  readonly #signal: AbortSignal;

  /** @param signal nothing is written once it is aborted */
  constructor(
    client: Pick<Client, 'find' | 'create' | 'patch'>,
    network: Existing<Network>,
    { chainId, contracts }: Deployment,
    signal: AbortSignal,
  ) {
    this.#client = client;
    this.#network = network;
    this.#deployment = `${chainId}/${contracts.stakes}`;
    this.#signal = signal;
  }

  journal(account: Address): Journal {
    return this.#part('journal', `${this.#deployment}/${account}`);
  }

  get earnings(): Journal {
    return this.#part('earnings', this.#deployment);
  }

  get bonds(): Journal {
    return this.#part('bonds', this.#deployment);
  }

  get workers(): Journal {
    return this.#part('workers', this.#deployment);
  }

  #part(part: Part, about: string): Journal {
    return {
      load: async () => {
        const data = (await this.#find())?.data;
        return data?.[`${part}-of`] === about ? data[part] : undefined;
      },
      save: (text) => this.#write({ [part]: text, [`${part}-of`]: about }),
    };
  }

  get #key() {
    const { namespace = '', name } = this.#network.metadata;
    return { namespace, name: `${name}-chain` };
  }

  async #find(): Promise<Existing<ConfigMap> | undefined> {
    const found = await this.#client.find(ConfigMap, this.#key);
    if (found === undefined || selects({ labels }, found)) return found;
    throw new RecordTakenError(
      `ConfigMap ${this.#key.name} exists, but is not a journal of transactions. Rename or delete it.`,
    );
  }

  async #write(data: Record<string, string>): Promise<void> {
    const present = await this.#find();
    this.#signal.throwIfAborted();
    const metadata = {
      ...this.#key,
      labels: { ...labels, [LABELS.network]: this.#network.metadata.name },
      ownerReferences: [ownerReference(this.#network)],
    };
    const object: ConfigMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data };
    const options = { fieldManager: FIELD_MANAGER };
    if (present === undefined) await this.#client.create(ConfigMap, object, options);
    else {
      const { resourceVersion } = present.metadata;
      await this.#client.patch(ConfigMap, this.#key, object, { ...options, resourceVersion });
    }
  }
}
