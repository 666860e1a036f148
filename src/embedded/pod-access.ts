/** The interface through which the API server reaches running pods. */
import type { Duplex } from 'node:stream';
import type { Ref } from './json.ts';

/** Options of `kubectl logs`. */
export interface LogOptions {
  /** Required if the pod has several containers. */
  readonly container?: string;
  readonly follow?: boolean;
  /** Show the log of the container's previous run. */
  readonly previous?: boolean;
  readonly tailLines?: number;
  readonly sinceSeconds?: number;
  readonly sinceTime?: string;
  readonly limitBytes?: number;
  readonly timestamps?: boolean;
}

/**
 * Logs and ports of running pods. Both methods reject with a StatusError before the first byte, so that it can become the
 * status of the HTTP response.
 */
export interface Pods {
  logs(pod: Ref, options: LogOptions, signal: AbortSignal): Promise<AsyncIterable<Uint8Array>>;
  /** Opens a connection to a port of the pod. */
  open(pod: Ref, port: number): Promise<Duplex>;
}
