/** The real controller and webhooks of Kueue, as a process beside a test's own API server. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, vi } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import type { KubeObject } from '../../../src/lib/kube/index.ts';
import { freePort } from '../../free-port.ts';
import { patient } from '../../time-limits.ts';
import type { TestApi } from '../harness.ts';

const run = promisify(execFile);
const TOOLS = join(import.meta.dirname, '../../../tools');
const API_VERSION = 'kueue.x-k8s.io/v1beta2';
export const KUEUE_API = `/apis/${API_VERSION}`;

/** Applies an object of Kueue. @returns the message of a refusal */
export async function applyToKueue(
  api: TestApi,
  kind: string,
  metadata: KubeObject['metadata'],
  spec: object,
): Promise<string | undefined> {
  const scope = metadata.namespace === undefined ? '' : `/namespaces/${metadata.namespace}`;
  const path = `${KUEUE_API}${scope}/${kind.toLowerCase()}s/${metadata.name}?fieldManager=person&force=true`;
  const object = { apiVersion: API_VERSION, kind, metadata, spec };
  const { code, body } = await api.call('PATCH', path, object, 'application/apply-patch+yaml');
  return code < 300 ? undefined : body.message;
}

/** Starts Kueue with the ResourceFlavor `any`, and these settings of its Configuration. @returns the function that stops it */
export async function startKueue(api: TestApi, settings: object): Promise<() => Promise<void>> {
  const built = (await run(join(TOOLS, 'kueue.sh'))).stdout.trim();
  const kube = join((await run(join(TOOLS, 'compile.sh'), ['kube'])).stdout.trim(), 'kube');
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-kueue-'));
  const port = await freePort();
  await installKinds(api, join(built, 'components/crd/bases'), port);
  await installWebhooks(api, join(built, 'components/webhook/manifests.yaml'), port, await makeCertificate(folder));
  const namespace = await api.namespace('kueue');
  // Kueue does not start without the Secret for a certificate of its own, although it serves the one in the folder.
  await api.call('POST', `/api/v1/namespaces/${namespace}/secrets`, {
    metadata: { name: 'kueue-webhook-server-cert' },
  });
  const configuration = {
    apiVersion: 'config.kueue.x-k8s.io/v1beta2',
    kind: 'Configuration',
    namespace,
    webhook: { host: '127.0.0.1', port, certDir: folder },
    health: { healthProbeBindAddress: '0' },
    metrics: { bindAddress: '0' },
    leaderElection: { leaderElect: false },
    integrations: { frameworks: ['pod'] },
    featureGates: { VisibilityOnDemand: false, MultiKueue: false },
    ...settings,
  };
  await writeFile(join(folder, 'config.json'), JSON.stringify(configuration));
  const kueue = spawn(join(built, 'kueue'), ['--config', join(folder, 'config.json'), '--kubeconfig', api.kubeconfig], {
    stdio: process.env.LOG_LEVEL === undefined ? 'ignore' : 'inherit',
  });
  // The garbage collector deletes a Workload with its last pod. It also removes deleted pods from the owners of a Workload, and only
  // then does Kueue add a successor that has the same name.
  const flags = ['--controllers=garbage-collector-controller', '--leader-elect=false', '--secure-port=0'];
  const collector = spawn(kube, [...flags, '--kubeconfig', api.kubeconfig], {
    argv0: 'kube-controller-manager',
    stdio: 'ignore',
  });
  const ended = Promise.all([once(kueue, 'exit'), once(collector, 'exit')]);
  const stop = async (): Promise<void> => {
    collector.kill('SIGKILL');
    kueue.kill('SIGKILL');
    await ended;
    await rm(folder, { recursive: true });
  };
  try {
    const applyFlavor = async () =>
      expect(await applyToKueue(api, 'ResourceFlavor', { name: 'any' }, {})).toBeUndefined();
    await vi.waitFor(applyFlavor, { timeout: patient(90_000), interval: 500 });
  } catch (error) {
    await stop();
    throw error;
  }
  return stop;
}

async function installKinds(api: TestApi, folder: string, port: number): Promise<void> {
  const texts = await Promise.all((await readdir(folder)).map((name) => readFile(join(folder, name), 'utf8')));
  const crds = texts.map((text) => parse(text));
  // Kueue waits until it has put a certificate here. With only the stored version, nothing is ever converted.
  const webhook = { clientConfig: { url: `https://127.0.0.1:${port}/convert` }, conversionReviewVersions: ['v1'] };
  for (const { spec } of crds) {
    spec.conversion = { strategy: 'Webhook', webhook };
    spec.versions = spec.versions.filter(({ storage }: { readonly storage: boolean }) => storage);
  }
  await api.install(crds);
}

/** @returns the certificate in Base64 */
async function makeCertificate(folder: string): Promise<string> {
  const flags =
    'req -x509 -newkey rsa:2048 -nodes -subj /CN=kueue -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt';
  await run('openssl', flags.split(' '), { cwd: folder });
  return readFile(join(folder, 'tls.crt'), 'base64');
}

async function installWebhooks(api: TestApi, file: string, port: number, caBundle: string): Promise<void> {
  for (const document of parseAllDocuments(await readFile(file, 'utf8'))) {
    const object = document.toJS();
    for (const webhook of object.webhooks)
      webhook.clientConfig = { url: `https://127.0.0.1:${port}${webhook.clientConfig.service.path}`, caBundle };
    const { code } = await api.call('POST', `/apis/${object.apiVersion}/${object.kind.toLowerCase()}s`, object);
    expect(code).toBe(201);
  }
}
