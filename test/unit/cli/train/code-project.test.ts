/** How `train` finds the root, the requirements and the sites of some code. */
import { execFileSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { describe, expect, it } from 'vitest';
import { isNameOfScore, Model, specOf, ValidatorFleet, WrittenSpec } from '../../../../src/api/index.ts';
import { readBest } from '../../../../src/cli/program/code-flags.ts';
import { commandOf, earlierArguments } from '../../../../src/cli/train/code/command.ts';
import { buildCommands, dependenciesIn, imageOf } from '../../../../src/cli/train/code/image.ts';
import { codeChanges, newCodeModel, withScoreAsBest } from '../../../../src/cli/train/code/new-model.ts';
import { withNodeNames } from '../../../../src/cli/train/code/node-config.ts';
import { type RootOptions, withRoot } from '../../../../src/cli/train/code/project-root.ts';
import { chooseRuntime } from '../../../../src/cli/train/code/runtime.ts';
import { sitesTable, siteWarnings } from '../../../../src/cli/train/code/sites.ts';
import { findCode } from '../../../../src/cli/train/code/source.ts';
import { chooseFleet, newFleet } from '../../../../src/cli/train/fleet.ts';
import type { CommandError } from '../../../../src/client/errors.ts';
import { homeWith } from './files.ts';

async function sourceIn(files: Record<string, string | Uint8Array>, options: Partial<RootOptions> = {}) {
  const { folder } = await homeWith({ 'scripts/train.py': '', ...files });
  const found = await findCode('scripts/train.py', folder);
  const source = await withRoot(found!, { given: undefined, workingFolder: folder, ...options });
  return { source, place: [relative(folder, source.folder), source.entry] };
}

const [OWN_FOLDER, ROOT] = [
  ['scripts', 'train.py'],
  ['', 'scripts/train.py'],
];

describe('the root of a script', () => {
  it.each([
    ['a package in src', { 'scripts/train.py': 'from shop.nets import net', 'src/shop/nets.py': '' }, ROOT],
    ['a module of the root', { 'scripts/train.py': '\uFEFFimport os, nets as n\r\n', 'nets.py': '' }, ROOT],
    ['a package through a file beside it', { 'scripts/rows.py': '    import shop', 'shop/__init__.py': '' }, ROOT],
    [
      'a module that it has itself',
      { 'scripts/train.py': 'import nets', 'scripts/nets.py': '', 'nets.py': '' },
      OWN_FOLDER,
    ],
    [
      'a name that only a folder of data has',
      { 'scripts/train.py': 'import datasets', 'datasets/a.csv': '' },
      OWN_FOLDER,
    ],
    [
      'a package above its own project',
      { 'scripts/train.py': 'import shop', 'scripts/setup.py': '', 'shop.py': '' },
      OWN_FOLDER,
    ],
  ])('that imports %s', async (_, files, expected) => {
    expect((await sourceIn(files)).place).toEqual(expected);
  });

  it('stays that of the earlier run, unless --root names another, which keeps the arguments', async () => {
    const files = { 'scripts/train.py': 'import shop', 'shop.py': '' };
    const before = {
      upload: { cid: 'c', file: 'train.py' },
      command: ['python', '-m', 'murmuration', 'run', 'train.py', '--lr'],
    };
    expect((await sourceIn(files, { before })).place).toEqual(OWN_FOLDER);
    const { source } = await sourceIn(files, { before, given: '.' });
    const command = commandOf(source, {
      localPython: undefined,
      scriptArguments: earlierArguments(source, before),
      before,
    });
    expect(command.slice(-2)).toEqual(['scripts/train.py', '--lr']);
    await expect(sourceIn(files, { given: 'other' })).rejects.toThrow('is not in');
  });
});

describe('the requirements of the image', () => {
  const listed = '# tools\r\ntorch>=2,<3  # pinned\r\n\r\n-e .\r\nmurmuration @ git+URL\r\n';

  it.each([
    ['UTF-8', listed],
    ['UTF-16', Buffer.from(`\uFEFF${listed}`, 'utf16le')],
  ])('are those of requirements.txt in %s', async (_, content) => {
    const { source } = await sourceIn({ 'scripts/requirements.txt': content });
    expect((await imageOf(source)).arguments).toEqual({ REQUIREMENTS: 'torch>=2,<3', PACKAGES: 'g++ python3-dev' });
  });

  it.each([
    ['3.13\n', '3.13'],
    ['# was 3.10\r\ncpython-3.12.4\r\n', '3.12'],
    ['3.9.18', undefined],
    ['my-environment', undefined],
  ])('are installed for the Python that .python-version names with %j', async (text, PYTHON) => {
    const { source } = await sourceIn({ 'scripts/.python-version': text });
    expect((await imageOf(source)).arguments).toEqual({ PYTHON });
  });

  it('are otherwise the dependencies of the project', () => {
    const toml = `[build-system]\ndependencies = ["no"]\n[project] # ours\ndependencies = [\n  "flwr[simulation]>=1.2", # "no" ]\n  'a; os_name == "posix"',\n]\nother = ["no"]`;
    expect(dependenciesIn(toml)).toEqual(['flwr[simulation]>=1.2', 'a; os_name == "posix"']);
  });

  it('reach docker and kubectl unchanged through the commands that are printed', async () => {
    const requirements = `torch>=2,<3\na; os_name == "$HOME's"`;
    const { source } = await sourceIn({ 'scripts/requirements.txt': requirements });
    const image = await imageOf(source);
    const fleets = [ValidatorFleet.parse(newFleet({ name: 'flock', network: 'default', replicas: 2 }))];
    const advice = { ...buildCommands(image), where: '-n garden' };
    const refusal = await Promise.resolve()
      .then(() => chooseRuntime({ fleets, nodes: [], models: [] } as never, 'default', undefined, advice))
      .catch((error: CommandError) => error.fix);
    const commands = refusal!.split('\n').slice(2).join('\n');
    const shown = 'docker() { printf "%s\\0" "$@"; }; kubectl() { docker "$@"; }; REGISTRY=r.example';
    const words = execFileSync('sh', ['-c', `${shown}\n${commands}`], {
      encoding: 'utf8',
      cwd: join(source.folder),
    }).split('\0');
    expect(words).toEqual(expect.arrayContaining([`REQUIREMENTS=${requirements}`, 'PACKAGES=g++ python3-dev']));
    expect(words.filter((word) => word === `r.example/${image.name}`)).toHaveLength(2);
    const runtimes = [{ name: 'python', image: `r.example/${image.name}`, allowCode: true }];
    expect(JSON.parse(words.at(-2)!)).toEqual({ spec: { template: { spec: { runtimes } } } });
  });
});

describe('the choice of the best version', () => {
  it.each([
    ['max:val/AUC:macro', { mode: 'max', metric: 'val/AUC:macro' }],
    ['val_dice', { mode: 'max', metric: 'val_dice' }],
    ['dice_loss', { mode: 'min', metric: 'dice_loss' }],
    ['last', { mode: 'last' }],
  ])('reads --best %s', (text, expected) => {
    expect(readBest(text)).toEqual(expected);
  });

  it('does not guess the direction of an unknown name', () => {
    expect(() => readBest('hausdorff')).toThrow('max:hausdorff if more is better');
    expect(['valAccuracy', 'top1_error', 'accumulated'].map(isNameOfScore)).toEqual([true, false, false]);
  });

  it('is not overruled by a gate on the loss', () => {
    const upload = { cid: 'bafyreidru3m5mcpqsk4obnimkt3pnjm6soasmgiicouvlp27ftjo5o2rsm', file: 'train.py', bytes: 1 };
    const options = { name: 'mine', runtime: 'local', command: ['python'], upload, commonRounds: true };
    const gateWith = (best: string) =>
      specOf(Model.parse(newCodeModel({ ...options, best: readBest(best) }))).serving?.gate;
    expect(['max:dice', 'min:loss', 'last'].map(gateWith)).toEqual([undefined, {}, {}]);
  });

  it('never takes a score for a loss', () => {
    expect(withScoreAsBest({ loss: 'accuracy' })).toEqual({ best: { mode: 'max', metric: 'accuracy' } });
  });
});

describe('the sites', () => {
  it('are named by their numbers, and keep their earlier settings', () => {
    const nodeConfig = withNodeNames([{ node: '1', config: { path: 'b.csv' } }], ['flock-0', 'flock-1', 'flock-11']);
    const before = {
      best: { mode: 'max', metric: 'auc' },
      nodeConfig: [{ node: 'flock-1', config: { path: 'a', id: '7' } }],
    } as const;
    expect(codeChanges({ nodeConfig, best: { mode: 'last' } } as never, before as never)).toEqual({
      code: {
        nodeConfig: [{ node: 'flock-1', config: { path: 'b.csv', id: '7' } }],
        best: { mode: 'last', metric: null },
      },
    });
    expect(() => withNodeNames([{ node: '2', config: {} }], ['flock-0'])).toThrow('no validator');
  });

  it('of a trial are not chosen by a later run without --validators', () => {
    const fleets = [ValidatorFleet.parse(newFleet({ name: 'trial-5-trainers', network: 'trial-5', replicas: 5 }))];
    const options = { bytes: 1, isPretrained: false, isOwnCluster: true };
    expect(chooseFleet({ fleets, nodes: [] } as never, options)).toMatchObject({ network: 'trainers', validators: 2 });
  });

  const spec = WrittenSpec.parse({ code: { runtime: 'local' } });

  it.each([
    [[900, 1200, 4000], ['waited for s2, which trains for 4.0 s where the others need at most 1.2 s']],
    [[900, 3000, 4000], []],
    [[10, 12, 400], []],
    [[900, 4000], ['With --asynchronous']],
  ])('name one that holds up the rest, with rounds of %j ms', (times, said) => {
    const sites = times.map((roundMilliseconds, at) => ({ name: `s${at}`, roundMilliseconds }));
    const model = { metadata: {}, spec, status: { commonRounds: {}, code: { sites } } } as unknown as Model;
    expect(siteWarnings(model)).toEqual(said.map((words) => expect.stringContaining(words)));
  });

  it('each have a line, and a warning that all have is said once', () => {
    const sites = [
      { name: 'north', rows: 4000, metrics: { train_loss: '0.2', dice: '0.812345' }, warnings: ['Both.'] },
      { name: 'south', endedAfter: 6, warnings: ['Both.', 'Only\u001b here.'] },
    ];
    const model = { metadata: {}, spec, status: { code: { round: 21, sites } } } as unknown as Model;
    expect(sitesTable(model).slice(1)).toEqual([
      expect.stringMatching(/^north +4\D000 +21 +dice 0.8123, train_loss 0.2$/),
      expect.stringMatching(/^south +- +6 +-$/),
    ]);
    expect(siteWarnings(model)).toEqual([
      'Both.',
      'south: Only  here.',
      expect.stringContaining('south after round 6, of 21'),
    ]);
  });
});
