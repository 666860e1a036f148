import { type Charter, openCharter } from '../../../src/network/membership/index.ts';
import type { Channels, Overlay, OverlayOptions, Report, Spoken, Topic } from '../../../src/network/overlay/index.ts';

/** The report of a simulated validator. Missing fields get defaults. */
export type Said = Partial<Omit<Report, 'v' | 'node' | 'at'>>;

/**
 * Replaces libp2p: checks and stores the charters that the operator announces, and lets the test send reports of any member.
 */
export class ScriptedOverlays {
  readonly #all = new Map<string, ScriptedOverlay>();

  readonly create = (init: OverlayOptions): Overlay => {
    const overlay = new ScriptedOverlay(init);
    this.#all.set(init.network, overlay);
    return overlay;
  };

  of(network: string): ScriptedOverlay | undefined {
    return this.#all.get(network);
  }

  all(): readonly ScriptedOverlay[] {
    return [...this.#all.values()];
  }
}

export class ScriptedOverlay implements Overlay {
  readonly peerId = 'operator';
  readonly addresses: readonly string[] = [];
  readonly isCharterSaved = true;
  readonly dialed = new Set<string>();
  readonly spoken: Charter[] = [];
  charter: Charter | undefined;
  running = false;
  /** What members reply to requests of the operator. */
  answer: ((bytes: Uint8Array) => Uint8Array) | undefined;
  readonly #init: OverlayOptions;
  #reports: ((report: Report, from: string) => void) | undefined;
  readonly #charters = new Set<(charter: Charter) => void>();

  constructor(init: OverlayOptions) {
    this.#init = init;
  }

  async start(): Promise<void> {
    this.running = true;
  }

  async stop(): Promise<void> {
    this.running = false;
  }

  async adopt(signed: Parameters<Overlay['adopt']>[0]): Promise<'adopted' | 'known' | 'older'> {
    const charter = await openCharter(signed, this.#init);
    if (charter.seq === this.charter?.seq) return 'known';
    if (charter.seq < (this.charter?.seq ?? 0)) return 'older';
    this.charter = charter;
    this.spoken.push(charter);
    for (const listener of this.#charters) listener(charter);
    return 'adopted';
  }

  async loadStoredCharter(): Promise<void> {}

  /** Simulates a peer that sends this charter, signed with the operator's key. */
  tellOf(charter: Charter): void {
    for (const listener of this.#charters) listener(charter);
  }

  /** Simulates a report of this validator. */
  report(node: string, said: Said): void {
    const member = this.charter?.members.find(({ name }) => name === node);
    if (member === undefined || !this.running) return;
    const report: Report = {
      v: 1,
      node,
      at: Date.now(),
      charterSeq: this.charter?.seq ?? 0,
      peers: 2,
      backend: 'wasm',
      disk: { usedBytes: 1_000_000, freeBytes: 1_000_000_000 },
      models: [],
      reputation: [],
      held: [],
      problems: [],
      ...said,
    };
    this.#reports?.(report, member.peerId);
  }

  onCharter(f: (charter: Charter) => void): () => void {
    this.#charters.add(f);
    return () => this.#charters.delete(f);
  }

  peers(): readonly string[] {
    return [];
  }

  onPeers(): () => void {
    return () => undefined;
  }

  async publish(): Promise<void> {}

  async publishJointReport(): Promise<void> {}

  foreignSeats(): readonly never[] {
    return [];
  }

  subscribe<T extends Topic>(topic: T, f: (said: Spoken[T], from: string) => void): () => void {
    if (topic === 'reports') this.#reports = f as (report: Report, from: string) => void;
    return () => undefined;
  }

  roleOf(): undefined {
    return undefined;
  }

  handle(): void {}

  handleStreamed(): void {}

  requestStreamed(): never {
    throw new Error('nobody answers here');
  }

  channels(): Channels {
    return { send: () => true, open: () => undefined, isOpen: () => true, close: () => undefined };
  }

  async request(_peer: string, _protocol: string, bytes: Uint8Array): Promise<Uint8Array> {
    if (this.answer === undefined) throw new Error('nobody answers here');
    return this.answer(bytes);
  }

  async dial(address: string): Promise<void> {
    this.dialed.add(address);
  }

  async provide(): Promise<void> {}

  async withhold(): Promise<void> {}

  async findProviders(): Promise<readonly string[]> {
    return [];
  }

  onInteraction(): () => void {
    return () => undefined;
  }
}
