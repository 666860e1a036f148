import type { ChainCharter, JointCharter, Member } from '../../../../../src/network/membership/index.ts';
import {
  type ForeignSeat,
  jointAddress,
  type Overlay,
  TrafficMeter,
} from '../../../../../src/network/overlay/index.ts';
import { freePort } from '../../../../free-port.ts';
import { eventually, Fleet, type TestPeer } from '../fleet.ts';

/** Real peers of several owners on loopback, each owner with its own authority and charter. */

export const JOINT_ID = 'a'.repeat(64);

export interface OwnedPeer extends TestPeer {
  readonly owner: string;
  readonly id: string;
  readonly jointPort: number;
  readonly traffic: TrafficMeter;
  /** How its own owner lists it. */
  readonly member: Member;
  /** How other owners list it, if it is a seat. */
  readonly abroad: Member;
}

export class Owners implements AsyncDisposable {
  readonly #fleets = new Map<string, Fleet>();

  /** @param kind an `exposed` seat has an address for other owners, one that `dials` has none, and a `validator` is no seat */
  async peer(
    owner: string,
    kind: 'exposed' | 'dials' | 'validator',
    setUp: (overlay: Overlay) => void = () => undefined,
    proxyFolder?: string,
  ): Promise<OwnedPeer> {
    const fleet = this.#fleets.get(owner) ?? (await Fleet.create());
    this.#fleets.set(owner, fleet);
    const port = await freePort();
    const listen = `/ip4/127.0.0.1/tcp/${port}`;
    const jointListen = jointAddress(listen);
    const index = fleet.peers.length;
    const traffic = new TrafficMeter();
    const peer = await fleet.peer(`flock-${index}`, { listen: [listen], jointListen, setUp, proxyFolder, traffic });
    const member = kind === 'validator' ? peer.member : { ...peer.member, owner };
    const abroad = { ...member, name: `${owner}.${index}`, addresses: kind === 'exposed' ? [jointListen] : [] };
    return { ...peer, owner, id: peer.key.peerId, jointPort: port + 2, traffic, member, abroad };
  }

  /** Gives the peers of one owner a charter with these seats of others. */
  async charter(
    own: readonly OwnedPeer[],
    foreign: readonly Member[],
    more: Partial<JointCharter> = {},
    chain?: ChainCharter,
  ): Promise<void> {
    const { owner } = own[0]!;
    const joint = { id: JOINT_ID, owner, number: 1, blocked: [], ...more };
    const signed = await this.#fleets
      .get(owner)!
      .charter([...own.map(({ member }) => member), ...foreign], { joint, ...(chain && { chain }) });
    await Promise.all(own.map(({ overlay }) => overlay.adopt(signed)));
  }

  /** Gives all owners a charter with all seats. */
  async join(peers: readonly OwnedPeer[]): Promise<void> {
    for (const [owner, own] of Map.groupBy(peers, (peer) => peer.owner)) {
      const foreign = peers.filter((peer) => peer.owner !== owner && peer.member.owner !== undefined);
      await this.charter(
        own,
        foreign.map(({ abroad }) => abroad),
      );
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([...this.#fleets.values()].map((fleet) => fleet.stop()));
  }
}

export const viewOf = (peer: OwnedPeer, id: string): ForeignSeat | undefined =>
  peer.overlay.foreignSeats().find(({ peerId }) => peerId === id);

export const connected = (a: OwnedPeer, b: OwnedPeer): Promise<void> =>
  eventually(
    `${a.abroad.name} and ${b.abroad.name} are connected`,
    20_000,
    () => a.overlay.peers().includes(b.id) && b.overlay.peers().includes(a.id),
  );
