import { execFile } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'murmuration-release-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

/** Runs a step of the release with a `docker` and a `sudo` that only note their calls. A file `fail-run` makes `docker run` fail. */
async function release(tag: string, ...step: readonly string[]): Promise<{ said: string; docker: readonly string[] }> {
  const calls = join(folder, 'calls');
  await writeFile(
    join(folder, 'docker'),
    `#!/bin/sh\necho "$@" >> ${calls}\necho sha256:1\n[ ! -e ${folder}/fail-$1 ]\n`,
    { mode: 0o755 },
  );
  await writeFile(join(folder, 'sudo'), `#!/bin/sh\necho sudo >> ${calls}\n`, { mode: 0o755 });
  const env = {
    HOME: folder,
    PATH: `${folder}:${process.env.PATH}`,
    TAG: tag,
    REGISTRY: 'registry.example/team',
    REGISTRY_USER: 'me',
    REGISTRY_PASSWORD: 'secret',
  };
  const { stdout } = await promisify(execFile)('tools/release.sh', [...step], { env });
  const noted = await readFile(calls, 'utf8').catch(() => '');
  return { said: stdout, docker: noted.split('\n').filter((line) => line !== '') };
}

it('refuses a tag that is not the version of the sources', async () => {
  const { version } = JSON.parse(await readFile('package.json', 'utf8'));
  await release(`v${version}`, 'check');
  await expect(release('v99.0.0', 'check')).rejects.toThrow(/The tag is v99\.0\.0, but package\.json has the version/);
});

it.each(['charts/murmuration/Chart.yaml', 'python/pyproject.toml', 'manifests/operator/install.yaml'])(
  'refuses a tag if only %s has another version',
  async (file) => {
    const { version } = JSON.parse(await readFile('package.json', 'utf8'));
    const scripts = ['tools/release.sh', 'tools/lib.sh', 'tools/versions.env'];
    const versioned = ['package.json', 'charts/murmuration/Chart.yaml', 'python/pyproject.toml', 'manifests/operator'];
    for (const path of [...scripts, ...versioned]) await cp(path, join(folder, path), { recursive: true });
    await writeFile(join(folder, file), (await readFile(file, 'utf8')).replaceAll(version, '0.0.1'));
    const env = { HOME: folder, PATH: process.env.PATH, TAG: `v${version}`, REGISTRY: 'registry.example/team' };
    await expect(promisify(execFile)(join(folder, 'tools/release.sh'), ['check'], { env })).rejects.toThrow(
      `but ${file} has the version 0.0.1.`,
    );
  },
);

it('writes one manifest with the released image, the CRDs and the admission policy', async () => {
  const { version } = JSON.parse(await readFile('package.json', 'utf8'));
  const { said } = await release(`v${version}`, 'manifest');
  expect(said.match(/(?<=^ *image: ).+/gm)).toEqual([`registry.example/team/murmuration:${version}`]);
  const kinds = parseAllDocuments(said).map((document) => (document.errors.length > 0 ? '' : document.get('kind')));
  expect(kinds).not.toContain('');
  expect(kinds).toEqual(
    expect.arrayContaining(['CustomResourceDefinition', 'Namespace', 'Deployment', 'ValidatingAdmissionPolicy']),
  );
});

it('pushes an image for each architecture with SBOM and provenance', async () => {
  const { docker } = await release('v1.2.3', 'image', 'murmuration', 'arm64');
  expect(docker[0]).toBe('login registry.example --username me --password-stdin');
  expect(docker.at(-1)).toBe(
    'buildx build --target murmuration --tag registry.example/team/murmuration:1.2.3-arm64 --provenance mode=max --sbom true --push .',
  );
});

it('pushes the GPU image only if it passes its check', async () => {
  const { docker } = await release('v1.2.3', 'image', 'murmuration-gpu', 'amd64');
  expect(docker.filter((call) => /^run |--push/.test(call))).toEqual([
    expect.stringMatching(/^run .* murmuration-gpu:check /),
    expect.stringContaining('--push'),
  ]);
  await rm(join(folder, 'calls'));
  await writeFile(join(folder, 'fail-run'), '');
  await expect(release('v1.2.3', 'image', 'murmuration-gpu', 'amd64')).rejects.toThrow();
  expect(await readFile(join(folder, 'calls'), 'utf8')).not.toContain('--push');
});

it('frees disk space only on a runner that GitHub hosts', async () => {
  await expect(release('v1.2.3', 'free-disk')).rejects.toThrow(/runs only on a runner that GitHub hosts/);
  await expect(readFile(join(folder, 'calls'))).rejects.toThrow('ENOENT');
});

it('joins them under one tag, and prints what has to be signed', async () => {
  const { docker, said } = await release('v1.2.3', 'join', 'murmuration', 'amd64 arm64');
  const image = 'registry.example/team/murmuration';
  expect(docker[1]).toBe(`buildx imagetools create --tag ${image}:1.2.3 ${image}:1.2.3-amd64 ${image}:1.2.3-arm64`);
  expect(said).toBe(`name=${image}\ndigest=sha256:1\n`);
});
