/**
 * Kubeconfigs and environments, each with what the API server must receive. The unit tests hold murmur to them, and
 * test/apiserver/cli/kubeconfig.test.ts holds kubectl to them.
 */
import { base64, clientPair, type Seen, type Stage, serverPair } from './kubeconfig-stage.ts';

/** Prepares the stage, and returns what its server must see. */
type Case = (stage: Stage) => Seen | Promise<Seen>;

const bearer = (token: string): Seen => ({ authorization: [`Bearer ${token}`] });
const me = { token: 'mine' };
const mine = bearer('mine');

/** Proxy variables do not apply to loopback. 0.0.0.0 does not count as loopback, but leads to it. */
const notLoopback = (stage: Stage): object => ({
  server: `https://0.0.0.0:${stage.port}`,
  'tls-server-name': 'localhost',
});

const withVariables =
  (variables: (proxy: string, port: number) => Record<string, string>, isUsed: boolean): Case =>
  async (stage) => {
    stage.use(stage.config(me, notLoopback(stage)));
    Object.assign(stage.env, variables(await stage.httpProxy(), stage.port));
    return { ...mine, sni: 'localhost', ...(isUsed ? { proxy: `CONNECT 0.0.0.0:${stage.port}` } : {}) };
  };

export const cases: Readonly<Record<string, Case>> = {
  'two files with the same names': (stage) => {
    stage.use(stage.config(me), stage.config({ token: 'other', as: 'other' }, { 'tls-server-name': 'other.test' }));
    return mine;
  },
  'current-context in the second file': (stage) => {
    stage.use(
      { ...stage.config(me), 'current-context': '' },
      { 'current-context': 'one' },
      { 'current-context': 'two' },
    );
    return mine;
  },
  'empty and missing files': (stage) => {
    stage.use('', '# nothing\n', 'clusters: null\nusers: []\n', stage.config(me));
    stage.env.KUBECONFIG = `${stage.folder}/missing::${stage.env.KUBECONFIG}`;
    return mine;
  },
  'incomplete entries that are not used': (stage) => {
    stage.use(stage.config(me), { clusters: [{ name: 'x', cluster: {} }], contexts: [{ name: 'x', context: {} }] });
    return mine;
  },
  'YAML 1.1 booleans, merge keys and unknown fields': (stage) => {
    const cluster = `{<<: *shared, insecure-skip-tls-verify: yes, colour: red}`;
    const first = `shared: &shared {server: "https://127.0.0.1:${stage.port}/"}\nclusters: [{name: c, cluster: ${cluster}}]\n`;
    stage.use(first, stage.config(me));
    return mine;
  },
  'paths relative to the file that has the entry': (stage) => {
    const files = { tokenFile: 'token', 'client-certificate': 'me.crt', 'client-key': '../1/me.key' };
    const { users, clusters, ...rest } = stage.config(files, {
      'certificate-authority-data': '',
      'certificate-authority': 'ca.crt',
    });
    stage.use(rest, { users }, { clusters });
    stage.write('1/token', 'from-file\n');
    stage.write('1/me.crt', clientPair.certificate);
    stage.write('1/me.key', clientPair.key);
    stage.write('2/ca.crt', serverPair.certificate);
    return { ...bearer('from-file'), certificate: true };
  },
  'tokenFile beside token': (stage) => {
    stage.use(stage.config({ ...me, tokenFile: stage.write('token', 'from-file') }));
    return bearer('from-file');
  },
  'a missing tokenFile beside token': (stage) => {
    stage.use(stage.config({ ...me, tokenFile: 'missing' }));
    return mine;
  },
  'a user name and password': (stage) => {
    stage.use(stage.config({ username: 'me', password: 'p:w' }));
    return { authorization: [`Basic ${base64('me:p:w')}`] };
  },
  'auth-provider oidc': (stage) => {
    const part = (value: object) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const token = `${part({ alg: 'none' })}.${part({ exp: 32_000_000_000 })}.c2ln`;
    const config = { 'id-token': token, 'client-id': 'me', 'idp-issuer-url': `https://127.0.0.1:${stage.port}` };
    stage.use(stage.config({ 'auth-provider': { name: 'oidc', config } }));
    return bearer(token);
  },
  impersonation: (stage) => {
    const extra = { 'acme.test/pro ject%': ['a', 'b'] };
    stage.use(stage.config({ ...me, as: 'Łucja', 'as-uid': '7', 'as-groups': ['dev', 'a,b'], 'as-user-extra': extra }));
    return {
      ...mine,
      'impersonate-user': ['Łucja'],
      'impersonate-uid': ['7'],
      'impersonate-group': ['dev', 'a,b'],
      'impersonate-extra-acme.test%2fpro%20ject%25': ['a', 'b'],
    };
  },
  'an IP address as tls-server-name': (stage) => {
    stage.use(stage.config(me, { ...notLoopback(stage), 'tls-server-name': '127.0.0.1' }));
    return mine;
  },
  'a server without a scheme': async (stage) => {
    await stage.plain();
    stage.use(stage.config(me, { server: `127.0.0.1:${stage.port}` }));
    return {};
  },
  'an http proxy-url with a password, whatever NO_PROXY says': async (stage) => {
    stage.use(stage.config(me, { 'proxy-url': `http://me:p%40ss@${await stage.httpProxy()}` }));
    Object.assign(stage.env, { NO_PROXY: '*', HTTPS_PROXY: await stage.httpProxy({ refuses: true }) });
    return { ...mine, proxy: `CONNECT 127.0.0.1:${stage.port} me:p@ss` };
  },
  'a socks5 proxy-url': async (stage) => {
    stage.use(stage.config(me, { 'proxy-url': `socks5://${await stage.socksProxy()}` }));
    return { ...mine, proxy: `SOCKS 127.0.0.1:${stage.port}` };
  },
  'a socks5 proxy-url with a password, which resolves the name': async (stage) => {
    const cluster = {
      server: `https://localhost:${stage.port}`,
      'proxy-url': `socks5://me:p%40ss@${await stage.socksProxy()}`,
    };
    stage.use(
      stage.config(
        { 'client-certificate-data': base64(clientPair.certificate), 'client-key-data': base64(clientPair.key) },
        cluster,
      ),
    );
    return { certificate: true, sni: 'localhost', proxy: `SOCKS localhost:${stage.port} me:p@ss` };
  },
  'a socks5 proxy-url and an IPv6 address': async (stage) => {
    const cluster = { server: `https://[::1]:${stage.port}`, 'proxy-url': `socks5://${await stage.socksProxy()}` };
    stage.use(stage.config(me, { ...cluster, 'tls-server-name': 'localhost' }));
    return { ...mine, sni: 'localhost', proxy: `SOCKS ${'1'.padStart(32, '0')}:${stage.port}` };
  },
  HTTPS_PROXY: withVariables((proxy) => ({ HTTPS_PROXY: `http://${proxy}` }), true),
  'https_proxy without a scheme': withVariables((proxy) => ({ https_proxy: proxy }), true),
  'HTTP_PROXY and an https server': withVariables((proxy) => ({ HTTP_PROXY: proxy }), false),
  'NO_PROXY with a range': withVariables((proxy) => ({ HTTPS_PROXY: proxy, NO_PROXY: 'a.test, 0.0.0.0/8' }), false),
  'no_proxy with the port': withVariables(
    (proxy, port) => ({ HTTPS_PROXY: proxy, no_proxy: `0.0.0.0:${port}` }),
    false,
  ),
  'NO_PROXY with another port': withVariables((proxy) => ({ HTTPS_PROXY: proxy, NO_PROXY: '0.0.0.0:1' }), true),
  'HTTPS_PROXY and a server on loopback': async (stage) => {
    stage.use(stage.config(me));
    stage.env.HTTPS_PROXY = await stage.httpProxy();
    return mine;
  },
  'a plugin with arguments and variables': (stage) => {
    const fields = { args: ['a b'], env: [{ name: 'OWN', value: 'own' }] };
    stage.use(stage.config(stage.plugin({ token: '$1-$OWN-$INHERITED' }, fields)));
    Object.assign(stage.env, { OWN: 'replaced', INHERITED: 'inherited' });
    return bearer('a b-own-inherited');
  },
  'a plugin on PATH, of version v1beta1': (stage) => {
    const fields = {
      command: 'plugin',
      apiVersion: 'client.authentication.k8s.io/v1beta1',
      interactiveMode: undefined,
    };
    stage.use(stage.config(stage.plugin({ token: 'plugged' }, fields)));
    stage.env.PATH = `${stage.folder}/0/bin:${stage.env.PATH}`;
    return bearer('plugged');
  },
  'a plugin that returns a client certificate': (stage) => {
    stage.use(
      stage.config(stage.plugin({ clientCertificateData: clientPair.certificate, clientKeyData: clientPair.key })),
    );
    return { certificate: true };
  },
  'a plugin beside a token': (stage) => {
    stage.use(stage.config({ ...me, ...stage.plugin({}, {}, 'exit 1') }));
    return mine;
  },
};
