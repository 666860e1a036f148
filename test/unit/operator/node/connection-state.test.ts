import { expect, it } from 'vitest';
import { peersOf } from '../../../../src/operator/node/connection-state.ts';
import { NOW, receivedReport } from '../cluster.ts';

it('counts the connected seats of other owners as peers', () => {
  const received = receivedReport('seat', NOW);
  const withSeats = (...seats: readonly number[]) => {
    const owners = seats.map((connected, at) => ({ name: `owner-${at}`, connected, models: [] }));
    return peersOf({ ...received, report: { ...received.report, peers: 1, owners } }, NOW);
  };
  expect(withSeats(1, 0, 2)).toEqual({ peers: 4, foreignPeers: 3 });
  expect(withSeats()).toEqual({ peers: 1 });
});
