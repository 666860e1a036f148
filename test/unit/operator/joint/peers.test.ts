import { expect, it } from 'vitest';
import { withForeignPeers } from '../../../../src/operator/joint/peers.ts';
import { NOW, receivedReport } from '../cluster.ts';

it('counts the connected seats of other owners as peers', () => {
  const received = receivedReport('seat', NOW);
  const withSeats = (...seats: readonly number[]) => {
    const owners = seats.map((connected, at) => ({ name: `owner-${at}`, connected, models: [] }));
    const report = { ...received.report, peers: 1, owners };
    return withForeignPeers({ peers: 1 }, { pod: {}, received: { ...received, report }, now: NOW } as never);
  };
  expect(withSeats(1, 0, 2)).toEqual({ peers: 4, foreignPeers: 3 });
  expect(withSeats()).toEqual({ peers: 1 });
});

it('keeps their number while an operator that has just started waits for reports', () => {
  const status = { peers: 4, foreignPeers: 3 };
  expect(withForeignPeers({ peers: 4 }, { node: { status }, pod: {} } as never)).toEqual(status);
});
