import { chmod, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import {
  codeMemoryBytes,
  codeVolumeBytes,
  GRACE_PERIOD_MS,
  MAX_CODE_WEIGHTS,
  Model,
  ValidatorFleet,
} from '../../../../src/api/index.ts';
import { checkModels } from '../../../../src/cli/doctor/check-models.ts';
import { fleetState } from '../../../../src/cli/fleet/state.ts';
import { chooseMetrics } from '../../../../src/cli/plot/choose-metrics.ts';
import { fleetText } from '../../../../src/cli/render/fleet.ts';
import { commandOf, earlierArguments, earlierPython } from '../../../../src/cli/train/code/command.ts';
import { followCode } from '../../../../src/cli/train/code/follow.ts';
import { printCodeResult } from '../../../../src/cli/train/code/print-result.ts';
import { choosePython, findPython } from '../../../../src/cli/train/code/python.ts';
import { checkRoom, needsOfCode } from '../../../../src/cli/train/code/room.ts';
import { tracebackIn } from '../../../../src/cli/train/code/traceback.ts';
import { NEW_VALIDATOR } from '../../../../src/cli/train/fleet.ts';
import { situationText, versionsTable } from '../../../../src/cli/versions/listing.ts';
import { withConnection } from '../../../../src/client/cluster/connection.ts';
import { checkCommand } from '../../../../src/client/predict/servers.ts';
import { specWithOwnData } from '../../../../src/client/upload/own-data.ts';
import { checkAcceptsUsers } from '../../../../src/client/user/admission.ts';
import { mergePatch } from '../../../../src/embedded/fields/index.ts';
import { parseQuantity } from '../../../../src/lib/base/index.ts';
import { FakeApi } from '../fake-api.ts';
import { condition, convergedModel, fleet, now, readyNode } from '../fleet/objects.ts';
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
const trained = { updates: 15, loss: '0.14', accuracy: '0.96', version, code: { rounds: 15, round: 15, firstAge: 0 } };
const ready = condition('Ready', 'True', 'Reconciled');
const ended = condition('Learning', 'False', 'RoundsCompleted');
const completed = modelWith({ ...trained, conditions: [ready, ended] });
const failure = condition('Learning', 'False', 'CodeFailed', 1, 'ZeroDivisionError: division by zero');
const failing = modelWith({ ...trained, conditions: [ready, failure] });
const script = { kind: 'script', folder: '/spirals', entry: 'train.py', file: 'train.py' } as const;

/** Other code has trained 6 rounds after the first 15, and its version 25 is worse. */
function afterWorseCode(promoted = condition('Promoted', 'False', 'HeldBack')): Model {
  const earlier = { cid: 'earlier', short: 'earlier', age: 15, updates: 15 };
  const worse = { cid: 'worse', short: 'worse', age: 25, updates: 25 };
  const comparison = {
    metric: 'loss',
    value: '1',
    baseline: '1.1',
    needed: '0.6',
    served: { metric: 'loss', value: '0.1', baseline: '1.1' },
  };
  return modelWith({
    ...{ updates: 21, version: { ...version, ...worse }, servedVersion: earlier, bestVersion: worse },
    heldBack: { ...worse, comparison },
    versions: [
      { ...worse, roles: ['heldBack', 'best'] },
      { ...earlier, roles: ['served'] },
    ],
    code: { rounds: 6, round: 6, firstAge: 15, earlierRuns: [{ firstAge: 0, round: 15, lastAge: 15 }] },
    conditions: [ready, ended, promoted],
  });
}

/** A cluster of somebody else. A write interrupts the command. @param states of the Model, one for each look at it */
async function clusterWith(
  states: Model[],
  runtimes?: readonly object[],
  report: object = {},
  nodes: readonly object[] = [],
) {
  const io = await homeWithCode(report);
  const list = (items: readonly object[]) => ({ metadata: { resourceVersion: '1' }, items });
  const write = () => {
    io.stop.abort();
    return modelWith();
  };
  const flock = ValidatorFleet.parse({ ...fleet(3, 3), spec: { replicas: 3, template: { spec: { runtimes } } } });
  const api = await FakeApi.start({
    [`GET ${PATH}/models`]: () => list(states.length > 1 ? states.splice(0, 1) : states),
    [`GET ${PATH}/validatorfleets`]: list([flock]),
    [`GET ${PATH}/validatornodes`]: list(nodes),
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
    follow: (isNew: boolean, written = modelWith(), timeout?: number) =>
      withConnection({ kubeconfig }, io, (connection) => followCode(connection, written, { timeout, isNew }, io)),
  };
}

describe('murmur train with code, before anything is sent', () => {
  it('prints the Model of a script, and says what is left out', async () => {
    const words = ['--rounds', '3', '--config', 'a=1', '--config', 'b=x=y', '--local-steps', '7', '--dry-run'];
    const { out, err } = await train(await homeWithCode(), 'spirals/train.py', ...words, '--round-timeout', '2h');
    expect(parse(out).spec.code.timeoutSeconds).toBe(7200);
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

  it('passes on the words after --, and leaves out the gate on request', async () => {
    const words = ['--no-gate', '--dry-run', '--', '--rounds', '$(HOME)'];
    const { spec } = parse((await train(await homeWithCode(), 'spirals/train.py', ...words)).out);
    expect(spec.code.command.slice(-3)).toEqual(['train.py', '--rounds', '$$(HOME)']);
    expect([spec.code.rounds, spec.serving]).toEqual([undefined, { gate: { enabled: false } }]);
  });

  it('says what of a Flower app has no effect', async () => {
    const io = await homeWithCode({ rounds: 20, tensors: 4, loss: 'val_loss', ignored: ['evaluate_fn'] });
    const { err } = await train(io, 'app', '--dry-run');
    expect(err).toMatch(/Flower app: 20 rounds, 4 tensors, loss from val_loss.*no effect +evaluate_fn/s);
  });

  it.each([
    [['spirals/train.py', '--label', 'x'], {}, '--label cannot be used with code'],
    [['app', '--epochs', '2'], {}, '--epochs cannot be used with code'],
    [['app', '--processes', '2'], {}, '--processes is for scripts'],
    [['app', '--local-steps', '2'], {}, '--local-steps is for scripts'],
    [['spirals/train.py', '--ignore-strategy'], {}, '--ignore-strategy is for Flower apps'],
    [['rows.csv', '--rounds', '2'], {}, '--rounds is for a Python script'],
    [['app', '--config', 'rate'], {}, 'Write NAME=VALUE'],
    [['app', 'fast'], {}, 'only a Python script takes arguments'],
    [['rows.csv', 'more.csv'], {}, 'more.csv is one argument too many'],
    [['spirals.ipynb'], {}, 'Export it as a Python script'],
    [['spirals'], {}, 'name it: murmur train spirals/train.py'],
    [['spirals/train.py', '--rate', '1'], {}, 'put the arguments of the script after --'],
    [['missing.py'], {}, 'missing.py cannot be read'],
    [['app', '--python', './none'], {}, '--python ./none is not a program'],
    [['app'], { weights: MAX_CODE_WEIGHTS + 1 }, 'validators exchange at most'],
    [
      ['app', '--loss', 'mse'],
      { error: 'No such metric.' },
      'No such metric.\n  arguments: -m murmuration check . --loss mse',
    ],
    [['app'], { ignored: 7 }, 'pip install numpy'],
  ])('refuses %j with the report %j, and creates no cluster', async (words, report, message) => {
    const io = await homeWithCode(report);
    expect(await train(io, ...words, '--dry-run')).toMatchObject({ out: '', err: expect.stringContaining(message) });
    expect(await readdir(io.folder)).not.toContain('cache');
  });

  it('looks for Python on PATH if no environment is active', async () => {
    const { folder, signal } = await homeWithCode();
    const env = { PATH: `${folder}/app:${folder}/venv/bin` };
    expect(await findPython(undefined, { folder, env, signal })).toBe(`${folder}/venv/bin/python`);
  });

  it('takes the Python behind a shim', async () => {
    const io = await homeWith({ 'shims/python': '#!/bin/sh\necho /bin/sh\n' });
    await chmod(join(io.folder, 'shims/python'), 0o755);
    expect(await findPython('shims/python', io)).toBe('/bin/sh');
  });

  it('shows a traceback as if the user had run the script', () => {
    const log = [
      'Traceback (most recent call last):',
      '  File "/murmuration/python/murmuration/__main__.py", line 44, in _run',
      '    _run_script(path)',
      '  File "<frozen runpy>", line 291, in run_path',
      '  File "/murmuration/code/nets/mlp.py", line 3, in <module>',
      '    1 / 0',
    ];
    expect(tracebackIn([log])).toEqual([log[0], '  File "nets/mlp.py", line 3, in <module>', '    1 / 0']);
  });

  it('keeps the Python of the earlier run while it exists, unless another one is named', async () => {
    const io = await homeWithCode();
    const active = join(io.folder, 'venv/bin/python');
    expect(await choosePython(undefined, '/bin/sh', io)).toEqual({ python: '/bin/sh', isKept: true });
    expect(await choosePython(undefined, '/bin/sh', { ...io, env: {} })).toEqual({ python: '/bin/sh', isKept: true });
    expect(await choosePython(active, '/bin/sh', io)).toEqual({ python: active, isKept: false });
    expect(await choosePython(undefined, join(io.folder, 'gone'), io)).toEqual({ python: active, isKept: false });
  });

  it('reads the Python and the arguments back from a command', () => {
    const options = { localPython: '/my $env/python', scriptArguments: ['train.py', '$$'], before: undefined };
    const before = { ...code, command: [...commandOf(script, options)] };
    expect([earlierPython(before), earlierArguments(script, before)]).toEqual(['/my $env/python', ['train.py', '$$']]);
    expect(earlierArguments({ ...script, file: 'other.py', entry: 'other.py' }, before)).toEqual([]);
  });

  it('creates a fleet that holds the 128 Mi weights that the manual names', () => {
    expect(parseQuantity(NEW_VALIDATOR.memory)).toBeGreaterThanOrEqual(codeMemoryBytes(2 ** 27));
    expect(parseQuantity(NEW_VALIDATOR.storage)).toBeGreaterThanOrEqual(codeVolumeBytes(2 ** 27));
  });
});

describe('murmur train with code, on a cluster with images', () => {
  const torch = { name: 'torch', image: 'acme/torch:2', allowCode: true };

  it.each([
    [undefined, 'kubectl patch validatorfleet flock'],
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

  it.each([
    [[], ['--processes', '4']],
    [
      ['--processes', '2'],
      ['--processes', '2'],
    ],
    [['--processes', '1'], []],
  ])('runs a script that had four processes, after the words %j, with %j', async (words, expected) => {
    const commandWith = (flags: readonly string[]) => ['python', '-m', 'murmuration', 'run', ...flags, 'train.py'];
    const { run, writes } = await clusterWith([modelWith({}, { command: commandWith(['--processes', '4']) })], [torch]);
    const { err } = await run('--yes', '--rounds', '9', ...words);
    expect(err.includes('keeps --processes 4')).toBe(words.length === 0);
    expect(writes()[0].spec.code.command).toEqual(commandWith(expected));
  });

  it.each([
    [[], ['--old']],
    [['--', '--new'], ['--new']],
    [['--'], []],
  ])('gives a script that had arguments, after the words %j, the arguments %j', async (words, expected) => {
    const { run, writes } = await clusterWith([modelWith({}, { command: ['torchrun', 'train.py', '--old'] })], [torch]);
    expect((await run('--yes', ...words)).err.includes('keeps -- --old')).toBe(words.length === 0);
    expect(writes()[0].spec.code.command).toEqual(['torchrun', 'train.py', ...expected]);
  });

  it('sends nothing to validators that are too small, and advises a patch that is enough', async () => {
    const weights = 110_000_000;
    const { run, writes } = await clusterWith([], [torch], { weights });
    const { err } = await run('--yes', '--python', 'venv/bin/python');
    expect(writes()).toEqual([]);
    const [, patch = ''] = /kubectl patch validatorfleet flock .* --type merge -p '(.*)'/.exec(err) ?? [];
    const fleets = [ValidatorFleet.parse(mergePatch(ValidatorFleet.parse(fleet(3, 3)), JSON.parse(patch)))];
    const options = { network: 'default', weights, needs: needsOfCode(weights, undefined, 3), where: '' };
    expect(() => checkRoom({ fleets, nodes: [], models: [], shards: [] }, options)).not.toThrow();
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
      /division by zero\nThe log of the code ends with:\n {2}Traceback.*\n {4}File "train.py", line 3\n {2}Error$/,
    );
  });

  it('outlasts the failure of earlier code, and shows rounds, metrics and voters', async () => {
    const { follow, io } = await clusterWith([failing, failing, completed]);
    await follow(false);
    expect(io.written.err()).toContain('round 15/15   accuracy 0.960, loss 0.140   certified by 2 of 2');
  });

  it('says how the figures of several sites are combined', async () => {
    const code = { ...completed.status!.code!, sites: [{ name: 'a' }, { name: 'b' }] };
    const { follow, io } = await clusterWith([{ ...completed, status: { ...completed.status, code } }]);
    await follow(false);
    expect(io.written.err()).toContain('accuracy 0.960 (worst site), loss 0.140 (mean)');
  });

  it('shows the wait for training pods as a problem only if it lasts', async () => {
    const since = { lastTransitionTime: '1970-01-01T00:00:00Z' };
    const waiting = modelWith({
      conditions: [ready, { ...condition('Learning', 'False', 'WaitingForCode'), ...since }],
    });
    for (const looks of [3, 130]) {
      const { follow, io } = await clusterWith([...Array<Model>(looks).fill(waiting), completed]);
      await io.wait(GRACE_PERIOD_MS, io.signal);
      await follow(false);
      expect(io.written.err().includes('WaitingForCode')).toBe(looks === 130);
    }
  });

  it('does not show the failure of another Model, which its validators report too', async () => {
    const node = { ...readyNode('flock-0'), status: { conditions: [{ ...failure, type: 'Ready' }] } };
    const { follow, io } = await clusterWith([modelWith(), completed], [], {}, [node]);
    await follow(false);
    expect(io.written.err()).not.toContain('CodeFailed');
  });

  it('does not advise itself after the loss of a version', async () => {
    const lost = modelWith({ conditions: [ready, condition('Replicated', 'False', 'VersionLost', 1, 'Run train.')] });
    const { follow, io } = await clusterWith([lost, completed]);
    await follow(false);
    expect(io.written.err()).not.toContain('VersionLost');
  });

  it('waits for the verdict of the gate, and fails if the new version is held back', async () => {
    const { follow, io } = await clusterWith([
      afterWorseCode(condition('Promoted', 'Unknown', 'InProgress')),
      afterWorseCode(),
    ]);
    const model = await follow(false);
    expect(io.written.err()).toContain('round 6/6');
    const run = { settings: {}, source: script, cluster: { flags: {}, isNew: false }, earlier: completed };
    expect(() => printCodeResult(run, model, io)).toThrow(
      /Version 25 is held back\. Its loss is 1.*\nmurmur pull still downloads version 15\./,
    );
  });

  it('waits longer than a round may take', async () => {
    const model = modelWith();
    const hurried = { ...model, spec: { ...model.spec, code: { ...model.spec.code, timeoutSeconds: 60 } } };
    await expect((await clusterWith([model])).follow(false, hurried)).rejects.toThrow('no round for 6 min');
  });

  it('names only the limit if new code runs out of memory', async () => {
    const [cause, limit] = [
      'Container code of pod p has run out of memory.',
      'Raise resources.limits.memory of the runtime.',
    ];
    const message = `${cause} The next pod starts at 12:00:20 UTC. ${limit}`;
    const { follow } = await clusterWith([modelWith({ conditions: [{ ...failure, message }] })]);
    await expect(follow(true)).rejects.toMatchObject({
      message: expect.stringContaining(`CodeFailed: ${cause} ${limit}`),
      fix: 'Raise that limit in runtimes of the ValidatorFleet, and run this again.',
    });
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
    expect(situationText(completed, '-n default', 0).join()).toContain('murmur pull spirals');
    expect(() => checkCommand(completed, 'predict')).toThrow('answers no requests');
  });

  it('shows the round of each version in its own run', () => {
    const model = afterWorseCode();
    expect(versionsTable(model, { now }).join('\n')).toMatch(/VERSION +ROUND.*\n25 +6 +held back.*\n15 +15 +to pull/);
    const status = fleetText(fleetState(listed(model), now), 200).join('\n');
    expect(status).toMatch(/version 15 .*round 15\).*held back version 25 .*round 6\)/s);
  });

  it('is plotted with the metrics that its code reports', () => {
    expect(chooseMetrics(modelWith({ metrics: { rmse: '2' } }), undefined).toSorted()).toEqual([
      'divergence',
      'loss',
      'rmse',
    ]);
    expect(() => chooseMetrics(completed, 'rmse')).toThrow('its code does not report it');
  });

  it('takes no rows from own-data or from users', () => {
    expect(() => specWithOwnData(completed)).toThrow('reads its own rows');
    expect(() => checkAcceptsUsers({ model: completed, where: '' })).toThrow('cannot take data from users');
  });

  it('shows failing code although it has a version to pull', () => {
    expect(fleetState(listed(failing), now).problems).toMatchObject([{ reason: 'CodeFailed' }]);
    expect(JSON.stringify(checkModels({ serverNow: 0, where: '', listed: { value: listed(failing) } }))).toContain(
      'murmur logs spirals',
    );
  });
});

describe('murmur train with common rounds', () => {
  const runtimes = [{ name: 'torch', image: 'torch', allowCode: true }];
  const waiting = (more: object) =>
    modelWith({ ...trained, commonRounds: { round: 15, members: [], waitingFor: ['south'], ...more } });

  it('makes rounds asynchronous only with the flag', async () => {
    const learningOf = async (models: Model[], ...words: string[]) => {
      const cluster = await clusterWith(models, runtimes);
      await cluster.run('--yes', ...words);
      return cluster.writes()[0].spec.learning;
    };
    expect(await learningOf([])).toBeUndefined();
    expect(await learningOf([], '--asynchronous')).toEqual({ commonRounds: { asynchronous: true } });
    expect(await learningOf([completed])).toBeUndefined();
  });

  it('waits beyond its timeout for a member, unless the quorum is lacking', async () => {
    const patient = await clusterWith([...Array(20).fill(waiting({})), completed]);
    await patient.follow(false, modelWith(), 2000);
    expect(patient.io.written.err()).toContain('Round 16 waits for south.');
    const alone = await clusterWith([...Array(20).fill(waiting({ lacksQuorum: true })), completed]);
    await expect(alone.follow(false, modelWith(), 2000)).rejects.toThrow('Round 16 waits for south.');
  });
});
