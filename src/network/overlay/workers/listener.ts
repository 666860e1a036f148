import type { Connection, ConnectionGater, Libp2p } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { createLibp2p } from 'libp2p';
import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import type { Clock } from '../../../lib/base/index.ts';
import { decodeChecked, encode } from '../../../lib/codec/index.ts';
import { decodeBlockRequest } from '../../chunks/index.ts';
import { parseIdentity } from '../../membership/index.ts';
import { HandshakeGate, MAX_PENDING_HANDSHAKES } from '../joint/handshake-gate.ts';
import { encryption } from '../peers/encryption.ts';
import { connectionSettings, everyFamily, NODE_INFO } from '../peers/libp2p-node.ts';
import { answerStreams, Responder } from '../requests/answer.ts';
import type { Answer } from '../requests/protocols.ts';
import { Refusal, refusingMalformed } from '../requests/request-error.ts';
import { WorkerConnections } from './connections.ts';
import {
  type Assignment,
  JOIN_TIMEOUT_MS,
  type JoinReply,
  type JoinRequest,
  joinRequest,
  type ResultOutcome,
  resultRequest,
  type SignedResult,
  SMALL_MESSAGE,
  TRANSFER_TIMEOUT_MS,
  taskRequest,
  WORKER_PROTOCOLS,
  workerMuxer,
} from './protocol.ts';

/** Open requests of one connection. Twice what a worker needs, since its next request can overtake the end of a stream. */
const MAX_STREAMS = { join: 2, task: 2, result: 2, chunk: 8 } as const;
const MAX_STREAMS_PER_CONNECTION = 16;

/** A worker that has joined, as its host sees it. The requests throw Refusal. */
export interface WorkerSession {
  readonly names: JoinReply;
  next(setup: string | undefined, signal: AbortSignal): Promise<Assignment>;
  /** The limit for the result of its last task. */
  maxResultBytes(): number;
  submit(result: SignedResult): Promise<ResultOutcome>;
  chunk(cid: CID, signal: AbortSignal): Promise<Uint8Array>;
  /** The connection has ended. */
  leave(): void;
}

export interface WorkerListenerOptions {
  /** The validator's private key. */
  readonly identity: Uint8Array;
  /** Multiaddr. */
  readonly listen: string;
  readonly isInvited: (peer: string) => boolean;
  /** @throws Refusal */
  readonly join: (peer: string, request: JoinRequest, disconnect: () => void) => WorkerSession;
  readonly clock: Clock;
  readonly log: Logger;
}

export interface WorkerListener extends AsyncDisposable {
  readonly addresses: readonly string[];
}

/** Starts the libp2p node that workers dial. It has their four protocols and no other, and shares no limit with members or seats. */
export async function listenForWorkers(options: WorkerListenerOptions): Promise<WorkerListener> {
  const { identity, listen, isInvited, clock, log } = options;
  const connections = new WorkerConnections<WorkerSession>(clock);
  const gater: ConnectionGater = {
    denyInboundEncryptedConnection: (peer, socket) => {
      if (socket.status !== 'open') return true;
      connections.add(peer.toString(), socket, isInvited(peer.toString()));
      return false;
    },
  };
  const gate = new HandshakeGate(log, () => clock.monotonic(), 'a worker');
  const node = await createLibp2p({
    start: false,
    privateKey: parseIdentity(identity).privateKey,
    nodeInfo: NODE_INFO,
    addresses: { listen: [...everyFamily([listen])] },
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [workerMuxer(MAX_STREAMS_PER_CONNECTION)],
    connectionGater: gate.around(gater, (peer) => !isInvited(peer.toString())),
    connectionManager: {
      ...connectionSettings,
      // The gate limits these, in a way that lets no idle stranger keep a worker out.
      inboundConnectionThreshold: Number.MAX_SAFE_INTEGER,
      maxIncomingPendingConnections: 4 * MAX_PENDING_HANDSHAKES,
    },
    connectionMonitor: { enabled: false },
  });
  await answerWorkers(node, connections, options);
  await node.start();
  return { addresses: node.getMultiaddrs().map(String), [Symbol.asyncDispose]: async () => node.stop() };
}

async function answerWorkers(
  node: Libp2p,
  connections: WorkerConnections<WorkerSession>,
  { join, log }: WorkerListenerOptions,
): Promise<void> {
  const sessionOf = (connection: Connection): WorkerSession => {
    const session = connections.sessionOf(connection);
    if (session === undefined) throw new Refusal('not-allowed', 'A worker must join first.');
    return session;
  };
  const handle = (name: keyof typeof WORKER_PROTOCOLS, answer: Answer): Promise<void> =>
    node.handle(
      WORKER_PROTOCOLS[name],
      (stream, connection) => {
        const resultBytes = name === 'result' ? (connections.sessionOf(connection)?.maxResultBytes() ?? 0) : 0;
        const timeoutMs = name === 'join' ? JOIN_TIMEOUT_MS : TRANSFER_TIMEOUT_MS;
        const options = { maxRequestBytes: SMALL_MESSAGE.maxBytes + resultBytes, timeoutMs };
        const links = { isMember: () => true, onInteraction: () => undefined, log };
        const responder = new Responder({ ...links, protocol: WORKER_PROTOCOLS[name], options });
        const checked: Answer = (...request) => refusingMalformed(() => answer(...request));
        return answerStreams(responder, options, checked)(stream, connection);
      },
      { maxInboundStreams: MAX_STREAMS[name] },
    );

  await handle('join', async (bytes, connection) => {
    if (connections.sessionOf(connection) !== undefined) throw new Refusal('not-allowed', 'A worker joins only once.');
    const disconnect = (): void => connection.abort(new Error('the host has ended the session'));
    const session = join(
      connection.remotePeer.toString(),
      decodeChecked(bytes, joinRequest, SMALL_MESSAGE),
      disconnect,
    );
    connections.joined(connection, session);
    return encode(session.names);
  });
  await handle('task', async (bytes, connection, signal) => {
    const session = sessionOf(connection);
    const next = await session.next(decodeChecked(bytes, taskRequest, SMALL_MESSAGE).setup, signal);
    if (next.kind === 'task') connections.expect(connection, session.maxResultBytes());
    return encode(next);
  });
  await handle('result', async (bytes, connection) => {
    const session = sessionOf(connection);
    const result = decodeChecked(bytes, resultRequest, { what: 'a result', maxBytes: bytes.byteLength });
    return encode({ outcome: await session.submit(result) });
  });
  await handle('chunk', (bytes, connection, signal) => sessionOf(connection).chunk(decodeBlockRequest(bytes), signal));
}
