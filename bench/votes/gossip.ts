/** Measures what one published message costs one member of a network, with real overlays in this process. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { pino } from 'pino';
import { generateIdentity, type Member, memoryCharterStore, signCharter } from '../../src/network/membership/index.ts';
import { createOverlay, type Overlay } from '../../src/network/overlay/index.ts';
import { TARGET_NEIGHBOURS } from '../../src/network/overlay/peers/choose-neighbours.ts';

const NETWORK = 'bench/default';
const SOCKETS = 'net.client.socket';
/** Gossipsub forms its mesh within a few heartbeats of a second, and offers each message for three more. */
const SETTLE_MS = 4000;
const TIME_LIMIT_MS = 300_000;

/** What one validator pays. It sends as many bytes as it receives. */
export interface Price {
  readonly bytes: number;
  readonly milliseconds: number;
}

type Topic = Parameters<Overlay['publish']>[0];

/** Real overlays that are connected over loopback. */
export class GossipNetwork implements AsyncDisposable {
  readonly #overlays: Overlay[] = [];
  /** The dialling end of each connection. */
  readonly #sockets: Socket[] = [];
  readonly #onSocket = (event: unknown): void => void this.#sockets.push((event as { socket: Socket }).socket);

  async start(size: number): Promise<void> {
    subscribe(SOCKETS, this.#onSocket);
    const authority = await generateIdentity();
    const members: Member[] = [];
    for (let at = 0; at < size; at++) {
      const { key, peerId } = await generateIdentity();
      const overlay = createOverlay({
        network: NETWORK,
        identity: key,
        authority: authority.peerId,
        listen: ['/ip4/127.0.0.1/tcp/0'],
        charters: memoryCharterStore(),
        log: pino({ level: 'silent' }),
      });
      this.#overlays.push(overlay);
      await overlay.start();
      const { addresses } = overlay;
      members.push({
        peerId,
        name: `validator-${at}`,
        stakeKey: '',
        weight: 0,
        role: 'validator',
        notAfter: 0,
        addresses,
      });
    }
    const charter = { network: NETWORK, seq: 1, issuedAt: 1, members, models: [], placements: [] };
    const signed = await signCharter(charter, authority.key);
    await Promise.all(this.#overlays.map((overlay) => overlay.adopt(signed)));
    const signal = AbortSignal.timeout(TIME_LIMIT_MS);
    const enough = Math.min(size - 1, TARGET_NEIGHBOURS);
    while (this.#overlays.some((overlay) => overlay.peers().length < enough)) await sleep(100, undefined, { signal });
    await sleep(SETTLE_MS);
  }

  /** The mean number of connections of a member. */
  get neighbours(): number {
    return this.#overlays.reduce((sum, overlay) => sum + overlay.peers().length, 0) / this.#overlays.length;
  }

  /**
   * The members take turns to publish, each when all have the last message.
   * @param read is called with each message that arrives, as its subscriber would be
   */
  async price(
    topic: Topic,
    count: number,
    message: () => Uint8Array,
    read: (payload: unknown) => void,
  ): Promise<Price> {
    const size = this.#overlays.length;
    let missing = 0;
    let arrived = Promise.withResolvers<void>();
    const subscriptions = this.#overlays.map((overlay) =>
      overlay.subscribe(topic, (payload) => {
        read(payload);
        if (--missing === 0) arrived.resolve();
      }),
    );
    const timer = setTimeout(() => arrived.reject(new Error('A message did not reach all members.')), TIME_LIMIT_MS);
    const [bytesBefore, cpuBefore] = [this.#bytes(), process.cpuUsage()];
    for (let turn = 0; turn < count; turn++) {
      missing = size - 1;
      arrived = Promise.withResolvers();
      await this.#overlays[turn % size]?.publish(topic, message());
      await arrived.promise;
    }
    const { user, system } = process.cpuUsage(cpuBefore);
    clearTimeout(timer);
    for (const end of subscriptions) end();
    await sleep(SETTLE_MS);
    return { bytes: (this.#bytes() - bytesBefore) / count / size, milliseconds: (user + system) / 1000 / count / size };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    unsubscribe(SOCKETS, this.#onSocket);
    await Promise.all(this.#overlays.map((overlay) => overlay.stop()));
  }

  #bytes(): number {
    return this.#sockets.reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0);
  }
}
