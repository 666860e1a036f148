/** The first `make up` in a checkout installs onnxruntime while its fleet already runs. See ADR 122. */
import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { heartbeat } from '../../../lib/threads/index.ts';
import { BackendUnavailableError } from '../errors.ts';

/** tools/deps.sh keeps this file in node_modules until the last package is there. */
const MARKER = '.incomplete';
const POLL_MS = 500;
const MAX_WAIT_MS = 300_000;

/**
 * Waits until all npm packages are installed. A package that is still missing then is missing on purpose.
 * @param folders in which Node looks for packages
 * @throws BackendUnavailableError if the installation does not end
 */
export async function packagesInstalled(
  folders: readonly string[] = createRequire(import.meta.url).resolve.paths('onnxruntime-node') ?? [],
  wait: (ms: number) => Promise<void> = delay,
): Promise<void> {
  for (let waited = 0; folders.some((folder) => existsSync(join(folder, MARKER))); waited += POLL_MS) {
    if (waited >= MAX_WAIT_MS)
      throw new BackendUnavailableError('The npm packages for pretrained models are not installed. Run make up again.');
    heartbeat();
    await wait(POLL_MS);
  }
}
