import { chmod, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { choose, hasTracesOfKind } from '../../../../src/cli/up/choose-cluster.ts';
import type { RequestedSettings } from '../../../../src/cli/up/settings.ts';
import { fakeIo } from '../fake-io.ts';

let cache: string;
beforeEach(async () => {
  cache = await mkdtemp(join(tmpdir(), 'murmur-choice-'));
});
afterEach(() => rm(cache, { recursive: true, force: true }));

const asked: RequestedSettings = { cluster: undefined, name: 'birds', manifest: 'm', chart: 'c', image: undefined };

/** @param programs scripts by name; no Docker but the one given is ever found */
async function chosen(
  change: Partial<RequestedSettings> = {},
  programs: Readonly<Record<string, string>> = {},
): Promise<string> {
  const bin = join(cache, 'programs');
  await mkdir(bin, { recursive: true });
  for (const [name, script] of Object.entries(programs)) {
    await writeFile(join(bin, name), `#!/bin/sh\n${script}\n`);
    await chmod(join(bin, name), 0o755);
  }
  const env = {
    HOME: cache,
    MURMURATION_CACHE: cache,
    PATH: programs.docker === undefined ? bin : `${bin}:/bin:/usr/bin`,
  };
  const options = { folder: process.cwd(), env, signal: new AbortController().signal };
  return (await choose({ ...asked, ...change }, {}, fakeIo({ env }), options)).cluster;
}

const kubeconfig = (context: string) => writeFile(join(cache, 'kubeconfig-birds'), `current-context: ${context}\n`);
const withRegistry = {
  docker: 'case $1 in info) echo "Server Version: 29" ;; *) echo "Pulling from somewhere" ;; esac',
};
const tools = { kind: 'echo kind v0.32.0', helm: 'echo v4.1.3', kubectl: 'echo Client Version: v1.35.4' };

describe('the cluster of `up`, where nobody says which', () => {
  it('is the embedded one where there is no Docker', async () => {
    expect(await chosen()).toBe('embedded');
  });

  it('is the embedded one where no Docker daemon answers', async () => {
    expect(await chosen({}, { ...tools, docker: 'exit 1' })).toBe('embedded');
  });

  it('is a kind cluster where Docker and an image registry answer', async () => {
    expect(await chosen({}, { ...tools, ...withRegistry })).toBe('kind');
  });

  it('is the embedded one where programs for kind are missing, and Go to build them', async () => {
    expect(await chosen({}, withRegistry)).toBe('embedded');
  });

  it('is the embedded one where kind is too old for the node image, and Go is missing', async () => {
    expect(await chosen({}, { ...tools, ...withRegistry, kind: 'echo kind v0.31.0' })).toBe('embedded');
  });

  it('is the one that an earlier `up` made', async () => {
    await kubeconfig('kind-birds');
    expect(await chosen()).toBe('kind');
    await mkdir(join(cache, 'embedded-birds'));
    await kubeconfig('embedded-birds');
    expect(await chosen({}, { ...tools, ...withRegistry })).toBe('embedded');
  });
});

describe('a cluster that is asked for', () => {
  it('is taken', async () => {
    expect(await chosen({ cluster: 'kind' })).toBe('kind');
    expect(await chosen({ cluster: 'embedded' }, { ...tools, ...withRegistry })).toBe('embedded');
  });

  it('is the one of the present context, in the way that suits it', async () => {
    const current = (context: string) =>
      writeFile(
        join(cache, 'kubeconfig-murmuration'),
        JSON.stringify({
          'current-context': context,
          contexts: [{ name: context, context: { cluster: 'c', user: 'u' } }],
          clusters: [{ name: 'c', cluster: { server: 'https://localhost:1' } }],
          users: [{ name: 'u', user: {} }],
        }),
      );
    await current('prod');
    expect(await chosen({ cluster: 'current' })).toBe('current');
    await current('embedded-second');
    expect(await chosen({ cluster: 'current' })).toBe('embedded');
  });

  it('does not take the place of another kind of cluster', async () => {
    await kubeconfig('kind-birds');
    await expect(chosen({ cluster: 'embedded' })).rejects.toThrow('"birds" already exists, as a kind cluster');
  });

  it('runs no image where it is embedded', async () => {
    await expect(chosen({ cluster: 'embedded', image: 'a/b:1' })).rejects.toThrow('cannot run container images');
  });
});

it('a kind cluster whose making was cut short is seen by `down`', async () => {
  expect(await hasTracesOfKind('birds', { MURMURATION_CACHE: cache })).toBe(false);
  await writeFile(join(cache, 'kind-birds.yaml'), '');
  expect(await hasTracesOfKind('birds', { MURMURATION_CACHE: cache })).toBe(true);
});

it('a Docker daemon that runs for another kind cluster is no trace of one beside an embedded cluster', async () => {
  await writeFile(join(cache, 'dockerd.pid'), '1');
  expect(await hasTracesOfKind('birds', { MURMURATION_CACHE: cache })).toBe(true);
  await mkdir(join(cache, 'embedded-birds'));
  expect(await hasTracesOfKind('birds', { MURMURATION_CACHE: cache })).toBe(false);
});
