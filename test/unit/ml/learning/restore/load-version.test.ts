import { expect, it } from 'vitest';
import type { Snapshot } from '../../../../../src/ml/learning/index.ts';
import { decodeManifest } from '../../../../../src/network/chunks/index.ts';
import { loadVersion } from '../../../../../src/validator/learn/run/load-version.ts';
import { asked, csv } from './loans.ts';
import { pull, started, train } from './pulled-folders.ts';

const HEADER = 'income,debt,region,grade';

it('a learner that has loaded a version trains as if it had never had other weights', async () => {
  const first = train(await started({ file: csv(HEADER) }), 1);
  const version = { manifest: decodeManifest((await pull(first))['manifest.cbor']!), ...first.engine.snapshot() };
  const abandoned = train(first, 3).engine.snapshot();
  const after = async (checkpoint?: Snapshot): Promise<Snapshot> => {
    const running = await started({ file: csv(HEADER) });
    const { engine, spec } = running;
    if (checkpoint !== undefined) engine.load(checkpoint);
    const learner = { input: engine.input, load: async (snapshot: Snapshot) => engine.load(snapshot) };
    await loadVersion(learner, version, { spec, base: undefined, age: abandoned.age });
    expect(engine.snapshot()).toEqual({ age: abandoned.age, tensors: version.tensors });
    return train(running, 1).engine.snapshot();
  };
  expect(await after(abandoned)).toEqual(await after());
});

it.each(['tabular', 'logistic'])(
  'preset %s keeps the odds of its classes if a new export has one more',
  async (preset) => {
    const given = { architecture: { preset }, learning: { earlyStopping: {} } };
    const before = train(await started({ ...given, file: csv(HEADER) }), 2);
    const { engine, spec } = await started({
      ...given,
      data: { classes: before.description.classes + 1 },
      file: Buffer.from(String(csv(HEADER)).replace('fair', 'awful')),
    });
    const manifest = decodeManifest((await pull(before))['manifest.cbor']!);
    await loadVersion(
      { input: engine.input, load: async (snapshot: Snapshot) => engine.load(snapshot) },
      { manifest, tensors: before.engine.snapshot().tensors },
      { spec, base: undefined, age: 9 },
    );
    const odds = (of: typeof engine) => of.predict(asked(HEADER)).map((row) => Math.log(row.at(-1)! / row.at(-2)!));
    expect(odds(engine)).toEqual(odds(before.engine).map((value) => expect.closeTo(value, 1)));
  },
);
