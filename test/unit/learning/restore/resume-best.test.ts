import { expect, it } from 'vitest';
import { decodeManifest } from '../../../../src/chunks/index.ts';
import type { Snapshot } from '../../../../src/learning/index.ts';
import { resumeBest } from '../../../../src/validator/learn/resume-best.ts';
import { csv } from './loans.ts';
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
