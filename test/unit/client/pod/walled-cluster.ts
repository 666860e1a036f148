import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { WebSocketServer } from 'ws';

const portOf = (server: Server): number => (server.address() as AddressInfo).port;
const send = (response: ServerResponse, code: number, body: object): void =>
  void response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));

/** An API server with one validator behind it, whose pod proxy and port forward can be made to fail. */
export class WalledCluster implements AsyncDisposable {
  proxy: 'works' | 'hangs' | 'refuses' = 'hangs';
  forward: 'works' | 'forbidden' = 'works';
  /** Other objects of the API server, by path. */
  objects: Readonly<Record<string, object>> = {};
  /** What the validator answers. By default, it repeats the request. */
  answer = (method: string, path: string, body: string): readonly [number, object] => [200, { method, path, body }];
  /** Requests to the pod proxy, and WebSockets for port forwards. */
  readonly asked = { proxy: 0, forward: 0 };
  /** The header Authorization of the last port forward. */
  forwardedAs: string | undefined;
  /** Requests that hang in the pod proxy now. */
  hanging = 0;
  readonly #api = createServer((request, response) => void this.#serve(request, response));
  readonly #validator = createServer(async (request, response) =>
    send(response, ...this.answer(request.method ?? '', request.url ?? '', await text(request))),
  );

  static async start(): Promise<WalledCluster> {
    const cluster = new WalledCluster();
    cluster.#api.on('upgrade', (request, socket, head) => cluster.#upgrade(request, socket as Socket, head));
    for (const server of [cluster.#api, cluster.#validator]) await once(server.listen(0, '127.0.0.1'), 'listening');
    return cluster;
  }

  get kubeconfig(): string {
    const cluster = { server: `http://127.0.0.1:${portOf(this.#api)}`, 'insecure-skip-tls-verify': true };
    return JSON.stringify({
      'current-context': 'there',
      contexts: [{ name: 'there', context: { cluster: 'there', user: 'me' } }],
      clusters: [{ name: 'there', cluster }],
      users: [{ name: 'me', user: {} }],
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const server of [this.#api, this.#validator]) {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
    }
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const [own = '', path] = (request.url ?? '').split(':8080/proxy');
    if (path === undefined) {
      const object = this.objects[own.split('?')[0] ?? ''];
      return send(response, object === undefined ? 404 : 200, object ?? {});
    }
    this.asked.proxy += 1;
    if (this.proxy === 'works') return send(response, ...this.answer(request.method ?? '', path, await text(request)));
    if (this.proxy === 'refuses') {
      return send(response, 503, { kind: 'Status', message: 'error trying to reach service: Address is not allowed' });
    }
    this.hanging += 1;
    await once(response, 'close');
    this.hanging -= 1;
  }

  /** As a kubelet: channel 0 carries the data, channel 1 errors, and each begins with the port. */
  #upgrade(request: IncomingMessage, socket: Socket, head: Buffer): void {
    this.asked.forward += 1;
    this.forwardedAs = request.headers.authorization;
    const isAllowed = this.forward === 'works' && request.url?.endsWith('/portforward?ports=8080') === true;
    if (!isAllowed) return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'v4.channel.k8s.io' });
    sockets.handleUpgrade(request, socket, head, (ws) => {
      for (const channel of [0, 1]) ws.send(Buffer.of(channel, 8080 % 256, 8080 >> 8));
      const pod = connect(portOf(this.#validator), '127.0.0.1');
      pod.on('data', (bytes: Buffer) => ws.send(Buffer.concat([Buffer.of(0), bytes])));
      pod.on('error', () => undefined);
      pod.on('close', () => ws.close());
      ws.on('message', (bytes: Buffer) => pod.write(bytes.subarray(1)));
      ws.on('close', () => pod.destroy());
    });
  }
}
