import { randomBytes } from 'node:crypto';
import { cp, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Dependencies } from '../../src/embedded/dependencies.ts';
import type { KubeObject, Ref } from '../../src/embedded/json.ts';
import { kubernetesResources, resourcesOf } from '../../src/embedded/kinds/index.ts';
import type { Pods } from '../../src/embedded/pod-access.ts';
import {
  administrator,
  anyOf,
  newCertificate,
  newToken,
  type RunningServer,
  startServer,
} from '../../src/embedded/server/index.ts';
import { notFound } from '../../src/embedded/status-error.ts';
import { openStore, type Store } from '../../src/embedded/store/index.ts';
import { type ControlPlane, kubeconfig } from './control-plane.ts';

const complain = (fields: object, message: string): void => console.error('embedded API server:', message, fields);

const dependencies: Dependencies = {
  clock: {
    now: Date.now,
    after: (ms, run) => {
      const timer = setTimeout(run, ms);
      return () => clearTimeout(timer);
    },
  },
  random: Math.random,
  log: { debug: () => undefined, info: () => undefined, warn: complain, error: complain },
};

/** No pods run here. Tests use a simulated kubelet. */
const noPods: Pods = {
  logs: async (pod) => {
    throw notFound({ group: '', plural: 'pods', kind: 'Pod' }, pod.name);
  },
  open: async (pod) => {
    throw notFound({ group: '', plural: 'pods', kind: 'Pod' }, pod.name);
  },
};

/** A definition for Deployments, which the embedded cluster does not have but some tests of the runtime need. */
const DEPLOYMENTS: KubeObject = {
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: 'deployments.apps' },
  spec: {
    group: 'apps',
    scope: 'Namespaced',
    names: { plural: 'deployments', kind: 'Deployment' },
    versions: [
      {
        name: 'v1',
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
      },
    ],
  },
};

export interface EmbeddedPlane extends ControlPlane {
  /** Stops the server while `act` changes the folder with its objects. */
  whileAway(act: (folder: string) => Promise<void>): Promise<void>;
}

/** Starts the API server of the embedded cluster without controllers and kubelet. */
export async function startEmbeddedPlane(): Promise<EmbeddedPlane> {
  const folder = await mkdtemp(join(tmpdir(), 'murmuration-embedded-'));
  const data = join(folder, 'objects');
  const token = randomBytes(24).toString('hex');
  const certificate = newCertificate(Date.now());
  let objects: Store | undefined;
  let server: RunningServer | undefined;
  let port = 0;
  const accounts = new Map<string, string>();
  const tokenOf = ({ namespace, name }: Ref): string => {
    const issued = newToken();
    accounts.set(issued, `system:serviceaccount:${namespace}:${name}`);
    return issued;
  };
  const credentials = anyOf(administrator(token), (given) => {
    const name = accounts.get(given);
    return name === undefined ? undefined : { name, groups: ['system:serviceaccounts', 'system:authenticated'] };
  });
  const startApiServer = async (): Promise<void> => {
    objects = await openStore({
      ...dependencies,
      resources: kubernetesResources(),
      resourcesOf,
      definitions: [DEPLOYMENTS],
      folder: data,
    });
    const { resources } = objects;
    const access = { credentials, tokenOf, certificate, port };
    server = await startServer({ ...dependencies, ...access, objects, resources, pods: noPods });
    port = server.port;
  };
  const stopApiServer = async (): Promise<void> => {
    await server?.close();
    await objects?.close();
    server = undefined;
  };
  const whileAway = async (act: (folder: string) => Promise<void>): Promise<void> => {
    await stopApiServer();
    await act(data);
    await startApiServer();
  };
  await startApiServer();
  const url = `https://127.0.0.1:${port}`;
  const ca = certificate.certificate;
  const config = join(folder, 'kubeconfig');
  await writeFile(config, kubeconfig({ url, ca, token }), { mode: 0o600 });
  return {
    url,
    token,
    ca,
    kubeconfig: config,
    startApiServer,
    stopApiServer,
    whileAway,
    writes: async () => {
      throw new Error('The embedded API server has no audit log. Run this test with a real API server.');
    },
    backUp: () => whileAway(() => cp(data, `${data}-backup`, { recursive: true })),
    restore: () =>
      whileAway(async () => {
        await rm(data, { recursive: true });
        await cp(`${data}-backup`, data, { recursive: true });
      }),
    stop: async () => {
      await stopApiServer();
      await rm(folder, { recursive: true, force: true });
    },
  };
}
