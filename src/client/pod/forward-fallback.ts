/**
 * Reaches validators through a port forward where the pod proxy cannot.
 *
 * The pod proxy connects from the control plane to the pod's address. Firewalls and NetworkPolicies often drop these packets,
 * and then the request hangs. A port forward goes through the kubelet, which the control plane can reach. It is also the only way to
 * the routes that are for a validator's owner.
 */
import { Readable } from 'node:stream';
import { PORTS } from '../../api/index.ts';
import { type Clock, isRecord } from '../../lib/base/index.ts';
import type { Transport, TransportRequest, TransportResponse } from '../../lib/kube/index.ts';
import { reasonOf } from '../errors.ts';
import { MAX_JSON_BYTES, parseJson, readBytes, refusalOf, unproxied } from './exchange.ts';
import { requestOverTunnel } from './over-tunnel.ts';
import type { Tunnels } from './tunnels.ts';

/** How long the preferred route may take before the other one is tried too. */
const HEAD_START_MS = 2000;
/** The same while no route has answered yet. */
const FIRST_HEAD_START_MS = 250;

type Route = 'proxy' | 'forward';
const routeNames = { proxy: 'the pod proxy', forward: 'the port forward' } as const;

export interface ForwardFallbackOptions {
  readonly transport: Transport;
  /** Port forwards to pods of `namespace`. The caller closes them. */
  readonly tunnels: Pick<Tunnels, 'to' | 'refusal'>;
  readonly namespace: string;
  readonly clock: Clock;
  /** The route that is expected to answer. */
  readonly preferred?: Route;
}

/**
 * A transport that races the two routes to a validator, as Happy Eyeballs (RFC 8305) races two addresses. The route that has
 * answered last goes first. A validator may get a request twice, which is safe because no request changes it. A `streaming`
 * request is costly, and takes the second route only if the first one fails. Other requests pass unchanged.
 */
export class ForwardFallback implements Transport {
  readonly host: string;
  readonly #options: ForwardFallbackOptions;
  #preferred: Route | undefined;

  constructor(options: ForwardFallbackOptions) {
    this.#options = options;
    this.#preferred = options.preferred;
    this.host = options.transport.host;
  }

  request(request: TransportRequest): Promise<TransportResponse> {
    const target = unproxied(request.path);
    if (target?.namespace !== this.#options.namespace) return this.#options.transport.request(request);
    return this.#race(request, {
      proxy: (signal) => this.#proxy({ ...request, signal }),
      forward: (signal) => this.#forward(target.pod, { ...request, path: target.path, signal }),
    });
  }

  refreshCredentials(): void {
    this.#options.transport.refreshCredentials();
  }

  async close(): Promise<void> {
    await this.#options.transport.close();
  }

  /** Each route returns the validator's answer, or throws. @throws Error with the reasons of both routes */
  async #race(
    { signal, streaming }: TransportRequest,
    routes: Readonly<Record<Route, (signal: AbortSignal) => Promise<TransportResponse>>>,
  ): Promise<TransportResponse> {
    signal.throwIfAborted();
    const first = this.#preferred ?? 'proxy';
    const headStartMs = this.#preferred === undefined ? FIRST_HEAD_START_MS : HEAD_START_MS;
    const second = otherThan(first);
    const stops = { proxy: new AbortController(), forward: new AbortController() };
    const failures: Partial<Record<Route, string>> = {};
    const secondMayStart = Promise.withResolvers<void>();
    const cancelTimer = streaming ? undefined : this.#options.clock.after(headStartMs, secondMayStart.resolve);
    const attempt = async (route: Route) => {
      const own = AbortSignal.any([signal, stops[route].signal]);
      own.throwIfAborted();
      try {
        return { route, answer: await routes[route](own) };
      } catch (error) {
        failures[route] = `${routeNames[route]} failed (${reasonOf(error)})`;
        secondMayStart.resolve();
        throw error;
      }
    };
    try {
      const { route, answer } = await Promise.any([attempt(first), secondMayStart.promise.then(() => attempt(second))]);
      stops[otherThan(route)].abort();
      this.#preferred = route;
      return answer;
    } catch {
      throw new Error([failures.proxy, failures.forward].filter((text) => text !== undefined).join(', and '));
    } finally {
      cancelTimer?.();
    }
  }

  async #proxy(request: TransportRequest): Promise<TransportResponse> {
    const answer = await this.#options.transport.request(request);
    if (answer.status < 500 && answer.status !== 403) return answer;
    const bytes = await readBytes(answer.body, MAX_JSON_BYTES);
    // Validators answer with `error`, the API server with a Status, and load balancers with any text.
    const { error } = (parseJson(bytes) ?? {}) as { readonly error?: unknown };
    const isOfValidator = typeof error === 'string' || isRecord(error);
    // A validator's 403 asks for a port forward.
    if (answer.status === 403 ? isOfValidator : !isOfValidator) throw new Error(refusalOf(answer.status, bytes));
    return { ...answer, body: Readable.from([bytes]) };
  }

  async #forward(pod: string, { method, path, headers, body, signal }: TransportRequest): Promise<TransportResponse> {
    const request = { method, path, headers, body: body ?? null, signal };
    const answer = await requestOverTunnel(this.#options.tunnels, { pod, port: PORTS.http }, request);
    return { status: answer.statusCode, retryAfter: undefined, headers: answer.headers, body: answer.body };
  }
}

const otherThan = (route: Route): Route => (route === 'proxy' ? 'forward' : 'proxy');
