/** The process of transfers.ts whose workers answer each task at once. It answers each message of its parent with its CPU time. */

import { once } from 'node:events';
import { widenHeap } from '../../../src/lib/threads/index.ts';
import { connectToHost, type HostLink, MAX_WORK_BYTES } from '../../../src/network/overlay/index.ts';
import { processCpuMs } from '../../../src/worker/cpu-budget.ts';

export interface IdleWorkers {
  readonly identities: readonly Uint8Array[];
  readonly address: string;
  readonly host: string;
  readonly resultBytes: number;
}

process.once('disconnect', () => process.exit(0));
const [{ identities, address, host, resultBytes }] = (await once(process, 'message')) as [IdleWorkers];
const { signal } = new AbortController();
const links = await Promise.all(
  identities.map((identity) =>
    connectToHost({ identity, address, hosts: [host], release: 'bench', session: 'bench', signal }),
  ),
);
process.on('message', () => process.send?.(processCpuMs()));
process.send?.(processCpuMs());
await Promise.all(links.map(work));

async function work(link: HostLink): Promise<never> {
  const result = new Uint8Array(resultBytes);
  for (let setup: string | undefined; ; ) {
    const next = await link.next(setup, MAX_WORK_BYTES);
    if (next.kind === 'setup') setup = next.digest;
    // The program of a worker does this for each task.
    widenHeap();
    if (next.kind === 'task') await link.submit(setup ?? '', next, result);
  }
}
