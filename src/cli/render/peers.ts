/** Formats a validator's view of its peers. Pure. */

import { bytes, count, share, unknown } from '../../client/numbers.ts';
import type { Exchanges, KnownPeer } from '../peers/known-peers.ts';
import { type Column, table } from './table.ts';

const columns: readonly Column<KnownPeer>[] = [
  { head: 'PEER', cell: ({ name, peerId }) => name ?? peerId ?? unknown },
  { head: 'CONNECTED', cell: ({ connected }) => (connected ? 'yes' : 'no') },
  { head: 'REPUTATION', cell: ({ reputation }) => share(reputation?.score) },
  { head: 'STORAGE', cell: ({ reputation }) => share(reputation?.storage) },
  { head: 'LEARNING', cell: ({ reputation }) => share(reputation?.learning) },
  { head: 'ANSWERS', cell: ({ reputation }) => share(reputation?.interactions) },
];

const exchangeColumns: readonly Column<Exchanges>[] = [
  { head: 'MODEL', cell: ({ model }) => model },
  { head: 'SENT', cell: ({ sent }) => count(sent) },
  { head: 'FAILED', cell: ({ failed }) => count(failed) },
  { head: 'MERGED', cell: ({ merged }) => count(merged) },
  { head: 'REFUSED', cell: ({ refused }) => count(refused) },
  { head: 'BYTES SENT', cell: ({ sentBytes }) => bytes(sentBytes) },
  { head: 'BYTES RECEIVED', cell: ({ receivedBytes }) => bytes(receivedBytes) },
];

/** A table of peers with their reputation, then one of the exchanged models. */
export function peersText(
  validator: string,
  peers: readonly KnownPeer[],
  exchanges: readonly Exchanges[],
  width: number,
): readonly string[] {
  if (peers.length === 0) return [`${validator} is the only validator of its network.`];
  return [
    ...table(columns, peers, width),
    ...(exchanges.length === 0 ? [] : ['', ...table(exchangeColumns, exchanges, width)]),
  ];
}
