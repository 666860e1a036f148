/** Handles HTTP upgrades, which kubectl and client libraries use for port-forwarding. */
import { type IncomingMessage, type Server, STATUS_CODES } from 'node:http';
import type { Duplex } from 'node:stream';
import { createWebSocketStream, WebSocketServer } from 'ws';
import { badRequest, StatusError } from '../status-error.ts';
import { unsupportedAction } from './api.ts';
import { type Authenticator, userOf } from './credentials.ts';
import { toStatusError, unauthorized } from './error-status.ts';
import { resourcePath } from './path.ts';
import { PROTOCOL as CHANNELS, serveChannelForward } from './pods/channel-forward.ts';
import { PROTOCOL as PORT_FORWARD, serveSpdyForward } from './pods/spdy-forward.ts';
import { isPort } from './pods/target.ts';
import { type Cluster, resourceNotFound } from './request.ts';
import { refOf } from './verbs.ts';

/** SPDY/3.1 inside a WebSocket, which kubectl tries first. */
const TUNNEL = `SPDY/3.1+${PORT_FORWARD}`;
const MAX_MESSAGE = 1024 * 1024;

const protocolsOf = (header: string | string[] | undefined): readonly string[] =>
  String(header ?? '')
    .split(',')
    .map((name) => name.trim());

/** Writes an HTTP error to the socket, since upgrades have no response object. */
function refuse(socket: Duplex, error: unknown): void {
  const { status, code } = toStatusError(error);
  const body = JSON.stringify(status);
  const head = [
    `HTTP/1.1 ${code} ${STATUS_CODES[code] ?? ''}`,
    'Content-Type: application/json',
    `Content-Length: ${Buffer.byteLength(body)}`,
    'Connection: close',
  ];
  socket.end(`${head.join('\r\n')}\r\n\r\n${body}`);
}

function portsOf(query: URLSearchParams): readonly number[] {
  const ports = query.getAll('ports').flatMap((text) => text.split(',').map(Number));
  if (ports.length === 0) throw badRequest('query parameter "ports" is required');
  if (ports.length > 16 || !ports.every(isPort)) throw badRequest('query parameter "ports" must have up to 16 ports');
  return ports;
}

/** Starts handling upgrades. Returns a function that closes the upgraded connections. */
export function serveUpgrades(server: Server, cluster: Cluster, credentials: Authenticator): () => void {
  const connections = new Set<Duplex>();
  const sockets = new WebSocketServer({
    noServer: true,
    maxPayload: MAX_MESSAGE,
    perMessageDeflate: false,
    handleProtocols: (offered) => [TUNNEL, CHANNELS].find((one) => offered.has(one)) ?? false,
  });

  const upgrade = (request: IncomingMessage, socket: Duplex, head: Buffer): void => {
    if (userOf(request.headers.authorization, credentials) === undefined) throw unauthorized();
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://localhost');
    const info = resourcePath(pathname);
    const pods = cluster.resources.find('', 'v1', 'pods');
    if (info?.plural !== 'pods' || info.group !== '' || info.name === undefined || pods === undefined)
      throw resourceNotFound();
    if (info.subresource === 'proxy')
      throw badRequest('the embedded cluster cannot proxy WebSockets: use port-forward');
    if (info.subresource !== 'portforward') throw unsupportedAction(info.subresource ?? 'upgraded connections');
    const pod = refOf(pods, info.name, info.namespace);
    // Check that the pod exists before upgrading.
    cluster.objects.get(pods, pod);
    const to = request.headers.upgrade?.toLowerCase();
    if (to === 'spdy/3.1') {
      if (!protocolsOf(request.headers['x-stream-protocol-version']).includes(PORT_FORWARD))
        throw new StatusError(403, 'Forbidden', `unable to negotiate protocol: the server takes ${PORT_FORWARD}`);
      const answer = ['HTTP/1.1 101 Switching Protocols', 'Connection: Upgrade', 'Upgrade: SPDY/3.1'];
      socket.write(`${[...answer, `X-Stream-Protocol-Version: ${PORT_FORWARD}`].join('\r\n')}\r\n\r\n`);
      if (head.length > 0) socket.unshift(head);
      void serveSpdyForward(cluster, pod, socket);
      return;
    }
    if (to !== 'websocket') throw badRequest('a port-forward needs an upgrade to SPDY/3.1 or a WebSocket');
    const offered = protocolsOf(request.headers['sec-websocket-protocol']);
    const tunnel = offered.includes(TUNNEL);
    if (!tunnel && !offered.includes(CHANNELS))
      throw badRequest(`a port-forward speaks ${TUNNEL} or ${CHANNELS} over a WebSocket`);
    const ports = tunnel ? [] : portsOf(searchParams);
    sockets.handleUpgrade(request, socket, head, (webSocket) => {
      if (tunnel) void serveSpdyForward(cluster, pod, createWebSocketStream(webSocket));
      else void serveChannelForward(cluster, pod, ports, webSocket);
    });
  };

  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    connections.add(socket);
    socket.on('close', () => connections.delete(socket));
    socket.on('error', () => undefined);
    try {
      upgrade(request, socket, head);
    } catch (error) {
      refuse(socket, error);
    }
  });
  return () => {
    for (const socket of connections) socket.destroy();
  };
}
