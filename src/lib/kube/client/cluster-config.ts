import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:https';
import { join } from 'node:path';

/** Address, credentials and CA of a cluster. `KubeConfig` of `@kubernetes/client-node` implements this. */
export interface ClusterConfig {
  getCurrentCluster(): { readonly server: string; readonly proxyUrl?: string | undefined } | null;
  getCurrentContext(): string;
  /** Adds headers and TLS options. Called again from time to time, since tokens are rotated. */
  applyToHTTPSOptions(options: RequestOptions): Promise<void>;
  /** When the credentials in these options expire, if that is known. They are read again then. Unix ms. */
  expiresAt?(options: RequestOptions): number | undefined;
  /** Called when the server answered 401 to these options. @returns whether cached credentials were dropped */
  rejected?(options: RequestOptions): boolean;
}

/** Folder in which the kubelet mounts a pod's credentials. */
export const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * The cluster that this pod runs in, with the credentials of its service account. It does the same as
 * `KubeConfig.loadFromCluster`, without loading `@kubernetes/client-node`, which takes 60 MB. It never uses
 * HTTPS_PROXY: a proxy outside of the cluster cannot reach the address of a Service.
 */
export class InCluster implements ClusterConfig {
  readonly #server: string;
  readonly #folder: string;

  /**
   * @param env environment variables, which contain the address in every pod
   * @throws Error if this is not a pod, or if it has no service account
   */
  constructor(env: Readonly<Record<string, string | undefined>>, folder = SERVICE_ACCOUNT) {
    const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port = '443' } = env;
    if (host === undefined || host === '') {
      throw new Error('KUBERNETES_SERVICE_HOST is not set, so this process does not run in a pod. Use a kubeconfig.');
    }
    if (!InCluster.has(folder)) {
      throw new Error(
        `there is no token in ${folder}. Set automountServiceAccountToken: true for the pod, or use a kubeconfig.`,
      );
    }
    this.#server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
    this.#folder = folder;
  }

  /** Whether a pod's credentials are mounted there. */
  static has(folder = SERVICE_ACCOUNT): boolean {
    return existsSync(join(folder, 'token'));
  }

  getCurrentCluster(): { readonly server: string } {
    return { server: this.#server };
  }

  getCurrentContext(): string {
    return 'in-cluster';
  }

  async applyToHTTPSOptions(options: RequestOptions): Promise<void> {
    const [token, ca] = await Promise.all(
      ['token', 'ca.crt'].map((file) => readFile(join(this.#folder, file), 'utf8')),
    );
    options.headers = { ...options.headers, Authorization: `Bearer ${token?.trim() ?? ''}` } as NonNullable<
      RequestOptions['headers']
    >;
    options.ca = ca;
  }
}
