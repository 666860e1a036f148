/** `murmur simulate`, beside a cluster and beside FedAvg by hand. Choose one case with `-t`. */
import { execFile } from 'node:child_process';
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { flowerPython, numpyPython, opacusPython, runFile, torchPython, trackersPython } from '../../code/python.ts';
import { Home } from '../cluster.ts';

const run = promisify(execFile);
const MEANS = resolve('test/code/ordinary/means/train.py');
const WHOLE_STATE = resolve('test/code/ordinary/whole_state/train.py');
const QUIET = { FLWR_TELEMETRY_ENABLED: '0', MLFLOW_DISABLE_TELEMETRY: 'true' };

/** The weight of the script `means` after a round, if the sites count by their rows. */
const weightAfter = (round: number, mean = 0.1 * 1 + 0.3 * 2 + 0.6 * 4): number => mean * (1 - 0.5 ** round);

let home: Home;
let python: string;
beforeAll(async () => {
  python = await numpyPython();
  home = await Home.make(QUIET);
  home.workingFolder = home.folder;
});
afterAll(() => home.remove());

const read = (path: string): Promise<string> => readFile(join(home.folder, path), 'utf8');
const simulate = (out: string, ...flags: readonly string[]) =>
  home.murmur('simulate', MEANS, '--python', python, '--out', out, ...flags);

/** The first number of the tensor that comes first in the file. */
async function firstWeight(folder: string): Promise<number> {
  const bytes = await readFile(join(home.folder, folder, 'model.safetensors'));
  return bytes.readFloatLE(8 + bytes.readUInt32LE(0));
}

describe('a script', () => {
  test('gets the weights, the files and the curves that a cluster gives', async () => {
    const trackers = await trackersPython();
    const curves = ['--curves', 'tensorboard', '--curves', 'mlflow', '--python', trackers];
    const { out } = await home.done('simulate', MEANS, '--sites', '3', '--out', 'tried', '-o', 'json', ...curves);
    const trained = await home.done(
      'train',
      MEANS,
      '--validators',
      '3',
      '--name',
      'real',
      '--python',
      python,
      '-o',
      'json',
    );
    await home.done('pull', 'real', ...curves);
    expect(await firstWeight('tried')).toBeCloseTo(weightAfter(5), 6);
    expect(await firstWeight('tried')).toBeCloseTo(await firstWeight('real'), 6);
    expect(JSON.parse(out).commonRounds.best).toEqual(JSON.parse(trained.out).commonRounds.best);
    expect(await read('tried/outputs/site-2/mean.txt')).toBe(await read('real/outputs/trial-3-trainers-2/mean.txt'));

    const env = { ...QUIET, MLFLOW_TRACKING_URI: `sqlite:///${join(home.folder, 'mlflow.db')}` };
    const curvesOf = async (folder: string, name: string) =>
      JSON.parse(await runFile(trackers, 'read_curves.py', [join(home.folder, folder), name], env));
    const [tried, real] = [await curvesOf('tried', 'means'), await curvesOf('real', 'real')];
    const reach = Object.fromEntries([0, 1, 2, 3, 4, 5].map((round) => [round, expect.closeTo(weightAfter(round), 5)]));
    const common = { loss: { 5: expect.closeTo(Number(JSON.parse(out).commonRounds.best.loss), 3) } };
    expect(tried.tensorboard).toMatchObject({ common, 'site-1': { reach } });
    expect(tried.mlflow).toMatchObject({ means: common, 'site-1': { reach } });
    expect(real.tensorboard).toMatchObject({ common, 'trial-3-trainers-1': { reach: { 5: reach[5] } } });
    expect(real.mlflow).toMatchObject({ real: common, 'trial-3-trainers-1': { reach: { 5: reach[5] } } });
  });

  test('with weights that are too large to send to all gets the same result', async () => {
    expect((await simulate('large', '--sites', '3', '--config', 'size=1500000')).code).toBe(0);
    expect(await firstWeight('large')).toBeCloseTo(weightAfter(5), 5);
  });

  const owners = (sites: readonly number[]): string[] => [
    '--owners',
    '3',
    ...sites.flatMap((one, owner) => ['--node-config', `${owner}:site=${one}`]),
  ];

  test.each([
    [
      'whose largest share is limited',
      [0, 0, 2],
      ['--node-config', '2:mean=1.2', '--rounds', '2'],
      weightAfter(2, 1 / 3 + (2 / 3) * 1.2),
    ],
    ['with a secure sum', [0, 1, 2], ['--secure-sum'], weightAfter(5)],
  ])('trains between owners %s', async (_, sites, flags, weight) => {
    const { code, err } = await simulate('owners', ...owners(sites), ...flags);
    expect(code, err).toBe(0);
    expect(await firstWeight('owners')).toBeCloseTo(weight, 3);
  });

  test('names an owner with most rows whose change is shortened, since it harms both others', async () => {
    expect((await simulate('apart', ...owners([0, 0, 2]))).out).toMatch(
      /The change of \S+ was shortened in \d of 5 rounds/,
    );
  });

  test('stops at a breakpoint, one site at a time, and goes on', async () => {
    const words = ['simulate', MEANS, '--python', python, '--sites', '3', '--config', 'does=stop', '--out', 'stopped'];
    const running = run(process.execPath, [resolve('src/cli/main.ts'), ...words], { cwd: home.folder, env: home.env });
    running.child.stdin?.end('p rows\nnext\ncontinue\n'.repeat(2));
    const { stderr } = await running;
    expect(stderr).toContain('(site-1) 300');
    expect(stderr).toContain('(site-2) 600');
    expect(await firstWeight('stopped')).toBeCloseTo(weightAfter(5), 6);
  });

  test.each([
    [
      'raise',
      `site-1    File "${MEANS}", line 19, in train`,
      'site-1: The code has failed in round 2: KeyError at train.py:19',
    ],
    ['crash', 'round 1 of 5', 'site-1: The code has ended with exit code 7'],
  ])('that does %s ends the command, which writes nothing', async (does, line, error) => {
    const { code, err } = await simulate('failed', '--config', `does=${does}`);
    expect(err).toContain(line);
    expect(err).toContain(error);
    expect(code).toBe(1);
    expect(await readdir(home.folder)).not.toContain('failed');
  });

  test('leaves a folder with other files alone, and replaces its own result', async () => {
    await mkdir(join(home.folder, 'mine'));
    await writeFile(join(home.folder, 'mine/model.safetensors'), 'precious');
    expect((await simulate('mine')).err).toContain('is not the result of a simulation');
    expect(await read('mine/model.safetensors')).toBe('precious');
    for (const sites of ['2', '1']) await simulate('again', '--sites', sites);
    expect(await readdir(join(home.folder, 'again/outputs'))).toEqual(['site-0']);
    expect(await firstWeight('again')).toBe(weightAfter(5, 1));
  });

  test('is told at once that a tracker is missing', async () => {
    const { err } = await simulate('untracked', '--curves', 'mlflow');
    expect(err).toContain(`${python} -m pip install mlflow`);
    expect(err).not.toContain('round 1');
  });
});

describe('a loop of PyTorch', () => {
  test('begins again with a frozen tensor that changes, and fails if its file lacks what it has learned', async () => {
    const words = ['simulate', WHOLE_STATE, '--python', await torchPython(), '--out', 'whole', '-o', 'json'];
    const { sites } = JSON.parse((await home.done(...words)).out);
    expect(sites.map(({ metrics }: { metrics: { loss: number } }) => metrics.loss < 0.06)).toEqual([true, true]);
    const { code, err } = await home.murmur(...words, '--config', 'forgets=yes');
    expect([code, err]).toEqual([1, expect.stringMatching(/NotReproduced: site-0: .* has changed scale/)]);
  });

  test('stops with a fix if a frozen tensor changes at one site only', async () => {
    const flags = ['--python', await torchPython(), '--sites', '3', '--config', 'moves=0'];
    const { code, err } = await home.murmur('simulate', WHOLE_STATE, ...flags);
    expect(err).toMatch(/site-0 .*shared=\['codes'\].*A frozen tensor has changed at another site/s);
    expect(code).toBe(1);
  });

  test('between owners must name a frozen tensor that changes, and keeps its flags through a secure sum', async () => {
    const torch = await torchPython();
    const words = ['simulate', WHOLE_STATE, '--python', torch, '--owners', '3', '--secure-sum', '--out', 'masked'];
    expect((await home.murmur(...words)).err).toContain("Give join or Join shared=['codes']");
    await home.done(...words, '--config', 'shared=codes');
    const env = { ...home.env, PYTHONPATH: resolve('python') };
    const show = "import murmuration as m; w = m.load_weights('masked'); print(*sorted(w), w['is_set'], w['offset'])";
    const { stdout } = await run(torch, ['-c', show], { env, cwd: home.folder });
    expect(stdout.trim()).toBe('codes decoder.bias decoder.weight is_set offset scale 1.0 0.0');
  });

  test.each(['--owners', '--sites'])('with class scores and %s loses nothing to reversed labels', async (flag) => {
    const words = ['simulate', resolve('test/code/ordinary/judged/train.py'), '--python', await torchPython()];
    const sites = [flag, '3', '--node-config', '2:reversed=yes'];
    const { out } = await home.done(...words, ...sites, '--out', 'judged', '-o', 'json');
    const { members, best } = JSON.parse(out).commonRounds;
    expect(members.map(({ lowered = 0 }) => lowered > 8)).toEqual([false, false, true]);
    expect(Number(best.loss)).toBeLessThan(0.25);
    expect(out).toContain('was lowered in');
  });

  test('ends when its privacy budget is spent', async () => {
    const flags = ['--privacy', 'epsilon=3', '--privacy', 'steps=25', '--local-steps', '10', '-o', 'json'];
    const sample = resolve('samples/code/private/train.py');
    const { out } = await home.done('simulate', sample, '--python', await opacusPython(), ...flags);
    expect(JSON.parse(out).commonRounds.round).toBe(3);
  });
});

test('a Flower app with a server optimizer ends where Flower does', async () => {
  const [flower, app] = [await flowerPython(), resolve('test/code/ordinary/flower_app')];
  await home.done('simulate', app, '--python', flower, '--config', 'case=adam', '--best', 'last', '--out', 'flower');
  const { stdout } = await run(flower, [join(app, 'app.py'), 'adam'], { env: home.env });
  expect(await firstWeight('flower')).toBeCloseTo(Number(stdout.trim().split('\n').at(-1)), 4);
});
