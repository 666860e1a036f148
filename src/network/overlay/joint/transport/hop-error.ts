/** Where a dial has ended on its way to a seat. `proxy` is a host and a port, and never has a password. */
export type Failure =
  /** The Secret has a wrong value under this key, or none of the keys. */
  | { readonly hop: 'settings'; readonly key: string | undefined }
  /** No connection to the proxy, or no TLS with it. */
  | { readonly hop: 'proxy'; readonly proxy: string }
  /** The proxy has refused CONNECT with this status, or has not answered in HTTP. */
  | { readonly hop: 'tunnel'; readonly proxy: string; readonly status: number | undefined; readonly hasLogin: boolean }
  /** The other end speaks no TLS. */
  | { readonly hop: 'tls' }
  /** Its certificate is refused. With `proxy`, that is the certificate of an https:// proxy. */
  | { readonly hop: 'certificate'; readonly proxy?: string }
  /** A web server has answered with this status instead of opening a WebSocket, or not at all. */
  | { readonly hop: 'upgrade'; readonly status: number | undefined };

/** When thrown, a dial has not reached the handshake with a seat. problems.ts has the words for users. */
export class HopError extends Error {
  override readonly name = 'HopError';
  readonly failure: Failure;

  constructor(failure: Failure, cause?: unknown) {
    super(`the dial has failed at ${JSON.stringify(failure)}`, { cause });
    this.failure = failure;
  }
}
