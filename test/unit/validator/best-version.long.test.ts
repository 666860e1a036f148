import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { seeded } from '../../../src/lib/base/index.ts';
import { digits, eventually, Flock } from './flock.ts';

/** A table that a network overfits within a few hundred updates: one column of ten matters, and a fifth of the labels are wrong. */
function noisyTable(small: string, large: string): string {
  const random = seeded(1);
  const rows = Array.from({ length: 600 }, () => {
    const features = Array.from({ length: 10 }, () => random());
    return `${features.map((value) => value.toFixed(3))},${features[0]! > 0.5 !== random() < 0.2 ? large : small}`;
  });
  return ['a,b,c,d,e,f,g,h,i,j,bird', ...rows].join('\n');
}

const modelOf = (generation: number, version = 'best') => ({
  ...digits({
    data: { source: { configMap: { name: 'birds' } }, split: { testRows: 100, validationRows: 150 } },
    // The other wait restarts the trainers, so that they need not notice the new file themselves.
    learning: { waitMilliseconds: generation === 1 ? 20 : 21, earlyStopping: { patience: 1000 } },
    versions: { everyAge: 300, keep: 1 },
    shards: { chunkBytes: 1024 },
    serving: { version },
  }),
  generation,
});

test('validators agree on the best version, keep it, stop early, and compare again after a change of the data', async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1', 'flock-2'].map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  const holders = members.map(({ peerId }) => peerId);
  const placements = [{ model: digits().uid, index: 0, of: 1, holders }];
  const mount = async (table: string) => {
    for (const { folder } of birds) {
      await mkdir(path.join(folder, 'mounts/configmap/birds'), { recursive: true });
      await writeFile(path.join(folder, 'mounts/configmap/birds/data.csv'), table);
    }
  };
  /** Waits until all validators have stopped early with one best version, which is not `other`, and hold all of it. */
  const stopped = (other?: string) =>
    eventually('all validators to stop early', 120, async () => {
      const all = await Promise.all(birds.map(({ name }) => flock.status(name)));
      const { best, certified } = all[0].models[0] ?? {};
      if (best?.metrics === undefined || best.cid === other || certified.age - best.updates < 1000) return undefined;
      const agrees = ({ models: [model], held }: (typeof all)[number]): boolean =>
        model?.best?.cid === best.cid &&
        model.certified.cid === certified.cid &&
        // Otherwise the next version is still to come.
        model.age < certified.age + 300 &&
        held.some(({ cid, have, chunks }: Record<string, unknown>) => cid === best.cid && have === chunks);
      return all.every(agrees) ? all[0].models[0] : undefined;
    });
  const classesOf = async (name: string, version: string) =>
    eventually(`${name} to answer with ${version}`, 30, async () => {
      const body = JSON.stringify({ instances: [new Array(10).fill(0.1)] });
      const url = `${flock.birds.get(name)!.running.url}/v1/models/digits:predict`;
      const answer = (await (await fetch(url, { method: 'POST', body })).json()) as Record<string, never>;
      return (answer.version as { cid?: string } | undefined)?.cid === version ? answer.classes : undefined;
    });

  await mount(noisyTable('finch', 'crow'));
  await flock.charter(members, [modelOf(1)], placements);
  await Promise.all(birds.map((bird) => flock.start(bird)));
  const first = await stopped();
  // The best weights came before the first vote, and are better on the test rows too.
  expect(first.best.updates).toBeLessThan(300);
  expect(first.best.metrics.loss).toBeLessThan(first.loss);
  expect(await classesOf('flock-2', first.best.cid)).toEqual(['crow', 'finch']);

  // The old version is pinned while a class is renamed. It outlives `keep`, and a restart.
  await mount(noisyTable('finch', 'raven'));
  await flock.charter(members, [modelOf(2, first.best.cid)], placements);
  const second = await stopped(first.best.cid);
  expect(second.best.age).toBeGreaterThan(first.certified.age);
  await flock.stop('flock-2');
  await flock.start(birds[2]!);
  expect(await classesOf('flock-2', first.best.cid)).toEqual(['crow', 'finch']);

  await flock.charter(members, [modelOf(3)], placements);
  expect(await classesOf('flock-0', second.best.cid)).toEqual(['finch', 'raven']);
});
