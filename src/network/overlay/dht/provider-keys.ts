/** The keys under which providers are announced and looked up in the DHT. */
export const providerKey = {
  /** Validators that train a model, by its uid. */
  model: (uid: string): string => `model/${uid}`,
  /** Validators that accept data or models of users for a model, and have free capacity. */
  data: (uid: string): string => `data/${uid}`,
  /** Validators with the manifest and at least one chunk of a version, by the CID of the manifest. */
  version: (cid: string): string => `version/${cid}`,
  /** Validators with every chunk of a shard, of the newest certified version or of the one that it is pinned to. */
  shard: (uid: string, index: number, of: number): string => `shard/${uid}/${index}/${of}`,
  /** Validators with at least one part of the embeddings of a shared data set, by the digest of its parts. */
  embeddings: (set: string): string => `embeddings/${set}`,
  /** All validators of the network, so that a member can find one. */
  validators: 'validators',
} as const;

/** Maximum number of keys that one peer announces. Each is sent again to up to 20 peers every few minutes. */
export const MAX_PROVIDED_KEYS = 64;
