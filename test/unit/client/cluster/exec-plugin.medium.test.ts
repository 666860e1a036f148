import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { explain } from '../../../../src/cli/errors.ts';
import { connect, toCommandError } from '../../../../src/client/cluster/connection.ts';
import type { PluginIo } from '../../../../src/client/cluster/exec-plugin.ts';
import { loadKubeConfig } from '../../../../src/client/cluster/find-kubeconfig.ts';
import { Client, CredentialsUnavailable, Namespace } from '../../../../src/lib/kube/index.ts';
import { patient } from '../../../time-limits.ts';
import { StillClock } from '../../lib/kube/clock.ts';
import { clientPair, Stage, serverPair } from './kubeconfig-stage.ts';

let stage: Stage;
let client: Client | undefined;
beforeEach(async () => {
  stage = await Stage.start();
});
afterEach(async () => {
  await client?.close();
  await stage.stop();
});

const signal = new AbortController().signal;
const load = (more: Partial<PluginIo> = {}) =>
  loadKubeConfig({}, { env: stage.env, folder: stage.folder, hasTerminal: false, ...more });
const tokens = () => stage.seen.map(({ authorization }) => String(authorization).slice('Bearer '.length));

describe('a credential plugin', () => {
  it('runs once for all requests and connections of a command', async () => {
    stage.use(stage.config(stage.plugin({ token: 't$RUN' })));
    for (const config of [await load(), await load()]) {
      const { client, close } = connect(config, 'default', signal);
      await Promise.all([client.list(Namespace), client.list(Namespace)]).finally(close);
    }
    expect(tokens()).toEqual(['t1', 't1', 't1', 't1']);
  });

  it('runs again when its credential expires', async () => {
    const clock = new StillClock();
    const expirationTimestamp = new Date(clock.now() + 10_000).toISOString();
    stage.use(stage.config(stage.plugin({ token: 't$RUN', expirationTimestamp })));
    client = Client.from(await load({ now: () => clock.now() }), { clock });
    for (const ms of [0, 9_999, 1]) {
      await clock.pass(ms);
      await client.list(Namespace);
    }
    expect(tokens()).toEqual(['t1', 't1', 't2']);
  });

  it('runs again, once, when the server rejects its credential', async () => {
    stage.use(stage.config(stage.plugin({ token: 't$RUN' })));
    stage.rejected.add('Bearer t1');
    client = Client.from(await load());
    await Promise.all([client.list(Namespace), client.list(Namespace), client.list(Namespace)]);
    expect(tokens().sort()).toEqual(['t1', 't1', 't1', 't2', 't2', 't2']);
  });

  it('has a renewed client certificate used for new connections', async () => {
    const status = (pair: typeof clientPair) => ({
      token: 't$RUN',
      clientCertificateData: pair.certificate,
      clientKeyData: pair.key,
    });
    stage.use(stage.config(stage.plugin(status(serverPair))));
    client = Client.from(await load());
    await client.list(Namespace);
    stage.plugin({ ...status(clientPair), token: 'new' });
    stage.rejected.add('Bearer t1');
    await client.list(Namespace);
    expect(stage.seen.map(({ certificate }) => certificate)).toEqual([undefined, undefined, true]);
  });

  it.each([
    ['Never', true, false],
    ['IfAvailable', true, true],
    ['IfAvailable', false, false],
    ['Always', true, true],
  ])(
    'with interactiveMode %s and a terminal (%s) is told interactive: %s',
    async (interactiveMode, hasTerminal, interactive) => {
      stage.use(stage.config(stage.plugin({ token: 't' }, { interactiveMode })));
      await (await load({ hasTerminal })).signIn(signal);
      expect(stage.runs()).toEqual([
        { apiVersion: 'client.authentication.k8s.io/v1', kind: 'ExecCredential', spec: { interactive } },
      ]);
    },
  );

  it.each([
    ['failed with exit code 3', {}, {}, 'exit 3'],
    ['did not print JSON', {}, {}, 'echo secret'],
    ['did not print an ExecCredential with a valid status', { token: ['secret'] }, {}, ''],
    ['returned no token and no client certificate', {}, {}, ''],
    ['returned only one of clientCertificateData and clientKeyData', { clientKeyData: 'secret' }, {}, ''],
    [
      'returned a client certificate or key that cannot be used',
      { clientCertificateData: 'x', clientKeyData: 'secret' },
      {},
      '',
    ],
    ['returned an expirationTimestamp that is not a time', { token: 'secret', expirationTimestamp: 'soon' }, {}, ''],
    ['printed more than 1048576 bytes', {}, {}, 'exec head -c 1048577 /dev/zero'],
    ['has interactiveMode: Always, but standard input is not a terminal', {}, { interactiveMode: 'Always' }, ''],
    ['was not found.\nFix: Ask Ann.', {}, { command: './missing', installHint: 'Ask\u001b Ann.\n' }, ''],
  ])('is named as the cause if it %s', async (what, status, fields, before) => {
    stage.use(stage.config(stage.plugin(status, fields, before)));
    const connection = connect(await load(), 'default', signal);
    client = connection.client;
    const said = await client
      .list(Namespace)
      .then(String, (error) => explain(toCommandError(error, connection), false));
    expect(said).toMatch(/^murmur: The credential plugin \S+ of the user "u" in /);
    expect(said).toContain(what);
    expect(said).not.toContain('secret');
    expect(stage.runs().length).toBeLessThan(2);
  });
});

describe('a plugin that waits for a person', () => {
  let person: string;
  let ended: AbortController;
  // A test that fails must not leave its plugin waiting.
  afterEach(() => ended.abort());
  beforeEach(() => {
    ended = new AbortController();
    person = join(stage.folder, 'person');
    execFileSync('mkfifo', [person]);
    stage.use(stage.config(stage.plugin({ token: '$TYPED' }, {}, `read TYPED < '${person}'`)));
  });
  const started = () => expect.poll(() => stage.runs()).toHaveLength(1);

  it('does not use up the deadline of a command', async () => {
    const clock = new StillClock();
    client = connect(await load(), 'default', ended.signal).client.with({ clock });
    const listing = client.list(Namespace);
    await started();
    await clock.pass(600_000);
    await writeFile(person, 'late\n');
    await listing;
    expect(tokens()).toEqual(['late']);
  });

  it('is blamed when a call of the operator ends at its deadline, and serves the next call', async () => {
    const clock = new StillClock();
    client = Client.from(await load({ signal: ended.signal }), { clock });
    const listing = client.list(Namespace, { deadlineMs: 30_000 }).catch((error) => error);
    await started();
    await clock.pass(30_000);
    expect(await listing).toBeInstanceOf(CredentialsUnavailable);
    await writeFile(person, 'late\n');
    await client.list(Namespace);
    expect(tokens()).toEqual(['late']);
  });

  it('is ended when the command is stopped', async () => {
    stage.plugin({}, {}, `echo $$ > '${stage.folder}/pid'; read TYPED < '${person}'`);
    const signingIn = (await load()).signIn(ended.signal);
    const pid = () => Number(readFileSync(join(stage.folder, 'pid'), 'utf8'));
    await expect.poll(pid).toBeGreaterThan(0);
    ended.abort(new Error('stopped'));
    await expect(signingIn).rejects.toThrow('stopped');
    await vi.waitFor(() => expect(() => process.kill(pid(), 0)).toThrow('ESRCH'), patient(20_000));
  });
});
