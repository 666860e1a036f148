/** An API server and proxies on loopback that record what they receive, and a folder for kubeconfigs and plugins. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as httpServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as httpsServer } from 'node:https';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import { WebSocketServer } from 'ws';
import { stringify } from 'yaml';
import { newCertificate } from '../../../../src/embedded/server/certificate.ts';

export const serverPair = newCertificate(Date.now());
export const clientPair = newCertificate(Date.now());
export const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** What identifies a request: its Authorization and Impersonate headers, `certificate`, `sni` and `proxy`. */
export type Seen = Readonly<Record<string, unknown>>;

export class Stage {
  readonly folder = mkdtempSync(join(tmpdir(), 'murmur-kubeconfig-'));
  /** Nothing is inherited, so that the proxies of this machine are not used. */
  readonly env: Record<string, string> = { PATH: '/usr/bin:/bin', HOME: this.folder };
  readonly seen: Seen[] = [];
  readonly paths: string[] = [];
  /** Headers Authorization that are answered with 401. */
  readonly rejected = new Set<string>();
  port = 0;
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Duplex>();
  /** What a proxy was asked for, by the port from which it connected to the API server. */
  readonly #tunnels = new Map<number | undefined, string>();

  static async start(): Promise<Stage> {
    const stage = new Stage();
    const tls = { key: serverPair.key, cert: serverPair.certificate, requestCert: true, rejectUnauthorized: false };
    stage.port = await stage.#serve(httpsServer(tls));
    return stage;
  }

  /** Starts a second API server without TLS. Proxies then lead to it. */
  async plain(): Promise<void> {
    this.port = await this.#serve(httpServer());
  }

  /** Writes a file below the folder, as YAML unless it is text. */
  write(name: string, content: string | object): string {
    const file = join(this.folder, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, typeof content === 'string' ? content : stringify(content), { mode: 0o700 });
    return file;
  }

  /** A kubeconfig with one context. */
  config(user: object, cluster: object = {}) {
    const trust = { 'certificate-authority-data': base64(serverPair.certificate) };
    return {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'one',
      contexts: [{ name: 'one', context: { cluster: 'c', user: 'u' } }],
      clusters: [{ name: 'c', cluster: { server: `https://127.0.0.1:${this.port}`, ...trust, ...cluster } }],
      users: [{ name: 'u', user }],
    };
  }

  /** Sets KUBECONFIG to these files, which are written as `0/config`, `1/config` and so on. */
  use(...files: readonly (string | object)[]): void {
    this.env.KUBECONFIG = files.map((file, index) => this.write(`${index}/config`, file)).join(':');
  }

  /** Writes a plugin that records its runs and prints this status. `$RUN` in it is the number of the run. */
  plugin(status: object, fields: object = {}, before = ''): { readonly exec: object } {
    const exec = {
      apiVersion: 'client.authentication.k8s.io/v1',
      command: './bin/plugin',
      interactiveMode: 'Never',
      ...fields,
    };
    const printed = JSON.stringify({ apiVersion: exec.apiVersion, kind: 'ExecCredential', status });
    const runs = this.write('runs', '');
    const record = `printf '%s\\n' "$KUBERNETES_EXEC_INFO" | grep . >> '${runs}'\nRUN=$(grep -c . '${runs}')`;
    this.write('0/bin/plugin', `#!/bin/sh\n${record}\n${before}\ncat <<END\n${printed}\nEND\n`);
    return { exec };
  }

  /** KUBERNETES_EXEC_INFO of each run of the plugin. */
  runs(): readonly unknown[] {
    const lines = readFileSync(join(this.folder, 'runs'), 'utf8').split('\n');
    return lines.filter((line) => line !== '').map((line) => JSON.parse(line));
  }

  /** Starts a proxy, which leads to the API server whatever it is asked for. @returns its host and port */
  async httpProxy({ tls = false, refuses = false } = {}): Promise<string> {
    const proxy = tls ? httpsServer({ key: serverPair.key, cert: serverPair.certificate }) : httpServer();
    proxy.on('connect', ({ url, headers }: IncomingMessage, socket: Socket) => {
      if (refuses) return void socket.end('HTTP/1.1 407 Proxy Authentication Required\r\nContent-Length: 0\r\n\r\n');
      const login = Buffer.from(headers['proxy-authorization']?.slice(6) ?? '', 'base64').toString();
      this.#tunnel(socket, `CONNECT ${url} ${login}`, 'HTTP/1.1 200 OK\r\n\r\n');
    });
    proxy.on('request', (request: IncomingMessage, response: ServerResponse) => {
      this.#tunnels.set(request.socket.remotePort, `forward ${new URL(request.url ?? '').host}`);
      this.#answer(request, response);
    });
    return `127.0.0.1:${await this.#listen(proxy)}`;
  }

  /** The same for SOCKS 5 (RFC 1928 and 1929). */
  async socksProxy(): Promise<string> {
    const proxy = createServer(async (socket) => {
      const next = async (): Promise<Buffer> => new Promise((resolve) => socket.once('data', resolve));
      const hasLogin = (await next()).subarray(2).includes(2);
      socket.write(Buffer.of(5, hasLogin ? 2 : 0));
      let login = '';
      if (hasLogin) {
        const bytes = await next();
        login = `${bytes.subarray(2, 2 + bytes[1]!)}:${bytes.subarray(3 + bytes[1]!)}`;
        socket.write(Buffer.of(1, 0));
      }
      const asked = await next();
      const address = asked.subarray(4, -2);
      const host = { 1: address.join('.'), 3: String(address.subarray(1)) }[asked[3]!] ?? address.toString('hex');
      const target = `${host}:${asked.readUInt16BE(asked.length - 2)}`;
      this.#tunnel(socket, `SOCKS ${target} ${login}`, Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
    });
    return `127.0.0.1:${await this.#listen(proxy)}`;
  }

  async stop(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(this.#servers.map((server) => new Promise((resolve) => server.close(resolve))));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #serve(server: Server): Promise<number> {
    const sockets = new WebSocketServer({ noServer: true });
    server.on('request', (request: IncomingMessage, response: ServerResponse) => this.#answer(request, response));
    server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
      this.#record(request);
      // The first message of a channel starts with the port.
      sockets.handleUpgrade(request, socket, head, (opened) => opened.send(Buffer.from('\0\0\0forwarded')));
    });
    return this.#listen(server);
  }

  #answer(request: IncomingMessage, response: ServerResponse): void {
    this.#record(request);
    response.writeHead(this.rejected.has(request.headers.authorization ?? '') ? 401 : 200, {
      'content-type': 'application/json',
    });
    response.end(request.url?.includes('watch=') ? '' : '{"metadata":{"resourceVersion":"1"},"items":[]}');
  }

  #record({ headersDistinct, socket, url }: IncomingMessage): void {
    const headers = Object.entries(headersDistinct)
      .filter(([name]) => /^(authorization$|impersonate-)/.test(name))
      .map(([name, values = []]) => [name, values.map((value) => Buffer.from(value, 'latin1').toString())]);
    const tls = socket as Partial<TLSSocket>;
    const shown = tls.getPeerCertificate?.().fingerprint256;
    const more = {
      certificate: shown && shown === new X509Certificate(clientPair.certificate).fingerprint256,
      sni: tls.servername,
      proxy: this.#tunnels.get(socket.remotePort),
    };
    this.seen.push(Object.fromEntries([...headers, ...Object.entries(more).filter(([, value]) => value)]));
    this.paths.push(url ?? '');
  }

  #tunnel(socket: Socket, asked: string, reply: string | Buffer): void {
    const onward = connect(this.port, '127.0.0.1', () => {
      this.#tunnels.set(onward.localPort, asked.trim());
      socket.write(reply);
      socket.pipe(onward).pipe(socket);
    });
    this.#track(onward);
    this.#track(socket);
  }

  #track(socket: Duplex): void {
    this.#sockets.add(socket.on('error', () => socket.destroy()));
  }

  async #listen(server: Server): Promise<number> {
    this.#servers.push(server.on('connection', (socket) => this.#track(socket)));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  }
}
