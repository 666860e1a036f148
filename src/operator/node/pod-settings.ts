import { PersistentVolumeClaim, type Stores } from '../../lib/kube/index.ts';
import { Network, ValidatorNode } from '../kinds.ts';
import { canonical } from '../reconcile/digest.ts';
import { lookup } from '../watch/watched.ts';
import type { PodSetting } from './children/pod.ts';
import { sourcesOf } from './model-sources.ts';

/** Maximum number of cached settings, more than a cluster has at a time. A full cache is cleared. */
const MAX_ENTRIES = 1_000;

/** The optional settings of the operator for pods. */
export type GlobalPodSetting = Pick<PodSetting, 'pullSecrets' | 'clusterUserIds'> & {
  /** No Secret that a Model names is mounted. */
  readonly refusesTokens?: boolean;
};

/** What pods take from their Network. */
export function proxyOf(network: Network | undefined): PodSetting['proxy'] {
  const { proxy, seats = [] } = network?.spec ?? {};
  return proxy && { secret: proxy.secretRef.name, seats: seats.map(({ node }) => node) };
}

/** The {@link PodSetting} of each network. Equal settings are the same object, so that hashes of pods can be cached by it. */
export class PodSettings {
  /** Default image of validators. */
  readonly image: string;
  readonly #authority: () => string | undefined;
  readonly everywhere: GlobalPodSetting;
  readonly #known = new Map<string, PodSetting>();

  /**
   * @param authority peer id of the authority key, if there is one
   * @param everywhere what is the same for all validators
   */
  constructor(image: string, authority: () => string | undefined, everywhere: GlobalPodSetting = {}) {
    this.image = image;
    this.#authority = authority;
    this.everywhere = everywhere;
  }

  /** Undefined while there is no authority key. */
  of(stores: Stores, namespace: string, network: string): PodSetting | undefined {
    const authority = this.#authority();
    if (authority === undefined) return undefined;
    const models = lookup
      .modelsOf(stores, namespace, network)
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    // A validator without the grant would send such a Secret wherever the Model says.
    const isGranted = (secret: string): boolean =>
      stores
        .of(ValidatorNode)
        .list(namespace)
        .some(({ spec }) => spec.grants?.some(({ secretRef }) => secretRef?.name === secret));
    const tokens = models
      .flatMap(({ spec }) => spec.architecture.pretrained?.tokenSecretRef ?? [])
      .filter(({ name }) => !this.everywhere.refusesTokens && !isGranted(name));
    const sources = models
      .flatMap(sourcesOf)
      .filter(({ configMap, claim }) => configMap !== undefined || claim !== undefined);
    const claims = sources
      .flatMap(({ claim }) => (claim === undefined ? [] : [claim.claimName]))
      .filter((name) => stores.of(PersistentVolumeClaim).get({ namespace, name }) !== undefined);
    const baseClaims = new Set(models.flatMap(({ spec }) => spec.architecture.pretrained?.claim?.claimName ?? []));
    const bases = sources.filter(({ claim }) => claim !== undefined && baseClaims.has(claim.claimName));
    const proxy = proxyOf(stores.of(Network).get({ namespace, name: network }));
    const id = canonical([namespace, authority, sources, bases, [...claims].sort(), tokens, proxy ?? null]);
    const known = this.#known.get(id);
    if (known !== undefined) return known;
    const setting: PodSetting = {
      image: this.image,
      authority,
      sources,
      bases,
      claims: new Set(claims),
      tokens,
      ...(proxy && { proxy }),
      ...this.everywhere,
    };
    if (this.#known.size > MAX_ENTRIES) this.#known.clear();
    this.#known.set(id, setting);
    return setting;
  }
}
