import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { clusterPaths } from '../../../../src/cli/cluster/embedded-paths.ts';
import { writeKubeconfig } from '../../../../src/cli/cluster/write-kubeconfig.ts';

it.each([
  ['keeps the namespace that the user has set', 'namespace: heart', 'heart'],
  ['replaces a damaged kubeconfig', 'namespace: [', 'default'],
])('a restart %s', async (_what, edited, namespace) => {
  const folder = await mkdtemp(join(tmpdir(), 'kubeconfig-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const paths = clusterPaths('mine', { MURMURATION_CACHE: folder });
  const read = () => readFile(paths.kubeconfig, 'utf8');
  await writeKubeconfig(paths, { server: 'https://127.0.0.1:1', ca: 'ca', token: 'token' });
  await writeFile(paths.kubeconfig, (await read()).replace('namespace: default', edited));
  await writeKubeconfig(paths, { server: 'https://127.0.0.1:2', ca: 'ca', token: 'token' });
  expect(parse(await read())).toMatchObject({
    contexts: [{ context: { namespace } }],
    clusters: [{ cluster: { server: 'https://127.0.0.1:2' } }],
  });
});
