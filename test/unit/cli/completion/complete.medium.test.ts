import { execFile } from 'node:child_process';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { complete } from '../../../../src/cli/completion/complete.ts';
import { createProgram } from '../../../../src/cli/program.ts';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { readyNode } from '../fleet/objects.ts';

const main = fileURLToPath(new URL('../../../../src/cli/main.ts', import.meta.url));
const nodes = '/apis/murmuration.dev/v1alpha1/namespaces/vision/validatornodes';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cli-complete-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

/** Words that can stand in the place of the last one. */
const words = (...typed: readonly string[]): readonly string[] =>
  complete(createProgram(fakeIo()), typed).candidates.map(({ word }) => word);

describe('completion', () => {
  it('knows commands, flags and their values', () => {
    expect(words('upg')).toEqual(['upgrade']);
    expect(words('')).not.toContain('__complete');
    expect(words('upgrade', 'p')).toEqual(['pause']);
    expect(words('-n', 'vision', 'logs', 'flock-0', '--con')).toEqual(['--container', '--context']);
    expect(words('logs', '-c', '')).toEqual(['validator', 'signer', 'vllm', 'code', 'serving']);
    expect(words('status', '--output', '=')).toEqual(['json']);
    expect(words('completion', '')).toEqual(['bash', 'zsh', 'fish']);
  });

  it('does not take the value of a flag for a command', () => {
    expect(words('-n', 'upgrade', '')).toContain('status');
    expect(words('-n', 'upgrade', 'pau')).toEqual([]);
  });

  it('asks the cluster that the typed flags select for names', async () => {
    await using api = await FakeApi.start({ [`GET ${nodes}`]: { items: [readyNode('flock-0'), readyNode('lone')] } });
    const io = fakeIo({ folder, env: { HOME: folder } });
    const typed = ['peers', '-n', 'vision', '--kubeconfig', await api.kubeconfig(folder), 'fl'];
    expect(await run(['__complete', '--', ...typed], io)).toBe(0);
    expect(io.written.out()).toBe('flock-0\n');
  });

  it('offers logs the Models with and without code', async () => {
    const items = [
      { metadata: { name: 'app' }, spec: { code: { runtime: 'torch' } } },
      { metadata: { name: 'apples' }, spec: {} },
    ];
    await using api = await FakeApi.start({
      [`GET ${nodes}`]: { items: [] },
      [`GET ${nodes.replace('validatornodes', 'validatorfleets')}`]: { items: [] },
      [`GET ${nodes.replace('validatornodes', 'models')}`]: { items },
    });
    const io = fakeIo({ folder, env: { HOME: folder } });
    await run(['__complete', '--', 'logs', '-n', 'vision', '--kubeconfig', await api.kubeconfig(folder), 'ap'], io);
    expect(io.written.out()).toBe('app\napples\n');
  });

  it('says nothing where no cluster answers', async () => {
    const io = fakeIo({ folder, env: { HOME: folder } });
    expect(await run(['__complete', '--', 'peers', ''], io)).toBe(0);
    expect([io.written.out(), io.written.err()]).toEqual(['', '']);
  });

  it('works in bash', async () => {
    const murmur = join(folder, 'murmur');
    await writeFile(murmur, `#!/bin/sh\nexec "${process.execPath}" "${main}" "$@"\n`);
    await chmod(murmur, 0o755);
    const io = fakeIo();
    await run(['completion', 'bash'], io);
    const typed = `COMP_WORDS=(murmur upgrade re) COMP_CWORD=2; _murmur; printf '%s\\n' "\${COMPREPLY[@]}"`;
    const env = { HOME: folder, PATH: `${folder}:${process.env.PATH}` };
    const { stdout } = await promisify(execFile)('bash', ['-c', `${io.written.out()}\n${typed}`], { env });
    expect(stdout).toBe('resume\n');
  });
});

describe('the flags of kubectl', () => {
  it.each([
    ['before the command', ['-n', 'vision', 'key', 'list']],
    ['within it', ['key', '-n', 'vision', 'list']],
    ['after it', ['key', 'list', '-n', 'vision']],
    ['twice: the last one counts', ['-n', 'other', 'key', 'list', '-n', 'vision']],
  ])('can stand %s', async (_where, typed) => {
    await using api = await FakeApi.start({ [`GET ${nodes}`]: { items: [] } });
    const io = fakeIo({ folder, env: { HOME: folder } });
    expect(await run(['--kubeconfig', await api.kubeconfig(folder), ...typed], io)).toBe(0);
    expect(io.written.err()).toBe('Namespace vision has no validators.\n');
  });

  it('are ignored by commands that need no cluster', async () => {
    expect(await run(['completion', 'fish', '-n', 'vision', '--context', 'prod'], fakeIo())).toBe(0);
  });
});
