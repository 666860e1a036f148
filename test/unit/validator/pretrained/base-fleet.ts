import path from 'node:path';
import { onTestFinished, vi } from 'vitest';
import type { PretrainedPin } from '../../../../src/api/index.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { type KnownBase, versionOf, type WantedLayers } from '../../../../src/ml/downloads/index.ts';
import { claimSource, PretrainedError, type PretrainedSource } from '../../../../src/ml/pretrained/index.ts';
import { ChunkStore, type Holdings } from '../../../../src/network/chunks/index.ts';
import type { BaseContext } from '../../../../src/validator/pretrained/base-context.ts';
import { BaseRoom } from '../../../../src/validator/pretrained/base-room.ts';
import { downloadOrder } from '../../../../src/validator/pretrained/download-shares.ts';
import { HeldBase } from '../../../../src/validator/pretrained/held-base.ts';
import { OwnShare } from '../../../../src/validator/pretrained/own-share.ts';
import { StoredBase } from '../../../../src/validator/pretrained/stored-base.ts';
import { Volume } from '../../../../src/validator/volume/volume.ts';
import { realWorld } from '../../../../src/validator/world.ts';
import { patient } from '../../../time-limits.ts';
import { Hub } from '../../network/chunks/swarm/hub.ts';
import { folder, silent } from '../fixtures.ts';

const KEY = 'key';

/** What others see of a validator. */
export interface Peer {
  readonly root: string;
  readonly store: ChunkStore;
  readonly holdings: Holdings;
  readonly fetcher: BaseContext['fetcher'];
  readonly share: OwnShare;
  reports: () => KnownBase | undefined;
}

export interface Keeper extends Peer {
  readonly stored: StoredBase;
  readonly held: HeldBase;
  readonly budget: Volume;
  readonly received: Record<'hub' | 'claim' | 'peers', number>;
  readonly stop: () => Promise<void>;
}

export const until = <T>(check: () => T | Promise<T>) => vi.waitUntil(check, { timeout: patient(10_000), interval: 5 });

/** Validators that keep one base, without an overlay. Their clock stands still unless `now` is set, and a folder plays the hub. */
export class BaseFleet {
  readonly pin: PretrainedPin;
  source: PretrainedSource | undefined;
  named: string | undefined;
  now = 0;
  /** In the order of their shares. */
  readonly #names: readonly string[];
  readonly #peers = new Map<string, Peer>();
  readonly #network = new Hub();

  private constructor(source: PretrainedSource, pin: PretrainedPin, size: number) {
    this.source = source;
    this.pin = pin;
    this.#names = downloadOrder(
      KEY,
      Array.from({ length: size }, (_, at) => `validator-${at}`),
    );
  }

  static async of(files: string, size: number): Promise<BaseFleet> {
    const source = claimSource(files, { claimName: 'models' });
    return new BaseFleet(source, await source.pin({ signal: new AbortController().signal }), size);
  }

  /** A validator that answers, and does nothing by itself. */
  async join(at: number, volume?: string): Promise<Peer> {
    const root = volume ?? (await folder());
    const store = await ChunkStore.open(path.join(root, 'chunks'));
    const share = new OwnShare(path.join(root, 'share.bin'), realWorld);
    const { swarm, ...parts } = this.#network.join(this.#names[at]!, store, { stallMs: 200 });
    const peer = { root, store, share, ...parts, reports: () => undefined };
    this.#peers.set(this.#names[at]!, peer);
    onTestFinished(() => {
      swarm.stop();
      return store.close();
    });
    return peer;
  }

  async start(at: number, needs: readonly WantedLayers[] = ['all'], volume?: string): Promise<Keeper> {
    const [self, peer] = [this.#names[at]!, await this.join(at, volume)];
    const { root, store } = peer;
    const cache = path.join(root, 'converted');
    const held = new HeldBase({ root, cache, pin: this.pin, store, disk: realDisk });
    const received = { hub: 0, claim: 0, peers: 0 };
    const budget = await Volume.open(root, realDisk, store);
    const stored = new StoredBase({
      ...{ ...peer, key: KEY, held, cache },
      room: new BaseRoom(KEY, budget, []),
      ask: {
        share: async (name, _key, cursor) => this.#peers.get(name)?.share.after(cursor),
        chunks: {
          what: 'a chunk',
          timeoutMs: 20_000,
          maxBytes: 2 ** 23,
          request: async (name, { cid }) => this.#peers.get(name)?.store.get(cid),
        },
      },
      peers: () => [...this.#peers.keys()].filter((name) => name !== self),
      origins: () => [{ from: 'hub', open: () => this.#open() }],
      named: () => this.named,
      needs: () => [...needs],
      keepers: () => ({ self, validators: this.#names, reportsOf: (name) => this.#reportsOf(name), uptime: this.now }),
      onReceived: (from, bytes) => {
        received[from] += bytes;
      },
      onChange: () => undefined,
      world: { ...realWorld, monotonic: () => this.now, sleep: (_ms, signal) => realWorld.sleep(3, signal) },
      idleness: { isIdle: false, sleep: realWorld.sleep },
      log: silent,
    });
    peer.reports = () => stored.verified;
    const abort = new AbortController();
    const running = stored.run(abort.signal);
    const stop = async (): Promise<void> => {
      abort.abort();
      await running;
      await store.close();
    };
    onTestFinished(stop);
    return { ...peer, stored, held, budget, received, stop };
  }

  baseOf({ stored }: Keeper): Promise<KnownBase> {
    return until(() => stored.verified);
  }

  #open(): PretrainedSource {
    if (this.source === undefined) throw new PretrainedError('HubUnreachable', 'The hub is away.');
    return this.source;
  }

  #reportsOf(name: string) {
    const peer = this.#peers.get(name);
    const base = peer?.reports();
    return peer && [{ pretrained: base ? { base: versionOf(base) } : {} }];
  }
}
