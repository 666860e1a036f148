import type { PrivateKey } from '@libp2p/interface';
import type { Logger } from 'pino';
import { shortErrorMessage } from '../../../lib/base/index.ts';
import type { Charter } from '../../membership/index.ts';
import { type Gossip, topicName, topics } from '../gossip/gossip.ts';
import type { Report } from '../gossip/messages.ts';
import { Connections } from '../peers/connections.ts';
import { HELLO_PROTOCOL } from '../peers/hello.ts';
import { Membership } from '../peers/membership.ts';
import { handleOptionsOf } from '../serve.ts';
import type {
  ChannelEvents,
  ChannelOptions,
  Channels,
  ForeignSeat,
  HandleOptions,
  Interaction,
  RequestHandler,
  RequestOptions,
  Topic,
} from '../types.ts';
import { Buyers } from './buyers.ts';
import { HandshakeGate } from './handshake-gate.ts';
import { createJointNode, type JointNode } from './joint-node.ts';
import { BLOCKED, dialProblem, ONLY_DIALS } from './problems.ts';
import { seatGossip } from './seat-gossip.ts';
import { type Seats, seatsIn } from './seats.ts';
import { StreamMessaging } from './stream-messaging.ts';
import { type Account, TrafficMeter } from './traffic/meter.ts';
import { ProxySettings } from './transport/proxy-settings.ts';

/** Each owner has its own charter, so hellos between seats name none: this is the CID of no bytes. */
const NO_CHARTER = { seq: 0, charter: 'bafkqaaa' } as const;

export interface JointPeerOptions {
  readonly self: string;
  readonly privateKey: PrivateKey;
  /** Multiaddr. Undefined: this peer is never a seat. */
  readonly listen: string | undefined;
  /** See OverlayOptions. */
  readonly proxyFolder: string | undefined;
  readonly traffic: TrafficMeter | undefined;
  /** The events are about seats of other owners only. */
  readonly onVotes: (bytes: Uint8Array, from: string) => void;
  readonly onReport: (report: Report, from: string) => void;
  readonly onInteraction: (peer: string, event: Interaction) => void;
  /** `peers()` may have changed. */
  readonly changed: () => void;
  readonly log: Logger;
  /** Unix milliseconds. */
  readonly clock: () => number;
  readonly random: () => number;
}

/**
 * Links a seat to the seats of other owners, over a second libp2p node that runs while the charter makes this peer a seat. Seats of one owner
 * connect there too, but only to pass on gossip: one of them may be the only one that others can dial. Buyers dial it too.
 */
export class JointPeer {
  readonly #options: JointPeerOptions;
  readonly #membership: Membership;
  readonly #connections: Connections;
  readonly #messaging: StreamMessaging;
  readonly #buyers: Buyers;
  readonly #traffic: TrafficMeter;
  readonly #lastContact = new Map<string, number>();
  readonly #dialProblems = new Map<string, string>();
  #seats: Seats | undefined;
  /** Who may connect, and at which addresses, as text. */
  #admitted = '';
  #isStarted = false;
  #running: { readonly id: string; readonly node: JointNode; readonly gossip: Gossip } | undefined;
  #startProblem: string | undefined;
  /** Starts and stops of the node, one after the other. Never rejects. */
  #changes = Promise.resolve();

  constructor(options: JointPeerOptions) {
    this.#options = options;
    const { self, changed, log, clock, random } = options;
    const membership = new Membership(clock);
    const onInteraction = (peer: string, event: Interaction) => this.#interacted(peer, event);
    const isSeat = (peer: string): boolean => membership.current(peer) !== undefined;
    this.#membership = membership;
    this.#traffic = options.traffic ?? new TrafficMeter();
    this.#buyers = new Buyers({ isSeat, log, now: () => performance.now() });
    this.#connections = new Connections({
      self,
      network: () => this.#running?.id ?? '',
      membership,
      isFullMesh: true,
      isGuest: (peer) => this.#buyers.has(peer),
      head: () => NO_CHARTER,
      heard: (peer) => {
        this.#dialProblems.delete(peer);
        this.#contact(peer);
      },
      changed,
      lost: (peer) => this.#messaging.disconnected(peer),
      dialFailed: (seat, error) => this.#dialProblems.set(seat.peerId, dialProblem(error, seat)),
      onInteraction,
      log,
      clock,
      random,
    });
    this.#messaging = new StreamMessaging({
      isMember: isSeat,
      connect: (peer, signal) => this.#connections.to(peer, signal),
      onInteraction,
      log,
    });
    this.#messaging.answer(HELLO_PROTOCOL.id, handleOptionsOf(HELLO_PROTOCOL), (bytes, from) =>
      this.#connections.answerHello(bytes, from),
    );
  }

  start(): Promise<void> {
    this.#isStarted = true;
    return this.#settle();
  }

  stop(): Promise<void> {
    this.#isStarted = false;
    return this.#settle();
  }

  /** Follow a new charter. Seats that it removes or blocks are disconnected at once. */
  apply(charter: Charter): void {
    const { self, listen } = this.#options;
    const seats = listen === undefined ? undefined : seatsIn(charter, self);
    this.#seats = seats;
    for (const known of [this.#lastContact, this.#dialProblems])
      for (const peer of known.keys()) if (!this.isForeign(peer)) known.delete(peer);
    const members = [...(seats?.all.values() ?? [])].filter(({ peerId }) => !seats?.blocked.has(peerId));
    this.#membership.apply({ members });
    this.#buyers.apply(seats === undefined ? [] : (charter.chain?.work ?? []).map(({ peerId }) => peerId));
    // Most charters change only versions and placements. They must not end the backoff of dials.
    const admitted = JSON.stringify([seats?.id, members]);
    if (admitted === this.#admitted) return;
    this.#admitted = admitted;
    this.#connections.disconnectNonMembers();
    if (seats?.id === this.#running?.id) this.#connections.charterChanged();
    void this.#settle();
  }

  /** Call it every few seconds. */
  check(): void {
    this.#buyers.check();
    if (this.#running !== undefined) this.#connections.check();
    else if (this.#startProblem !== undefined) void this.#settle();
  }

  /** Whether this peer is a seat, and the other one a seat of another owner. */
  isForeign(peer: string): boolean {
    return this.#seats?.foreign.has(peer) === true;
  }

  /** Seats of other owners that are connected and have said hello. */
  peers(): readonly string[] {
    return this.#connections.peers().filter((peer) => this.isForeign(peer));
  }

  foreignSeats(): readonly ForeignSeat[] {
    const connected = new Set(this.peers());
    return [...(this.#seats?.foreign.values() ?? [])].map(({ peerId, owner = '', addresses }) => {
      const isConnected = connected.has(peerId);
      const lastContact = this.#lastContact.get(peerId);
      const problem = isConnected ? undefined : this.#problemOf(peerId, addresses);
      return {
        peerId,
        owner,
        isConnected,
        ...(lastContact === undefined ? {} : { lastContact }),
        ...(problem === undefined ? {} : { problem }),
      };
    });
  }

  /** Does nothing while the node is not running. */
  async publish(topic: Topic, bytes: Uint8Array): Promise<void> {
    const running = this.#running;
    if (running?.node.status === 'started' && running.id === this.#seats?.id && this.#seats.all.size > 0)
      await running.gossip.publish(topic, bytes);
  }

  handle(protocol: string, options: HandleOptions, handler: RequestHandler): void {
    if (options.isForBuyers === true) this.#buyers.handle(protocol, options, handler);
    else
      this.#messaging.handle(protocol, options, async (request, peer, signal) => {
        this.#heardDirectly(peer);
        this.#accountOf(peer)?.findWeights(protocol, 'receivedBytes', request);
        const reply = await handler(request, peer, signal);
        this.#accountOf(peer)?.findWeights(protocol, 'sentBytes', reply);
        return reply;
      });
  }

  /** Channels to all members. @param internal those to members of our owner */
  channels(protocol: string, options: ChannelOptions, events: ChannelEvents, internal: Channels): Channels {
    const onFrame = (peer: string, frame: Uint8Array): void => {
      this.#heardDirectly(peer);
      events.onFrame(peer, frame);
    };
    const joint = this.#messaging.channels(protocol, options, { ...events, onFrame });
    const to = (peer: string): Channels => (this.isForeign(peer) ? joint : internal);
    return {
      send: (peer, parts, onWritten) => to(peer).send(peer, parts, onWritten),
      open: (peer) => to(peer).open(peer),
      isOpen: (peer) => to(peer).isOpen(peer),
      close: (peer, reason) => to(peer).close(peer, reason),
    };
  }

  async request(peer: string, protocol: string, bytes: Uint8Array, options: RequestOptions): Promise<Uint8Array> {
    const account = this.#accountOf(peer);
    if (this.#connections.peers().includes(peer)) account?.findWeights(protocol, 'sentBytes', bytes);
    const reply = await this.#messaging.request(peer, protocol, bytes, options);
    account?.findWeights(protocol, 'receivedBytes', reply);
    return reply;
  }

  #accountOf(peer: string): Account | undefined {
    const seats = this.#seats;
    const owner = seats?.foreign.get(peer)?.owner;
    return seats === undefined || owner === undefined ? undefined : this.#traffic.account(seats.id, owner);
  }

  #problemOf(peer: string, addresses: readonly string[]): string | undefined {
    if (this.#seats?.blocked.has(peer)) return BLOCKED;
    return this.#startProblem ?? (addresses.length === 0 ? ONLY_DIALS : this.#dialProblems.get(peer));
  }

  #interacted(peer: string, event: Interaction): void {
    if (!this.isForeign(peer)) return;
    if (event === 'ok') this.#heardDirectly(peer);
    this.#options.onInteraction(peer, event);
  }

  /** The connection works, so it needs no hello, which could time out behind a transfer on a slow link. */
  #heardDirectly(peer: string): void {
    this.#connections.heardFrom(peer, NO_CHARTER.seq);
    this.#contact(peer);
  }

  #contact(peer: string): void {
    if (this.isForeign(peer)) this.#lastContact.set(peer, this.#options.clock());
  }

  /** Starts, stops or replaces the node, as the newest charter says. */
  #settle(): Promise<void> {
    const { listen, log } = this.#options;
    const change = async (): Promise<void> => {
      const id = this.#isStarted ? this.#seats?.id : undefined;
      if (id !== this.#running?.id) await this.#stopNode();
      if (id !== undefined && listen !== undefined && this.#running === undefined) await this.#startNode(id, listen);
      this.#startProblem = undefined;
    };
    this.#changes = this.#changes.then(change).catch((error: unknown) => {
      const reason = shortErrorMessage(error);
      if (this.#startProblem === undefined)
        log.error({ listen, reason }, 'cannot start the joint node, will keep trying');
      this.#startProblem = `this seat cannot listen on ${listen}; check that the port is free, and see its log`;
    });
    return this.#changes;
  }

  async #startNode(id: string, listen: string): Promise<void> {
    const { privateKey, proxyFolder, log } = this.#options;
    const [buyers, gate] = [this.#buyers, new HandshakeGate(log, () => performance.now())];
    const gater = gate.around(buyers.around(this.#membership.gater()), (peer) => buyers.has(peer.toString()));
    const allows = (peer: string, protocol: string): boolean => buyers.allows(peer, protocol);
    const names = topics.map((topic) => topicName(id, topic));
    const transport = { proxy: new ProxySettings(proxyFolder), accountOf: (peer: string) => this.#accountOf(peer) };
    const node = await createJointNode({ privateKey, listen, gater, allows, topics: names, ...transport });
    const gossip = seatGossip({
      ...this.#options,
      id,
      seats: () => this.#seats,
      onContact: (peer) => this.#contact(peer),
      onInteraction: (peer, event) => this.#interacted(peer, event),
    });
    this.#running = { id, node, gossip };
    try {
      this.#connections.attach(node);
      gossip.attach(node.services.pubsub);
      await this.#messaging.attach(node);
      await buyers.attach(node);
      await node.start();
      gossip.join();
      await this.#connections.start();
      this.#connections.charterChanged();
    } catch (error) {
      await this.#stopNode();
      throw error;
    }
    log.info({ listen, id }, 'the joint node has started');
  }

  async #stopNode(): Promise<void> {
    if (this.#running === undefined) return;
    const { node, gossip } = this.#running;
    this.#running = undefined;
    this.#connections.stop();
    gossip.detach();
    this.#messaging.stop();
    this.#buyers.detach();
    await node.stop();
    this.#connections.detach();
  }
}
