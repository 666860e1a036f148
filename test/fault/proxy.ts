import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { KubeConfig } from '@kubernetes/client-node';
import { Agent, type Dispatcher } from 'undici';
import type { Access } from '../apiserver/control-plane.ts';
import { freePort } from '../free-port.ts';
import { type Fault, ofEvents, type Rule, statusOf } from './fault.ts';
import { type Asked, askedBy } from './parse-request.ts';

/** A request to the proxy, forwarded or not. */
export interface Passed extends Asked {
  /** ms on the monotonic clock. */
  readonly at: number;
  /** HTTP status, 0 if there is no response yet. */
  status: number;
  /** Faults that affected it or the events of its watch. */
  readonly faults: Fault['do'][];
}

interface Exchange {
  readonly passed: Passed;
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborted when the client has disconnected. */
  readonly gone: AbortSignal;
  /** If true, no more data is sent to the client. */
  muted: boolean;
}

/** Hop-by-hop headers, which are not forwarded. */
const HOP_BY_HOP = new Set(['connection', 'host', 'keep-alive', 'transfer-encoding', 'content-length']);

/**
 * A proxy between an operator and a real API server. Rules define which requests fail and how. It can also answer lists
 * and watches from an earlier revision of etcd, like an API server that lags behind, while writes and reads of single
 * objects work normally.
 */
export class FaultProxy {
  readonly log: Passed[] = [];
  /** Largest page size of lists. */
  pageSize: number | undefined;
  readonly #target: string;
  readonly #upstream: Agent;
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #exchanges = new Set<Exchange>();
  readonly #rules = new Set<{ readonly rule: Rule; left: number }>();
  readonly #port: number;
  #silent = false;
  #past:
    | { readonly revision: bigint; readonly only: string | undefined; readonly over: PromiseWithResolvers<void> }
    | undefined;

  private constructor(access: Access, port: number) {
    this.#port = port;
    this.#target = access.url;
    // Node's HTTP/2 can allocate memory without end when it resets a stream (nodejs/node#52952).
    this.#upstream = new Agent({ allowH2: false, connect: { ca: access.ca }, headersTimeout: 0, bodyTimeout: 0 });
    this.#server = createServer((request, response) => void this.#take(request, response));
    this.#server.on('connection', (socket) => {
      this.#sockets.add(socket);
      socket.on('error', () => undefined);
      socket.once('close', () => this.#sockets.delete(socket));
    });
  }

  static async start(access: Access): Promise<FaultProxy> {
    const proxy = new FaultProxy(access, await freePort());
    await proxy.#listen();
    return proxy;
  }

  /** Returns a kubeconfig for the same account that uses this proxy. */
  config(account: KubeConfig): KubeConfig {
    const config = new KubeConfig();
    config.loadFromClusterAndUser(
      { name: 'proxy', server: `http://127.0.0.1:${this.#port}`, skipTLSVerify: true },
      { ...account.getCurrentUser(), name: 'account' },
    );
    return config;
  }

  /** Adds a rule. The first matching rule applies. Returns a function that removes it. */
  rule(rule: Rule): () => void {
    const entry = { rule, left: rule.times ?? Number.POSITIVE_INFINITY };
    this.#rules.add(entry);
    return () => this.#rules.delete(entry);
  }

  /** Removes all rules. */
  clear(): void {
    this.#rules.clear();
  }

  /** Resets all connections. */
  reset(): void {
    for (const socket of this.#sockets) socket.resetAndDestroy();
  }

  /** Simulates an outage: connections are reset, and refused until {@link back}. */
  async away(): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.reset();
    await closed;
  }

  async back(): Promise<void> {
    await this.#listen();
  }

  /**
   * Simulates a half-open network: connections stay open, but no data passes. Connections that were opened meanwhile
   * stay silent.
   */
  set silent(silent: boolean) {
    this.#silent = silent;
    if (silent) for (const exchange of this.#exchanges) exchange.muted = true;
  }

  /**
   * Answers lists and watches with the state at `revision`, until {@link present} is called.
   * @param only affects only this resource
   */
  past(revision: string, only?: string): void {
    this.#past = { revision: BigInt(revision), only, over: Promise.withResolvers() };
  }

  #pastOf({ resource }: Asked): bigint | undefined {
    const { revision, only = resource } = this.#past ?? {};
    return only === resource ? revision : undefined;
  }

  /** Returns to the current state, and sends the changes that were held back. */
  present(): void {
    this.#past?.over.resolve();
    this.#past = undefined;
  }

  async stop(): Promise<void> {
    this.present();
    if (this.#server.listening) await this.away();
    await this.#upstream.destroy();
  }

  async #listen(): Promise<void> {
    this.#server.listen(this.#port, '127.0.0.1');
    await once(this.#server, 'listening');
  }

  async #take(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const leaving = new AbortController();
    const passed: Passed = { ...askedBy(request), at: performance.now(), status: 0, faults: [] };
    const exchange: Exchange = { passed, request, response, gone: leaving.signal, muted: this.#silent };
    this.log.push(passed);
    this.#exchanges.add(exchange);
    response.once('close', () => {
      this.#exchanges.delete(exchange);
      leaving.abort();
    });
    try {
      await this.#pass(exchange);
    } catch {
      // The client or the server has closed the connection.
      request.socket.destroy();
    }
  }

  async #pass(exchange: Exchange): Promise<void> {
    const { passed, request, response } = exchange;
    const body = await bytesOf(request);
    if (this.#silent) return;
    const fault = this.#befalls(passed, false);
    switch (fault?.do) {
      case 'refuse': {
        const { code, reason, retryAfterSeconds } = fault;
        passed.status = code;
        response.writeHead(code, {
          'content-type': 'application/json',
          ...(retryAfterSeconds === undefined ? {} : { 'retry-after': String(retryAfterSeconds) }),
        });
        response.end(JSON.stringify(statusOf(code, reason, retryAfterSeconds)));
        return;
      }
      case 'reset':
        request.socket.resetAndDestroy();
        return;
      case 'hang':
        return;
      case 'stall':
        passed.status = 200;
        response.writeHead(200, { 'content-type': 'application/json' }).flushHeaders();
        return;
    }
    const past = this.#pastOf(passed);
    if (passed.verb === 'watch' && past !== undefined && passed.url.searchParams.has('sendInitialEvents')) {
      await this.#showPast(exchange, past);
      return;
    }
    const answer = await this.#ask(exchange, this.#pathOf(passed), body);
    if (fault?.do === 'lose') {
      await answer.body.dump();
      request.socket.resetAndDestroy();
      return;
    }
    passed.status = answer.statusCode;
    const headers = Object.entries(answer.headers).filter(([name]) => !HOP_BY_HOP.has(name));
    response.writeHead(answer.statusCode, Object.fromEntries(headers) as Record<string, string>);
    response.flushHeaders();
    if (passed.verb === 'watch' && answer.statusCode < 300) await this.#stream(exchange, answer.body);
    else for await (const chunk of answer.body) await this.#write(exchange, chunk as Buffer, fault);
    response.end();
  }

  #ask({ passed, request, gone }: Exchange, path: string, body: Buffer): Promise<Dispatcher.ResponseData> {
    const headers = Object.entries(request.headers).filter(([name]) => !HOP_BY_HOP.has(name));
    return this.#upstream.request({
      origin: this.#target,
      path,
      method: passed.method as Dispatcher.HttpMethod,
      headers: Object.fromEntries(headers) as Record<string, string>,
      body: body.length === 0 ? null : body,
      signal: gone,
    });
  }

  /** The requested path, with the configured page size and revision. */
  #pathOf(passed: Asked): string {
    const { verb, url } = passed;
    const { pathname, searchParams } = url;
    const past = this.#pastOf(passed);
    const asked = new URLSearchParams(searchParams);
    if (verb === 'list') {
      if (past !== undefined && !asked.has('continue')) {
        asked.set('resourceVersion', String(past));
        asked.set('resourceVersionMatch', 'Exact');
      }
      if (this.pageSize !== undefined && asked.has('limit')) asked.set('limit', String(this.pageSize));
    }
    return asked.size === 0 ? pathname : `${pathname}?${asked}`;
  }

  /** Answers a streaming list (sendInitialEvents) with the old state, then sends the changes since. */
  async #showPast(exchange: Exchange, revision: bigint): Promise<void> {
    const { passed, response } = exchange;
    const { pathname, searchParams } = passed.url;
    const selection = [...searchParams].filter(([name]) => name.endsWith('Selector'));
    const at = { resourceVersion: String(revision) };
    const then = new URLSearchParams([...selection, ...Object.entries({ ...at, resourceVersionMatch: 'Exact' })]);
    const answer = await this.#ask(exchange, `${pathname}?${then}`, Buffer.alloc(0));
    const list = (await answer.body.json()) as { items: object[] };
    const timeout = searchParams.get('timeoutSeconds') ?? '60';
    const since = new URLSearchParams([
      ...selection,
      ...Object.entries({ ...at, watch: '1', allowWatchBookmarks: 'true', timeoutSeconds: timeout }),
    ]);
    const changes = await this.#ask(exchange, `${pathname}?${since}`, Buffer.alloc(0));
    passed.status = 200;
    response.writeHead(200, { 'content-type': 'application/json' });
    const annotations = { 'k8s.io/initial-events-end': 'true' };
    const events = [
      ...list.items.map((object) => ({ type: 'ADDED', object })),
      { type: 'BOOKMARK', object: { metadata: { ...at, annotations } } },
    ];
    for (const event of events) response.write(`${JSON.stringify(event)}\n`);
    await this.#stream(exchange, changes.body);
    response.end();
  }

  /** Forwards a watch event by event. */
  async #stream(exchange: Exchange, body: AsyncIterable<Buffer>): Promise<void> {
    const before: Buffer[] = [];
    for await (const line of linesOf(body)) {
      await this.#untilShown(exchange, line);
      const fault = this.#befalls(exchange.passed, true);
      const end = await this.#event(exchange, line, fault, before);
      if (end) return;
      before.push(line);
    }
  }

  /** Forwards one event, with faults. @returns whether the watch has ended */
  async #event(
    exchange: Exchange,
    line: Buffer,
    fault: Fault | undefined,
    before: readonly Buffer[],
  ): Promise<boolean> {
    const { request } = exchange;
    switch (fault?.do) {
      case 'mute':
        exchange.muted = true;
        return false;
      case 'error': {
        const event = { type: 'ERROR', object: statusOf(fault.code, fault.reason) };
        await this.#write(exchange, Buffer.from(`${JSON.stringify(event)}\n`));
        return true;
      }
      case 'break': {
        if (fault.where === 'inside') await this.#write(exchange, line.subarray(0, line.length / 2));
        if (fault.how === 'end') return true;
        // After all data was sent.
        await setTimeout(1);
        request.socket.resetAndDestroy();
        return true;
      }
      case 'repeat':
        for (const one of [line, ...before, line]) await this.#write(exchange, one);
        return false;
    }
    const body = this.#findRule(exchange.passed, (one) => one.do === 'drip');
    await this.#write(exchange, line, body?.rule.fault);
    return false;
  }

  /** Holds back events that are newer than the shown revision. */
  async #untilShown({ passed, gone }: Exchange, line: Buffer): Promise<void> {
    const past = this.#past;
    if (past === undefined || this.#pastOf(passed) === undefined) return;
    const { object } = JSON.parse(line.toString()) as { object?: { metadata?: { resourceVersion?: string } } };
    if (BigInt(object?.metadata?.resourceVersion ?? 0) <= past.revision) return;
    await Promise.race([past.over.promise, once(gone, 'abort')]);
    gone.throwIfAborted();
  }

  async #write({ response, gone, muted }: Exchange, bytes: Buffer, fault?: Fault): Promise<void> {
    if (muted) return;
    if (fault?.do !== 'drip') {
      response.write(bytes);
      return;
    }
    for (let at = 0; at < bytes.length; at += fault.bytes) {
      gone.throwIfAborted();
      response.write(bytes.subarray(at, at + fault.bytes));
      await setTimeout(fault.everyMs);
    }
  }

  /** The fault of the first matching rule, for this request or the next event of its watch. */
  #befalls(passed: Passed, event: boolean): Fault | undefined {
    const found = this.#findRule(passed, (fault) => ofEvents.has(fault.do) === event);
    if (found === undefined) return undefined;
    found.left -= 1;
    passed.faults.push(found.rule.fault.do);
    return found.rule.fault;
  }

  #findRule(passed: Passed, fits: (fault: Fault) => boolean): { readonly rule: Rule; left: number } | undefined {
    for (const entry of this.#rules) {
      if (entry.left > 0 && fits(entry.rule.fault) && entry.rule.on(passed)) return entry;
    }
    return undefined;
  }
}

async function bytesOf(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  for await (const chunk of request) chunks.push(chunk as Buffer);
  return Buffer.concat(chunks);
}

/** Splits a body after each newline. */
async function* linesOf(body: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let pending = Buffer.alloc(0);
  for await (const chunk of body) {
    pending = Buffer.concat([pending, chunk]);
    for (let end = pending.indexOf('\n'); end >= 0; end = pending.indexOf('\n')) {
      yield pending.subarray(0, end + 1);
      pending = pending.subarray(end + 1);
    }
  }
}
