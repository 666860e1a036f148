import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { unzipSync } from 'fflate';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { ModelDescription, ModelInput } from '../../../../src/ml/learning/index.ts';
import { type BuiltVersion, bestVersionOf, decodeManifest, manifestCid } from '../../../../src/network/chunks/index.ts';
import { DIGESTS, StoredModel, type VersionOptions } from '../../client/pull/stored-model.ts';
import { murmurAt } from './fake-cluster.ts';
import { tensorFlow } from './tensorflow.ts';

/** Two columns and two classes: small enough to compute by hand. */
const [kernel, bias] = [Float32Array.of(1, -1, 0.5, 2), Float32Array.of(0.25, -0.25)];
const tensors = [
  { name: '0_dense/kernel', shape: [2, 2], data: kernel },
  { name: '0_dense/bias', shape: [2], data: bias },
];
const columns = [
  { kind: 'number', name: 'length' },
  { kind: 'date', name: 'born', dates: 'dayFirst' },
] as const;
const scaling = { factor: [0.5, 4], offset: [10, -1] };
const birds: ModelDescription = {
  task: 'classification',
  architecture: { preset: 'logistic' },
  classes: 2,
  columns: 2,
  scaling,
  schema: { columns, label: 'bird', classes: ['crow', 'finch'] },
};
const spec = { data: { source: { builtin: 'spambase' }, classes: 2 }, architecture: { preset: 'logistic' } };
/** The data after "crow" was renamed, which changes the order of the classes. */
const relabelled: ModelInput = {
  columns: 2,
  scaling: { factor: [1, 1], offset: [0, 0] },
  schema: { columns, label: 'bird', classes: ['finch', 'raven'] },
};

/** Probability of the first class, for scaled features. */
function byHand(a: number, b: number): number {
  const logit = (c: 0 | 1) => a * kernel[c]! + b * kernel[2 + c]! + bias[c]!;
  return 1 / (1 + Math.exp(logit(1) - logit(0)));
}

let stored: StoredModel;
let pulls = 0;
beforeAll(async () => {
  stored = await StoredModel.start();
});
afterAll(() => stored[Symbol.asyncDispose]());
beforeEach(async () => {
  stored.clear();
  await stored.setSpec(spec);
});

const store = (age: number, options: Partial<VersionOptions> = {}): BuiltVersion =>
  stored.store({ age, tensors, description: birds, ...options });
const serve = (version: string) => stored.setSpec({ ...spec, serving: { version } });

async function pullInto(out: string, ...flags: readonly string[]) {
  const end = await murmurAt(stored.cluster, 'pull', 'digits', '--out', out, '-o', 'json', ...flags);
  const folder = join(stored.cluster.folder, out);
  return {
    ...end,
    folder,
    result: end.code === 0 ? JSON.parse(end.out) : undefined,
    files: async () => (await readdir(folder)).sort(),
    json: async (name: string) => JSON.parse(await readFile(join(folder, name), 'utf8')),
  };
}
const pull = (...flags: readonly string[]) => pullInto(`model-${pulls++}`, ...flags);

async function pulledCid(...flags: readonly string[]): Promise<string> {
  const { result, err } = await pull(...flags);
  return result?.version.cid ?? err;
}

describe('a version that describes itself', () => {
  it('keeps its classes and its scaling after a class was renamed in the data', async () => {
    store(200);
    stored.input = relabelled;
    const { folder, json, files, result } = await pull();
    expect(await json('schema.json')).toEqual({
      apiVersion: 'murmuration.dev/schema/v1',
      task: 'classification',
      ...birds.schema,
      features: 2,
      scaling,
    });
    expect(await files()).toEqual([
      'group1-shard1of1.bin',
      'group2-shard1of1.bin',
      'manifest.cbor',
      'model.json',
      'murmuration.json',
      'schema.json',
    ]);
    const [row] = (await tensorFlow(folder)).predict([[12, -0.5]]);
    expect(row![0]).toBeCloseTo(byHand((12 - 10) * 0.5, (-0.5 + 1) * 4), 5);
    expect(result).toMatchObject({ input: { from: 'manifest' }, warnings: [] });
  });

  it('loads after the spec was changed, and while no validator has the model loaded', async () => {
    const { schema: _, ...unnamed } = birds;
    store(200, { description: { ...unnamed, scaling: { factor: 0.5 } }, updates: 120, validationLoss: 0.25 });
    await stored.setSpec({ architecture: { preset: 'cnn' } });
    const { folder, json, files } = await pull();
    expect((await tensorFlow(folder)).predict([[3, 1]])[0]![0]).toBeCloseTo(byHand(1.5, 0.5), 5);
    expect(await files()).not.toContain('group2-shard1of1.bin');
    expect(await json('schema.json')).toMatchObject({ classes: ['0', '1'] });
    expect(await json('murmuration.json')).toMatchObject({
      task: 'classification',
      version: { updates: 200, trainedUpdates: 120, manifestFormat: 2, sha256: DIGESTS, validationLoss: 0.25 },
    });
  });

  it('answers in the unit of the label if it is a regression', async () => {
    const targetScaling = { offset: 1000, factor: 0.01 };
    store(200, {
      description: { ...birds, task: 'regression', classes: 0, schema: { columns, label: 'price' }, targetScaling },
      tensors: [
        { name: '0_dense/kernel', shape: [2, 1], data: Float32Array.of(1, 2) },
        { name: '0_dense/bias', shape: [1], data: Float32Array.of(0.5) },
      ],
    });
    const { folder, json } = await pull();
    expect((await tensorFlow(folder)).predict([[12, -0.5]])[0]![0]).toBeCloseTo(1000 + 100 * (1 + 2 * 2 + 0.5), 2);
    expect(await json('schema.json')).toMatchObject({ task: 'regression', classes: [], targetScaling });
  });

  it('is refused if a later release has described it', async () => {
    store(200, { description: { ...birds, task: 'ranking' as never } });
    const { code, err } = await pull();
    expect(code).toBe(1);
    expect(err).toContain('cannot be read by this release of murmur');
  });
});

describe('a version of release 0.2.0', () => {
  it('gets its meaning from the present data, with a warning', async () => {
    stored.store({ age: 200, tensors });
    stored.input = relabelled;
    const { json, result, err } = await pull();
    expect(await json('schema.json')).toMatchObject({ classes: ['finch', 'raven'] });
    expect(result).toMatchObject({
      input: { from: 'validators', agreed: 1, asked: 1 },
      warnings: [expect.any(String)],
    });
    expect(err).toMatch(/^Warning: .*those of the present data/m);
  });

  it('has the number of classes that validators have counted, if the spec has none', async () => {
    await stored.setSpec({ ...spec, data: { source: { builtin: 'spambase' } } });
    stored.store({ age: 200, tensors });
    stored.input = { columns: 2, scaling, classes: 2 };
    expect(await (await pull()).json('schema.json')).toMatchObject({ classes: ['0', '1'] });
  });

  it('is refused, and no folder is written, after the columns have changed', async () => {
    stored.store({ age: 200, tensors });
    stored.input = { columns: 3, scaling: { factor: 1 } };
    const { code, err, files } = await pull();
    expect(code).toBe(1);
    expect(err).toContain('does not fit the present spec and data of model digits');
    expect(err).toContain('It has the tensor 0_dense/kernel [2, 2], but the model needs the shape [3, 2].');
    await expect(files()).rejects.toThrow('ENOENT');
  });
});

describe('the version that is pulled', () => {
  /** Three versions, of which the second is the best. */
  function history(second: Partial<VersionOptions> = {}, first: Partial<VersionOptions> = {}) {
    const old = store(200, { validationLoss: 0.5, ...first });
    const best = store(400, { validationLoss: 0.1, ...second });
    return { old: String(old.cid), best: String(best.cid), newest: String(store(600, { best }).cid) };
  }

  it('is the one that serving.version chooses, and the newest if the charter has no choice', async () => {
    const { old, best, newest } = history();
    expect(await pulledCid()).toBe(newest);
    for (const [choice, expected] of [
      ['best', best],
      ['latest', newest],
      [old, old],
    ] as const) {
      await serve(choice);
      expect(await pulledCid()).toBe(expected);
    }
  });

  it('is the newest if that is the best, or if versions are not compared', async () => {
    await serve('best');
    expect(String(store(200).cid)).toBe(await pulledCid());
    expect(String(store(400, { validationLoss: 0.1 }).cid)).toBe(await pulledCid());
  });

  it('is the one that --version names', async () => {
    const { old, best, newest } = history();
    await serve(old);
    expect(await pulledCid('--version', 'best')).toBe(best);
    expect(await pulledCid('--version', 'latest')).toBe(newest);
    expect(await pulledCid('--version', best)).toBe(best);
    expect(await pulledCid('--version', '400')).toBe(best);
  });

  it('is never a proposal that has the number of a version', async () => {
    store(200, { updates: 1, signedBy: 'nobody' });
    const { old } = history();
    store(800, { signedBy: 'nobody' });
    expect(await pulledCid('--version', '200')).toBe(old);
    const refusal = await pulledCid('--version', '800');
    expect(refusal).toContain('No validator stores a certified version 800 of model digits.');
    expect(refusal).toContain('or one of: 200, 400, 600.');
  });

  it.each(['former', 'nobody'] as const)(
    'is verified through the newest version if it is the best and was signed by %s',
    async (signedBy) => {
      const { best, newest } = history({ signedBy });
      const { folder, json, result } = await pull('--version', 'best');
      expect(result).toMatchObject({ version: { cid: best, updates: 400 }, verifiedThrough: newest });
      const { certificate, verifiedThrough } = await json('murmuration.json');
      expect([certificate.version, verifiedThrough.version]).toEqual([newest, newest]);
      const block = await readFile(join(folder, verifiedThrough.manifest));
      expect(String(manifestCid(block))).toBe(newest);
      expect(String(bestVersionOf(manifestCid(block), decodeManifest(block))?.cid)).toBe(best);
      expect(await pulledCid('--version', best)).toBe(best);
      expect(await pulledCid('--version', '400')).toBe(best);
    },
  );

  it('is confirmed by the charter if its signers have left, but only while it is pinned', async () => {
    const { old } = history({}, { signedBy: 'former' });
    expect(await pulledCid('--version', old)).toContain('No valid certificate of model digits was found.');
    await serve(old);
    expect((await pull()).result).toMatchObject({ version: { cid: old }, vouchedFor: true, signedBy: [] });
  });

  it.each(['former', 'nobody'] as const)(
    'is confirmed by the history in the charter if it was signed by %s',
    async (signedBy) => {
      const { old } = history({}, { signedBy });
      await stored.setSpec(spec, { history: { earlier: [{ version: old, age: 200 }] } });
      const { result, json } = await pull('--version', '200');
      expect(result).toMatchObject({ version: { cid: old }, vouchedFor: true, signedBy: [] });
      expect('certificate' in (await json('murmuration.json'))).toBe(signedBy === 'former');
      expect(await pulledCid('--version', old)).toBe(old);
    },
  );

  it.each([false, true])(
    'is the newest of the charter if its certificate is gone (with older ones: %s)',
    async (hasOlder) => {
      if (hasOlder) history();
      const version = String(store(800, { signedBy: 'nobody' }).cid);
      await stored.setSpec(spec, { certified: { version, age: 800 } });
      const { result } = await pull('--version', 'latest');
      expect(result).toMatchObject({ version: { cid: version }, vouchedFor: true, signedBy: [] });
    },
  );

  it('is the served one while a gate holds the best one back', async () => {
    const { old, best } = history();
    const gated = { ...spec, serving: { version: 'best', gate: {} } };
    await stored.setSpec(gated);
    expect(await pulledCid()).toContain('No validator names the version of model digits that answers.');
    await stored.setSpec(gated, { history: { approved: { version: old, age: 200 }, isHeld: true, earlier: [] } });
    expect([await pulledCid(), await pulledCid('--version', 'best')]).toEqual([old, best]);
    stored.served = best;
    expect(await pulledCid()).toBe(best);
  });

  it('is refused if it is pinned but was never certified', async () => {
    await serve(history({}, { signedBy: 'nobody' }).old);
    expect(await pulledCid()).toContain('serving.version of the Model names this version.');
  });
});

describe('--format', () => {
  it('writes a Keras file that names its version and its classes', async () => {
    const version = String(store(200).cid);
    const { folder, files } = await pull('--format', 'keras');
    const others = ['manifest.cbor', 'model.keras', 'murmuration.json', 'schema.json'];
    expect(await files()).toEqual(['group1-shard1of1.bin', ...others]);
    const entries = unzipSync(await readFile(join(folder, 'model.keras')));
    const metadata = JSON.parse(Buffer.from(entries['metadata.json']!).toString());
    expect(metadata).toMatchObject({ version, classes: '["crow","finch"]' });
  });

  it('adds a format to a folder that has the version, without a download', async () => {
    store(200);
    const first = await pullInto('several', '--format', 'onnx');
    const second = await pullInto('several');
    expect(second.result).toMatchObject({ format: 'tfjs', fetched: {}, alreadyHere: 1 });
    expect(await second.files()).toEqual(expect.arrayContaining(['model.json', 'model.onnx']));
    expect((await tensorFlow(first.folder)).predict([[10, -1]])[0]![0]).toBeCloseTo(byHand(0, 0), 5);
  });

  it('is recommended for a model that TensorFlow.js cannot compute', async () => {
    const layers = [
      { class_name: 'ReLU', config: { threshold: 0.5 } },
      { class_name: 'Dense', config: { units: 2 } },
    ] as const;
    const renamed = tensors.map((tensor) => ({ ...tensor, name: tensor.name.replace('0', '1') }));
    store(200, { description: { ...birds, architecture: { layers: [...layers] } }, tensors: renamed });
    expect(await pull()).toMatchObject({ code: 1, err: expect.stringContaining('Use --format keras or onnx.') });
    expect((await pull('--format', 'onnx')).code).toBe(0);
  });
});
