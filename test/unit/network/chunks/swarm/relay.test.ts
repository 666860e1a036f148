import { expect, it } from 'vitest';
import { FetchStalledError } from '../../../../../src/network/chunks/index.ts';
import { decodeFrame } from '../../../../../src/network/chunks/swarm/messages.ts';
import { version } from '../fixtures.ts';
import { follower, holder, SimNet, type SimPeer, unitsOf } from './simulation.ts';

const built = version(3);
const fetchFrom = (peer: SimPeer, ...sources: string[]) =>
  peer.swarm.download(built.cid, { units: unitsOf(built), sources: () => sources });

it('passes a version on to a peer that was asked for it before it followed it', async () => {
  const net = new SimNet();
  await holder(net, 'first', built);
  const [middle, last] = [await follower(net, 'middle', built), await net.peer('last')];
  await net.time.until(fetchFrom(middle, 'first', 'last'));
  last.holdings.follow(built.cid, built.manifest);
  await net.time.until(fetchFrom(last, 'middle'));
  expect(last.holdings.get(built.cid)?.map.complete).toBe(true);
});

it('sends an outsider only the chunks that it is allowed to have', async () => {
  const net = new SimNet();
  const sent: number[] = [];
  await holder(net, 'seat', built, {
    allowed: (_peer, cid, manifest) => !cid.equals(manifest.chunks[1]),
    isOutsider: () => true,
    tamper: (_to, frame) => {
      const decoded = decodeFrame(frame);
      if ('block' in decoded) sent.push(decoded.block.index);
      return frame;
    },
  });
  const outsider = await follower(net, 'outsider', built, { stallMs: 500 });
  await expect(net.time.until(fetchFrom(outsider, 'seat'))).rejects.toThrow(FetchStalledError);
  expect(sent.sort()).toEqual([0, 2]);
});
