/** Tells accounts what the bytes of their sockets are. libp2p has no events for this, so some of its methods are wrapped. */
import type { GossipSub } from '@libp2p/gossipsub';
import type { PeerId, Stream } from '@libp2p/interface';
import type { AbstractStream } from '@libp2p/utils';
import { kindOfProtocol, kindOfTopic } from './kinds.ts';
import type { Account, Direction } from './meter.ts';

/** Undefined unless the peer is a seat of another owner. */
export type AccountOf = (peer: string) => Account | undefined;

/** Call it when the protocol is negotiated, before anything is read. */
export function countStream(negotiated: Stream, protocol: string, account: Account | undefined): void {
  const kind = kindOfProtocol(protocol);
  if (kind === undefined || account === undefined) return;
  const stream = negotiated as AbstractStream;
  const [sendData, onData] = [stream.sendData.bind(stream), stream.onData.bind(stream)];
  account.addContent(kind, 'receivedBytes', stream.readBufferLength);
  stream.sendData = (data) => {
    const result = sendData(data);
    account.addContent(kind, 'sentBytes', result.sentBytes);
    return result;
  };
  stream.onData = (data) => {
    account.addContent(kind, 'receivedBytes', data.byteLength);
    onData(data);
  };
}

interface Rpc {
  readonly messages: readonly { readonly topic: string; readonly data?: Uint8Array }[];
}

interface GossipInternals {
  sendRpc(peer: string, rpc: Rpc): boolean;
  handleReceivedRpc(peer: PeerId, rpc: Rpc): Promise<void>;
}

/** All topics share one stream. Each copy of a message counts, also one that is passed on for others. */
export function countGossip(pubsub: GossipSub, accountOf: AccountOf): void {
  const gossip = pubsub as unknown as GossipInternals;
  const [send, receive] = [gossip.sendRpc.bind(gossip), gossip.handleReceivedRpc.bind(gossip)];
  const count = (peer: string, direction: Direction, { messages }: Rpc): void => {
    for (const { topic, data } of messages)
      accountOf(peer)?.addContent(kindOfTopic(topic), direction, data?.byteLength ?? 0);
  };
  gossip.sendRpc = (peer, rpc) => {
    const isSent = send(peer, rpc);
    if (isSent) count(peer, 'sentBytes', rpc);
    return isSent;
  };
  gossip.handleReceivedRpc = (peer, rpc) => {
    count(peer.toString(), 'receivedBytes', rpc);
    return receive(peer, rpc);
  };
}
