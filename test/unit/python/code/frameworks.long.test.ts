import { expect, it } from 'vitest';
import {
  flowerPython,
  kerasPython,
  lightningPython,
  numpyPython,
  oldestFlowerPython,
  opacusPython,
  runModule,
  torchPython,
} from '../../../code/python.ts';

/** The last line of pytest if no test was skipped, as it would be without its framework. */
const ALL_PASSED = /^\d+ passed(, \d+ warnings?)? in /m;

it('the Python package passes its tests with PyTorch and the Trainer of Hugging Face', async () => {
  const files = [
    'tests/frameworks/test_pytorch.py',
    'tests/frameworks/test_pytorch_load.py',
    'tests/frameworks/test_pytorch_loops.py',
    'tests/frameworks/test_whole_state.py',
    'tests/frameworks/test_huggingface.py',
  ];
  const output = await runModule(await torchPython(), ['pytest', '-q', ...files]);
  expect(output).toMatch(ALL_PASSED);
});

it('the Python package passes its tests with Lightning, and with libraries that keep weights in their own way', async () => {
  const files = ['tests/frameworks/test_libraries.py', 'tests/frameworks/test_served_models.py'];
  const output = await runModule(await lightningPython(), ['pytest', '-q', ...files]);
  expect(output).toMatch(ALL_PASSED);
});

it('the noise of PyTorch, of the Trainer and of Opacus is secret', async () => {
  const output = await runModule(await opacusPython(), ['pytest', '-q', 'tests/frameworks/test_pytorch_noise.py']);
  expect(output).toMatch(ALL_PASSED);
});

it('murmuration.private takes only leased steps, and refuses what would break their bound', async () => {
  const output = await runModule(await opacusPython(), ['pytest', '-q', 'tests/frameworks/test_pytorch_privacy.py']);
  expect(output).toMatch(ALL_PASSED);
});

it('the Python package passes its tests with Keras', async () => {
  const env = { KERAS_PYTHON: await kerasPython() };
  const output = await runModule(await numpyPython(), ['pytest', '-q', 'tests/frameworks/test_keras.py'], env);
  expect(output).toMatch(ALL_PASSED);
});

it.each([
  ['newest', flowerPython],
  ['oldest', oldestFlowerPython],
])('the Python package passes its tests with the %s Flower', async (_, python) => {
  expect(await runModule(await python(), ['pytest', '-q', 'tests/flower'])).toMatch(ALL_PASSED);
});
