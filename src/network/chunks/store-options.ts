import type { CID } from 'multiformats/cid';
import type { Clock } from '../../lib/base/index.ts';
import type { Disk } from '../../lib/disk/index.ts';

export interface ChunkStoreOptions {
  /** The file system. Default: the machine's own. */
  readonly fs?: Disk;
  /** Time. Default: the machine's own. */
  readonly clock?: Clock;
  /** A key that is not on the volume. With it, checksums are stored, so that the next start need not hash. Default: none are stored. */
  readonly secret?: Uint8Array;
  /** See {@link ChunkStore.maxBytes}. Default: no limit but the size of the volume. */
  readonly maxBytes?: number;
  /** Bytes of the volume to leave free for other files. A write that would leave less fails with VolumeFullError. Default 0. */
  readonly minFreeBytes?: number;
  /** Memory for recently used blocks. Default 16 MiB; 0: none. */
  readonly cacheBytes?: number;
  /** Bytes that may be written and not synced to disk yet. Beyond that, writers wait. Default 64 MiB. */
  readonly maxUnsyncedBytes?: number;
  /** Bytes per second that are hashed on the event loop. Beyond that, a thread is started for it. Default 16 MiB, or no limit with one core. */
  readonly inlineHashBytesPerSecond?: number;
  /** Bytes per second that the background check reads. Default: 1 GiB an hour, or everything once a day if that is more. */
  readonly scrubBytesPerSecond?: number;
}

export interface PutOptions {
  /** false: do not wait until the block is durable. {@link ChunkStore.flush} or `onLost` tell whether it is. Default true. */
  readonly durable?: boolean;
  /** false: the bytes are not kept in memory, and the caller may change them when the call has settled. Default true. */
  readonly cache?: boolean;
}

export interface PutNewOptions extends PutOptions {
  /** Gets the CID before the block is written, so that the caller can keep it from being deleted. */
  readonly onHashed?: (cid: CID) => void;
}

/** The place of a block inside files that are not the store's. */
export interface BlockLink {
  /** The bytes there, unchecked. @param memory has room for them, and may be used */
  readonly read: (memory?: Uint8Array) => Promise<Uint8Array>;
}

/** Why a block is gone: it was deleted; its bytes did not match its CID; or the disk could not sync it after it was written. */
export type Loss = 'deleted' | 'corrupt' | 'not durable';

export interface ChunkStoreEvents {
  /** A block is in the store and was checked. It is synced to disk a moment later, unless `onLost` is called. */
  readonly onHave?: (cid: CID) => void;
  /**
   * A block is no longer in the store.
   * @param error why the block could not be synced: VolumeFullError, or the disk's error
   */
  readonly onLost?: (cid: CID, why: Loss, error?: unknown) => void;
}
