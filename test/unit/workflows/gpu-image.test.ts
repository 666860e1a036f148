import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

it('fails the check of the GPU image if libdevice is missing or ptxas cannot be run', async () => {
  const cuda = await mkdtemp(join(tmpdir(), 'murmuration-cuda-'));
  onTestFinished(() => rm(cuda, { recursive: true }));
  await mkdir(join(cuda, 'bin'));
  // Files that are unpacked from a wheel are not executable.
  await writeFile(join(cuda, 'bin/ptxas'), '', { mode: 0o644 });
  const checking = promisify(execFile)(process.execPath, ['tools/check-gpu-image.mjs', 'libm.so.6'], {
    env: { CUDA_DIR: cuda },
  });
  await expect(checking).rejects.toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/MISSING .*libdevice\.10\.bc: ENOENT.*\nMISSING .*ptxas: .*EACCES/),
  });
});
