import type { Connection } from '@libp2p/interface';
import { peerIdFromString } from '@libp2p/peer-id';
import { CID } from 'multiformats/cid';
import { expect, it, vi } from 'vitest';
import { generateIdentity } from '../../../../../src/network/membership/index.ts';
import { Greeter } from '../../../../../src/network/overlay/peers/greeter.ts';
import { HELLO_PROTOCOL } from '../../../../../src/network/overlay/peers/hello.ts';
import { Liveness } from '../../../../../src/network/overlay/peers/liveness.ts';
import { eventually, log, network } from '../fleet.ts';

it('finds silent peers and peers with another charter', () => {
  let now = 0;
  const liveness = new Liveness(() => now);
  liveness.heard('a', 7);
  liveness.heard('b', 6);
  now = 15_000;
  expect(liveness.silent()).toEqual([]);
  liveness.heard('b', 6);
  now = 15_001;
  expect(liveness.silent()).toEqual(['a']);
  expect(liveness.withOtherCharter(7)).toEqual(['b']);
  liveness.forget('a');
  expect(liveness.silent()).toEqual([]);
});

it('disconnects a peer that does not answer, but not one that is busy', async () => {
  const { peerId } = await generateIdentity();
  const charter = CID.parse('bafyreidykglsfhoixmivffc5uwhcgshx4j465xwqntbmu43nb2dzqwfvae').toString();
  const greeter = new Greeter({
    network: () => network,
    head: () => ({ seq: 1, charter }),
    isMember: () => true,
    heard: () => undefined,
    changed: () => undefined,
    lost: () => undefined,
    onInteraction: () => undefined,
    log,
    clock: () => 0,
  });
  const abort = vi.fn();
  const newStream = vi.fn(() => Promise.reject(new Error('the connection is dead')));
  const remotePeer = peerIdFromString(peerId);
  const connection = { remotePeer, direction: 'inbound', status: 'open', abort, newStream } as unknown as Connection;
  greeter.opened(connection);
  await greeter.answer(
    HELLO_PROTOCOL.request.encode({ versions: [1], network, seq: 1, charter, clock: 0 }),
    connection,
  );
  greeter.probe(peerId);
  greeter.probe(peerId); // Only one probe is in flight at a time.
  await eventually('it is hung up on', 1_000, () => abort.mock.calls.length > 0);
  expect(newStream).toHaveBeenCalledTimes(1);
});
