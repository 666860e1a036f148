import { multiaddr } from '@multiformats/multiaddr';
import { shortErrorMessage } from '../../lib/base/index.ts';
import type { Charter, SignedCharter } from '../membership/index.ts';
import { type ActiveCharter, CharterKeeper, localMembers, parseIdentity } from '../membership/index.ts';
import type { PeerRole } from '../protocol/index.ts';
import { Providers } from './dht/providers.ts';
import { Gossip, topicName, topics } from './gossip/gossip.ts';
import { REPORT_PROTOCOL, Reports } from './gossip/reports.ts';
import { JointPeer } from './joint/joint-peer.ts';
import { Listeners } from './listeners.ts';
import { Messaging } from './messaging.ts';
import { CHARTER_PROTOCOL, CharterSync } from './peers/charter-sync.ts';
import { Connections } from './peers/connections.ts';
import { HELLO_PROTOCOL } from './peers/hello.ts';
import { createNode, type OverlayNode } from './peers/libp2p-node.ts';
import { Membership, roleOfMember } from './peers/membership.ts';
import { handleOptionsOf, serve, serveChannels } from './serve.ts';
import type {
  ChannelEvents,
  ChannelOptions,
  Channels,
  ForeignSeat,
  HandleOptions,
  Interaction,
  Overlay,
  OverlayOptions,
  RequestHandler,
  RequestOptions,
  Spoken,
  Topic,
} from './types.ts';

/** How often connections are checked, and an unsaved charter is saved again. */
const CHECK_EVERY_MS = 5000;

/**
 * Makes one peer of a network's overlay. It does nothing before `start()`.
 * @throws MalformedKeyError when the identity is not an ed25519 key
 */
export function createOverlay(options: OverlayOptions): Overlay {
  return new Peer(options);
}

/** Connects the parts of the overlay. Each part knows only what it is given here. */
class Peer implements Overlay {
  readonly peerId: string;
  readonly #options: OverlayOptions;
  readonly #identity: ReturnType<typeof parseIdentity>;
  readonly #membership: Membership;
  readonly #charters: CharterKeeper;
  readonly #sync: CharterSync;
  readonly #connections: Connections;
  readonly #messaging: Messaging;
  readonly #gossip: Gossip;
  readonly #reports: Reports;
  readonly #providers: Providers;
  readonly #joint: JointPeer;
  readonly #onCharter: Listeners<[Charter]>;
  readonly #onPeers: Listeners<[readonly string[]]>;
  readonly #onInteraction: Listeners<[string, Interaction]>;
  #node: OverlayNode | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor(init: OverlayOptions) {
    this.#options = init;
    this.#identity = parseIdentity(init.identity);
    this.peerId = this.#identity.peerId;
    const { network, authority, log, charters: store, clock = Date.now, random = Math.random } = init;
    const self = this.peerId;
    this.#onCharter = new Listeners('charter', log);
    this.#onPeers = new Listeners('peers', log);
    this.#onInteraction = new Listeners('interaction', log);
    const onInteraction = (peer: string, event: Interaction) => this.#onInteraction.emit(peer, event);
    const membership = new Membership(clock);
    const member = (peer: string) => membership.current(peer);
    const isMember = (peer: string) => member(peer) !== undefined;

    this.#membership = membership;
    this.#charters = new CharterKeeper({
      network,
      authority,
      store,
      log,
      apply: (active) => this.#applyCharter(active),
    });
    this.#sync = new CharterSync({
      charters: this.#charters,
      network: this,
      onInvalid: (peer) => onInteraction(peer, 'malformed'),
      log,
    });
    this.#connections = new Connections({
      self,
      network: () => network,
      membership,
      head: () => this.#charters.active?.head,
      heard: (peer, head) => this.#sync.heard(peer, head),
      changed: () => this.#peersChanged(),
      lost: (peer) => {
        this.#sync.forget(peer);
        this.#messaging.disconnected(peer);
      },
      onInteraction,
      log,
      clock,
      random,
    });
    this.#messaging = new Messaging(
      {
        isMember,
        connect: (peer, signal) => this.#connections.to(peer, signal),
        hostsOf: (peer) => this.#connections.hostsOf(peer),
        onInteraction,
        log,
      },
      (peer) => this.roleOf(peer),
    );
    this.#gossip = new Gossip({ self, network, member, onInteraction, log });
    this.#reports = new Reports({
      self,
      channels: (events) => serveChannels(this, REPORT_PROTOCOL, events),
      gossip: (bytes) => this.#gossip.publish('reports', bytes),
      peers: () => this.#connections.peers(),
      members: () => membership.all(),
      onReport: (report, peer) => {
        this.#connections.heardFrom(peer, report.charterSeq);
        this.#gossip.deliverReport(report, peer);
      },
    });
    this.#providers = new Providers({ network, isMember, log });
    this.#joint = new JointPeer({
      self,
      privateKey: this.#identity.privateKey,
      listen: init.jointListen,
      proxyFolder: init.proxyFolder,
      traffic: init.traffic,
      onVotes: (bytes, from) => this.#gossip.deliver('votes', bytes, from),
      onReport: (report, from) => this.#gossip.deliver('reports', report, from),
      onInteraction,
      changed: () => this.#onPeers.emit(this.peers()),
      log: log.child({ link: 'joint' }),
      clock,
      random,
    });
    this.#messaging.answer(HELLO_PROTOCOL.id, handleOptionsOf(HELLO_PROTOCOL), (bytes, from) =>
      this.#connections.answerHello(bytes, from),
    );
    serve(this, CHARTER_PROTOCOL, () => this.#sync.answer());
  }

  get charter(): Charter | undefined {
    return this.#charters.active?.charter;
  }

  get isCharterSaved(): boolean {
    return this.#charters.isSaved;
  }

  get addresses(): readonly string[] {
    return this.#node?.getMultiaddrs().map((a) => a.toString().replace(/\/p2p\/[^/]+$/, '')) ?? [];
  }

  async start(): Promise<void> {
    if (this.#node !== undefined) return;
    const { network, listen, directPort, log } = this.#options;
    const node = await createNode({
      privateKey: this.#identity.privateKey,
      listen,
      gater: this.#membership.gater(),
      addressesOf: (peer) => this.#membership.addressesOf(peer),
      topics: topics.map((t) => topicName(network, t)),
    });
    this.#node = node;
    try {
      this.#connections.attach(node);
      if (this.#options.defersStoredCharter !== true) await this.loadStoredCharter();
      this.#gossip.attach(node.services.pubsub);
      await this.#messaging.attach(node);
      await node.start();
      const [own] = listen;
      if (own !== undefined) await this.#messaging.listen(multiaddr(own), directPort);
    } catch (error) {
      await this.stop();
      throw new Error(`overlay cannot start on ${listen.join(', ') || 'no address'}: ${shortErrorMessage(error)}`, {
        cause: error,
      });
    }
    this.#gossip.join();
    this.#providers.start(node.services.dht);
    await this.#connections.start();
    await this.#joint.start();
    this.#timer = setInterval(() => this.#check(), CHECK_EVERY_MS);
    log.info({ peer: this.peerId, network, addresses: this.addresses, seq: this.charter?.seq }, 'overlay started');
  }

  async stop(): Promise<void> {
    const node = this.#node;
    if (node === undefined) return;
    clearInterval(this.#timer);
    this.#connections.stop();
    this.#providers.stop();
    this.#gossip.detach();
    this.#messaging.stop();
    await Promise.all([node.stop(), this.#joint.stop()]);
    this.#connections.detach();
    this.#node = undefined;
    await this.#charters.retrySave();
  }

  async adopt(signed: SignedCharter): Promise<'adopted' | 'known' | 'older'> {
    return this.#charters.adopt(signed);
  }

  async loadStoredCharter(): Promise<void> {
    await this.#charters.load();
  }

  onCharter(f: (charter: Charter) => void): () => void {
    return this.#onCharter.add(f);
  }

  peers(): readonly string[] {
    return [...this.#connections.peers(), ...this.#joint.peers()];
  }

  onPeers(f: (peers: readonly string[]) => void): () => void {
    return this.#onPeers.add(f);
  }

  onInteraction(f: (peer: string, event: Interaction) => void): () => void {
    return this.#onInteraction.add(f);
  }

  async publish(topic: Topic, bytes: Uint8Array): Promise<void> {
    if (topic === 'reports') await this.#reports.publish(bytes);
    else await Promise.all([this.#gossip.publish(topic, bytes), this.#joint.publish(topic, bytes)]);
  }

  async publishJointReport(bytes: Uint8Array): Promise<void> {
    await this.#joint.publish('reports', bytes);
  }

  foreignSeats(): readonly ForeignSeat[] {
    return this.#joint.foreignSeats();
  }

  subscribe<T extends Topic>(topic: T, f: (payload: Spoken[T], from: string) => void): () => void {
    return this.#gossip.subscribe(topic, f);
  }

  roleOf(peer: string): PeerRole | undefined {
    const member = this.#membership.current(peer);
    if (member !== undefined) return roleOfMember(member);
    return this.#joint.isForeign(peer) ? 'seat' : undefined;
  }

  handle(protocol: string, options: HandleOptions, f: RequestHandler): void {
    if (options.isForBuyers !== true) this.#messaging.handle(protocol, options, f);
    if (options.isJoint === true || options.isForBuyers === true) this.#joint.handle(protocol, options, f);
  }

  channels(protocol: string, options: ChannelOptions, events: ChannelEvents): Channels {
    const internal = this.#messaging.channels(protocol, options, events);
    return options.isJoint === true ? this.#joint.channels(protocol, options, events, internal) : internal;
  }

  async request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    return (this.#joint.isForeign(peer) ? this.#joint : this.#messaging).request(peer, protocol, bytes, options);
  }

  readonly handleStreamed: Overlay['handleStreamed'] = (...served) => this.#messaging.handleStreamed(...served);

  readonly requestStreamed: Overlay['requestStreamed'] = (...asked) => this.#messaging.requestStreamed(...asked);

  async dial(address: string): Promise<void> {
    await this.#connections.dial(address);
  }

  async provide(key: string): Promise<void> {
    await this.#providers.provide(key);
  }

  async withhold(key: string): Promise<void> {
    await this.#providers.withhold(key);
  }

  async findProviders(key: string, signal: AbortSignal): Promise<readonly string[]> {
    return this.#providers.find(key, signal);
  }

  /** A charter becomes active: first disconnect removed members, then tell everyone else. */
  #applyCharter({ charter, head }: ActiveCharter): void {
    const { log } = this.#options;
    this.#membership.apply({ members: localMembers(charter) });
    this.#joint.apply(charter);
    const disconnected = this.#connections.disconnectNonMembers();
    log.info(
      { seq: head.seq, members: charter.members.length, models: charter.models.length, cutOff: disconnected },
      'charter in force',
    );
    for (const { name, message } of charter.unreadable ?? [])
      log.warn({ model: name, reason: message }, 'ignoring a model whose spec this version cannot read; upgrade it');
    this.#connections.charterChanged();
    this.#onCharter.emit(charter);
  }

  #peersChanged(): void {
    this.#askForReports();
    this.#providers.peersChanged();
    this.#onPeers.emit(this.peers());
  }

  #check(): void {
    this.#connections.check();
    this.#joint.check();
    this.#askForReports();
    void this.#charters.retrySave();
  }

  /** A peer that cannot be dialed gets reports only over direct channels that it opens itself. */
  #askForReports(): void {
    if (this.#options.listen.length === 0) this.#reports.listen();
  }
}
