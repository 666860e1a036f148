import type { Socket } from 'node:net';
import { sumTraffic, type TrafficEntry, type TrafficKind } from '../../../../api/index.ts';
import { kindOfProtocol } from './kinds.ts';

export type Direction = 'sentBytes' | 'receivedBytes';
type Bytes = Record<Direction, number>;
type CountedSocket = Pick<Socket, 'bytesRead' | 'bytesWritten'> & {
  once(event: 'close', listener: () => void): unknown;
};

/** The bytes of weights within a message of a protocol that is of another kind. */
export type WeightsIn = (protocol: string, message: Uint8Array) => number;

/** What this process has exchanged with one other owner. */
export class Account {
  readonly #weightsIn: WeightsIn;
  readonly #content = new Map<TrafficKind, Bytes>();
  readonly #open = new Set<CountedSocket>();
  readonly #closed: Bytes = { sentBytes: 0, receivedBytes: 0 };

  constructor(weightsIn: WeightsIn) {
    this.#weightsIn = weightsIn;
  }

  /** Counts all bytes of a TCP socket that is not closed yet, also those that it has carried already. */
  addSocket(socket: CountedSocket): void {
    this.#open.add(socket);
    socket.once('close', () => {
      this.#open.delete(socket);
      this.#closed.sentBytes += socket.bytesWritten;
      this.#closed.receivedBytes += socket.bytesRead;
    });
  }

  /** Says what some bytes of the sockets are. All others are overhead. */
  addContent(kind: TrafficKind | undefined, direction: Direction, bytes: number): void {
    if (kind === undefined || kind === 'overhead') return;
    const known = this.#content.get(kind) ?? { sentBytes: 0, receivedBytes: 0 };
    known[direction] += bytes;
    this.#content.set(kind, known);
  }

  /** Moves the weights in a message from the kind of its protocol to their own. */
  findWeights(protocol: string, direction: Direction, message: Uint8Array): void {
    const bytes = this.#weightsIn(protocol, message);
    this.addContent('weights', direction, bytes);
    this.addContent(kindOfProtocol(protocol), direction, -bytes);
  }

  #wire(): Bytes {
    const total = { ...this.#closed };
    for (const { bytesWritten, bytesRead } of this.#open) {
      total.sentBytes += bytesWritten;
      total.receivedBytes += bytesRead;
    }
    return total;
  }

  entries(owner: string): TrafficEntry[] {
    const rest = this.#wire();
    // Content is counted when it is queued, and a connection can break before it is written.
    const take = (bytes: Bytes, direction: Direction): number => {
      const taken = Math.max(0, Math.min(bytes[direction], rest[direction]));
      rest[direction] -= taken;
      return taken;
    };
    const content = [...this.#content]
      .sort(([, a], [, b]) => a.sentBytes - b.sentBytes)
      .map(([kind, bytes]) => ({
        owner,
        kind,
        sentBytes: take(bytes, 'sentBytes'),
        receivedBytes: take(bytes, 'receivedBytes'),
      }));
    return [...content, { owner, kind: 'overhead', ...rest }];
  }
}

/**
 * Counts the bytes of the joint node since the start of this process.
 *
 * Guarantee: the kinds of an owner add up to the bytes of the TCP sockets to its seats.
 * Caveat: a connection that comes in belongs to nobody until its peer has proven its key.
 */
export class TrafficMeter {
  readonly #weightsIn: WeightsIn;
  /** By the id of the joint network, and by owner. */
  readonly #accounts = new Map<string, Map<string, Account>>();

  constructor(weightsIn: WeightsIn = () => 0) {
    this.#weightsIn = weightsIn;
  }

  account(id: string, owner: string): Account {
    const owners = this.#accounts.get(id) ?? new Map<string, Account>();
    const account = owners.get(owner) ?? new Account(this.#weightsIn);
    this.#accounts.set(id, owners.set(owner, account));
    return account;
  }

  /** The joint networks in which something was counted. */
  ids(): readonly string[] {
    return [...this.#accounts.keys()];
  }

  entries(id: string): readonly TrafficEntry[] {
    return sumTraffic([...(this.#accounts.get(id) ?? [])].flatMap(([owner, account]) => account.entries(owner)));
  }
}
