import { createHash } from 'node:crypto';

type Environment = Readonly<Record<string, string | undefined>>;

/** Additional certificates, such as those of a TLS-inspecting proxy. */
const CERTIFICATES = ['NODE_EXTRA_CA_CERTS', 'NODE_USE_SYSTEM_CA', 'SSL_CERT_FILE', 'SSL_CERT_DIR'];

/** Only the variables that any process needs on this machine. */
const INHERITED: ReadonlySet<string> = new Set([
  'PATH',
  'LANG',
  'LC_ALL',
  'TZ',
  // Library paths.
  'LD_LIBRARY_PATH',
  'DYLD_LIBRARY_PATH',
  ...CERTIFICATES,
  // The private addresses that may be downloaded from.
  'MURMURATION_ALLOWED_ADDRESSES',
]);

/** A proxy cannot reach this machine or the services of its cluster. */
const LOCAL_HOSTS = ['localhost', '127.0.0.1', '::1', '.svc', '.cluster.local'];

/** The environment variables of this process that are passed to pods. */
export function inheritedEnv(env: Environment): Readonly<Record<string, string>> {
  const plain = Object.entries(env).filter(([name]) => INHERITED.has(name));
  const all = [...plain, ...Object.entries(proxiesOf(env))];
  return Object.fromEntries(all.filter((entry): entry is [string, string] => entry[1] !== undefined));
}

/** Changes with the proxies and certificates that pods get. It is a digest, since the URL of a proxy can have a password. */
export function proxyDigestOf(env: Environment): string {
  const settings = [proxiesOf(env), CERTIFICATES.map((name) => env[name] ?? '')];
  return createHash('sha256').update(JSON.stringify(settings)).digest('hex');
}

/**
 * The proxies that validators download through. The names are in upper case, which has the lower priority, so that a pod spec overrides
 * them in either spelling. NODE_USE_ENV_PROXY is not passed on: it would apply the proxy to other requests too.
 */
function proxiesOf(env: Environment): Environment {
  const of = (name: string): string | undefined => env[name.toLowerCase()] || env[name] || undefined;
  const proxies = { HTTP_PROXY: of('HTTP_PROXY'), HTTPS_PROXY: of('HTTPS_PROXY') };
  if ((proxies.HTTP_PROXY ?? proxies.HTTPS_PROXY) === undefined) return {};
  return { ...proxies, NO_PROXY: [of('NO_PROXY') ?? [], LOCAL_HOSTS].flat().join(',') };
}
