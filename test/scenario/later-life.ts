import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ValidatorFleet, ValidatorNode } from '../../src/operator/kinds.ts';
import { patient } from '../time-limits.ts';
import { findPrometheus } from '../unit/lib/metrics/prometheus-programs.ts';
import { panels } from '../unit/lib/metrics/queries.ts';
import { eventually, type Home } from './cluster.ts';
import { left } from './processes.ts';
import { startPrometheus } from './prometheus.ts';

const NODES = ['flock-0', 'flock-1', 'flock-2', 'flock-3'];

/** What happens to a fleet of four some time after its start. It has to have learned. */
export function laterLife(home: () => Home): void {
  test('is read by Prometheus, with data for every panel of the dashboards', async ({ skip }) => {
    const programs = await findPrometheus();
    if ('why' in programs) return skip(`no Prometheus: ${programs.why}`);
    const setAudit = (audit: object | null) =>
      home().client.patch(Model, { namespace: 'default', name: 'digits' }, { spec: { learning: { audit } } });
    await setAudit({});
    const { items } = await home().client.list(Pod);
    await using prometheus = await startPrometheus(join(programs.folder, 'prometheus'), home().folder, items);
    // Some panels show what happened since the last reading, so something has to happen.
    const empty = async (): Promise<readonly string[]> => {
      await home().done('predict', 'digits', '--file', 'samples/seven.json');
      const answers = await Promise.all(
        panels.map(async ({ of, expr }) => ({ of, values: await prometheus.valuesOf(expr) })),
      );
      return answers.filter(({ values }) => !values.some((value) => value !== 'NaN')).map(({ of }) => of);
    };
    await expect.poll(() => empty().catch(String), { timeout: patient(60_000), interval: 1000 }).toEqual([]);
    expect(await prometheus.valuesOf('count(up == 1)')).toEqual([String(NODES.length + 1)]);
    await setAudit(null);
  });

  test('scales up and down', async () => {
    const flock = { namespace: 'default', name: 'flock' };
    await home().client.scale(ValidatorFleet, flock, 5);
    await eventually('flock-4 to catch up from certified chunks', 60, async () => {
      const { peers, models } = await home().status('flock-4');
      return peers.length === 4 && models[0]?.startedFrom === 'certified';
    });
    await home().client.scale(ValidatorFleet, flock, 4);
    await eventually('one validator to go', 60, async () => {
      return (await home().client.list(ValidatorNode, { namespace: 'default' })).items.length === 4;
    });
    expect(await home().find(Pod, 'flock-4')).toBeUndefined();
  });

  test('accepts rows of a user, and deletes them when the user leaves', async () => {
    const all = gunzipSync(await readFile('data/digits.csv.gz')).toString();
    const file = join(home().folder, 'mine.csv');
    await writeFile(file, all.split('\n').slice(0, 90).join('\n'));
    await home().client.patch(Model, { namespace: 'default', name: 'digits' }, { spec: { data: { users: {} } } });
    const kept = async () => {
      const statuses = await Promise.all(NODES.map((name) => home().status(name)));
      return statuses.filter(({ models }) => (models[0]?.userRows ?? 0) > 0).length;
    };
    // Validators accept users once they know the changed Model. A user who joins earlier finds fewer of them.
    await eventually('two validators to keep rows', 90, async () => {
      const end = await home().murmur('user', 'join', 'digits', '--data', file, '--to', '2', '--rounds', '1');
      return end.code === 0 && (await kept()) === 2;
    });
    await home().done('user', 'leave', 'digits');
    await eventually('no validator to keep rows', 30, async () => (await kept()) === 0);
  });

  test('is restored with all its data after its process was killed', async () => {
    const before = await home().status('flock-0');
    const specs = async () => (await home().client.list(Model)).items.map(({ spec }) => spec);
    const changed = await specs();
    const processes = await home().processes();
    expect(processes.length).toBeGreaterThan(NODES.length * 2);
    process.kill(processes[0]!.pid, 'SIGKILL');
    await eventually('every process of a pod to end', 30, async () => (await left(processes)).length === 0);
    const lost = await home().murmur('status');
    expect(lost).toMatchObject({ code: 1, err: expect.stringMatching(/is not running.*\nFix: .*murmur up/) });
    await home().done(...lost.err.split(': murmur ')[1]!.trim().split(' '));
    expect(await specs()).toEqual(changed);
    const after = await eventually('flock-0 to learn on', 60, async () => {
      const status = await home().status('flock-0');
      return status.models[0]?.startedFrom !== undefined && status;
    });
    expect(after.peerId).toBe(before.peerId);
    expect(after.models[0]?.startedFrom).toBe('checkpoint');
  });
}
