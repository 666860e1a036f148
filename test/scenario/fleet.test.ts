import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { Pod } from '../../src/lib/kube/index.ts';
import { Model, ModelShard } from '../../src/operator/kinds.ts';
import { condition, eventually, Home } from './cluster.ts';
import { left } from './processes.ts';

const NODES = ['flock-0', 'flock-1', 'flock-2', 'flock-3'];
const upWords = ['up', '--cluster', 'embedded'];

describe('a fleet on the embedded cluster', () => {
  let home: Home;
  beforeAll(async () => {
    home = await Home.make();
  });
  afterAll(() => home.remove());

  test('starts with one command, learns, and suggests the next commands', async () => {
    const { err } = await home.done(...upWords);
    expect(err).toContain('embedded (on this machine; pods are not isolated)');
    expect(err).toMatch(/converged after/);
    expect(err).toContain('Next:');
    for (const name of NODES) {
      await eventually(`${name} to be at its target`, 60, async () => (await home.status(name)).models[0]?.isAtTarget);
    }
  });

  test('stores three copies of each chunk of a certified version', async () => {
    const shards = await eventually('both shards to be fully replicated', 60, async () => {
      const { items } = await home.client.list(ModelShard, { namespace: 'default' });
      return items.length === 2 && items.every(({ status }) => status?.availableReplicas === 3) && items;
    });
    for (const shard of shards) expect(condition(shard, 'FullyReplicated').status).toBe('True');
  });

  test('is found by all commands without flags', async () => {
    expect((await home.done('status')).out).toContain('flock-3');
    const { out } = await home.done('predict', 'digits', '--file', 'samples/seven.json', '-o', 'json');
    const [row = []] = (JSON.parse(out) as { predictions: number[][] }).predictions;
    expect(row.indexOf(Math.max(...row))).toBe(7);
  });

  test('predicts a table with labels in several batches, as CSV', async () => {
    const lines = gunzipSync(await readFile(new URL('../../data/digits.csv.gz', import.meta.url)))
      .toString()
      .trim()
      .split('\n');
    const file = join(home.folder, 'digits.csv');
    await writeFile(file, lines.join('\n'));
    const { out, err } = await home.done('predict', 'digits', '--file', file, '-o', 'csv');
    const classes = out
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.split(',')[1]);
    expect(classes).toHaveLength(lines.length);
    const right = lines.filter((line, i) => line.trim().split(',').at(-1) === classes[i]);
    expect(right.length / lines.length).toBeGreaterThan(0.7);
    expect(err).toContain('answered');
  });

  test('is not changed by a second `up`', async () => {
    const uids = async () => (await home.client.list(Pod)).items.map(({ metadata }) => metadata.uid).sort();
    const before = await uids();
    expect((await home.done(...upWords)).err).toContain('unchanged');
    expect(await uids()).toEqual(before);
    expect(await home.restarts('default')).toBe(0);
  });

  test('provides its certified model to `pull`', async () => {
    const folder = join(home.folder, 'digits');
    const { out } = await home.done('pull', 'digits', '--out', folder, '-o', 'json');
    expect((JSON.parse(out) as { signedBy: string[] }).signedBy.length).toBeGreaterThanOrEqual(3);
    expect(JSON.parse(await readFile(join(folder, 'model.json'), 'utf8'))).toHaveProperty('weightsManifest');
  });

  test('comes to rest', async () => {
    const model = await eventually('training to stop', 60, async () => {
      const found = await home.find(Model, 'digits');
      return condition(found, 'Learning').reason === 'TargetReached' && found;
    });
    expect(condition(model, 'Ready').status).toBe('True');
  });

  test('is removed completely by `down`, which can be repeated', async () => {
    const processes = await home.processes();
    expect((await home.done('down')).err).toContain('embedded "murmuration" deleted');
    await eventually('the last process to end', 5, async () => (await left(processes)).length === 0);
    // The compile cache is kept for the next cluster.
    expect(await readdir(join(home.folder, 'cache'))).toEqual(['compiled']);
    expect((await home.done('down')).err).toContain('Nothing to remove');
    expect((await home.murmur('status')).err).toContain('No kubeconfig was found');
  });
});
