import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from './dependencies.ts';
import { Processes } from './kubelet/processes.ts';

/** Deletes a cluster whose process has ended, and ends remaining pods if it was killed. */
export async function removeCluster(folder: string, clock: Clock): Promise<void> {
  const left = await Processes.open(join(folder, 'pods', 'processes'), clock);
  left.close();
  await rm(folder, { recursive: true, force: true });
}
