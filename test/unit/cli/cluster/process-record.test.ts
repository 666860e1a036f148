import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, rm, utimes } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type ClusterPaths, clusterPaths } from '../../../../src/cli/cluster/embedded-paths.ts';
import { claim, rewrite, runningProcess } from '../../../../src/cli/cluster/process-record.ts';
import { identityOf } from '../../../../src/embedded/index.ts';

let place: ClusterPaths;
beforeEach(async () => {
  place = clusterPaths('birds', { MURMURATION_CACHE: await mkdtemp(join(tmpdir(), 'murmur-record-')) });
  await mkdir(place.folder);
});
afterEach(() => rm(join(place.folder, '..'), { recursive: true, force: true }));

/** A process that looks like a cluster to others. */
async function standIn(name: string): Promise<{ readonly pid: number; readonly end: () => Promise<unknown> }> {
  const child = spawn(process.execPath, ['-e', 'console.log(); setInterval(() => 0, 1000)', 'cluster', '--name', name]);
  // The event "spawn" can come before the system shows the command line.
  await once(child.stdout, 'data');
  const end = (): Promise<unknown> => {
    child.kill('SIGKILL');
    return once(child, 'exit');
  };
  return { pid: child.pid ?? 0, end };
}

describe('the record of a cluster’s process', () => {
  it('names the process as long as it runs', async () => {
    const { pid, end } = await standIn('birds');
    expect(await claim(place, { pid, image: 'a' })).toBeUndefined();
    expect(await runningProcess(place)).toEqual({ pid, image: 'a' });
    await rewrite(place, { pid, image: 'a', server: 'https://there' });
    expect(await runningProcess(place)).toMatchObject({ server: 'https://there' });
    await end();
    expect(await runningProcess(place)).toBeUndefined();
  });

  it('is one process’s alone: a second one is told who has it', async () => {
    const { pid, end } = await standIn('birds');
    await claim(place, { pid, image: 'a' });
    expect(await claim(place, { pid: process.pid, image: 'b' })).toMatchObject({ pid });
    await end();
    expect(await claim(place, { pid: process.pid, image: 'b' })).toBeUndefined();
    expect(await readdir(place.folder)).toEqual(['process.json']);
  });

  it('does not take another process for the cluster that has its number now', async () => {
    const { pid, end } = await standIn('bees');
    await claim(place, { pid, image: 'a' });
    expect(await runningProcess(place)).toBeUndefined();
    await end();
  });

  it('is void after a reboot, even if a cluster of this name has the same id and start time', async () => {
    const { pid, end } = await standIn('birds');
    const identity = identityOf(pid, place.folder)!;
    await rewrite(place, { pid, identity, image: 'a' });
    expect(await runningProcess(place)).toMatchObject({ pid });
    await rewrite(place, { pid, identity: identity.replace(/\/.*?\//, '/another-boot/'), image: 'a' });
    expect(await runningProcess(place)).toBeUndefined();
    await rewrite(place, { pid, image: 'of 0.5.0' });
    await utimes(place.record, 0, 0);
    expect(await claim(place, { pid: process.pid, image: 'b' })).toBeUndefined();
    await end();
  });

  it('is void in a copy of the folder', async () => {
    await claim(place, { pid: process.pid, identity: identityOf(process.pid, place.folder), image: 'a' });
    const copy = clusterPaths('birds', { MURMURATION_CACHE: join(place.folder, '..', 'copy') });
    await cp(place.folder, copy.folder, { recursive: true });
    expect(await runningProcess(place)).toBeDefined();
    expect(await runningProcess(copy)).toBeUndefined();
  });
});
