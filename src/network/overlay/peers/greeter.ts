import type { Connection } from '@libp2p/interface';
import { shortErrorMessage, toError } from '../../../lib/base/index.ts';
import { type Head, replaces } from '../../membership/index.ts';
import { ask } from '../../protocol/index.ts';
import { CLOCK_SKEW_WARNING_MS, HELLO_TIMEOUT_MS } from '../limits.ts';
import { requesterOn } from '../requests/ask.ts';
import { Refusal, RequestError } from '../requests/request-error.ts';
import type { PeerLinks } from '../types.ts';
import { HELLO_PROTOCOL, type Hello, mismatch, wireVersions } from './hello.ts';

/** Both sides may dial at the same time, and a restarted peer may connect before its old connections are closed. */
const MAX_CONNECTIONS_PER_PEER = 4;

/** Time for a refused peer to read the reason before its connection is closed. */
const CLOSE_DELAY_MS = 1000;

/** A peer closed a new connection before the hello, as it does with those that it does not admit. */
export class ClosedBeforeHelloError extends Error {
  override readonly name = 'ClosedBeforeHelloError';

  constructor() {
    super('the peer closed the connection; check that this peer is in its charter');
  }
}

export interface GreeterOptions extends PeerLinks {
  readonly network: () => string;
  /** The active charter; undefined when there is none yet. */
  readonly head: () => Head | undefined;
  /** A peer said which charter it uses. */
  readonly heard: (peer: string, head: Head) => void;
  /** The set of greeted peers has changed. */
  readonly changed: () => void;
  /** The last connection to a peer is closed. */
  readonly lost: (peer: string) => void;
  /** Unix milliseconds. */
  readonly clock: () => number;
}

/**
 * State of an open connection:
 * - `new`: no hello yet. The side that dialed sends it before a deadline.
 * - `greeted`: both are in the same network and have a protocol version in common. The peer counts as connected.
 * After a failed hello the connection is closed.
 */
interface Greeting {
  state: 'new' | 'greeted';
  readonly greeted: PromiseWithResolvers<void>;
  readonly timer: NodeJS.Timeout;
}

/** Sends and answers hellos: on every new connection, and again to all peers when the charter has changed. */
export class Greeter {
  readonly #options: GreeterOptions;
  readonly #greetings = new Map<Connection, Greeting>();
  /** Connections that are being checked by a hello. */
  readonly #probed = new Set<Connection>();

  constructor(options: GreeterOptions) {
    this.#options = options;
  }

  /** Peers with at least one greeted connection. */
  peers(): ReadonlySet<string> {
    return new Set(this.#connections('greeted').map((c) => c.remotePeer.toString()));
  }

  /** The newest greeted connection to a peer. An older one may lead to a pod that is gone. */
  connectionTo(peer: string): Connection | undefined {
    return this.#connections('greeted').findLast((c) => c.remotePeer.toString() === peer);
  }

  opened(connection: Connection): void {
    const greeting: Greeting = {
      state: 'new',
      greeted: Promise.withResolvers<void>(),
      timer: setTimeout(() => connection.abort(new Error('the peer sent no hello in time')), HELLO_TIMEOUT_MS),
    };
    greeting.greeted.promise.catch(() => undefined);
    this.#greetings.set(connection, greeting);
    const [oldest, ...others] = [...this.#greetings.keys()].filter((c) => c.remotePeer.equals(connection.remotePeer));
    if (others.length >= MAX_CONNECTIONS_PER_PEER) oldest?.abort(new Error('too many connections of one peer'));
    if (connection.direction === 'outbound') {
      this.#sayHello(connection).catch((error: unknown) => {
        const peer = connection.remotePeer.toString();
        this.#options.log.debug({ peer, reason: shortErrorMessage(error) }, 'hello failed, closing the connection');
        greeting.greeted.reject(error);
        connection.abort(toError(error));
      });
    }
  }

  closed(connection: Connection): void {
    const greeting = this.#greetings.get(connection);
    if (greeting === undefined) return;
    this.#greetings.delete(connection);
    clearTimeout(greeting.timer);
    greeting.greeted.reject(new ClosedBeforeHelloError());
    const peer = connection.remotePeer.toString();
    const others = [...this.#greetings.keys()].filter((c) => c.remotePeer.toString() === peer);
    if (others.length === 0) this.#options.lost(peer);
    if (greeting.state !== 'greeted') return;
    // Gossip uses one connection to each peer, and does not change to another one. So the peer has to connect again.
    for (const other of others) other.abort(new Error('another connection of this peer was closed'));
    this.#options.changed();
  }

  /** Resolves when the connection is greeted, and rejects when it is closed before. */
  async untilGreeted(connection: Connection): Promise<void> {
    const greeting = this.#greetings.get(connection);
    if (greeting === undefined) throw new ClosedBeforeHelloError();
    await greeting.greeted.promise;
  }

  /** Send a hello to peers again. If our charter is newer, they get it at once. */
  announce(peers: Iterable<string> = this.peers()): void {
    for (const peer of peers) {
      const connection = this.connectionTo(peer);
      if (connection === undefined) continue;
      this.#sayHello(connection).catch((error: unknown) => {
        this.#options.log.debug({ peer, reason: shortErrorMessage(error) }, 'could not announce the charter to a peer');
      });
    }
  }

  /** Check that a peer still answers, and close the connection if not. TCP alone would notice only after 15 minutes. */
  probe(peer: string): void {
    const connection = this.connectionTo(peer);
    if (connection !== undefined) this.#probe(connection, peer);
  }

  #probe(connection: Connection, peer: string): void {
    if (this.#probed.has(connection)) return;
    this.#probed.add(connection);
    this.#sayHello(connection).then(
      () => this.#probed.delete(connection),
      (error: unknown) => {
        this.#probed.delete(connection);
        if (error instanceof RequestError && error.kind === 'refused') return;
        this.#options.log.info(
          { peer, reason: shortErrorMessage(error) },
          'a peer does not answer, closing the connection',
        );
        connection.abort(toError(error));
      },
    );
  }

  /** Close all connections of peers that are no longer members, at once. Returns the peers. */
  disconnectNonMembers(): readonly string[] {
    const gone = [...this.#greetings.keys()].filter((c) => !this.#options.isMember(c.remotePeer.toString()));
    for (const connection of gone) connection.abort(new Error('the peer is no longer a member of the charter'));
    return [...new Set(gone.map((c) => c.remotePeer.toString()))];
  }

  /** Answers the hello protocol. It decodes the request itself, since a malformed hello also closes the connection. */
  async answer(request: Uint8Array, connection: Connection): Promise<Uint8Array> {
    const peer = connection.remotePeer.toString();
    const mine = this.#hello();
    let theirs: Hello;
    try {
      theirs = HELLO_PROTOCOL.request.decode(request);
    } catch (error) {
      this.#options.onInteraction(peer, 'malformed');
      this.#closeSoon(connection);
      throw new Refusal('malformed', shortErrorMessage(error));
    }
    const why = mismatch(mine, theirs);
    if (why !== undefined) {
      this.#closeSoon(connection);
      throw new Refusal(why.code, why.message);
    }
    this.#greeted(connection, theirs);
    return HELLO_PROTOCOL.reply.encode(mine);
  }

  async #sayHello(connection: Connection): Promise<void> {
    const { head, onInteraction } = this.#options;
    const peer = connection.remotePeer.toString();
    const mine = this.#hello();
    const network = requesterOn(connection, (event) => onInteraction(peer, event));
    const theirs = await ask(network, peer, HELLO_PROTOCOL, mine);
    const why = mismatch(mine, theirs);
    if (why !== undefined) throw new Error(why.message);
    this.#greeted(connection, theirs);
    // A new charter came during the hello, so this peer was not told about it.
    const now = head();
    if (now !== undefined && replaces(now, mine) && replaces(now, theirs)) await this.#sayHello(connection);
  }

  #greeted(connection: Connection, theirs: Hello): void {
    const { heard, changed, clock, log } = this.#options;
    const greeting = this.#greetings.get(connection);
    if (greeting === undefined) return;
    const peer = connection.remotePeer.toString();
    if (greeting.state === 'new') {
      greeting.state = 'greeted';
      clearTimeout(greeting.timer);
      greeting.greeted.resolve();
      const skewMs = theirs.clock - clock();
      if (Math.abs(skewMs) > CLOCK_SKEW_WARNING_MS)
        log.warn({ peer, skewMs }, "a peer's clock differs from ours, check NTP on both machines");
      changed();
      // After a failover, the operator connects from another pod, and the pod of before may be cut off.
      for (const other of this.#connections('greeted'))
        if (other !== connection && other.remotePeer.equals(connection.remotePeer)) this.#probe(other, peer);
    }
    heard(peer, { seq: theirs.seq, charter: theirs.charter });
  }

  #closeSoon(connection: Connection): void {
    setTimeout(() => connection.abort(new Error('the hello was refused')), CLOSE_DELAY_MS).unref();
  }

  #hello(): Hello {
    const { network, head, clock } = this.#options;
    const mine = head();
    // Without a charter there are no members to greet.
    if (mine === undefined) throw new Error('this peer has no charter yet');
    return { versions: wireVersions, network: network(), seq: mine.seq, charter: mine.charter, clock: clock() };
  }

  #connections(state: Greeting['state']): readonly Connection[] {
    return [...this.#greetings].filter(([c, g]) => g.state === state && c.status === 'open').map(([c]) => c);
  }
}
