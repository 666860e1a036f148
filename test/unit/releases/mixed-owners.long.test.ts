import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { startValidator } from '../../../src/validator/index.ts';
import { coinRows, coinsCsv } from '../ml/learning/coins.ts';
import { patients } from '../ml/learning/wards.ts';
import { agreedModel, until, WARDS } from '../validator/common-rounds/members.ts';
import { folder } from '../validator/fixtures.ts';
import { digits, eventually } from '../validator/flock.ts';
import { Consortium } from '../validator/joint/consortium.ts';
import { hasHistory, validatorOf } from './sources.ts';

const ROWS = coinRows(800);
const MODEL = digits({
  architecture: { preset: 'logistic' },
  data: { source: { configMap: { name: 'rows' } }, split: { testRows: 100 } },
  versions: { everyAge: 200, minimumVoters: 2 },
  serving: { version: 'best' },
});

test.runIf(hasHistory())('owners keep the split of 0.3.0 until all are upgraded and the data change', async () => {
  await using consortium = new Consortium(MODEL);
  const owners = [await consortium.owner('a', 'exposed', ['']), await consortium.owner('b', 'dials', [''])];
  await consortium.agree(owners);
  let age = 0;
  /** The first owner's report after a new certificate, which needs both votes. @param release of the second owner */
  const train = async (rows: readonly string[], release?: typeof startValidator) => {
    for (const [at, { flock, birds }] of owners.entries()) {
      await mkdir(join(birds[0].folder, 'mounts/configmap/rows'), { recursive: true });
      await writeFile(join(birds[0].folder, 'mounts/configmap/rows/data.csv'), coinsCsv(rows));
      await flock.start(birds[0], {}, at === 1 ? release : undefined);
    }
    const model = await eventually('a new version', 120, async () => {
      const model = owners[0]!.operator.reports.get('flock-a0')?.models[0];
      return model?.heldOut && (model.certified?.age ?? 0) > age + 400 ? model : undefined;
    });
    age = model.age;
    await Promise.all(owners.map(({ flock, birds }) => flock.stop(birds[0].name)));
    return model;
  };

  const { split } = await train(ROWS, await validatorOf('0.3.0', await folder()));
  expect(split).toHaveProperty('position');
  expect((await train(ROWS)).split).toEqual(split);
  const changed = await train(ROWS.slice(50));
  expect(changed.split).not.toHaveProperty('position');
  expect(changed.heldOut?.leak).toBe('SplitChanged');
});

test.runIf(hasHistory())('a joint network of 0.5.0 keeps training while its owners upgrade one by one', async () => {
  const old = await validatorOf('0.5.0', await folder());
  await using consortium = new Consortium(
    agreedModel({ ...WARDS, learning: { waitMilliseconds: 200, localSteps: 40 } }),
  );
  const owners = [
    await consortium.owner('a', 'dials', [patients(1, 400)]),
    await consortium.owner('b', 'exposed', [patients(2, 400)]),
    await consortium.owner('c', 'dials', [patients(3, 400)]),
  ];
  /** Each certificate needs the votes of all three. */
  const goOn = async () => {
    const loaded = await until('the models', owners, ({ loss }) => loss);
    const above = Math.max(...loaded.map(({ age }) => age));
    await until(
      `a good model, and a version above ${above}`,
      owners,
      ({ certified, best, serves }) =>
        certified?.age > above && best?.metrics?.accuracy > 0.8 && serves?.startsWith('bafy'),
    );
  };
  await consortium.agree(owners);
  for (const { flock, birds } of owners) await flock.start(birds[0], {}, old);
  await goOn();
  for (const { flock, birds } of owners) {
    await flock.stop(birds[0].name);
    await flock.start(birds[0]);
    await goOn();
  }
});
