import { expect, it } from 'vitest';
import type { Snapshot } from '../../../../../src/ml/learning/index.ts';
import { decodeManifest } from '../../../../../src/network/chunks/index.ts';
import { resumeBest } from '../../../../../src/validator/learn/resume-best.ts';
import { asked, csv } from './loans.ts';
import { pull, started, train } from './pulled-folders.ts';

it.each([
  ['goes back to its best weights with new data', { earlyStopping: {} }, 'b', true],
  ['keeps its last weights with the same data', { earlyStopping: {} }, 'a', false],
  ['keeps its last weights if it does not stop early', {}, 'b', false],
])('a Model %s', async (_, learning, digit, isBest) => {
  const running = train(await started({ file: csv('income,debt,region,grade'), learning }), 1);
  const { engine, spec } = running;
  const best = engine.snapshot();
  const { age, tensors } = train(running, 1).engine.snapshot();
  const newest = decodeManifest((await pull(running))['manifest.cbor']!);
  await resumeBest(
    { input: engine.input, load: async (snapshot: Snapshot) => engine.load(snapshot) },
    { spec, age, newest, dataSha256: digit.repeat(64), readBest: async () => best, log: { info() {}, warn() {} } },
  );
  expect(engine.snapshot()).toMatchObject({ age, tensors: isBest ? best.tensors : tensors });
});

it.each(['tabular', 'logistic'])(
  'preset %s keeps the odds of its classes if a new export has one more',
  async (preset) => {
    const header = 'income,debt,region,grade';
    const given = { architecture: { preset }, learning: { earlyStopping: {} } };
    const before = train(await started({ ...given, file: csv(header) }), 2);
    const { engine, spec } = await started({
      ...given,
      file: Buffer.from(String(csv(header)).replace('fair', 'awful')),
    });
    const newest = decodeManifest((await pull(before))['manifest.cbor']!);
    await resumeBest(
      { input: engine.input, load: async (snapshot: Snapshot) => engine.load(snapshot) },
      {
        spec,
        age: 9,
        newest,
        dataSha256: '',
        readBest: async () => before.engine.snapshot(),
        log: { info() {}, warn() {} },
      },
    );
    const odds = (of: typeof engine) => of.predict(asked(header)).map((row) => Math.log(row.at(-1)! / row.at(-2)!));
    expect(odds(engine)).toEqual(odds(before.engine).map((value) => expect.closeTo(value, 1)));
  },
);
