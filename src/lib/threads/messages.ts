import type { WireError } from './errors.ts';

/** A message to a worker. One without an id gets no answer. */
export interface ToWorker<Request> {
  readonly id?: number;
  readonly request: Request;
}

export type FromWorker<Notice> =
  | { readonly id: number; readonly result: unknown }
  | { readonly id: number; readonly error: WireError }
  | { readonly notice: Notice }
  | { readonly heartbeat: true };
