import { mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { expect, test } from 'vitest';
import { coinRows, coinsCsv } from '../ml/learning/coins.ts';
import { digits, eventually, Flock } from './flock.ts';

const ROWS = coinRows(1600);
const MODEL = digits({
  data: { source: { configMap: { name: 'rows' } }, split: { testRows: 300 } },
  learning: { waitMilliseconds: 20, localSteps: 50 },
  versions: { everyAge: 1500, minimumVoters: 2 },
  serving: { version: 'best' },
});

test('rows that were trained on stay out of the test rows when the table shrinks, also on a validator that has lost its record', async () => {
  await using flock = await Flock.make();
  const birds = await Promise.all(['flock-0', 'flock-1'].map((name) => flock.hatch(name)));
  const members = birds.map(({ member }) => member);
  const placements = [{ model: MODEL.uid, index: 0, of: 1, holders: members.map(({ peerId }) => peerId) }];
  /** Waits until both have voted for a best version on these rows, and have measured it. */
  const train = async (rows: readonly string[], earlier?: string) => {
    for (const { folder } of birds) {
      await mkdir(path.join(folder, 'mounts/configmap/rows'), { recursive: true });
      await writeFile(path.join(folder, 'mounts/configmap/rows/data.csv'), coinsCsv(rows));
    }
    await flock.charter(members, [MODEL], placements);
    await Promise.all(birds.map((bird) => flock.start(bird)));
    const models = await eventually('a best version', 90, async () => {
      const all = await Promise.all(birds.map(async ({ name }) => (await flock.status(name)).models[0]));
      return all.every((model) => model?.best?.metrics && model.best.cid !== earlier) ? all : undefined;
    });
    await Promise.all(birds.map(({ name }) => flock.stop(name)));
    return models;
  };

  const [first] = await train(ROWS);
  expect(first.heldOut).toEqual({ testRows: 300, validationRows: 130 });
  await rm(path.join(birds[1]!.folder, 'state/models'), { recursive: true });
  const [kept, lost] = await train(ROWS.slice(0, 700).sort(), first.best.cid);
  expect(kept.heldOut).toEqual({ testRows: expect.any(Number), validationRows: expect.any(Number), isShort: true });
  expect(lost.heldOut).toEqual(kept.heldOut);
  expect(lost.best.metrics.accuracy).toBeLessThan(0.65);
});
