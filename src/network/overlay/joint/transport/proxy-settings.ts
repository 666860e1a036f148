import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';
import { PROXY_FILES } from '../../../../api/index.ts';
import { bypassesProxy, httpProxyOf } from '../../../../lib/base/index.ts';
import { namesIn, readIfThere, realDisk } from '../../../../lib/disk/index.ts';
import { HopError } from './hop-error.ts';

/** How to reach one address. */
export interface Route {
  readonly proxy?: URL | undefined;
  /** Absent: the authorities that Node trusts. */
  readonly secureContext?: SecureContext | undefined;
}

/** The mounted Secret of `spec.proxy`. It is read for each dial, so that a new password needs no restart. */
export class ProxySettings {
  readonly #folder: string | undefined;
  /** Parsing all authorities takes tens of milliseconds. */
  #trusted: { readonly pem: string; readonly context: SecureContext } | undefined;

  /** @param folder it need not exist */
  constructor(folder: string | undefined) {
    this.#folder = folder;
  }

  /** @throws HopError if the Secret cannot be used */
  async routeTo(host: string, port: number): Promise<Route> {
    const folder = this.#folder;
    if (folder === undefined || (await namesIn(realDisk, folder)).length === 0) return {};
    const read = async (name: string): Promise<string> =>
      Buffer.from((await readIfThere(realDisk, join(folder, name))) ?? [])
        .toString()
        .trim();
    const [address, exceptions, pem] = await Promise.all([
      read(PROXY_FILES.proxy),
      read(PROXY_FILES.exceptions),
      read(PROXY_FILES.authorities),
    ]);
    if (address === '' && pem === '') throw new HopError({ hop: 'settings', key: undefined });
    const secureContext = pem === '' ? undefined : this.#contextOf(pem);
    if (address === '' || bypassesProxy(host, String(port), exceptions)) return { secureContext };
    const proxy = httpProxyOf(address);
    if (proxy === undefined) throw new HopError({ hop: 'settings', key: PROXY_FILES.proxy });
    return { proxy, secureContext };
  }

  #contextOf(pem: string): SecureContext {
    if (this.#trusted?.pem === pem) return this.#trusted.context;
    try {
      // A context ignores what it cannot parse.
      new X509Certificate(pem);
    } catch (cause) {
      throw new HopError({ hop: 'settings', key: PROXY_FILES.authorities }, cause);
    }
    this.#trusted = { pem, context: createSecureContext({ ca: [...getCACertificates(), pem] }) };
    return this.#trusted.context;
  }
}
