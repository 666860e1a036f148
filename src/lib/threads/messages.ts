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

/** An error as plain data. Structured clone would lose its class and its fields. */
export interface WireError {
  readonly name: string;
  /** Empty if the error has none. */
  readonly reason: string;
  readonly message: string;
  readonly code?: string;
}

export function toWire(error: unknown): WireError {
  if (!(error instanceof Error)) return { name: 'Error', reason: '', message: String(error) };
  const { name, message, reason = '', code } = error as Error & { reason?: unknown; code?: unknown };
  return { name, reason: String(reason), message, ...(typeof code === 'string' && { code }) };
}
