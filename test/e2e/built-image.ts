import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, onTestFinished, test } from 'vitest';
import { numpyPython } from '../code/python.ts';
import { spiralsAccuracy } from '../code/spirals.ts';
import { Cluster, command } from './cluster.ts';

export const builtImage = (): void => {
  test("the README's command trains a script on kind, in an image with its Python and its requirements", async () => {
    const cluster = new Cluster(inject('kubeconfig'));
    const folder = await mkdtemp(join(tmpdir(), 'built-image-'));
    onTestFinished(async () => {
      await cluster.kubectl('delete', 'mdl/spirals', 'vf/trainers', '--ignore-not-found', '--cascade=foreground');
      await rm(folder, { recursive: true });
    });
    const script = join(folder, 'code', 'train.py');
    await cp('samples/code/numpy/train.py', script);
    await writeFile(join(folder, 'code', 'requirements.txt'), 'safetensors==0.8.0\n');
    await writeFile(join(folder, 'code', '.python-version'), '3.13\n');
    const found = 'f"{safetensors.__version__} {sys.version_info[:2]}"';
    const lastLines = `import safetensors, sys\n(murmuration.outputs() / "found").write_text(${found})\n`;
    await writeFile(script, lastLines, { flag: 'a' });
    const murmur = (...words: readonly string[]) =>
      command(process.execPath, ['dist/cli/main.js', ...words, '--kubeconfig', cluster.kubeconfig]);
    await murmur('train', script, '--name', 'spirals');
    await murmur('pull', 'spirals', '--out', join(folder, 'pulled'));
    expect(spiralsAccuracy(await numpyPython(), join(folder, 'pulled'))).toBeGreaterThan(0.9);
    expect(await readFile(join(folder, 'pulled/outputs/trainers-1/found'), 'utf8')).toBe('0.8.0 (3, 13)');
  });
};
