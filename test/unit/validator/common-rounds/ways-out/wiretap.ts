import type { Libp2p } from '@libp2p/interface';
import { vi } from 'vitest';
import { StreamMessaging } from '../../../../../src/network/overlay/joint/stream-messaging.ts';
import { tapStreams } from './tap-streams.ts';

/** Records each byte that the joint node of one seat receives, through its restarts. */
export class Wiretap implements Disposable {
  /** Called with each piece as it arrives. */
  onReceived: ((route: string, from: string, bytes: number) => void) | undefined;
  readonly #streams: { readonly route: string; readonly pieces: Buffer[] }[] = [];
  readonly #spy;
  #node: Libp2p | undefined;

  constructor(peerId: string) {
    const { attach } = StreamMessaging.prototype;
    const found = (node: Libp2p) => node.peerId.toString() === peerId && this.#tap(node);
    this.#spy = vi.spyOn(StreamMessaging.prototype, 'attach').mockImplementation(function (
      this: StreamMessaging,
      node,
    ) {
      found(node);
      return attach.call(this, node);
    });
  }

  /** The present joint node of the seat. */
  get node(): Libp2p {
    return this.#node!;
  }

  /** The bytes of each route, one stream after the other. */
  received(): Map<string, Buffer> {
    const routes = [...Map.groupBy(this.#streams, ({ route }) => route)];
    return new Map(routes.map(([route, all]) => [route, Buffer.concat(all.flatMap(({ pieces }) => pieces))]));
  }

  [Symbol.dispose](): void {
    this.#spy.mockRestore();
  }

  #tap(node: Libp2p): void {
    this.#node = node;
    tapStreams(node, (route, from) => {
      const pieces: Buffer[] = [];
      this.#streams.push({ route, pieces });
      return (piece) => {
        pieces.push(piece);
        this.onReceived?.(route, from, piece.byteLength);
      };
    });
  }
}
