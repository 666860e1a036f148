import { createRequire } from 'node:module';
import { join } from 'node:path';
import { test } from 'vitest';
import { patients } from '../ml/learning/wards.ts';
import { until, WARDS } from '../validator/common-rounds/members.ts';
import { folder } from '../validator/fixtures.ts';
import { digits } from '../validator/flock.ts';
import { Consortium } from '../validator/joint/consortium.ts';
import { hasHistory, unpack } from './sources.ts';

const LEARNING = { waitMilliseconds: 200, localSteps: 40 };

test.runIf(hasHistory()).each([
  { way: 'by gossip', learning: LEARNING, preset: 'logistic' },
  { way: 'in common rounds', learning: { ...LEARNING, commonRounds: {} }, preset: 'tabular' },
])('a joint network goes on training $way when its owners upgrade one by one', async ({ learning, preset }) => {
  const sources = await unpack(await folder());
  const oldModule = (name: string) => createRequire(import.meta.url)(join(sources, name, 'index.ts'));
  const old = oldModule('validator').startValidator;
  // The owners have agreed before the upgrade, so the spec has only what their release knew.
  const { agreedSpecOf, withLocalFields } = oldModule('network/joint');
  const agreed = agreedSpecOf({ ...WARDS, architecture: { preset }, learning }).spec;
  const spec = oldModule('api').TrainingSpec.parse(withLocalFields(agreed, { serving: { version: 'best' } }));
  await using consortium = new Consortium({ ...digits(), spec });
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
  for (const [at, { flock, birds }] of owners.entries()) {
    await flock.stop(birds[0].name);
    await flock.start(birds[0]);
    const outdated = owners.slice(at + 1).map(({ name }) => name);
    if (!('commonRounds' in learning) || outdated.length === 0) await goOn();
    else
      await until(
        `the advice to upgrade ${outdated}`,
        [owners[at]!],
        ({ commonRounds }) => commonRounds?.outdated?.includes(outdated[0]) && commonRounds.round > 0,
      );
  }
});
