import { discardFrame, type Frame, holdFrame } from '../round-files.ts';

/**
 * Keeps the last change of each late partner, which takes the place of its weights in the rounds that it misses. Counting it only once
 * would give the labels of a partner that is four times slower a quarter of their share. See ADR 112.
 */
export class StandIns {
  readonly #changes = new Map<string, { readonly bytes: Frame; rounds: number }>();

  /** Takes over the frame, in place of the peer's earlier one. */
  keep(peer: string, bytes: Frame): void {
    this.drop(peer);
    this.#changes.set(peer, { bytes, rounds: 0 });
  }

  drop(peer: string): void {
    discardFrame(this.#changes.get(peer)?.bytes);
    this.#changes.delete(peer);
  }

  /**
   * The change of a peer for one more round. The caller discards it.
   * @param averaged the number of weights in a round. After as many rounds, the change has moved the average as far as it moved its sender
   */
  take(peer: string, averaged: number): Frame | undefined {
    const change = this.#changes.get(peer);
    if (change === undefined) return undefined;
    holdFrame(change.bytes);
    if (++change.rounds >= averaged) this.drop(peer);
    return change.bytes;
  }
}
