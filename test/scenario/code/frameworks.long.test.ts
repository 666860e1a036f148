/** Trains each sample and each supported framework on one embedded cluster. Choose one case with `-t`, such as `-t Keras`. */
import { execFile } from 'node:child_process';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { flowerPython, kerasPython, oldestFlowerPython, torchPython, trlPython } from '../../code/python.ts';
import { MODELS } from '../../models/download.ts';
import { Home } from '../cluster.ts';

const run = promisify(execFile);

const LIBRARIES = {
  HF_HOME: join(MODELS, 'huggingface'),
  HF_HUB_DISABLE_TELEMETRY: '1',
  FLWR_TELEMETRY_ENABLED: '0',
  KERAS_BACKEND: 'jax',
  OMP_NUM_THREADS: '1',
};

let home: Home;
beforeAll(async () => {
  home = await Home.make({ ...LIBRARIES, HF_HUB_OFFLINE: '1' });
});
afterAll(() => home.remove());

interface Case {
  readonly name: string;
  readonly python: string;
  /** A script, or the folder of a Flower app. */
  readonly code: string;
  readonly flags?: readonly string[];
  /** A script that loads the pulled folder into the code's own model. Its last line is an accuracy on new rows. */
  readonly check: string;
}

/** @returns the loss that the validators have measured, and the accuracy of the pulled weights */
async function trainAndPull({ name, python, code, flags = [], check }: Case) {
  const { out, err } = await home.done('train', code, '--name', name, '--python', python, '-o', 'json', ...flags);
  expect(err).toContain('certified by 2 of 2');
  const folder = join(home.folder, name);
  await home.done('pull', name, '--out', folder);
  const PYTHONPATH = `${resolve('python')}:${code.endsWith('.py') ? dirname(code) : code}`;
  const { stdout } = await run(python, [check, folder], { env: { ...home.env, PYTHONPATH } });
  const { rounds, metrics } = JSON.parse(out) as { readonly rounds: number; readonly metrics: { loss: number } };
  console.info(`${name}: ${rounds} rounds, ${JSON.stringify(metrics)}, on new rows: ${stdout.trim()}`);
  return { rounds, loss: metrics.loss, accuracy: Number(stdout.trim().split('\n').at(-1)) };
}

test.each([
  ['newest', flowerPython],
  ['oldest', oldestFlowerPython],
])('the Flower sample learns with the %s Flower', async (age, python) => {
  const app = { code: 'samples/code/flower', check: 'test/code/pulled/flower.py' };
  const { accuracy } = await trainAndPull({ ...app, name: `${age}-flower`, python: await python() });
  expect(accuracy).toBeGreaterThan(0.9);
});

test('the ResNet sample learns', async () => {
  const script = { code: 'samples/code/resnet/train.py', check: 'test/code/pulled/resnet.py' };
  const { accuracy } = await trainAndPull({ ...script, name: 'resnet', python: await torchPython() });
  expect(accuracy).toBeGreaterThan(0.8);
});

test.each([
  ['Keras', kerasPython, [], 3],
  ['torchrun', torchPython, ['--processes', '2'], 3],
  ['scikit-learn', flowerPython, [], 5],
  ['JAX', kerasPython, [], 5],
])('a script for %s learns', async (framework, python, flags, rounds) => {
  const name = framework.toLowerCase();
  const code = `test/code/scripts/${name}/train.py`;
  const trained = await trainAndPull({ name, python: await python(), code, flags, check: code });
  expect(trained.rounds).toBe(rounds);
  expect(trained.accuracy).toBeGreaterThan(0.85);
});

test('a large variance of BatchNorm does not spoil the weights beside it', async () => {
  const code = 'test/code/scripts/raw-columns/train.py';
  const trained = await trainAndPull({ name: 'raw', python: await torchPython(), code, check: code });
  // With 32 bits, the loss is 0.25.
  expect(trained.loss).toBeLessThan(0.27);
  expect(trained.accuracy).toBeGreaterThan(0.9);
});

test('the sample of preferences makes SmolLM2 prefer brief answers', async () => {
  const python = await trlPython();
  const download = `
from huggingface_hub import snapshot_download
snapshot_download("HuggingFaceTB/SmolLM2-135M-Instruct", allow_patterns=["*.json", "*.txt", "model.safetensors"])`;
  // The client overflows on a timeout of years, which a machine may have set for a slow mirror.
  await run(python, ['-c', download], { env: { ...process.env, ...LIBRARIES, HF_HUB_ETAG_TIMEOUT: '600' } });
  const script = { code: 'samples/code/preferences/train.py', check: 'test/code/pulled/preferences.py' };
  const trained = await trainAndPull({ ...script, name: 'preferences', python, flags: ['--local-steps', '2'] });
  // An adapter that changes nothing has the loss ln 2.
  expect(trained.loss).toBeLessThan(0.7 * Math.LN2);
  expect(trained).toMatchObject({ rounds: 4, accuracy: 1 });
});
