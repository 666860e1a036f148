/** Runs kubectl with the kubeconfigs of the unit tests, and murmur as a process beside it. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { missing } from '../../missing-program.ts';
import { patient } from '../../time-limits.ts';
import { cases } from '../../unit/client/cluster/kubeconfig-cases.ts';
import { Stage, serverPair } from '../../unit/client/cluster/kubeconfig-stage.ts';

const kubectlFile = [process.env.KUBEBUILDER_ASSETS ?? '', ...(process.env.PATH ?? '').split(delimiter)]
  .map((folder) => join(folder, 'kubectl'))
  .find((file) => existsSync(file));
if (kubectlFile === undefined) it.skip(missing('kubeconfigs beside kubectl (there is no kubectl on PATH)'));
const main = fileURLToPath(new URL('../../../src/cli/main.ts', import.meta.url));

let stage: Stage;
beforeEach(async () => {
  stage = await Stage.start();
});
afterEach(() => stage.stop());

/** Runs a program. @returns how it ended, and the different requests that the server received */
const run = (file: string, words: readonly string[]) =>
  new Promise<{ ok: boolean; err: string; seen: unknown[] }>((resolve) => {
    execFile(file, words, { env: stage.env, cwd: stage.folder, timeout: patient(60_000) }, (error, _out, err) => {
      const different = new Set(stage.seen.splice(0).map((seen) => JSON.stringify(seen)));
      resolve({ ok: error === null, err, seen: [...different].map((seen) => JSON.parse(seen)) });
    });
  });
const kubectl = () => run(kubectlFile ?? '', ['get', '--raw', '/api/v1/namespaces']);
const murmur = () => run(process.execPath, [main, 'status']);

describe.runIf(kubectlFile !== undefined)('kubectl', () => {
  it.each(Object.entries(cases))('sends what the unit tests expect with %s', async (_what, prepare) => {
    const expected = await prepare(stage);
    expect(await kubectl()).toEqual({ ok: true, err: '', seen: [expected] });
  });
});

describe.runIf(kubectlFile !== undefined)('murmur, like kubectl,', () => {
  it.each([false, true])('tells a plugin about the cluster if provideClusterInfo is %s', async (provideClusterInfo) => {
    const cluster = {
      'certificate-authority-data': null,
      'certificate-authority': stage.write('ca.crt', serverPair.certificate),
      'tls-server-name': 'localhost',
      'proxy-url': `http://${await stage.httpProxy()}`,
      'disable-compression': true,
      extensions: [{ name: 'client.authentication.k8s.io/exec', extension: { audience: 'a', list: [1] } }],
    };
    stage.use(stage.config(stage.plugin({ token: 't' }, { provideClusterInfo }), cluster));
    expect(await murmur()).toEqual(await kubectl());
    const [ours, theirs, ...more] = stage.runs();
    expect(ours).toMatchObject({ kind: 'ExecCredential' });
    expect([ours, more]).toEqual([theirs, []]);
  });

  it('shows the prompt of a plugin', async () => {
    stage.use(stage.config(stage.plugin({ token: 't' }, {}, 'echo Enter the code 1234 >&2')));
    const expected = { ok: true, err: 'Enter the code 1234\n', seen: [{ authorization: ['Bearer t'] }] };
    expect([await murmur(), await kubectl()]).toEqual([expected, expected]);
  });

  it('shows why a plugin failed', async () => {
    stage.use(stage.config(stage.plugin({}, {}, 'echo The session has expired >&2; exit 3')));
    const err = expect.stringMatching(/The session has expired\n.*failed with exit code 3/s);
    const expected = { ok: false, err, seen: [] };
    expect([await murmur(), await kubectl()]).toEqual([expected, expected]);
  });

  it.each([
    ['https', () => stage.httpProxy({ tls: true }), 'CONNECT'],
    ['socks5', () => stage.socksProxy(), 'SOCKS'],
  ])('uses HTTPS_PROXY with the scheme %s, and prints no warning', async (scheme, start, how) => {
    stage.use(
      stage.config({ token: 't' }, { server: `https://0.0.0.0:${stage.port}`, 'tls-server-name': 'localhost' }),
    );
    const trusted = stage.write('proxy.crt', serverPair.certificate);
    Object.assign(stage.env, {
      HTTPS_PROXY: `${scheme}://${await start()}`,
      NODE_EXTRA_CA_CERTS: trusted,
      SSL_CERT_FILE: trusted,
    });
    const seen = [{ authorization: ['Bearer t'], sni: 'localhost', proxy: `${how} 0.0.0.0:${stage.port}` }];
    const expected = { ok: true, err: '', seen };
    expect([await murmur(), await kubectl()]).toEqual([expected, expected]);
  });
});
