import type { Connection, Libp2p } from '@libp2p/interface';
import { tcp } from '@libp2p/tcp';
import { multiaddr } from '@multiformats/multiaddr';
import { createLibp2p } from 'libp2p';
import type { CID } from 'multiformats/cid';
import { type Clock, shortErrorMessage, systemClock } from '../../../lib/base/index.ts';
import { MalformedError } from '../../../lib/codec/index.ts';
import { blockSource, bytesOrThrow, fetchFromPeer } from '../../chunks/index.ts';
import { type Identity, parseIdentity } from '../../membership/index.ts';
import { ask } from '../../protocol/index.ts';
import { isEndpoint } from '../joint/buyer-node.ts';
import { encryption } from '../peers/encryption.ts';
import { connectionSettings, NODE_INFO } from '../peers/libp2p-node.ts';
import { requesterOn } from '../requests/ask.ts';
import { RequestError } from '../requests/request-error.ts';
import {
  type Assignment,
  JOIN_TIMEOUT_MS,
  type JoinReply,
  type JoinRequest,
  type ResultOutcome,
  setupDigest,
  signWork,
  WORKER_PROTOCOLS,
  workDigest,
  workerMuxer,
} from './protocol.ts';
import { closeWhenSilent } from './silence.ts';
import { NO_START, WorkStream } from './work-stream.ts';

export interface HostLinkOptions extends JoinRequest {
  /** The private key of the invitation. */
  readonly identity: Uint8Array;
  /** Such as `/dns4/host.example.org/tcp/4004`. */
  readonly address: string;
  /** The peer ids that may answer there. Another peer is left with the code `unknown-host`. */
  readonly hosts: readonly string[];
  /** Ends the dial and all requests. */
  readonly signal: AbortSignal;
  readonly clock?: Clock;
}

/**
 * One connection of a worker. It never dials again. All requests throw RequestError, with a WorkerRefusal as its `code` if the host refuses
 * the worker, or MalformedError.
 */
export interface HostLink extends JoinReply, AsyncDisposable {
  /** Aborted when the connection has ended or fallen silent. */
  readonly closed: AbortSignal;
  /** Waits some seconds for a task. An earlier task without a result is given up. @param setup the digest of the loaded setup */
  next(setup: string | undefined, maxBytes: number): Promise<Assignment>;
  /** Signs and sends a result. */
  submit(
    setup: string,
    task: { readonly id: number; readonly start: Uint8Array; readonly batches: Uint8Array },
    result: Uint8Array,
  ): Promise<ResultOutcome>;
  /** The manifest or a chunk of the base, checked against its CID. At most four at a time. The code `not-here` means: try later. */
  chunk(cid: CID): Promise<Uint8Array>;
}

/** Dials a host and joins it. The worker listens on no port, and answers no protocol. @throws as {@link HostLink}, or MalformedKeyError */
export async function connectToHost(options: HostLinkOptions): Promise<HostLink> {
  const identity = parseIdentity(options.identity);
  const node = await createLibp2p({
    privateKey: identity.privateKey,
    nodeInfo: NODE_INFO,
    transports: [tcp()],
    connectionEncrypters: [encryption()],
    streamMuxers: [workerMuxer(0)],
    connectionManager: connectionSettings,
    connectionMonitor: { enabled: false },
    connectionGater: {
      denyOutboundEncryptedConnection: (_, socket) => {
        closeWhenSilent(socket, options.clock ?? systemClock);
        return false;
      },
    },
  });
  try {
    const connection = await dial(node, options);
    const at = { peer: connection.remotePeer.toString(), protocol: WORKER_PROTOCOLS.join.id, code: 'unknown-host' };
    if (!options.hosts.includes(at.peer))
      throw new RequestError('unreachable', at, 'a peer answers that the invitation does not name');
    const link = await join(connection, identity, options);
    return { ...link, [Symbol.asyncDispose]: async () => node.stop() };
  } catch (error) {
    await node.stop();
    throw error;
  }
}

async function dial(node: Libp2p, { address, signal }: HostLinkOptions): Promise<Connection> {
  try {
    if (!isEndpoint(address)) throw new Error('the address needs a host and a TCP port');
    return await node.dial(multiaddr(address), {
      signal: AbortSignal.any([signal, AbortSignal.timeout(JOIN_TIMEOUT_MS)]),
    });
  } catch (error) {
    throw new RequestError(
      'unreachable',
      { peer: address, protocol: WORKER_PROTOCOLS.join.id },
      shortErrorMessage(error),
      error,
    );
  }
}

async function join(
  connection: Connection,
  identity: Identity,
  { release, session, signal, clock = systemClock }: HostLinkOptions,
): Promise<Omit<HostLink, typeof Symbol.asyncDispose>> {
  const peer = connection.remotePeer.toString();
  const closed = new AbortController();
  connection.addEventListener('close', ({ error }) => closed.abort(error ?? new Error('the connection was closed')));
  const host = requesterOn(connection, () => undefined);
  const work = new WorkStream(connection);
  const chunks = blockSource(host, WORKER_PROTOCOLS.chunk, 'a chunk of the base');
  // A rest after a result counts as computing. The host would take it for a slow link, and make its rounds ever longer.
  let [startedAt, submittedAt] = [clock.monotonic(), Number.POSITIVE_INFINITY];
  const joined = await ask(host, peer, WORKER_PROTOCOLS.join, { release, session }, { signal });
  return {
    ...joined,
    closed: closed.signal,
    async next(setup, maxBytes) {
      const restMs = Math.max(0, clock.monotonic() - submittedAt);
      submittedAt = Number.POSITIVE_INFINITY;
      const request = setup === undefined ? {} : { setup };
      let start = NO_START;
      const requester = work.requester((attached) => {
        start = attached;
      });
      const next = await ask(requester, peer, WORKER_PROTOCOLS.task, request, { maxReplyBytes: maxBytes, signal });
      if (next.kind === 'setup' && next.digest !== setupDigest(next))
        throw new MalformedError('a setup', 'it does not match its digest');
      if (next.kind === 'setup' && (next.release ?? release) !== release)
        throw new MalformedError('a setup', 'it is for another release');
      startedAt = clock.monotonic() - restMs;
      return next.kind === 'task' && start.byteLength > 0 ? { ...next, start } : next;
    },
    async submit(setup, { id, start, batches }, bytes) {
      const computeMs = Math.round(clock.monotonic() - startedAt);
      const signature = signWork(
        { host: peer, id, setup, start: workDigest(start), batches: workDigest(batches), result: workDigest(bytes) },
        identity,
      );
      const { outcome } = await ask(
        work.requester(),
        peer,
        WORKER_PROTOCOLS.result,
        { id, bytes, computeMs, signature },
        { signal },
      );
      submittedAt = clock.monotonic();
      return outcome;
    },
    async chunk(cid) {
      return bytesOrThrow(await fetchFromPeer(chunks, peer, { cid }, { signal }));
    },
  };
}
