import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { Pod } from '../../src/lib/kube/index.ts';
import type { Home } from '../../test/scenario/cluster.ts';
import { probe } from '../memory-probe.ts';
import type { Figures, Sample } from './growth.ts';

/** The names of all Models begin with this. */
export const MODEL_PREFIX = 'churned-';

/** The sizes of all files below a path, through the links that stand for mounts. */
function fileSizes(path: string): readonly number[] {
  const found = statSync(path, { throwIfNoEntry: false });
  if (!found?.isDirectory()) return found === undefined ? [] : [found.size];
  return readdirSync(path).flatMap((name) => fileSizes(join(path, name)));
}

async function figuresOf(home: Home, pid: number, address: string): Promise<Figures> {
  const response = await fetch(`http://${address}:8080/metrics`, { signal: AbortSignal.timeout(60_000) });
  if (!response.ok) throw new Error(`the metrics of ${address} could not be read: ${response.status}`);
  const series = (await response.text()).split('\n').filter((line) => /^\w/.test(line));
  const { after } = await probe(home.folder, pid);
  // A container of the embedded cluster has all its mounts below its working folder.
  const sizes = fileSizes(`/proc/${pid}/cwd`);
  return {
    'live objects, MB': after.objects / 1e6,
    'buffers, MB': after.buffers / 1e6,
    'resident, MB': after.resident / 1e6,
    threads: readdirSync(`/proc/${pid}/task`).length,
    'open files and sockets': readdirSync(`/proc/${pid}/fd`).length,
    files: sizes.length,
    'files, kB': sizes.reduce((sum, size) => sum + size, 0) / 1e3,
    series: series.length,
    'series of deleted Models': series.filter((line) => line.includes(MODEL_PREFIX)).length,
  };
}

/** Returns a function that measures the operator and the validators. It fails once one of them was restarted, which would hide a leak. */
export async function sampler(home: Home): Promise<() => Promise<Sample>> {
  const processes = (await home.processes()).filter(({ words }) => / (operator|validator) /.test(words));
  const { items } = await home.client.list(Pod, {});
  return async () => {
    const sample: Record<string, Figures> = {};
    for (const { metadata, status } of items) {
      const found = processes.find(({ words }) => words.includes(`address=${status?.podIP}&`));
      if (found === undefined || status?.podIP === undefined) throw new Error(`${metadata.name} has no process`);
      sample[metadata.name] = await figuresOf(home, found.pid, status.podIP);
    }
    return sample;
  };
}
