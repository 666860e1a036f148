/** Writes the kubeconfig of an embedded cluster, for murmur and kubectl. */
import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { parse } from 'yaml';
import { z } from 'zod';
import { contextOf } from '../../client/cluster/find-kubeconfig.ts';
import { realDisk, replaceFile } from '../../lib/disk/index.ts';
import { yamlText } from '../render/yaml.ts';
import type { ClusterPaths } from './embedded-paths.ts';

/** Address and credentials of its API server. */
export interface Access {
  /** URL. */
  readonly server: string;
  /** Certificate of the authority that signed the server's certificate, PEM. */
  readonly ca: string;
  readonly token: string;
}

/** Writes the file atomically and readable by its owner only, since the token gives full access. */
export async function writeKubeconfig({ name, kubeconfig }: ClusterPaths, access: Access): Promise<void> {
  const temporary = `${kubeconfig}.${randomUUID()}`;
  const namespace = await chosenNamespace(kubeconfig, contextOf(name));
  const text = yamlText(kubeconfigOf(contextOf(name), namespace, access));
  await replaceFile(realDisk, kubeconfig, Buffer.from(text), { temporary });
}

const withContexts = z.object({
  contexts: z.array(z.object({ name: z.string(), context: z.object({ namespace: z.string().optional() }) })),
});

/** The namespace that the user has set for the context, which a restart must keep. A missing or damaged file has none. */
async function chosenNamespace(file: string, context: string): Promise<string> {
  try {
    const { contexts } = withContexts.parse(parse(await readFile(file, 'utf8')));
    return contexts.find(({ name }) => name === context)?.context.namespace ?? 'default';
  } catch {
    return 'default';
  }
}

const kubeconfigOf = (name: string, namespace: string, { server, ca, token }: Access): object => ({
  apiVersion: 'v1',
  kind: 'Config',
  'current-context': name,
  contexts: [{ name, context: { cluster: name, user: name, namespace } }],
  clusters: [{ name, cluster: { server, 'certificate-authority-data': Buffer.from(ca).toString('base64') } }],
  users: [{ name, user: { token } }],
});
