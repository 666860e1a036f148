import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { generateIdentity, parseIdentity } from '../../../../../src/network/membership/index.ts';
import { isEndpoint, type Overlay, startBuyerNode } from '../../../../../src/network/overlay/index.ts';
import { encryption } from '../../../../../src/network/overlay/peers/encryption.ts';
import { aChainCharter, aCharterJob } from '../../../validator/jobs/charters.ts';
import { eventually } from '../fleet.ts';
import { connected, type OwnedPeer, Owners } from './owners.ts';

const [RESULT, SEATS] = ['/test/result/1.0.0', '/test/seats/1.0.0'];
const LIMITS = { maxRequestBytes: 64, maxReplyBytes: 64, timeoutMs: 20_000 };
const NOTHING = new Uint8Array();

describe('a seat with buyers', () => {
  const owners = new Owners();
  let hub: OwnedPeer;
  let other: OwnedPeer;
  let buyer: Awaited<ReturnType<typeof generateIdentity>>;
  const endpoint = () => `/ip4/127.0.0.1/tcp/${hub.jointPort}`;
  const name = (...peers: string[]) => {
    const work = peers.map((peerId, id) => aCharterJob({ id, peerId }));
    return owners.charter([hub], [other.abroad], {}, aChainCharter({ work }));
  };
  const ask = async (key: Uint8Array, protocol: string) => {
    await using node = await startBuyerNode(key);
    return Buffer.from(await node.request(endpoint(), protocol, NOTHING, LIMITS)).toString();
  };
  /** A buyer that keeps its connection, and can open any stream. */
  const dial = async () => {
    const { privateKey } = parseIdentity(buyer.key);
    const node = await createLibp2p({
      ...{ privateKey, transports: [tcp()], connectionEncrypters: [encryption()], streamMuxers: [yamux()] },
    });
    onTestFinished(() => node.stop());
    return node.dial(multiaddr(endpoint()));
  };

  beforeAll(async () => {
    const setUp = (overlay: Overlay): void => {
      overlay.handle(RESULT, { ...LIMITS, isForBuyers: true }, async (_, from) => Buffer.from(from));
      overlay.handle(SEATS, { ...LIMITS, isJoint: true }, async () => Buffer.from('for seats'));
    };
    [hub, other, buyer] = [
      await owners.peer('a', 'exposed', setUp),
      await owners.peer('b', 'dials'),
      await generateIdentity(),
    ];
    await name(buyer.peerId, 'no peer id');
    await owners.charter([other], [hub.abroad]);
    await connected(hub, other);
  });
  afterAll(() => owners[Symbol.asyncDispose]());

  it('answers a buyer on its protocol only, and a stranger not at all', async () => {
    expect(await ask(buyer.key, RESULT)).toBe(buyer.peerId);
    await expect(ask(buyer.key, SEATS)).rejects.toMatchObject({ kind: 'unreachable' });
    await expect(ask((await generateIdentity()).key, RESULT)).rejects.toMatchObject({ kind: 'unreachable' });
    expect(hub.overlay.peers()).toEqual([other.id]);
  });

  it.each(['/ipfs/id/1.0.0', '/meshsub/1.2.0', '/murmuration/hello/1.0.0'])(
    'resets a stream of %s',
    async (protocol) => {
      const connection = await dial();
      const stream = await connection.newStream(protocol).catch(() => undefined);
      await eventually('the stream is reset', 5000, () => (stream?.status ?? 'reset') === 'reset');
      expect([stream?.readBufferLength ?? 0, connection.status]).toEqual([0, 'open']);
    },
  );

  it('keeps two connections of a buyer, and none once its job is gone', async () => {
    const connections = [await dial(), await dial(), await dial()];
    const open = () => connections.filter(({ status }) => status === 'open').length;
    await eventually('one connection is closed', 10_000, () => open() === 2);
    await name();
    await eventually('all are closed', 10_000, () => open() === 0);
  });

  it('stays connected to a seat whose peer id a job names, also when that job is gone', async () => {
    let wasDropped = false;
    hub.overlay.onPeers((peers) => (wasDropped ||= !peers.includes(other.id)));
    await expect(other.overlay.request(hub.id, RESULT, NOTHING, LIMITS)).rejects.toThrow();
    for (const named of [[other.id, hub.id], []]) {
      await name(...named);
      expect(await other.overlay.request(hub.id, SEATS, NOTHING, LIMITS)).toHaveLength(9);
    }
    expect(wasDropped).toBe(false);
  });
});

it('lets a buyer dial only hosts with a TCP port', () => {
  const texts = ['/dns4/a.example/tcp/4003', '/unix/%2Ftmp%2Fa', '/ip4/1/tcp/1', '/ip4/127.0.0.1/tcp/1/p2p/x', 'a:1'];
  expect(texts.filter(isEndpoint)).toEqual(['/dns4/a.example/tcp/4003']);
});
