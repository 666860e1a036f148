/** Port-forwarding to pods through the API server, with one WebSocket per connection. */
import { createServer, type Server, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import type { KubeConfig, PortForward } from '@kubernetes/client-node';
import { printable } from './exchange.ts';

/** The refusal for a user who may not forward ports. */
export const FORWARD_FORBIDDEN = '403: you need permission to get and create pods/portforward';

/** Local ports that forward to ports of pods, including ports that listen on the pod's loopback only. */
export class Tunnels {
  readonly #config: () => Promise<KubeConfig>;
  #forwarder: Promise<PortForward> | undefined;
  readonly #namespace: string;
  /** By pod and port. */
  readonly #ports = new Map<string, Promise<number>>();
  readonly #servers = new Set<Server>();
  readonly #sockets = new Set<Socket>();
  /** Why the last connection to a pod failed, by pod. */
  readonly #refused = new Map<string, string>();

  /** @param config called when the first connection is made */
  constructor(config: () => Promise<KubeConfig>, namespace: string) {
    this.#config = config;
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

  #forward(): Promise<PortForward> {
    this.#forwarder ??= this.#config().then(async (config) => {
      const { PortForward } = await import('@kubernetes/client-node');
      return new PortForward(config);
    });
    return this.#forwarder;
  }

  #listen(pod: string, port: number): Promise<number> {
    const options = { pauseOnConnect: true, noDelay: true };
    const server = createServer(options, (socket) => void this.#connect(socket, pod, port));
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
    const errors = new PassThrough();
    errors.on('data', (bytes: Buffer) => {
      if (bytes.length === 0) return;
      this.#refused.set(pod, printable(bytes.toString('utf8')).trim().slice(0, 200));
      socket.destroy();
    });
    try {
      const opened = await (await this.#forward()).portForward(this.#namespace, pod, [port], socket, errors, socket);
      if (typeof opened === 'function') throw new Error('the forwarder did not open a connection');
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

function whyRefused(error: unknown): string {
  // The ws library rejects with an event that has the error's message.
  const { message } = error as { readonly message?: unknown };
  if (typeof message !== 'string' || message === '') return 'the API server refused to forward the port';
  // A WebSocket is opened with GET. From Kubernetes 1.35, the API server checks `create` as well.
  return message.endsWith('response: 403') ? FORWARD_FORBIDDEN : message;
}
