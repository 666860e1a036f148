/**
 * The state of the pod network, stored in files. The kubelet and the processes of pods write them, and every connection
 * reads them, so no process has to be notified of changes.
 *
 *     names/<service>.<namespace>   the addresses of a service, one per line
 *     ports/<address>/<port>        a link to `host:port/owner`, the real address of that port
 */
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** Nothing listens there, and only root could. */
const CLOSED_PORT = 1;
/** 127.64.0.0/10 */
const POD_ADDRESS = /^127\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\./;

/** Removes the cluster's domain suffix from a name. */
const withoutClusterDomain = (name: string): string =>
  name
    .toLowerCase()
    .replace(/\.$/, '')
    .replace(/\.svc(\.cluster\.local)?$/, '');

export class NetworkFiles {
  readonly #names: string;
  readonly #ports: string;

  constructor(folder: string) {
    this.#names = join(folder, 'names');
    this.#ports = join(folder, 'ports');
  }

  /** Deletes all files. */
  clear(): void {
    for (const folder of [this.#names, this.#ports]) {
      rmSync(folder, { recursive: true, force: true });
      mkdirSync(folder, { recursive: true });
    }
  }

  /** Sets the addresses of a name. @param name `service.namespace`, or `pod.service.namespace` */
  publish(name: string, addresses: readonly string[]): void {
    const file = join(this.#names, name);
    writeFileSync(`${file}~`, addresses.join('\n'));
    renameSync(`${file}~`, file);
  }

  withdraw(name: string): void {
    rmSync(join(this.#names, name), { force: true });
  }

  /**
   * Resolves a name for a pod of the given namespace. An empty list if the service has no addresses now, undefined if
   * the name is not in the cluster.
   */
  addressesOf(name: string, namespace: string): readonly string[] | undefined {
    const short = withoutClusterDomain(name);
    // Excludes paths and temporary files.
    if (!/^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(short)) return undefined;
    const text = read(join(this.#names, short.includes('.') ? short : `${short}.${namespace}`));
    if (text !== undefined) return text.split('\n').filter((line) => line !== '');
    return /\.(svc|cluster\.local)\.?$/i.test(name) ? [] : undefined;
  }

  /** Sets the real address of a port. `owner` groups entries, to be removed together. */
  route({ host, port }: Endpoint, to: Endpoint, owner: string): void {
    const link = join(this.#ports, host, String(port));
    mkdirSync(join(this.#ports, host), { recursive: true });
    rmSync(link, { force: true });
    symlinkSync(`${to.host}:${to.port}/${owner}`, link);
  }

  /** Resolves a service port to a pod port, and that to its real address. Undefined if there is no entry. */
  routeOf(from: Endpoint): Endpoint | undefined {
    const next = this.#next(from);
    return next === undefined ? undefined : (this.#next(next) ?? next);
  }

  /** Like `routeOf`, but refuses a port on which the pod does not listen, since another user of the machine could. */
  locate(at: Endpoint, ports: 'own' | 'mapped'): Endpoint {
    const to = this.routeOf(at) ?? at;
    if (!POD_ADDRESS.test(to.host) || this.#next(to) !== undefined) return to;
    return { host: ports === 'own' ? to.host : '127.0.0.1', port: CLOSED_PORT };
  }

  #next({ host, port }: Endpoint): Endpoint | undefined {
    const [, to, at] = /^(.+):(\d+)\//.exec(link(join(this.#ports, host, String(port))) ?? '') ?? [];
    return to === undefined ? undefined : { host: to, port: Number(at) };
  }

  removeRoute({ host, port }: Endpoint): void {
    rmSync(join(this.#ports, host, String(port)), { force: true });
  }

  /** Removes the entries of an address, or only those of `owner` if given. */
  forget(host: string, owner?: string): void {
    const folder = join(this.#ports, host);
    for (const port of list(folder)) {
      const isWanted = owner === undefined || link(join(folder, port))?.endsWith(`/${owner}`) === true;
      if (isWanted) rmSync(join(folder, port), { force: true });
    }
  }
}

/** Undefined if the file does not exist. Other errors are thrown. */
function unlessMissing<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR' || code === 'ENAMETOOLONG') return undefined;
    throw error;
  }
}

const read = (file: string): string | undefined => unlessMissing(() => readFileSync(file, 'utf8'));
const link = (file: string): string | undefined => unlessMissing(() => readlinkSync(file));
const list = (folder: string): readonly string[] => unlessMissing(() => readdirSync(folder)) ?? [];
