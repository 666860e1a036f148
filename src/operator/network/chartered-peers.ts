import type { Charter } from '../../membership/index.ts';

/**
 * Peer ids in the charter of each network, as last recorded in its ConfigMap. A validator gets a pod only once it is among
 * them.
 */
export class CharteredPeers {
  /** By `namespace/network`. */
  readonly #peerIds = new Map<string, ReadonlySet<string>>();
  /** Networks whose charter cannot be recorded, since a foreign ConfigMap has its name. */
  readonly #nameTaken = new Set<string>();

  /** Remembers a recorded charter. @returns peer ids that were not in the last one, or all if its name was taken before */
  replace(network: string, { members }: Charter): ReadonlySet<string> {
    const before = this.#nameTaken.delete(network) ? undefined : this.#peerIds.get(network);
    const peerIds = members.map(({ peerId }) => peerId);
    this.#peerIds.set(network, new Set(peerIds));
    return new Set(peerIds.filter((peerId) => !before?.has(peerId)));
  }

  has(network: string, peerId: string): boolean {
    return this.#peerIds.get(network)?.has(peerId) ?? false;
  }

  /** Whether a foreign ConfigMap has the charter's name. */
  isNameTaken(network: string): boolean {
    return this.#nameTaken.has(network);
  }

  /** @returns whether this was not known yet */
  markNameTaken(network: string): boolean {
    const isNew = !this.#nameTaken.has(network);
    this.#nameTaken.add(network);
    return isNew;
  }

  forget(network: string): void {
    this.#nameTaken.delete(network);
    this.#peerIds.delete(network);
  }

  /** For an operator that no longer leads: another one records charters now. */
  forgetAll(): void {
    this.#peerIds.clear();
    this.#nameTaken.clear();
  }
}
