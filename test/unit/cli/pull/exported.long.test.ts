import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, it } from 'vitest';
import { LAYERS, PRESETS } from '../../../../src/api/index.ts';
import { seeded } from '../../../../src/lib/base/random.ts';
import { graphOf, type ModelDescription, type NamedTensor } from '../../../../src/ml/learning/index.ts';
import { InferenceModel } from '../../../../src/ml/learning/runtime/inference-model.ts';
import { missing } from '../../../missing-program.ts';
import { StoredModel } from '../../client/pull/stored-model.ts';
import { wasm } from '../../ml/learning/fleet.ts';
import { MODELS, VOCABULARY } from './exported-models.ts';
import { murmurAt } from './fake-cluster.ts';

const run = promisify(execFile);

/** The path of a python3 with Keras and ONNX Runtime, or the reason why there is none. */
const found = await run('tools/python-runtimes.sh', { timeout: 900_000 }).then(
  ({ stdout }) => ({ python: stdout.trim() }),
  (cause: Error) => ({ why: missing(cause.message) }),
);
if ('why' in found) it.skip(`models in Keras and ONNX Runtime (not installed: ${found.why})`);
const python = 'python' in found ? found.python : '';

/** What a library did with a file. */
interface Answer {
  readonly error?: string;
  readonly predictions: readonly (readonly number[])[];
}

/** A pulled model, some rows, and what a validator predicts for them. */
interface Case {
  readonly folder: string;
  readonly version: string;
  readonly rows: readonly (readonly number[])[];
  readonly expected: readonly (readonly number[])[];
}

function randomWeights(description: ModelDescription, random: () => number): NamedTensor[] {
  return graphOf(description).layers.flatMap((layer) =>
    layer.weights.map(({ name, shape }) => {
      const length = shape.reduce((a, b) => a * b, 1);
      // Large enough that each weight matters, and small enough that no probability is near 1.
      const range = name.endsWith('kernel') ? 2 * Math.sqrt(shape.at(-1)! / length) : 0.8;
      const draw = () => (name === 'moving_variance' ? 0.3 + random() : range * (2 * random() - 1));
      return { name: `${layer.name}/${name}`, shape, data: Float32Array.from({ length }, draw) };
    }),
  );
}

/** Token ids have 0, which masks skip, at the start, in the middle and at the end of a row. */
function randomRows(description: ModelDescription, random: () => number): number[][] {
  const { columns } = description;
  const hasTokens = graphOf(description).layers[0]?.className === 'Embedding';
  return [0, 2, columns - 1, -1].map((gap) =>
    Array.from({ length: columns }, (_, i) => {
      if (!hasTokens) return 6 * random() - 3;
      return i === gap ? 0 : 1 + Math.floor(random() * (VOCABULARY - 1));
    }),
  );
}

async function pullBoth(stored: StoredModel, description: ModelDescription, n: number): Promise<Case> {
  const random = seeded(n + 1);
  const [tensors, rows] = [randomWeights(description, random), randomRows(description, random)];
  const { cid } = stored.store({ age: n + 1, tensors, description });
  for (const format of ['keras', 'onnx']) {
    const { code, err } = await murmurAt(stored.cluster, 'pull', 'digits', '--out', `model-${n}`, '--format', format);
    if (code !== 0) throw new Error(err);
  }
  const model = await InferenceModel.create(await wasm(), 'digits', description);
  model.write(tensors);
  const expected = model.predict(Float32Array.from(rows.flat())) as number[][];
  model.dispose();
  return { folder: join(stored.cluster.folder, `model-${n}`), version: String(cid), rows, expected };
}

describe.runIf(python !== '')('what `murmur pull` has written', () => {
  const cases: Case[] = [];
  let answers: readonly Readonly<Record<'keras' | 'onnx', Answer>>[];

  beforeAll(async () => {
    await using stored = await StoredModel.start();
    for (const [n, description] of Object.values(MODELS).entries()) cases.push(await pullBoth(stored, description, n));
    const settings = { KERAS_BACKEND: 'numpy', JAX_PLATFORMS: 'cpu', ORT_DISABLE_TELEMETRY: '1' };
    const env = { ...process.env, ...settings, KERAS_HOME: stored.cluster.folder };
    const loading = run(python, [join(import.meta.dirname, 'load-exported.py')], { env });
    loading.child.stdin?.end(JSON.stringify(cases));
    answers = JSON.parse((await loading).stdout);
  });

  describe.each(Object.keys(MODELS).map((name, n) => [name, n] as const))('%s', (_name, n) => {
    it.each(['keras', 'onnx'] as const)('gives the predictions of a validator in %s', (format) => {
      const { error, predictions } = answers[n]![format];
      const { expected } = cases[n]!;
      expect(error).toBeUndefined();
      expect(predictions).toEqual(expected.map((row) => row.map((value) => expect.closeTo(value, 4))));
      expect(Math.abs(expected[0]![0]! - expected[1]![0]!), 'the answers depend on the rows').toBeGreaterThan(1e-4);
    });
  });

  it('has the version and the names of the classes in the metadata of ONNX', () => {
    const metadata = { version: cases[0]!.version, task: 'classification', classes: '["Amsel","Krähe","Möwe"]' };
    expect(answers[0]!.onnx).toMatchObject({ output: 'probabilities', metadata });
  });
});

it('the models have every preset and every layer', () => {
  const all = JSON.stringify(Object.values(MODELS)).replaceAll('\\', '');
  expect([...PRESETS, ...LAYERS].filter((name) => !all.includes(`"${name}"`))).toEqual([]);
});

it.runIf(python !== '')('the Python files pass ruff', async () => {
  const said = await run(python, [
    '-m',
    'ruff',
    'check',
    '--isolated',
    '--no-cache',
    '--quiet',
    '--select',
    'E9,F',
    'bench',
    'test',
  ]).then(
    ({ stdout }) => stdout,
    (error: { stdout: string; stderr: string }) => error.stdout + error.stderr,
  );
  expect(said).toBe('');
});
