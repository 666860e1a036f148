import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, inject, it, onTestFinished } from 'vitest';
import { patient } from '../../time-limits.ts';
import { findHelm } from '../api/helm.ts';
import { fleet, setStage } from './stage.ts';

const run = promisify(execFile);

it.skipIf(inject('embedded'))(
  'helm --wait succeeds only once the operator has made a fleet ready',
  async ({ skip }) => {
    const helm = await findHelm();
    if (!helm.found) throw new Error(helm.why);
    skip(
      (await run(helm.path, ['version', '--short'])).stdout.startsWith('v3'),
      'Helm 3 does not wait for custom resources',
    );
    const chart = await mkdtemp(join(tmpdir(), 'murmuration-chart-'));
    onTestFinished(() => rm(chart, { recursive: true }));
    await mkdir(join(chart, 'templates'));
    await writeFile(join(chart, 'Chart.yaml'), JSON.stringify({ apiVersion: 'v2', name: 'flock', version: '1.0.0' }));
    await writeFile(join(chart, 'templates', 'fleet.yaml'), JSON.stringify(fleet('flock', 1)));
    const stage = await setStage();
    onTestFinished(() => stage.end());
    const where = ['--kubeconfig', stage.api.kubeconfig, '--namespace', stage.namespace];
    const install = (ms: number) =>
      run(helm.path, ['upgrade', '--install', 'flock', chart, '--wait', `--timeout=${patient(ms)}ms`, ...where]);

    await stage.operator.stop();
    await expect(install(4_000)).rejects.toThrow(/ValidatorFleet.*InProgress/);

    await stage.restart();
    expect((await install(60_000)).stdout).toContain('STATUS: deployed');
    expect(stage.kubelet.started).toEqual(['flock-0']);
  },
);
