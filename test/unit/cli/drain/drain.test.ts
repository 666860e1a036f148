import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ValidatorNode } from '../../../../src/api/index.ts';
import { run } from '../../../../src/cli/run.ts';
import { FakeApi } from '../fake-api.ts';
import { fakeIo } from '../fake-io.ts';
import { condition, readyNode } from '../fleet/objects.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'cli-drain-'));
});
afterAll(() => rm(folder, { recursive: true, force: true }));

const waits = condition('Drained', 'False', 'Draining', 0, 'Waiting for digits-0 (1 of 2 hold it).');
const done = condition('Drained', 'True', 'Drained');
const noPlace = condition('Drained', 'False', 'UnderReplicated', 0, 'There are too few other validators.');

const base = '/apis/murmuration.dev/v1alpha1';

/** The namespace `default` with three validators on two machines, and an operator that says this of a cordoned one. */
async function drain(
  words: readonly string[],
  says: readonly ReturnType<typeof condition>[],
  fleets: readonly object[] = [],
) {
  const nodes = new Map<string, ValidatorNode>();
  for (const [name, nodeName] of [
    ['flock-0', 'worker-1'],
    ['flock-1', 'worker-1'],
    ['flock-2', 'worker-2'],
  ] as const) {
    // Drained once before.
    const node = readyNode(name, { nodeName, observedGeneration: 1, conditions: [done] });
    nodes.set(name, { ...node, metadata: { ...node.metadata, uid: name, generation: 1 } });
  }
  let asked = 0;
  const list = () => {
    const said = says[Math.min(asked++, says.length) - 1];
    const items = [...nodes.values()].map((node) =>
      node.spec.cordon && said !== undefined
        ? { ...node, status: { ...node.status, observedGeneration: 2, conditions: [said] } }
        : node,
    );
    return { items };
  };
  const patches = [...nodes.keys()].map((name) => [
    `PATCH ${base}/namespaces/default/validatornodes/${name}`,
    (_: URL, body: string) => {
      const node = nodes.get(name) as ValidatorNode;
      const cordon = JSON.parse(body).spec.cordon === true;
      nodes.set(name, { ...node, metadata: { ...node.metadata, generation: 2 }, spec: { ...node.spec, cordon } });
      return nodes.get(name) as ValidatorNode;
    },
  ]);
  await using api = await FakeApi.start({
    [`GET ${base}/validatornodes`]: list,
    [`GET ${base}/namespaces/default/validatornodes`]: list,
    [`GET ${base}/namespaces/default/validatorfleets`]: () => ({ items: fleets }),
    ...Object.fromEntries(patches),
  });
  const io = fakeIo({ folder, env: { HOME: folder } });
  const code = await run(['drain', ...words, '--kubeconfig', await api.kubeconfig(folder)], io);
  const cordoned = [...nodes.values()].filter(({ spec }) => spec.cordon).map(({ metadata }) => metadata.name);
  return { code, out: io.written.out(), err: io.written.err(), cordoned };
}

describe('murmur drain', () => {
  it('says once that the operator is away, and not only when its time is up', async () => {
    const heartbeat = { time: '2000-01-01T00:00:00Z', intervalSeconds: 15 };
    const fleets = [{ kind: 'ValidatorFleet', metadata: { name: 'flock' }, status: { heartbeat } }];
    const { err } = await drain(['flock-2'], [waits, waits, waits, done], fleets);
    expect(err.match(/Still waiting. OperatorAway/g)).toHaveLength(1);
  });

  it('waits until others hold the chunks of a validator, and says how to undo it', async () => {
    const end = await drain(['flock-2'], [waits, waits, done]);
    expect(end).toMatchObject({ code: 0, cordoned: ['flock-2'] });
    expect(end.err).toContain('flock-2: Waiting for digits-0 (1 of 2 hold it).');
    expect(end.out).toMatch(
      /^flock-2 is drained: .*\n.*\nAfter the maintenance: murmur drain flock-2 --undo -n default/,
    );
  });

  it('does not believe a status from before the drain', async () => {
    const end = await drain(['flock-2', '--timeout', '3s'], []);
    expect(end).toMatchObject({ code: 3, out: '', err: expect.stringContaining('Waiting for the operator.') });
  });

  it('takes a machine for all validators on it', async () => {
    const end = await drain(['worker-1'], [done]);
    expect(end).toMatchObject({ code: 0, cordoned: ['flock-0', 'flock-1'] });
    expect(end.out).toContain('kubectl drain worker-1');
  });

  it('gives up if the chunks have no other place, but not at once', async () => {
    expect(await drain(['flock-2'], [noPlace, noPlace, done])).toMatchObject({ code: 0 });
    const end = await drain(['flock-2'], [noPlace]);
    expect(end.code).toBe(1);
    expect(end.err).toMatch(/too few other validators\.\nFix: .*murmur drain flock-2 --undo/);
  });

  it('says each thing once', async () => {
    const { err } = await drain(['flock-2'], [...new Array(15).fill(waits), noPlace]);
    expect(err.match(/Waiting for digits-0|too few/g)).toEqual(['Waiting for digits-0', 'too few']);
  });

  it('is undone', async () => {
    expect(await drain(['flock-2', '--undo'], [])).toMatchObject({ code: 0, cordoned: [] });
  });

  it('names what there is if the name is wrong', async () => {
    const end = await drain(['worker-9'], []);
    expect(end.code).toBe(2);
    expect(end.err).toContain('a validator: flock-0, flock-1, flock-2; or a node with validators: worker-1, worker-2');
  });
});
