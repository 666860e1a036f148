import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Processes } from '../../../../src/embedded/kubelet/processes.ts';
import { identityOf, startTimeOf } from '../../../../src/embedded/kubelet/system-process.ts';
import { systemClock } from '../../../../src/lib/base/index.ts';
import { image, startCluster } from './cluster.ts';

describe('a process whose id is in the list of an earlier kubelet', () => {
  it.each<[string, (pid: number, folder: string) => string, boolean]>([
    ['is killed if it is the listed one', (pid, folder) => identityOf(pid, folder)!, true],
    ['is killed if 0.5.0 has listed it', (pid) => startTimeOf(pid)!, true],
    ['lives after a reboot', (pid, folder) => identityOf(pid, folder)!.replace(/\/.*?\//, '/other/'), false],
    ['lives if 0.5.0 has listed its id before a reboot', (pid) => startTimeOf(pid)!, false],
    ['lives if the list is a copy', (pid) => identityOf(pid, tmpdir())!, false],
    ['lives if a power cut has emptied the entry', () => '', false],
  ])('%s', async (_title, entryOf, isKilled) => {
    const folder = mkdtempSync(join(tmpdir(), 'processes-'));
    const child = spawn('sleep', ['600'], { detached: true });
    onTestFinished(() => {
      child.kill();
      rmSync(folder, { recursive: true });
    });
    await once(child, 'spawn');
    const file = join(folder, String(child.pid));
    writeFileSync(file, entryOf(child.pid!, folder));
    if (!isKilled) utimesSync(file, 0, 0);
    (await Processes.open(folder, systemClock)).close();
    expect(startTimeOf(child.pid!) === undefined).toBe(isKilled);
    expect(readdirSync(folder)).toEqual([]);
  });
});

it('while objects cannot be synced, no Secret is mounted, no process started, and no volume deleted', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.close());
  const claim = { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } } };
  const { uid = '' } = cluster.create('persistentvolumeclaims', 'state', claim).metadata;
  const volume = join(cluster.folder, 'kubelet', 'claims', uid);
  await expect.poll(() => existsSync(volume)).toBe(true);
  cluster.objects.sync = () => {
    throw new Error('not synced');
  };
  cluster.objects.delete(cluster.kind('persistentvolumeclaims'), { namespace: 'default', name: 'state' });
  cluster.create('secrets', 'key', { data: { key: 'a2V5' } });
  const pod = { automountServiceAccountToken: false, containers: [{ name: 'main', image, args: [''] }] };
  cluster.run('mounting', { ...pod, volumes: [{ name: 'key', secret: { secretName: 'key' } }] });
  cluster.run('plain', { ...pod, restartPolicy: 'Never' });
  const { status } = await cluster.until('plain', (one) => one?.status?.phase === 'Failed');
  expect(status?.containerStatuses?.[0]?.state.terminated?.message).toContain('not synced');
  expect(cluster.reasons('mounting')).toContain('FailedMount');
  expect(cluster.objects.list(cluster.kind('persistentvolumeclaims')).items).toEqual([]);
  expect(existsSync(volume)).toBe(true);
});
