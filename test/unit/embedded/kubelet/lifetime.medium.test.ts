import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { startTimeOf } from '../../../../src/embedded/kubelet/system-process.ts';
import { image, startCluster } from './cluster.ts';

describe('processes of pods', () => {
  it('end when the kubelet is killed, even if they hang or ignore signals', async () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'killed-')));
    const victim = spawn(process.execPath, [fileURLToPath(new URL('./victim.ts', import.meta.url)), folder], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await once(victim.stdout, 'data');
    const pids = readdirSync(join(folder, 'kubelet', 'processes')).map(Number);
    const left = (): readonly number[] => pids.filter((pid) => startTimeOf(pid) !== undefined);
    expect(left()).toHaveLength(3);
    victim.kill('SIGKILL');
    await expect.poll(left).toEqual([]);
    rmSync(folder, { recursive: true });
  });

  it('are restarted by the next kubelet, which continues the restart count', async () => {
    const first = await startCluster();
    const containers = [{ name: 'main', image, args: ["console.log('run'); setInterval(() => {}, 1000)"] }];
    first.run('steady', { containers });
    await first.until('steady', (pod) => pod?.status?.phase === 'Running');
    await first.kubelet.close();
    const second = await startCluster(first);
    const { status } = await second.until('steady', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1);
    expect(status?.containerStatuses?.[0]?.lastState.terminated).toMatchObject({
      exitCode: 137,
      message: 'The cluster was stopped while the container ran.',
    });
    await second.until('steady', (pod) => pod?.status?.containerStatuses?.[0]?.state.running !== undefined);
    await second.close();
  });
});
