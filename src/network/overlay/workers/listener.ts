import type { Connection, ConnectionGater, Libp2p, StreamHandler } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { createLibp2p } from 'libp2p';
import type { CID } from 'multiformats/cid';
import type { Logger } from 'pino';
import type { Clock } from '../../../lib/base/index.ts';
import { parseIdentity } from '../../membership/index.ts';
import type { RequestProtocol } from '../../protocol/index.ts';
import { HandshakeGate, MAX_PENDING_HANDSHAKES } from '../joint/handshake-gate.ts';
import { encryption } from '../peers/encryption.ts';
import { connectionSettings, everyFamily, NODE_INFO } from '../peers/libp2p-node.ts';
import { answerStreams, Responder } from '../requests/answer.ts';
import { refusalIfMalformed } from '../requests/request-error.ts';
import { bytesHandler, type ProtocolHandler, refusalOf } from '../serve.ts';
import { WorkerConnections } from './connections.ts';
import {
  type Assignment,
  type JoinReply,
  type JoinRequest,
  type ResultOutcome,
  type SignedResult,
  type TaskRequest,
  WORK_STREAM_PROTOCOL,
  WORKER_PROTOCOLS,
  workerMuxer,
} from './protocol.ts';
import { answerWorkStream, NO_START, type WorkAnswer } from './work-stream.ts';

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

/** Starts the libp2p node that workers dial. It has their protocols and no other, and shares no limit with members or seats. */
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

interface ServeWorkersOptions {
  /** Default: true. If false, the worker must not have joined yet. */
  readonly mustHaveJoined?: boolean;
  /** By how much a request of this connection may exceed the declared limit. */
  readonly extraBytes?: (connection: Connection) => number;
}

async function answerWorkers(
  node: Libp2p,
  connections: WorkerConnections<WorkerSession>,
  { join, log }: WorkerListenerOptions,
): Promise<void> {
  const links = { isMember: () => true, onInteraction: () => undefined, log };
  const answerOf = <Request, Reply>(
    protocol: RequestProtocol<Request, Reply>,
    handler: ProtocolHandler<Request, NoInfer<Reply>, Connection>,
    mustHaveJoined = true,
  ) => {
    const hasRole = (connection: Connection): boolean =>
      (connections.sessionOf(connection) !== undefined) === mustHaveJoined;
    const answer = bytesHandler(protocol, handler, { hasRole });
    // A session decodes the tensors inside a request, which can be malformed too.
    return (...request: Parameters<typeof answer>): Promise<Uint8Array> =>
      answer(...request).catch((error: unknown) => Promise.reject(refusalIfMalformed(error)));
  };
  /** Each stream has its own responder, since the size limit depends on the session. libp2p limits the streams of a connection. */
  const serveWorkers = <Request, Reply>(
    protocol: RequestProtocol<Request, Reply>,
    handler: ProtocolHandler<Request, NoInfer<Reply>, Connection>,
    { mustHaveJoined, extraBytes }: ServeWorkersOptions = {},
  ): Promise<void> => {
    const answer = answerOf(protocol, handler, mustHaveJoined);
    const onStream: StreamHandler = (stream, connection) => {
      const maxRequestBytes = protocol.request.maxBytes + (extraBytes?.(connection) ?? 0);
      const options = { maxRequestBytes, timeoutMs: protocol.timeoutMs };
      const responder = new Responder({ ...links, protocol: protocol.id, options });
      return answerStreams(responder, options, answer)(stream, connection);
    };
    return node.handle(protocol.id, onStream, { maxInboundStreams: protocol.maxConcurrentPerPeer });
  };
  const sessionOf = (connection: Connection): WorkerSession => {
    const session = connections.sessionOf(connection);
    if (session === undefined) throw refusalOf(WORKER_PROTOCOLS.task.callers);
    return session;
  };

  const onJoin = (request: JoinRequest, connection: Connection): JoinReply => {
    const disconnect = (): void => connection.abort(new Error('the host has ended the session'));
    const session = join(connection.remotePeer.toString(), request, disconnect);
    connections.joined(connection, session);
    return session.names;
  };
  const onTask = async ({ setup }: TaskRequest, connection: Connection, signal: AbortSignal): Promise<Assignment> => {
    const session = sessionOf(connection);
    const next = await session.next(setup, signal);
    if (next.kind === 'task') connections.expect(connection, session.maxResultBytes());
    return next;
  };
  const onResult = async (result: SignedResult, connection: Connection) => ({
    outcome: await sessionOf(connection).submit(result),
  });
  const resultBytes = (connection: Connection): number => connections.sessionOf(connection)?.maxResultBytes() ?? 0;

  const { task, result } = WORKER_PROTOCOLS;
  const answerResult = answerOf(result, onResult);
  const onWorkStream: StreamHandler = (stream, connection) => {
    const answerTask: WorkAnswer = (request, signal, attach) =>
      answerOf(task, async (...given) => {
        const next = await onTask(...given);
        if (next.kind !== 'task') return next;
        attach(next.start);
        return { ...next, start: NO_START };
      })(request, connection, signal);
    return answerWorkStream(stream, {
      peer: connection.remotePeer.toString(),
      answers: { [task.id]: answerTask, [result.id]: (request, signal) => answerResult(request, connection, signal) },
      maxRequestBytes: () => result.request.maxBytes + resultBytes(connection),
      readTimeoutMs: result.timeoutMs,
      responder: (maxRequestBytes) =>
        new Responder({
          ...links,
          protocol: WORK_STREAM_PROTOCOL.id,
          options: { maxRequestBytes, timeoutMs: task.timeoutMs },
        }),
    });
  };

  await serveWorkers(WORKER_PROTOCOLS.join, onJoin, { mustHaveJoined: false });
  await serveWorkers(task, onTask);
  await serveWorkers(result, onResult, { extraBytes: resultBytes });
  await serveWorkers(WORKER_PROTOCOLS.chunk, (cid, connection, signal) => sessionOf(connection).chunk(cid, signal));
  await node.handle(WORK_STREAM_PROTOCOL.id, onWorkStream, { maxInboundStreams: task.maxConcurrentPerPeer });
}
