import { once } from 'node:events';
import { connect as connectTo } from 'node:net';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { explain } from '../../../../src/cli/errors.ts';
import { connect, withConnection } from '../../../../src/client/cluster/connection.ts';
import { loadKubeConfig, namespaceOf } from '../../../../src/client/cluster/find-kubeconfig.ts';
import { podContext } from '../../../../src/client/cluster/read-kubeconfig.ts';
import { resolveConfig } from '../../../../src/client/cluster/resolve-config.ts';
import { Client, type ClusterConfig, InCluster, Namespace } from '../../../../src/lib/kube/index.ts';
import { fakeIo } from '../../cli/fake-io.ts';
import { cases } from './kubeconfig-cases.ts';
import { Stage, serverPair } from './kubeconfig-stage.ts';

let stage: Stage;
beforeEach(async () => {
  stage = await Stage.start();
});
afterEach(() => stage.stop());

const signal = new AbortController().signal;
const load = (flags = {}) => loadKubeConfig(flags, { env: stage.env, folder: stage.folder, hasTerminal: false });

async function listWith(config: ClusterConfig): Promise<void> {
  const client = Client.from(config);
  await client.list(Namespace).finally(() => client.close());
}

/** What a command prints when it fails. */
const failure = (): Promise<string> =>
  withConnection({}, { ...fakeIo(), env: stage.env, folder: stage.folder }, ({ client }) =>
    client.list(Namespace),
  ).then(
    () => 'it did not fail',
    (error) => explain(error, false),
  );

describe('a request, a watch and a port forward reach the server as kubectl does', () => {
  it.each(Object.entries(cases))('with %s', async (_what, prepare) => {
    const expected = await prepare(stage);
    const { client, tunnels, close } = connect(await load(), 'default', signal);
    try {
      await client.list(Namespace);
      for await (const events of await client.watch(Namespace, {
        resourceVersion: '1',
        idleMs: 60_000,
        timeoutSeconds: 60,
        signal,
      })) {
        expect(events).toEqual([]);
      }
      const socket = connectTo(await tunnels.to('pod', 80), '127.0.0.1');
      const [bytes] = await Promise.race([once(socket, 'data'), once(socket, 'close')]);
      socket.destroy();
      expect([String(bytes), ...tunnels.refusals]).toEqual(['forwarded']);
    } finally {
      await close();
    }
    expect(stage.seen).toEqual([expected, expected, expected]);
  });
});

describe('a kubeconfig', () => {
  it('gives the namespace of the context that is asked for', async () => {
    stage.use(stage.config({}), { contexts: [{ name: 'two', context: { cluster: 'c', namespace: 'vision' } }] });
    expect(namespaceOf(await load({ context: 'two' }), {})).toBe('vision');
  });

  it('that lacks the context is refused with those that it has', async () => {
    stage.use(stage.config({}), { contexts: [{ name: 'one' }, { name: 'two' }] });
    await expect(load({ context: 'three' })).rejects.toMatchObject({ fix: 'Choose one of: one, two.' });
  });

  it('may have a path in the URL of its server', async () => {
    stage.use(stage.config({}, { server: `https://127.0.0.1:${stage.port}/clusters/a/` }));
    await listWith(await load());
    expect(stage.paths[0]).toMatch(/^\/clusters\/a\/api\/v1\/namespaces/);
  });

  it('has its tokenFile read again after a 401', async () => {
    stage.use(stage.config({ tokenFile: stage.write('token', 'old') }));
    const client = Client.from(await load());
    await client.list(Namespace);
    stage.write('token', 'new');
    stage.rejected.add('Bearer old');
    await client.list(Namespace).finally(() => client.close());
    expect(stage.seen.at(-1)).toEqual({ authorization: ['Bearer new'] });
  });

  it('has requests to a plain HTTP server forwarded by HTTP_PROXY', async () => {
    await stage.plain();
    stage.use(stage.config({}, { server: `http://0.0.0.0:${stage.port}` }));
    stage.env.HTTP_PROXY = await stage.httpProxy();
    await listWith(await load());
    expect(stage.seen).toEqual([{ proxy: `forward 0.0.0.0:${stage.port}` }]);
  });

  it.each([
    ['as-groups', { 'as-groups': ['dev'] }, {}],
    ['as-uid', { 'as-uid': '7' }, {}],
    ['as-groups', { as: 'me', 'as-groups': 'dev' }, {}],
    ['auth-provider', { 'auth-provider': { name: 'unknown' } }, {}],
    ['tokenFile', { tokenFile: 'missing' }, {}],
    ['client-certificate', { 'client-certificate': 'me.crt' }, {}],
    ['exec.command', { exec: {} }, {}],
    ['exec.interactiveMode', { exec: { command: './none', interactiveMode: 'Often' } }, {}],
    ['exec.apiVersion', { exec: { command: './none', apiVersion: 'v2' } }, {}],
    ['certificate-authority', {}, { 'certificate-authority-data': null, 'certificate-authority': 'missing' }],
    ['proxy-url', {}, { 'proxy-url': 'socks4://me:secret@127.0.0.1:1' }],
    ['server', {}, { server: '' }],
  ])('with an unusable %s is refused by that name', async (field, user, cluster) => {
    stage.use(stage.config(user, cluster));
    const said = await failure();
    expect(said).toMatch(new RegExp(`^murmur: The field ${field} of the (user "u"|cluster "c") in \\S+/0/config `));
    expect(said).not.toContain('secret');
    expect(stage.seen).toEqual([]);
  });

  it.each([
    ['', 'has no current context'],
    ['current-context: gone', 'The current context "gone" is not in'],
    ['words', 'it is not a YAML mapping'],
    ['users:\n- user: {token: "secret}\n', 'is not valid YAML'],
  ])('%j is refused without quoting it', async (text, why) => {
    stage.use(text);
    const said = await failure();
    expect(said).toContain(why);
    expect(said).not.toContain('secret');
  });

  it('with a proxy that refuses names the proxy, without its password', async () => {
    const proxy = await stage.httpProxy({ refuses: true });
    stage.use(stage.config({}, { 'proxy-url': `http://me:secret@${proxy}` }));
    const said = await failure();
    expect(said).toContain(`does not answer through the proxy http://${proxy}`);
    expect(said).toContain('it answered 407');
    expect(said).not.toContain('secret');
  });

  it.each([
    ['http', () => stage.httpProxy()],
    ['socks5', () => stage.socksProxy()],
  ])('has the name of the server checked behind a proxy: %s', async (scheme, start) => {
    const server = `https://0.0.0.0:${stage.port}`;
    stage.use(stage.config({ token: 'mine' }, { server, 'proxy-url': `${scheme}://${await start()}` }));
    expect(await failure()).toContain("does not match certificate's altnames");
    expect(stage.seen).toEqual([]);
  });
});

describe('a pod with HTTPS_PROXY reaches its API server directly', () => {
  it.each([
    ['as the operator', async (): Promise<ClusterConfig> => new InCluster(stage.env, stage.folder)],
    ['as a command', () => resolveConfig(podContext(stage.env, stage.folder, undefined), stage)],
  ])('%s', async (_who, configOf) => {
    stage.write('token', 'account');
    stage.write('ca.crt', serverPair.certificate);
    const address = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(stage.port) };
    Object.assign(stage.env, address, { HTTPS_PROXY: await stage.httpProxy() });
    await listWith(await configOf());
    expect(stage.seen).toEqual([{ authorization: ['Bearer account'] }]);
    // On loopback no proxy would be used anyway.
    stage.env.KUBERNETES_SERVICE_HOST = '0.0.0.0';
    expect((await configOf()).getCurrentCluster()).toEqual({ server: `https://0.0.0.0:${stage.port}` });
  });
});
