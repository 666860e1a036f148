/** Port-forwarding to pods through the API server, with one WebSocket per connection. */
import type { RequestOptions } from 'node:https';
import { createServer, type Server, type Socket } from 'node:net';
import type { KubeConfig } from '@kubernetes/client-node';
import { admitOwnUserOnly } from '../../lib/base/index.ts';
import { type ClusterConfig, connectorTo } from '../../lib/kube/index.ts';
import { printable } from './exchange.ts';

/** The refusal for a user who may not forward ports. */
export const FORWARD_FORBIDDEN = '403: you need permission to get and create pods/portforward';

/** Local ports that forward to ports of pods, including ports that listen on the pod's loopback only. Other users cannot use them. */
export class Tunnels {
  readonly #config: KubeConfig;
  readonly #namespace: string;
  /** By pod and port. */
  readonly #ports = new Map<string, Promise<number>>();
  readonly #servers = new Set<Server>();
  readonly #sockets = new Set<Socket>();
  /** Why the last connection to a pod failed, by pod. */
  readonly #refused = new Map<string, string>();

  constructor(config: ClusterConfig, namespace: string) {
    this.#config = forWebSockets(config);
    this.#namespace = namespace;
  }

  /** Returns a port of 127.0.0.1 that forwards to this port of the pod. Connects only when the local port is used. */
  to(pod: string, port: number): Promise<number> {
    const key = `${pod}:${port}`;
    const local = this.#ports.get(key) ?? this.#listen(pod, port);
    this.#ports.set(key, local);
    return local;
  }

  /** Why the last connection to this pod failed, if the API server said so. */
  refusal(pod: string): string | undefined {
    return this.#refused.get(pod);
  }

  /** Why connections to pods failed. */
  get refusals(): readonly string[] {
    return [...this.#refused].map(([pod, why]) => `${pod}: ${why}`);
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all([...this.#servers].map((server) => new Promise((resolve) => server.close(resolve))));
  }

  #listen(pod: string, port: number): Promise<number> {
    const options = { pauseOnConnect: true, noDelay: true };
    const server = createServer(options, (socket) => void this.#connect(socket, pod, port));
    admitOwnUserOnly(server);
    this.#servers.add(server);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen(0, '127.0.0.1', () => {
        const address = server.address();
        resolve(typeof address === 'object' && address !== null ? address.port : 0);
      });
    });
  }

  async #connect(socket: Socket, pod: string, port: number): Promise<void> {
    this.#sockets.add(socket);
    socket.on('error', () => undefined);
    socket.on('close', () => this.#sockets.delete(socket));
    // Channel 0 has the data, and channel 1 errors. Each begins with two bytes for the port.
    const begun = new Set<number>();
    const receive = (channel: number, message: Buffer): boolean => {
      const bytes = begun.has(channel) ? message : message.subarray(2);
      begun.add(channel);
      if (channel === 0) socket.write(bytes);
      else if (channel === 1 && bytes.length > 0) {
        this.#refused.set(pod, printable(bytes.toString('utf8')).trim().slice(0, 200));
        socket.destroy();
      }
      return channel <= 1;
    };
    try {
      // The library's PortForward loads its whole API, which takes a second and 60 MB.
      const { WebSocketHandler } = await import('@kubernetes/client-node/dist/web-socket-handler.js');
      const path = `/api/v1/namespaces/${this.#namespace}/pods/${pod}/portforward?ports=${port}`;
      const opened = await new WebSocketHandler(this.#config).connect(path, null, receive);
      WebSocketHandler.handleStandardInput(opened, socket);
      opened.onclose = () => socket.destroy();
      opened.onerror = () => socket.destroy();
      socket.on('close', () => opened.close());
      this.#refused.delete(pod);
      if (socket.destroyed) opened.close();
      else socket.resume();
    } catch (error) {
      this.#refused.set(pod, whyRefused(error));
      socket.destroy();
    }
  }
}

/** The library opens a WebSocket with what these two methods give, so it gets the same credentials and proxy as requests. */
function forWebSockets(config: ClusterConfig): KubeConfig {
  const { server = '', proxyUrl } = config.getCurrentCluster() ?? {};
  const used: Pick<KubeConfig, 'getCurrentCluster' | 'applyToHTTPSOptions'> = {
    getCurrentCluster: () => ({ name: config.getCurrentContext(), server, skipTLSVerify: false }),
    async applyToHTTPSOptions(options: RequestOptions) {
      await config.applyToHTTPSOptions(options);
      const open = connectorTo(new URL(server), proxyUrl === undefined ? undefined : new URL(proxyUrl), options);
      const socket = await open();
      options.createConnection = () => socket;
    },
  };
  return used as KubeConfig;
}

function whyRefused(error: unknown): string {
  // The ws library rejects with an event that has the error's message.
  const { message } = error as { readonly message?: unknown };
  if (typeof message !== 'string' || message === '') return 'the API server refused to forward the port';
  // A WebSocket is opened with GET. From Kubernetes 1.35, the API server checks `create` as well.
  return message.endsWith('response: 403') ? FORWARD_FORBIDDEN : message;
}
