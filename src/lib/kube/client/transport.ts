import type { RequestOptions } from 'node:https';
import { type buildConnector, type Dispatcher, Pool, ProxyAgent } from 'undici';
import { type Clock, errorMessage, untilAborted } from '../../base/index.ts';
import { CredentialsUnavailable, DeadlineExceeded } from '../errors.ts';
import type { ClusterConfig } from './cluster-config.ts';
import { connectorTo, type TlsOptions } from './connector.ts';

/** One HTTP request, without any knowledge of Kubernetes. */
export interface TransportRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** Path and query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string | undefined;
  /** Aborts the request and the response. */
  readonly signal: AbortSignal;
  /** For watches, which do not share the connections of short requests. */
  readonly streaming: boolean;
  /**
   * Called right before the first byte is sent, however long the request has waited for a connection. If it throws, nothing
   * is sent, and the request fails with this error.
   */
  readonly gate?: (() => void) | undefined;
}

export interface TransportResponse {
  readonly status: number;
  readonly retryAfter: string | undefined;
  /** Time at which the server answered, as in the header `date`. */
  readonly date?: string | undefined;
  /** All headers, by their names in lower case. */
  readonly headers?: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: AsyncIterable<Uint8Array>;
}

/** Sends requests to one cluster. Tests can replace it. */
export interface Transport {
  /** Host and port, for metrics. */
  readonly host: string;
  request(request: TransportRequest): Promise<TransportResponse>;
  /** Called after a 401: credentials are read again for the next request. */
  refreshCredentials(): void;
  close(): Promise<void>;
}

export interface HttpTransportOptions {
  readonly config: ClusterConfig;
  readonly clock: Clock;
  /** Maximum number of connections for short requests. Further requests wait. Default 32. */
  readonly connections?: number | undefined;
  /** How often credentials and CA are read again, since tokens are rotated. ms, default 60 000. */
  readonly credentialsMs?: number | undefined;
}

interface Credentials {
  /** What the ClusterConfig gave. */
  readonly options: RequestOptions;
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly dispatchers: { readonly short: Dispatcher; readonly streams: Dispatcher };
  /** TLS options of the connections. When they change, new connections are opened. */
  readonly tlsKey: string;
  readonly readAt: number;
  /** Unix ms. */
  readonly expiresAt: number | undefined;
}

/**
 * Sends requests with undici. Address, credentials and CA come from a ClusterConfig. All clients of a cluster share the
 * connections. It uses HTTP/1.1, with one connection for each watch, so that a stuck watch delays nothing else.
 */
export class HttpTransport implements Transport {
  readonly host: string;
  readonly #options: HttpTransportOptions;
  readonly #origin: string;
  readonly #basePath: string;
  #credentials: Promise<Credentials> | undefined;
  #current: Credentials | undefined;

  constructor(options: HttpTransportOptions) {
    const server = options.config.getCurrentCluster()?.server;
    if (server === undefined) {
      throw new Error(
        `the kubeconfig has no cluster for its current context "${options.config.getCurrentContext()}". Choose one with: kubectl config use-context`,
      );
    }
    const url = new URL(server);
    this.#options = options;
    this.#origin = url.origin;
    this.#basePath = url.pathname.replace(/\/$/, '');
    this.host = url.host;
  }

  async request(request: TransportRequest): Promise<TransportResponse> {
    const { options, headers, dispatchers } = await this.#credentialsFor(request);
    request.signal.throwIfAborted();
    const pending = (request.streaming ? dispatchers.streams : dispatchers.short).request({
      origin: this.#origin,
      path: this.#basePath + request.path,
      method: request.method,
      headers: { ...headers, ...request.headers },
      body: request.body ?? null,
      signal: request.signal,
      // Otherwise undici closes the connection after a DELETE with a body.
      reset: false,
      // Callers set all deadlines, on their own clock.
      headersTimeout: 0,
      bodyTimeout: 0,
      gate: request.gate,
    } as Dispatcher.RequestOptions);
    // undici checks the signal only once it has a connection. This ends the call even if a connection is never established.
    const response = await untilAborted(pending, request.signal);
    if (response.statusCode === 401 && this.#options.config.rejected?.(options) === true) this.refreshCredentials();
    const retryAfter = response.headers['retry-after'];
    const { date } = response.headers;
    return {
      status: response.statusCode,
      retryAfter: Array.isArray(retryAfter) ? retryAfter[0] : retryAfter,
      date: Array.isArray(date) ? date[0] : date,
      headers: response.headers,
      body: response.body,
    };
  }

  refreshCredentials(): void {
    this.#credentials = undefined;
  }

  async close(): Promise<void> {
    const current = this.#current;
    this.#current = undefined;
    this.#credentials = undefined;
    await Promise.all([current?.dispatchers.short.destroy(), current?.dispatchers.streams.destroy()]);
  }

  /** A request can end while the credentials are still being read. The next request then gets them. */
  async #credentialsFor({ signal }: TransportRequest): Promise<Credentials> {
    signal.throwIfAborted();
    try {
      return await untilAborted(this.#fresh(), signal);
    } catch (cause) {
      if (!signal.aborted)
        throw new CredentialsUnavailable({ attempt: 'get credentials', code: 0, cause }, errorMessage(cause));
      if (!(signal.reason instanceof DeadlineExceeded)) throw signal.reason;
      throw new CredentialsUnavailable(
        { attempt: signal.reason.attempt, code: 0 },
        'not sent, since the credentials were not ready in time. A credential plugin may be waiting for a sign-in',
      );
    }
  }

  #fresh(): Promise<Credentials> {
    const { clock, credentialsMs = 60_000 } = this.#options;
    const age = this.#current === undefined ? 0 : clock.monotonic() - this.#current.readAt;
    const expired = clock.now() >= (this.#current?.expiresAt ?? Number.POSITIVE_INFINITY);
    if (this.#credentials === undefined || age > credentialsMs || expired) {
      const reading = this.#read();
      this.#credentials = reading;
      reading.catch(() => {
        if (this.#credentials === reading) this.#credentials = undefined;
      });
      // Reading twice at the same time would open two sets of connections.
      if (this.#current !== undefined)
        this.#current = { ...this.#current, readAt: clock.monotonic(), expiresAt: undefined };
    }
    return this.#credentials;
  }

  async #read(): Promise<Credentials> {
    const { config, clock } = this.#options;
    const options: RequestOptions = {};
    await config.applyToHTTPSOptions(options);
    const headers: Record<string, string | string[]> = {};
    for (const [name, value] of Object.entries(options.headers ?? {})) {
      headers[name] = Array.isArray(value) ? value : String(value);
    }
    if (typeof options.auth === 'string') {
      headers.Authorization = `Basic ${Buffer.from(options.auth).toString('base64')}`;
    }
    const tls = {
      ca: options.ca,
      cert: options.cert,
      key: options.key,
      rejectUnauthorized: options.rejectUnauthorized,
      servername: options.servername,
    };
    const tlsKey = JSON.stringify(tls, (_, value: unknown) =>
      Buffer.isBuffer(value) ? value.toString('base64') : value,
    );
    const before = this.#current;
    const dispatchers = before?.tlsKey === tlsKey ? before.dispatchers : this.#connect(tls);
    if (before !== undefined && before.dispatchers !== dispatchers) {
      // Running requests finish on the old connections. New ones use the new connections.
      void before.dispatchers.short.close();
      void before.dispatchers.streams.close();
    }
    this.#current = {
      options,
      headers,
      dispatchers,
      tlsKey,
      readAt: clock.monotonic(),
      expiresAt: config.expiresAt?.(options),
    };
    return this.#current;
  }

  #connect(tls: TlsOptions): Credentials['dispatchers'] {
    const { config, connections = 32 } = this.#options;
    const server = new URL(this.#origin);
    const proxyUrl = config.getCurrentCluster()?.proxyUrl;
    const proxy = proxyUrl === undefined ? undefined : new URL(proxyUrl);
    if (server.protocol === 'http:' && proxy?.protocol.startsWith('http')) {
      // HTTP proxies forward plain requests, and often refuse a tunnel for them.
      const agent = new ProxyAgent({ uri: proxy.href, allowH2: false });
      return { short: agent.compose(gated), streams: agent };
    }
    const open = connectorTo(server, proxy, tls);
    const connect: buildConnector.connector = (_target, done) =>
      void open().then(
        (socket) => done(null, socket),
        (error: Error) => done(error, null),
      );
    const keep = { keepAliveTimeout: 60_000, pipelining: 1, allowH2: false, connect };
    return {
      short: new Pool(this.#origin, { ...keep, connections }).compose(gated),
      streams: new Pool(this.#origin, { ...keep, connections: null }),
    };
  }
}

/** undici calls `onRequestStart` when it has a connection, right before it writes to it. */
const gated: Dispatcher.DispatcherComposeInterceptor = (dispatch) => (options, handler) => {
  const { gate } = options as { readonly gate?: () => void };
  if (gate === undefined) return dispatch(options, handler);
  const start = handler.onRequestStart?.bind(handler);
  handler.onRequestStart = (...request) => {
    gate();
    start?.(...request);
  };
  return dispatch(options, handler);
};
