import type { Address, ChainJob, Hex, Pay } from '../types.ts';
import type { BondRecord } from './records.ts';

/** What is remembered about one job between finalized views. With 100 keys, most of a view would be these values. */
export class JobMemory {
  submitted: Pick<ChainJob, 'peerId' | 'spec'> | undefined;
  payList: { readonly root: Hex; readonly pays: readonly Pay[] } | undefined;
  readonly bonds = new Map<Address, BondRecord>();
  readonly collected = new Map<Address, bigint>();
  /** The keys that had a holding when so many places were vacant. */
  holders: { readonly vacant: number; readonly keys: readonly Address[] } | undefined;

  /** Forgets what may have changed for one key, or for all. */
  forget(key?: Address): void {
    for (const values of [this.bonds, this.collected]) {
      if (key === undefined) values.clear();
      else values.delete(key);
    }
  }
}

export async function remembered<K, V>(values: Map<K, V>, key: K, read: () => Promise<V>): Promise<V> {
  const value = values.get(key) ?? (await read());
  values.set(key, value);
  return value;
}
