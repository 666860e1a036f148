import { chmod, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { MAX_CODE_WEIGHTS, Model, ValidatorFleet } from '../../../../src/api/index.ts';
import { checkModels } from '../../../../src/cli/doctor/check-models.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { fleetText } from '../../../../src/cli/render/fleet.ts';
import { firstAgeOf, followCode } from '../../../../src/cli/train/code/follow.ts';
import { findPython } from '../../../../src/cli/train/code/python.ts';
import { situationText } from '../../../../src/cli/versions/listing.ts';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import { checkCommand } from '../../../../src/client/predict/servers.ts';
import { FakeApi } from '../fake-api.ts';
import { condition, convergedModel, fleet, now } from '../fleet/objects.ts';
import { CHURN, csv, homeWith, train } from './files.ts';

const PATH = '/apis/murmuration.dev/v1alpha1/namespaces/default';
const PODS = '/api/v1/namespaces/default/pods';

/** A home with a script, a Flower app, and an active "Python" whose check prints this report. */
async function homeWithCode(report: object = {}) {
  const io = await homeWith({
    'spirals/train.py': 'import murmuration',
    'spirals/.env': 'TOKEN=1',
    'app/pyproject.toml': '[tool.flwr.app]\n',
    'rows.csv': csv(CHURN),
    'venv/bin/python': `#!/bin/sh\necho "arguments: $*" >&2\necho '${JSON.stringify({ ignored: [], ...report })}'\n`,
  });
  await chmod(join(io.folder, 'venv/bin/python'), 0o755);
  return { ...io, env: { ...io.env, VIRTUAL_ENV: join(io.folder, 'venv') } };
}

const code = { runtime: 'torch', upload: { cid: `bafyrei${'a'.repeat(52)}`, file: 'train.py' } };
const modelWith = (status: object = {}, more: object = {}): Model =>
  Model.parse({
    ...convergedModel(),
    metadata: { name: 'spirals', namespace: 'default', uid: 'u', generation: 2 },
    spec: { code: { ...code, ...more } },
    status: { observedGeneration: 2, ...status },
  });
const version = { ...convergedModel().status!.version!, age: 15, certifiedBy: '2 of 2' };
const trained = { updates: 15, loss: '0.14', accuracy: '0.96', version, code: { rounds: 15 } };
const ready = condition('Ready', 'True', 'Reconciled');
const completed = modelWith({ ...trained, conditions: [ready, condition('Learning', 'False', 'RoundsCompleted')] });
const failure = condition('Learning', 'False', 'CodeFailed', 1, 'ZeroDivisionError: division by zero');
const failing = modelWith({ ...trained, conditions: [ready, failure] });

/** A cluster of somebody else. A write interrupts the command. @param states of the Model, one for each look at it */
async function clusterWith(states: Model[], runtimes?: readonly object[]) {
  const io = await homeWithCode();
  const list = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });
  const write = () => {
    io.stop.abort();
    return modelWith();
  };
  const flock = ValidatorFleet.parse({ ...fleet(3, 3), spec: { replicas: 3, template: { spec: { runtimes } } } });
  const api = await FakeApi.start({
    [`GET ${PATH}/models`]: () => list(states.length > 1 ? states.splice(0, 1) : states),
    [`GET ${PATH}/validatorfleets`]: list([flock]),
    [`GET ${PATH}/validatornodes`]: list([]),
    [`GET ${PATH}/modelshards`]: list([]),
    [`POST ${PATH}/models`]: write,
    [`PATCH ${PATH}/models/spirals`]: write,
    [`GET ${PODS}`]: list([{ metadata: { name: 'pod' } }]),
    [`GET ${PODS}/pod/log`]: 'epoch 1\nTraceback (most recent call last):\n  File "train.py", line 3\n\u001b[2JError\n',
  });
  onTestFinished(() => api[Symbol.asyncDispose]());
  const kubeconfig = await api.kubeconfig(io.folder);
  return {
    io,
    writes: () => api.asked.filter(({ method }) => method !== 'GET').map(({ body }) => JSON.parse(body)),
    run: (...words: string[]) => train(io, 'spirals/train.py', '--kubeconfig', kubeconfig, ...words),
    follow: (isNew: boolean) =>
      withConnection({ kubeconfig }, io, (connection) =>
        followCode(connection, modelWith(), { timeout: 60_000, isNew, firstAge: 0 }, io),
      ),
  };
}

describe('murmur train with code, before anything is sent', () => {
  it('prints the Model of a script, and says what is left out', async () => {
    const words = ['--rounds', '3', '--config', 'a=1', '--config', 'b=x=y', '--local-steps', '7', '--dry-run'];
    const { out, err } = await train(await homeWithCode(), 'spirals/train.py', ...words);
    expect(err).toMatch(/left out +\.env/);
    expect(parse(out)).toMatchObject({
      metadata: { name: 'spirals' },
      spec: {
        code: { runtime: 'local', upload: { file: 'train.py' }, rounds: 3, config: { a: '1', b: 'x=y' } },
        learning: { localSteps: 7 },
      },
    });
    expect(parse(out).spec.code.command.join(' ')).toMatch(
      /^murmur code relay -- \/.*\/venv\/bin\/python -m murmuration run train.py$/,
    );
  });

  it('says what of a Flower app has no effect', async () => {
    const io = await homeWithCode({ rounds: 20, tensors: 4, loss: 'val_loss', ignored: ['evaluate_fn'] });
    const { err } = await train(io, 'app', '--dry-run');
    expect(err).toMatch(/Flower app: 20 rounds, 4 tensors, loss from val_loss.*no effect +evaluate_fn/s);
  });

  it.each([
    [['spirals/train.py', '--label', 'x'], {}, '--label cannot be used with code'],
    [['app', '--epochs', '2'], {}, '--epochs cannot be used with code'],
    [['app', '--local-steps', '2'], {}, '--local-steps is for scripts'],
    [['spirals/train.py', '--ignore-strategy'], {}, '--ignore-strategy is for Flower apps'],
    [['rows.csv', '--rounds', '2'], {}, '--rounds is for a Python script'],
    [['app', '--config', 'rate'], {}, 'Write NAME=VALUE'],
    [['missing.py'], {}, 'missing.py cannot be read'],
    [['app', '--python', './none'], {}, '--python ./none is not a program'],
    [['app'], { weights: MAX_CODE_WEIGHTS + 1 }, 'validators exchange at most'],
    [
      ['app', '--loss', 'mse'],
      { error: 'No such metric.' },
      'No such metric.\n  arguments: -m murmuration check . --loss mse',
    ],
    [['app'], { ignored: 7 }, 'pip install numpy safetensors'],
  ])('refuses %j with the report %j, and creates no cluster', async (words, report, message) => {
    const io = await homeWithCode(report);
    expect(await train(io, ...words, '--dry-run')).toMatchObject({ out: '', err: expect.stringContaining(message) });
    expect(await readdir(io.folder)).not.toContain('cache');
  });

  it('looks for Python on PATH if no environment is active', async () => {
    const { folder } = await homeWithCode();
    const env = { PATH: `${folder}/app:${folder}/venv/bin` };
    expect(await findPython(undefined, { folder, env })).toBe(`${folder}/venv/bin/python`);
  });
});

describe('murmur train with code, on a cluster with images', () => {
  const torch = { name: 'torch', image: 'acme/torch:2', allowCode: true };

  it.each([
    [undefined, 'Add {name: python, image: IMAGE, allowCode: true} to its spec.template.spec.runtimes'],
    [[{ ...torch, allowCode: false }], 'The runtime torch of ValidatorFleet flock does not allow uploaded code'],
    [[torch, { ...torch, name: 'jax' }], 'Set --runtime to one of: torch, jax.'],
    [[torch], 'add --yes'],
  ])('writes nothing with the runtimes %j, and says what to do', async (runtimes, message) => {
    const { run, writes } = await clusterWith([], runtimes);
    expect((await run()).err).toContain(message);
    expect(writes()).toEqual([]);
  });

  it("runs the script with the Python of the fleet's runtime", async () => {
    const { run, writes } = await clusterWith([], [torch]);
    await run('--yes');
    const command = ['python', '-m', 'murmuration', 'run', 'train.py'];
    expect(writes()[0].spec.code).toMatchObject({ runtime: 'torch', command });
  });

  it('keeps an edited command and earlier settings, and says so', async () => {
    const before = modelWith({}, { command: ['torchrun', 'train.py'], config: { old: '1' }, rounds: 3 });
    const { run, writes } = await clusterWith([before], [torch]);
    expect((await run('--yes', '--config', 'new=2')).err).toContain('keeps --rounds 3 --config old=1');
    const changes = { command: ['torchrun', 'train.py'], config: { new: '2' } };
    expect(writes()[0].spec.code).toEqual({ ...changes, runtime: 'torch', upload: expect.anything() });
  });

  it('writes nothing if the Model has this code already', async () => {
    const { out } = await (await clusterWith([])).run('--runtime', 'torch', '--dry-run', '-o', 'json');
    const { run, writes } = await clusterWith([modelWith({}, JSON.parse(out).spec.code)], [torch]);
    expect((await run('--yes')).err).toContain('has this code already');
    expect(writes()).toEqual([]);
  });

  it('ends with the traceback of a training pod', async () => {
    const { follow } = await clusterWith([modelWith({ conditions: [failure] })]);
    await expect(follow(true)).rejects.toThrow(
      /division by zero\nThe log of the code ends with:\n {2}Traceback.*\n {4}File "train.py", line 3\n {3}\[2JError$/,
    );
  });

  it('outlasts the failure of earlier code, and shows rounds, metrics and voters', async () => {
    const { follow, io } = await clusterWith([failing, failing, completed]);
    await follow(false);
    expect(io.written.err()).toContain('round 15/15   accuracy 0.960, loss 0.140   certified by 2 of 2');
  });

  it('counts the rounds anew for other settings, but not for more rounds', () => {
    expect(firstAgeOf(completed, modelWith({}, { config: { rate: '1' } }))).toBe(15);
    expect(firstAgeOf(completed, modelWith({}, { rounds: 20 }))).toBe(0);
  });

  it('gives up if no round follows a failure', async () => {
    await expect((await clusterWith([failing])).follow(false)).rejects.toThrow('CodeFailed');
  });
});

describe('a Model with code', () => {
  const listed = (model: Model) => ({ models: [model], fleets: [], nodes: [], shards: [] });

  it('is no problem once its rounds are completed, and other commands point to pull', () => {
    const state = fleetState(listed(completed), now);
    expect(state.problems).toEqual([]);
    expect(fleetText(state, 200).join('\n')).toMatch(/rounds completed.*murmur pull spirals/s);
    expect(situationText(completed, '-n default').join()).toContain('murmur pull spirals');
    expect(() => checkCommand(completed, 'predict')).toThrow('answers no requests');
  });

  it('shows failing code although it has a version to pull', () => {
    expect(fleetState(listed(failing), now).problems).toMatchObject([{ reason: 'CodeFailed' }]);
    expect(JSON.stringify(checkModels({ listed: { value: listed(failing) } }))).toContain('murmur logs spirals');
  });
});
