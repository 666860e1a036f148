/** Gives our seats the proxy of the environment and the authorities of --ca-file, in a Secret. */
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import { type NetworkSpec, PROXY_FILES } from '../../api/index.ts';
import type { Connection } from '../../client/cluster/connection.ts';
import { failed, fileReason, usageError } from '../../client/errors.ts';
import { bypassesProxy, httpProxyOf, withoutBrackets } from '../../lib/base/index.ts';
import { Forbidden, Secret } from '../../lib/kube/index.ts';
import type { Io } from '../io.ts';

/** Tells the Secret of these commands from one that a user has made. */
const OURS = 'murmuration.dev/proxy-of';

const OR_DIRECTLY = 'If your seats may dial other owners directly, add --no-proxy.';

export interface ProxyFlags {
  readonly caFile?: string;
  /** False with --no-proxy. */
  readonly proxy?: boolean;
}

export interface WantedProxy {
  /** Null: the seats are to have none. Undefined: what they have stays. */
  readonly proxy: { readonly url: URL; readonly exceptions: string } | null | undefined;
  /** PEM. */
  readonly authorities: string | undefined;
}

const secretNameOf = (network: string): string => `${network}-proxy`;

/** @throws CommandError, also for a proxy that seats cannot use, since they would then dial past it */
export async function readProxy({ caFile, proxy: isUsed }: ProxyFlags, io: Io): Promise<WantedProxy> {
  const authorities = caFile === undefined ? undefined : await readAuthorities(caFile, io);
  if (isUsed === false) return { proxy: null, authorities };
  const variable = (name: string): string => (io.env[name] || io.env[name.toLowerCase()] || '').trim();
  const address = variable('HTTPS_PROXY');
  const url = httpProxyOf(address);
  if (address !== '' && url === undefined)
    throw usageError(
      'Your seats cannot use HTTPS_PROXY, since it is not like http://USER:PASSWORD@HOST:PORT.',
      `Correct it. ${OR_DIRECTLY}`,
    );
  return { proxy: url && { url, exceptions: variable('NO_PROXY') }, authorities };
}

/** Only certificates are taken, since such a file may also hold a private key. */
async function readAuthorities(file: string, io: Io): Promise<string> {
  const bytes = await readFile(resolve(io.folder, file)).catch((error: unknown) => {
    throw usageError(`${file} cannot be read: ${fileReason(error)}.`, 'Correct --ca-file.');
  });
  const blocks = bytes.toString('latin1').match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g);
  try {
    return (blocks ?? [bytes]).map((one) => new X509Certificate(one).toString()).join('');
  } catch {
    throw usageError(`${file} is not a file of certificates.`, 'Give --ca-file those of a CA, in PEM or DER format.');
  }
}

/**
 * Writes the Secret, and says what the seats will use.
 * @param present `spec.proxy` of the Network
 * @returns its new value @throws CommandError
 */
export async function storeProxy(
  connection: Connection,
  network: string,
  present: NetworkSpec['proxy'],
  wanted: WantedProxy,
  io: Io,
): Promise<NetworkSpec['proxy']> {
  const { client, namespace } = connection;
  const { authorities, proxy } = wanted;
  if (proxy) checkReachable(proxy.url, connection);
  if (authorities === undefined && (proxy === undefined || (proxy === null && present === undefined))) return present;
  const key = { namespace, name: present?.secretRef.name ?? secretNameOf(network) };
  const giveUp = (why: string, fix: string): NetworkSpec['proxy'] => {
    if (authorities !== undefined || proxy === null) throw failed(why, fix);
    if (present === undefined) throw failed(`Your seats cannot get HTTPS_PROXY. ${why}`, `${fix} ${OR_DIRECTLY}`);
    io.note(`Your seats keep the settings of Secret ${key.name}, and do not get HTTPS_PROXY. ${why}`);
    return present;
  };
  try {
    const stored = await client.find(Secret, key);
    if (stored !== undefined && stored.metadata.labels?.[OURS] !== network)
      return giveUp(`Secret ${key.name} was not made by murmur.`, 'Edit it yourself, and name it in spec.proxy.');
    const data = dataOf(present === undefined ? {} : (stored?.data ?? {}), { proxy, authorities });
    if (Object.keys(data).length === 0) return undefined;
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { ...key, labels: { [OURS]: network } } } as const;
    const removed = Object.fromEntries(Object.values(PROXY_FILES).map((name) => [name, null]));
    if (stored === undefined) await client.create(Secret, { ...secret, type: 'Opaque', data });
    else await client.patch(Secret, key, { data: { ...removed, ...data } });
  } catch (error) {
    if (!(error instanceof Forbidden)) throw error;
    return giveUp(`You may not write Secret ${key.name}.`, 'Ask for the role murmuration-key-admin.');
  }
  if (proxy) {
    const { protocol, host, username } = proxy.url;
    io.note(
      `Your seats dial other owners through the proxy ${protocol}//${host} of HTTPS_PROXY${proxy.exceptions && ', except for NO_PROXY'}. ` +
        `It is in Secret ${key.name}${username && ', with its password'}. To leave it out, add --no-proxy.`,
    );
  }
  if (authorities !== undefined) io.note(`Your seats also trust the certificates of --ca-file, in Secret ${key.name}.`);
  return { secretRef: { name: key.name } };
}

/** Deletes the Secret if these commands have made it. Call it when the Network no longer names it. */
export async function removeProxy({ client, namespace }: Connection, network: string): Promise<void> {
  const key = { namespace, name: secretNameOf(network) };
  try {
    if ((await client.find(Secret, key))?.metadata.labels?.[OURS] === network) await client.delete(Secret, key);
  } catch (error) {
    if (!(error instanceof Forbidden)) throw error;
    // The role for keys may not delete Secrets, and the password should not stay.
    await client.patch(Secret, key, { data: null });
  }
}

/** The pods of an embedded cluster are processes of this machine. */
function checkReachable({ hostname }: URL, { embedded }: Connection): void {
  if (embedded !== undefined || !bypassesProxy(withoutBrackets(hostname), '', '')) return;
  throw failed(
    'Your seats cannot use HTTPS_PROXY, since pods cannot reach a proxy on this machine.',
    `Set it to an address that they reach. ${OR_DIRECTLY}`,
  );
}

function dataOf(kept: Readonly<Record<string, string>>, { proxy, authorities }: WantedProxy): Record<string, string> {
  const encoded = (text: string | undefined): string => Buffer.from(text ?? '').toString('base64');
  const data = {
    ...kept,
    ...(proxy !== undefined && {
      [PROXY_FILES.proxy]: encoded(proxy?.url.href),
      [PROXY_FILES.exceptions]: encoded(proxy?.exceptions),
    }),
    ...(authorities !== undefined && { [PROXY_FILES.authorities]: encoded(authorities) }),
  };
  return Object.fromEntries(Object.entries(data).filter(([, value]) => value !== ''));
}
