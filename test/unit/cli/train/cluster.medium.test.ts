import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Model, ValidatorFleet } from '../../../../src/api/index.ts';
import { continuation, learningChanges } from '../../../../src/cli/train/earlier-model.ts';
import { chooseFleet } from '../../../../src/cli/train/fleet.ts';
import { followTraining } from '../../../../src/cli/train/follow.ts';
import { awaitTraining } from '../../../../src/cli/train/send.ts';
import { type Connection, withConnection } from '../../../../src/client/cluster/connection.ts';
import { kubeconfigOf } from '../../../../src/client/cluster/find-kubeconfig.ts';
import { changeData, createModel } from '../../../../src/client/train/write-model.ts';
import { FakeApi } from '../fake-api.ts';
import { condition, convergedModel, fleet } from '../fleet/objects.ts';
import { CHURN, csv, homeWith, train } from './files.ts';

const PATH = '/apis/murmuration.dev/v1alpha1/namespaces/default';
const upload = { cid: `bafyrei${'a'.repeat(52)}`, file: 'old.csv' };
const data = { source: { upload }, label: 'churn' };
const { version } = convergedModel().status!;
const metadata = { name: 'rows', namespace: 'default', uid: 'u', generation: 2 };
const modelWith = (spec: object, status: object = {}): Model =>
  Model.parse({ ...convergedModel(), metadata, spec: { data, ...spec }, status: { observedGeneration: 2, ...status } });

/** A cluster of somebody else, in which no validator runs. @param states of the Model, one for each look at it */
async function clusterWith(states: Model[], isInterrupted = false, stored = modelWith({})) {
  const io = await homeWith({ 'rows.csv': csv(CHURN) });
  const list = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });
  const write = () => {
    if (isInterrupted) io.stop.abort();
    return stored;
  };
  const api = await FakeApi.start({
    [`GET ${PATH}/models`]: () => list(states.length > 1 ? states.splice(0, 1) : states),
    [`GET ${PATH}/validatorfleets`]: list([fleet(3, 3)]),
    [`GET ${PATH}/validatornodes`]: list([]),
    [`GET ${PATH}/modelshards`]: list([]),
    [`GET ${PATH}/models/rows`]: () => states[0] ?? modelWith({}),
    [`POST ${PATH}/models`]: write,
    [`PATCH ${PATH}/models/rows`]: write,
    [`DELETE ${PATH}/models/rows`]: { kind: 'Status' },
  });
  onTestFinished(() => api[Symbol.asyncDispose]());
  const kubeconfig = await api.kubeconfig(io.folder);
  return {
    io,
    writes: () => api.asked.filter(({ method }) => method !== 'GET'),
    run: (...words: string[]) => train(io, 'rows.csv', '--kubeconfig', kubeconfig, ...words),
    connected: <T>(act: (connection: Connection) => Promise<T>) => withConnection({ kubeconfig }, io, act),
  };
}

describe('murmur train', () => {
  it('names a cluster that murmur has not created, and writes nothing without consent', async () => {
    const { run, writes } = await clusterWith([]);
    expect((await run()).err).toMatch(/to the cluster "there" at http:\/\/127.*add --yes/s);
    expect(writes()).toEqual([]);
  });

  it('takes a Model back whose defaults an earlier release has filled in', async () => {
    const { run, writes } = await clusterWith([], false, modelWith({ learning: { fanout: 1 } }));
    expect((await run('--yes')).err).toContain('runs an earlier release');
    expect(writes().map(({ method }) => method)).toEqual(['POST', 'DELETE']);
  });

  it.each([
    [[], undefined],
    [['--no-gate'], { gate: { enabled: false } }],
  ])('leaves a new Model its gate, unless it is told not to: %j', async (words, serving) => {
    const { run, writes } = await clusterWith([], true);
    await run('--yes', ...words);
    expect(JSON.parse(writes()[0]!.body).spec.serving).toEqual(serving);
  });

  it('removes a resumeFrom that is left over from a rollback, and adds no gate', async () => {
    const { run, writes } = await clusterWith([modelWith({ learning: { resumeFrom: '700' } })], true);
    await run('--yes');
    expect(JSON.parse(writes()[0]!.body).spec).toEqual({ data: expect.anything(), learning: { resumeFrom: null } });
  });

  it.each([
    ['all versions are lost', undefined, ['Replicated']],
    ['chunks of the served version are lost', version, ['Replicated', 'Serving']],
  ])('does not wait for the columns of the version if %s', async (_, newest, types) => {
    const conditions = types.map((type) => condition(type, 'False', 'VersionLost'));
    const { run, writes } = await clusterWith([modelWith({}, { version: newest, conditions })], true);
    expect((await run('--yes')).err).toContain('is trained again, since its version is lost');
    expect(writes()[0]?.method).toBe('PATCH');
  });

  it('prints the network in which it would create its fleet, in a cluster of its own', async () => {
    const io = await homeWith({ 'rows.csv': csv(CHURN) });
    const empty = { metadata: { resourceVersion: '1' }, items: [] };
    const plurals = ['models', 'validatorfleets', 'validatornodes', 'modelshards'];
    await using api = await FakeApi.start(Object.fromEntries(plurals.map((one) => [`GET ${PATH}/${one}`, empty])));
    const own = kubeconfigOf('murmuration', io.env);
    await mkdir(dirname(own), { recursive: true });
    await writeFile(
      own,
      (await readFile(await api.kubeconfig(io.folder), 'utf8')).replaceAll('there', 'kind-murmuration'),
    );
    const { out } = await train(io, 'rows.csv', '--dry-run', '-o', 'json');
    expect(JSON.parse(out).spec).toMatchObject({ network: 'trainers', shards: { replicas: 2 } });
  });

  it('removes its new Model if it is interrupted before the data have arrived', async () => {
    const { run, writes } = await clusterWith([], true);
    expect((await run('--yes')).err).toMatch(/removed again.*Interrupted/s);
    expect(writes().map(({ method }) => method)).toEqual(['POST', 'DELETE']);
  });

  it('puts back the fields of an existing Model in that case', async () => {
    const { run, writes } = await clusterWith([modelWith({ data: { ...data, ignore: ['gone'] } })], true);
    await run('--yes', '--missing', 'drop');
    expect(writes().map(({ body }) => JSON.parse(body).spec)).toEqual([
      { data: { missing: 'drop', ignore: null, source: { upload: { cid: expect.any(String), file: 'rows.csv' } } } },
      { data: { missing: null, ignore: ['gone'], source: { upload } } },
    ]);
  });

  it('replaces early stopping by --epochs, and can put it back', async () => {
    const model = modelWith({ learning: { earlyStopping: { patience: 40 } } });
    const { connected, writes } = await clusterWith([model]);
    await connected(async ({ client }) =>
      (await changeData(client, model, {}, learningChanges(model, { epochs: 3 }))).undo(),
    );
    expect(writes().map(({ body }) => JSON.parse(body).spec.learning)).toEqual([
      { epochs: 3, earlyStopping: null },
      { epochs: null, earlyStopping: { patience: 40 } },
    ]);
    expect(learningChanges(model, { batchSize: 2 })).toEqual({ batchSize: 2 });
  });

  it('undoes nothing if the Model has got other data meanwhile', async () => {
    const other = modelWith({ data: { source: { builtin: 'digits' } } });
    const { run, writes } = await clusterWith([modelWith({}), other], true);
    expect((await run('--yes')).err).toContain('Somebody else has changed');
    expect(writes()).toHaveLength(1);
  });

  it('writes nothing to a Model that was applied from its dry run', async () => {
    const { out } = await train(await homeWith({ 'rows.csv': csv(CHURN) }), 'rows.csv', '--dry-run', '-o', 'json');
    const { run, writes } = await clusterWith([modelWith(JSON.parse(out).spec)]);
    expect((await run('--yes')).err).toContain('No validator of network default runs');
    expect(writes()).toEqual([]);
  });

  const privacy = { epsilon: '3', delta: '0.00001', steps: 100, samplingRate: '0.01' };
  it.each([
    ['other data', { data: { source: { builtin: 'digits' } } }, [], 'Choose another --name'],
    ['another label', {}, ['--label', 'age'], 'has --label churn'],
    [
      'a privacy budget',
      { data: { ...data, partition: 'own' }, learning: { privacy } },
      [],
      'reset its privacy budget',
    ],
  ])('leaves a Model with %s alone, also with --yes', async (_, spec, words, message) => {
    const { run, writes } = await clusterWith([modelWith(spec)]);
    expect(await run('--yes', ...words)).toMatchObject({ code: 2, err: expect.stringContaining(message) });
    expect(writes()).toEqual([]);
  });
});

describe('following a Model', () => {
  const plateau = { version, conditions: [condition('Improving', 'False', 'Plateau')] };
  const failing = (reason: string) => modelWith({}, { conditions: [condition('Ready', 'False', reason)] });

  it('waits through the plateau of the earlier export, and through data that were missing', async () => {
    const states = [
      modelWith({}, { ...plateau, observedGeneration: 1 }),
      failing('DataUnreachable'),
      modelWith({}, { ...plateau, serving: { policy: 'best' } }),
      modelWith({}, { ...plateau, updates: 900 }),
    ];
    const { connected, io } = await clusterWith(states);
    await connected((connection) => followTraining(connection, modelWith({}), { timeout: 5000 }, io));
    expect(io.written.err()).toContain('no longer improves after 900 updates');
  });

  it('names the steps of a spent privacy budget, and not the updates of its rounds', async () => {
    const privacy = { spentEpsilon: '8', spentSteps: 210, noiseMultiplier: '1.2' };
    const conditions = [condition('Learning', 'False', 'PrivacyBudgetSpent')];
    const { connected, io } = await clusterWith([modelWith({}, { version, conditions, privacy, updates: 220 })]);
    await connected((connection) => followTraining(connection, modelWith({}), { timeout: 5000 }, io));
    expect(io.written.err()).toContain('has spent its privacy budget of 210 steps');
  });

  it('does not call a budget spent if the run has ended with those of others', async () => {
    const privacy = { spentEpsilon: '5.6', spentSteps: 520, noiseMultiplier: '1.2' };
    const ended = modelWith(
      {},
      { version, conditions: [condition('Learning', 'False', 'PrivacyBudgetSpent')], privacy },
    );
    const learning = { ...ended.spec.learning, privacy: { steps: 1000 } } as never;
    const { connected, io } = await clusterWith([{ ...ended, spec: { ...ended.spec, learning } }]);
    await connected((connection) => followTraining(connection, modelWith({}), { timeout: 5000 }, io));
    expect(io.written.err()).toContain('after 520 steps of its own 1000');
  });

  it('takes updates for progress, unless versions are overdue', async () => {
    const follow = async (first: number): Promise<unknown> => {
      const slow = [0, 1, 2, 3].map((step) => modelWith({}, { updates: first + step }));
      const { connected, io } = await clusterWith([...slow, modelWith({}, plateau)]);
      return connected((connection) => followTraining(connection, modelWith({}), { timeout: 1200 }, io));
    };
    await expect(follow(1)).resolves.toMatchObject({ model: { status: { version } } });
    await expect(follow(1000)).rejects.toThrow('no progress');
  });

  it.each([
    ['DataMalformed', failing('DataMalformed'), ['POST', 'DELETE']],
    ['no progress for 2 s', modelWith({}), ['POST']],
    ['Somebody else has changed', modelWith({ data: { source: { builtin: 'digits' } } }), ['POST']],
  ])('ends with "%s"', async (message, state, methods) => {
    const { connected, io, writes } = await clusterWith([state]);
    const following = connected(async (to) =>
      awaitTraining(to, await createModel(to.client, state), { timeout: 2000 }, io),
    );
    await expect(following).rejects.toThrow(message);
    expect(writes().map(({ method }) => method)).toEqual(methods);
  });
});

describe('a file for a trained Model', () => {
  const classes = ['no', 'yes'];
  const found = {
    kind: 'table',
    task: 'classification',
    data: {},
    rows: 60,
    notes: [],
    classes,
    columns: ['age'],
    shape: [1],
  } as const;
  const inputs = { columns: 1, schema: { classes, columns: [{ name: 'age', kind: 'number' as const }] } };
  const goOn = (change: object) => continuation(modelWith({}, { version }), { ...found, ...change }, { inputs });

  it('is refused if it has other columns or labels', () => {
    expect(() => goOn({ columns: ['size'] })).toThrow('needs other columns: age');
    expect(() => goOn({ columns: ['Age', 'size'] })).toThrow('does not know');
    expect(() => goOn({ classes: ['cat', 'dog'] })).toThrow('other classes');
  });

  it('may have other classes, which are named', () => {
    expect(goOn({})).toContain('goes on');
    expect(goOn({ classes: [...classes, 'maybe'] })).toContain('with the new class maybe');
  });

  it('may have rare categories and classes, which the version lacks', () => {
    const served = { inputs: { ...inputs, schema: { ...inputs.schema, classes: [...classes, '(other)'] } } };
    const file = { ...found, classes: [...classes, 'maybe'], shape: [3] };
    expect(continuation(modelWith({}, { version }), file, served)).toBe('goes on from its trained weights');
  });

  describe('with another number of features', () => {
    const dense = (config: object = {}) => ({
      class_name: 'Dense',
      config: { units: 2, activation: 'softmax', ...config },
    });
    const withLayers = (layers: readonly object[], width = 3) => {
      const { spec, ...rest } = modelWith({}, { version });
      const model = { ...rest, spec: { ...spec, architecture: { layers } } } as Model;
      return continuation(model, { ...found, shape: [width] }, { inputs });
    };

    it('goes on if only Dense layers read them', () => expect(withLayers([dense()])).toContain('goes on'));

    it.each([
      ['another layer reads them', [{ class_name: 'BatchNormalization', config: {} }, dense()]],
      ['a layer states their number', [dense({ input_shape: [1] }), { class_name: 'Softmax', config: {} }]],
    ])('is refused if %s', (_, layers) => {
      expect(() => withLayers(layers)).toThrow('would lose its weights');
      expect(withLayers(layers, 1)).toContain('goes on');
    });
  });
});

describe('the fleet', () => {
  const listed = { fleets: [fleet(4, 4)], nodes: [], models: [], shards: [] };
  const options = { bytes: 1000, isPretrained: false, isOwnCluster: true };

  it('is the current one if it has room, or belongs to somebody else', () => {
    for (const change of [{}, { isOwnCluster: false, isPretrained: true }])
      expect(chooseFleet(listed, { ...options, ...change })).toEqual({ network: 'default', validators: 4 });
  });

  it.each([{ isPretrained: true }, { bytes: 2 ** 30 }])('is a new one for %o', (change) => {
    expect(chooseFleet(listed, { ...options, ...change }).fleet?.metadata.name).toBe('trainers');
  });

  it('is named if it is stopped, and not a fleet of servers', () => {
    const api = ValidatorFleet.parse({
      ...fleet(1, 1),
      metadata: { name: 'api' },
      spec: { template: { spec: { role: 'server' } } },
    });
    expect(() => chooseFleet({ ...listed, fleets: [api, fleet(0, 0)] }, { ...options, network: 'default' })).toThrow(
      'The fleet flock is scaled to zero.',
    );
  });

  it('is never created in the cluster of somebody else', () => {
    expect(() => chooseFleet({ ...listed, fleets: [] }, { ...options, isOwnCluster: false })).toThrow('no validators');
  });
});

it.each([
  [32, 2],
  [16, 1],
])('sizes a new fleet for a large base, which with %i GiB of memory has %i validators', (gibibytes, replicas) => {
  const needs = { memoryBytes: 11.7 * 2 ** 30, storageBytes: 22 * 2 ** 30 };
  const options = { bytes: 1, isPretrained: true, isOwnCluster: true, needs, machineBytes: gibibytes * 2 ** 30 };
  expect(chooseFleet({ fleets: [fleet(3, 3)], nodes: [], models: [], shards: [] }, options).fleet).toMatchObject({
    spec: { replicas, template: { spec: { resources: { limits: { memory: '12Gi' } }, storage: { size: '34Gi' } } } },
  });
});
