/** Scripts and apps as people have them, from `murmur train` to the pulled folder. Choose one case with `-t`. */
import { execFile } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { flowerPython, lightningPython, numpyPython } from '../../code/python.ts';
import { Home } from '../cluster.ts';

const FOLDER = resolve('test/code/ordinary');
const LIBRARIES = { HF_HUB_OFFLINE: '1', HF_HUB_DISABLE_TELEMETRY: '1', FLWR_TELEMETRY_ENABLED: '0' };

interface Trained {
  readonly metrics: Readonly<Record<string, number>>;
  readonly commonRounds: { readonly round: number; readonly best: { readonly round: number; readonly loss?: string } };
  readonly sites: readonly { name: string; rows?: number; rounds: number; metrics: Record<string, number> }[];
  readonly warnings: readonly string[];
}

let home: Home;
beforeAll(async () => {
  home = await Home.make({ ...LIBRARIES, OMP_NUM_THREADS: '1', PYTHONDONTWRITEBYTECODE: '1' });
});
afterAll(() => home.remove());

/** @returns what `train` has printed as JSON, and the pulled folder */
async function trainAndPull(python: string, name: string, path: string, ...flags: readonly string[]) {
  const { out } = await home.done(
    'train',
    join(FOLDER, path),
    '--name',
    name,
    '--python',
    python,
    '-o',
    'json',
    ...flags,
  );
  const folder = join(home.folder, name);
  await home.done('pull', name, '--out', folder);
  return { ...(JSON.parse(out) as Trained), folder };
}

/** The number that Python prints last. */
async function printed(python: string, ...words: readonly string[]): Promise<number> {
  const env = { ...home.env, PYTHONPATH: resolve('python') };
  const { stdout } = await promisify(execFile)(python, words, { env, cwd: FOLDER });
  return Number(stdout.trim().split('\n').at(-1));
}

const smallestWeight = (python: string, folder: string): Promise<number> =>
  printed(python, '-c', `import murmuration as m; print(min(t.min() for t in m.load_weights("${folder}").values()))`);

describe('a project with a package', () => {
  const flags = [
    '--validators',
    '3',
    '--node-config',
    '1:shift=1',
    '--node-config',
    '2:shift=2',
    '--best',
    'max:reach',
  ];

  test('trains at three sites with their own settings, and leaves its files and logs', async () => {
    const python = await numpyPython();
    const { sites, commonRounds, folder } = await trainAndPull(python, 'shop', 'project/scripts/train.py', ...flags);
    // The means are 2, 3 and 4, and each round halves the way to theirs.
    const expected = 3 * (1 - 0.5 ** 5);
    expect(await smallestWeight(python, folder)).toBeCloseTo(expected, 5);
    expect(commonRounds.best).toMatchObject({ round: 5, loss: expected.toPrecision(4) });
    expect(sites.map(({ rounds, metrics }) => [rounds, metrics.reach])).toEqual(Array(3).fill([5, expected]));
    const read = (path: string) => readFile(join(folder, path), 'utf8');
    expect(JSON.parse(await read('murmuration.json')).version).not.toHaveProperty('validationLoss');
    expect(await read('outputs/trial-3-trainers-2/report.txt')).toBe('site 2 of 3 has the mean 4.0');
    expect(await read('logs/trial-3-trainers-0.log')).toContain(`the result is ${expected}`);
  });

  test('shows its log, its sites and its own metric after the pods have gone', async () => {
    const again = await home.done('train', join(FOLDER, 'project/scripts/train.py'), '--name', 'shop');
    expect(again.out).toMatch(/^trial-3-trainers-2 +- +5 +loss 1.196, reach 2.906$/m);
    expect(again.out).toContain('whose reach is 2.906');
    expect((await home.done('logs', 'shop')).out).toMatch(/^shop\/trial-3-trainers-1 +the result is 2.90625$/m);
    expect((await home.done('plot', 'shop', '--metric', 'reach', '--file', '-')).out).toContain('>reach<');
    expect((await home.done('versions', 'shop')).out).toContain('COMMON REACH');
  });
});

describe('a loop of PyTorch', () => {
  let python: string;
  beforeAll(async () => {
    python = await lightningPython();
  });
  const train = async (name: string, script: string, ...flags: readonly string[]) => {
    const trained = await trainAndPull(python, name, `loops/${script}.py`, ...flags);
    return { ...trained, accuracy: await printed(python, 'loops/task.py', trained.folder) };
  };

  test('whose only metric is a score is chosen by its highest one', async () => {
    const { accuracy, warnings } = await train('score', 'score_as_loss', '--loss', 'accuracy');
    expect(accuracy).toBeGreaterThan(0.75);
    expect(warnings).toEqual([]);
  });

  test.each([
    ['a second optimizer', 'second_optimizer', 21],
    ['an optimizer inside Lightning', 'with_lightning', 10],
  ])('with %s has a round every 50 steps', async (_, script, rounds) => {
    const { commonRounds, accuracy } = await train(script.replace('_', '-'), script);
    expect(commonRounds.round).toBe(rounds);
    expect(accuracy).toBeGreaterThan(0.74);
  });

  test('that is shorter at one site is named, and with the advice both sites train until the end', async () => {
    const { warnings } = await train('unequal', 'unequal_sites');
    expect(warnings.join()).toMatch(/ended for trainers-1 after round 5, of 20 rounds.*run\.epochs/);
    const advised = await train('advised', 'unequal_sites', '--', '--epochs');
    expect(advised.sites.map(({ rounds }) => rounds)).toEqual([10, 10]);
    expect(advised.warnings).toEqual([]);
    expect(advised.accuracy).toBeGreaterThan(0.86);
  });

  test('with other batch sizes at each site learns the rows of both', async () => {
    const { folder } = await trainAndPull(python, 'batches', 'batch_sizes/train.py');
    expect(await smallestWeight(python, folder)).toBeCloseTo(1, 3);
  });

  test('that restores its own best weights does not undo later rounds', async () => {
    const { accuracy, warnings } = await train('early', 'early_stop');
    expect(accuracy).toBeGreaterThan(0.8);
    expect(warnings.join()).toContain('has replaced its weights after its last step');
  });

  test('that validates a moving average is told that this is not the pulled file', async () => {
    const { warnings, metrics } = await train('ema', 'ema');
    expect(warnings.join()).toContain('says nothing about the pulled file');
    expect(metrics).toEqual({});
  });

  test('may have a negative loss', async () => {
    const { commonRounds } = await trainAndPull(python, 'negative', 'loops/negative_loss.py');
    expect(commonRounds.round).toBe(30);
    expect(Number(commonRounds.best.loss)).toBeLessThan(-1);
  });

  test('with a codebook, a flag and constants of each site is pulled whole', async () => {
    const { folder, sites } = await trainAndPull(python, 'whole', 'whole_state/train.py');
    for (const [index, { metrics }] of sites.entries()) {
      expect(metrics.loss).toBeLessThan(0.06);
      expect(await printed(python, 'whole_state/train.py', folder, String(index))).toBeCloseTo(metrics.loss!, 4);
    }
    expect(sites).toHaveLength(2);
  });

  test('that learns what its state_dict lacks fails, and is told what', async () => {
    const script = join(FOLDER, 'whole_state/train.py');
    const flags = ['--name', 'forgets', '--python', python, '--config', 'forgets=yes'];
    const { code, err } = await home.murmur('train', script, ...flags);
    expect(err).toMatch(/NotReproduced: trainers-\d: A fresh model .* has changed scale, which the file lacks/);
    expect(code).toBe(1);
  });

  test('with an adapter is pulled as a folder that peft loads, and that gives the printed loss', async () => {
    const { folder, metrics } = await trainAndPull(python, 'lora', 'adapter/train.py');
    expect(await printed(python, 'adapter/train.py', folder)).toBeCloseTo(metrics.loss!, 1);
    expect(await printed(python, 'adapter/train.py', join(folder, 'outputs/trainers-0/adapter'))).toBeCloseTo(
      metrics.loss!,
      1,
    );
    const { readAdapter } = await import('../../../src/ml/pretrained/peft/read.ts');
    expect((await readAdapter({ folder })).map(({ rank, scale }) => [rank, scale])).toEqual(Array(3).fill([4, 2]));
  });
});

describe('a Flower app', () => {
  test.each([
    ['reports a loss of 0 between its evaluations', 'skip'],
    ['has a site without rows', 'idle'],
    ['starts its strategy once for each round', 'loop'],
    ['has a strategy that only logs', 'logging'],
  ])('ends at 10 if it %s', async (_, name) => {
    const python = await flowerPython();
    const { folder } = await trainAndPull(python, name, 'flower_app', '--config', `case=${name}`);
    expect(await smallestWeight(python, folder)).toBe(10);
    expect(await readdir(join(folder, 'outputs'))).toEqual(['trainers-0', 'trainers-1']);
    expect(await readFile(join(folder, 'outputs/trainers-1/final.txt'), 'utf8')).toBe('10\n');
  });

  test.each(['adam', 'yogi', 'adagrad', 'momentum'])(
    'with the server optimizer %s ends where Flower does',
    async (name) => {
      const python = await flowerPython();
      const flags = ['--config', `case=${name}`, '--best', 'last'];
      // More rounds go on with the moments.
      if (name === 'adam')
        await home.done(
          'train',
          join(FOLDER, 'flower_app'),
          '--name',
          name,
          ...flags,
          '--python',
          python,
          '--rounds',
          '3',
        );
      const { folder } = await trainAndPull(python, name, 'flower_app', ...flags, '--rounds', '10');
      expect(await smallestWeight(python, folder)).toBeCloseTo(await printed(python, 'flower_app/app.py', name), 4);
    },
  );
});
