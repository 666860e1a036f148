/** Resolves names of services in the cluster, and passes all other names to the system. */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import { syncBuiltinESMExports } from 'node:module';
import type { NetworkFiles } from '../network/files.ts';
import type { PodParameters } from './pod-parameters.ts';

type LookupCallback = (error: Error | null, address?: string | readonly LookupAddress[], family?: number) => void;

function notFound(hostname: string): Error {
  const error = new Error(`getaddrinfo ENOTFOUND ${hostname}`);
  return Object.assign(error, { code: 'ENOTFOUND', errno: -3008, syscall: 'getaddrinfo', hostname });
}

export function patchLookup({ namespace }: PodParameters, network: NetworkFiles): void {
  const { lookup } = dns;
  const lookupAsync = dns.promises.lookup;

  /** Undefined for names outside the cluster. */
  function known(hostname: unknown, options: unknown): LookupAddress[] | undefined {
    if (typeof hostname !== 'string') return undefined;
    const addresses = network.addressesOf(hostname, namespace);
    if (addresses === undefined) return undefined;
    const { family } = (typeof options === 'object' ? (options ?? {}) : { family: options }) as LookupOptions;
    return family === 6 || family === 'IPv6' ? [] : addresses.map((address) => ({ address, family: 4 }));
  }
  const wantsAll = (options: unknown): boolean => (options as LookupOptions | null | undefined)?.all === true;

  const lookupInPod = (hostname: string, ...args: unknown[]): void => {
    const [options] = args;
    const found = known(hostname, options);
    const answer = args.at(-1);
    if (found === undefined || typeof answer !== 'function') {
      Reflect.apply(lookup, dns, [hostname, ...args]);
      return;
    }
    const [first] = found;
    const callback = answer as LookupCallback;
    if (first === undefined) process.nextTick(callback, notFound(hostname));
    else if (wantsAll(options)) process.nextTick(callback, null, found);
    else process.nextTick(callback, null, first.address, first.family);
  };
  const lookupAsyncInPod = async (hostname: string, options?: unknown): Promise<unknown> => {
    const found = known(hostname, options);
    if (found === undefined) return Reflect.apply(lookupAsync, dns.promises, [hostname, options]);
    if (found.length === 0) throw notFound(hostname);
    return wantsAll(options) ? found : found[0];
  };

  Object.assign(dns, { lookup: lookupInPod });
  Object.assign(dns.promises, { lookup: lookupAsyncInPod });
  syncBuiltinESMExports();
}
