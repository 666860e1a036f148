/** Turns a context of a kubeconfig into what requests and WebSockets need: address, proxy, TLS options and credentials. */
import type { RequestOptions } from 'node:https';
import type { ClusterConfig } from '../../lib/kube/index.ts';
import { chooseProxy } from './choose-proxy.ts';
import { ExecPlugin, type PluginCredential, type PluginIo } from './exec-plugin.ts';
import { type Context, invalidField } from './read-kubeconfig.ts';
import { authorizationOf, checkUser, hasCredentials, impersonation, pemOf } from './user-credentials.ts';

/** The API server, credentials and namespace that a command uses. */
export interface ResolvedConfig extends ClusterConfig {
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined };
  /** Namespace of the context, if it has one. */
  readonly namespace: string | undefined;
  /** Runs the credential plugin, if there is one and its credential is missing or has expired. */
  signIn(signal: AbortSignal): Promise<void>;
}

/** Runs no plugin and opens no connection. @throws CommandError that names a field which cannot be used */
export async function resolveConfig(context: Context, io: PluginIo): Promise<ResolvedConfig> {
  const { cluster } = context;
  checkUser(context.user);
  const { server, hasScheme } = serverOf(context);
  // kubectl takes `host:port` for plain HTTP, and sends no credentials to it.
  const user = hasScheme ? context.user : { ...context.user, fields: {} };
  const proxyUrl = chooseProxy(new URL(server), cluster, io.env)?.href;
  const { exec } = user.fields;
  const plugin =
    exec === undefined || hasCredentials(user.fields)
      ? undefined
      : new ExecPlugin(exec, user.origin, await clusterInfo(context), io);
  const authorization = authorizationOf(user);
  const given = new WeakMap<RequestOptions, PluginCredential>();
  return {
    namespace: context.namespace,
    getCurrentCluster: () => (proxyUrl === undefined ? { server } : { server, proxyUrl }),
    getCurrentContext: () => context.name,
    async applyToHTTPSOptions(options) {
      const credential = await plugin?.credential();
      if (credential !== undefined) given.set(options, credential);
      const Authorization = credential?.token === undefined ? await authorization() : `Bearer ${credential.token}`;
      const tls = {
        ca: await pemOf(cluster, 'certificate-authority'),
        cert: credential?.cert ?? (await pemOf(user, 'client-certificate')),
        key: credential?.key ?? (await pemOf(user, 'client-key')),
        rejectUnauthorized: cluster.fields['insecure-skip-tls-verify'] === true ? false : undefined,
        servername: cluster.fields['tls-server-name'],
      };
      const headers = { ...options.headers, ...impersonation(context.user.fields), ...defined({ Authorization }) };
      Object.assign(options, defined(tls), { headers });
    },
    expiresAt: (options) => given.get(options)?.expiresAt,
    rejected(options) {
      const credential = given.get(options);
      return credential !== undefined && plugin?.forget(credential) === true;
    },
    signIn: async (signal) => void (await plugin?.credential(signal)),
  };
}

function serverOf({ cluster }: Context): { readonly server: string; readonly hasScheme: boolean } {
  const { server = '' } = cluster.fields;
  const hasScheme = server.includes('://');
  const url = URL.parse(hasScheme ? server : `http://${server}`);
  if (url === null || !['http:', 'https:'].includes(url.protocol)) {
    throw invalidField(cluster, 'server', 'it must be a URL, such as https://host:6443');
  }
  return { server: `${url.origin}${url.pathname.replace(/\/$/, '')}`, hasScheme };
}

/** `spec.cluster` of an ExecCredential. */
async function clusterInfo({ cluster }: Context): Promise<object> {
  const { fields } = cluster;
  return {
    server: fields.server,
    'tls-server-name': fields['tls-server-name'],
    'insecure-skip-tls-verify': fields['insecure-skip-tls-verify'] || undefined,
    'certificate-authority-data': (await pemOf(cluster, 'certificate-authority'))?.toString('base64'),
    'proxy-url': fields['proxy-url'],
    'disable-compression': fields['disable-compression'] || undefined,
    config: fields.extensions?.find(({ name }) => name === 'client.authentication.k8s.io/exec')?.extension ?? null,
  };
}

const defined = (values: object): object =>
  Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined));
