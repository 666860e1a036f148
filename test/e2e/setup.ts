import { spawn } from 'node:child_process';
import type { TestProject } from 'vitest/node';
import { endlessManifestFlag } from '../endless-manifest.ts';

declare module 'vitest' {
  interface ProvidedContext {
    kubeconfig: string;
  }
}

/** Starts a fleet on the cluster with `make up`. */
export async function setup(project: TestProject): Promise<void> {
  const name = process.env.MURMURATION_E2E_CLUSTER;
  const kubeconfig = process.env.KUBECONFIG;
  if (name === undefined || kubeconfig === undefined) {
    throw new Error('End-to-end tests need a cluster and an image. Run them with: make e2e');
  }
  const root = new URL('../..', import.meta.url).pathname;
  // Checking types takes most of the time, and the build of the image has done it.
  await shown('npx', ['tsc', '-p', 'tsconfig.build.json', '--noCheck', '--declaration', 'false'], root);
  await shown(
    process.execPath,
    ['dist/cli/main.js', 'up', '--cluster', 'kind', '--name', name, '--timeout', '10m', await endlessManifestFlag()],
    root,
  );
  project.provide('kubeconfig', kubeconfig);
}

/** Runs a command and shows its output. */
function shown(file: string, args: readonly string[], cwd: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const child = spawn(file, args, { cwd, stdio: ['ignore', 'inherit', 'inherit'] });
    child.on('error', reject);
    child.on('exit', (code) =>
      code === 0 ? resolve() : reject(new Error(`${file} ${args.join(' ')} ended with exit code ${code}`)),
    );
  });
}
