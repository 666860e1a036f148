/** Starts the whole cluster in this process: object store, API server, kubelet and controllers. */
import { join } from 'node:path';
import { startControllers } from './controllers/index.ts';
import type { Dependencies } from './dependencies.ts';
import { kubernetesResources, murmurationDefinitions, resourcesOf } from './kinds/index.ts';
import { type Program, startKubelet } from './kubelet/index.ts';
import { authenticatorOf, loadCredentials, saveCredentials, serviceAccountToken } from './saved-credentials.ts';
import { type RunningServer, type ServerOptions, startServer } from './server/index.ts';
import { openStore } from './store/index.ts';

export interface ClusterOptions extends Dependencies {
  /** Folder for everything that the cluster stores. */
  readonly folder: string;
  /** The program that all containers run. */
  readonly program: Program;
  /** Environment variables of this process. */
  readonly env: Readonly<Record<string, string | undefined>>;
}

export interface RunningCluster {
  /** URL of the API server. */
  readonly server: string;
  /** Certificate of the API server, PEM. */
  readonly ca: string;
  /** Token of the administrator. */
  readonly token: string;
  /** Stops the pods within their grace periods, then the cluster. */
  stop(): Promise<void>;
}

/** Starts the cluster stored in the folder, or a new one. */
export async function startCluster({ folder, program, env, ...dependencies }: ClusterOptions): Promise<RunningCluster> {
  const { clock } = dependencies;
  const access = await loadCredentials(folder, clock.now());
  const objects = await openStore({
    ...dependencies,
    folder: join(folder, 'objects'),
    resources: kubernetesResources(),
    resourcesOf,
    definitions: murmurationDefinitions(),
  });
  const { resources } = objects;
  const api = Promise.withResolvers<{ readonly host: string; readonly port: number }>();
  const stopControllers = startControllers(objects, resources, dependencies);
  const kubelet = await startKubelet({
    ...dependencies,
    objects,
    resources,
    folder: join(folder, 'pods'),
    program,
    env,
    api: api.promise.then((address) => ({
      ...address,
      ca: access.certificate.certificate,
      token: (account) => serviceAccountToken(access, account),
    })),
  });
  const server = await serve(
    {
      ...dependencies,
      objects,
      resources,
      pods: kubelet,
      certificate: access.certificate,
      credentials: authenticatorOf(access),
      tokenOf: (account) => serviceAccountToken(access, account),
    },
    access.port,
  );
  await saveCredentials(folder, { ...access, port: server.port });
  api.resolve({ host: '127.0.0.1', port: server.port });
  return {
    server: server.url,
    ca: server.ca,
    token: access.token,
    stop: async () => {
      // Pods still need the API while they stop: the operator releases its lease.
      await kubelet.close();
      await server.close();
      stopControllers();
      await objects.close();
    },
  };
}

/** Starts the API server on its previous port, so that kubeconfigs keep working, or on another one if that is in use. */
async function serve(options: ServerOptions, port: number | undefined): Promise<RunningServer> {
  if (port === undefined) return startServer(options);
  try {
    return await startServer({ ...options, port });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
    options.log.warn({ port }, 'the port of the API server is in use, so another one is used');
    return startServer(options);
  }
}
