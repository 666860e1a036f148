/** Runs the commands of docs/reference/python.md that install the package. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { numpyPython } from '../../../code/python.ts';

const run = promisify(execFile);

const [ofCheckout = '', ofGit = ''] =
  readFileSync('docs/reference/python.md', 'utf8').match(/(?<=^ +pip install ).*/gm) ?? [];

const INSPECT = `
from importlib.metadata import distributions, files
print(*sorted({one.name for one in distributions()} - {"pip", "setuptools"}))
print(*(file for file in files("murmuration") if file.name == "py.typed" or file.name == "__init__.py"))`;

it.each([
  ['a checkout', ofCheckout],
  ['a git URL', ofGit],
])('the Python package installs from %s with only NumPy, is typed, and trains alone', async (_, documented) => {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-pip-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const options = { cwd: folder, env: { ...process.env, PYTHONPATH: '' } };
  // A repository of its own has the files as they are now, also those that are not committed.
  const isSource = (path: string): boolean => !/\/(build|__pycache__|\.\w+_cache|\w+\.egg-info)$/.test(path);
  await cp('python', join(folder, 'python'), { recursive: true, filter: isSource });
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@example.com', '-c', 'commit.gpgsign=false'];
  for (const words of [['init'], ['add', 'python'], [...author, 'commit', '-m', 'Add the package']])
    await run('git', words, options);

  await run(await numpyPython(), ['-m', 'venv', '--without-pip', 'venv'], options);
  const python = join(folder, 'venv', 'bin', 'python');
  // Older releases of pip take a URL without a host for a path.
  const requirement = documented.replaceAll('"', '').replace('URL', `file://localhost${folder}`);
  await run(await numpyPython(), ['-m', 'pip', '--python', python, 'install', '--no-compile', requirement], options);

  const [packages, files = ''] = (await run(python, ['-c', INSPECT], options)).stdout.split('\n');
  expect(packages).toBe('murmuration numpy');
  for (const file of ['py.typed', 'flower/__init__.py', 'pytorch/__init__.py'])
    expect(files.split(' ')).toContain(`murmuration/${file}`);
  const { stderr } = await run(python, [resolve('samples/code/numpy/train.py')], options);
  expect(stderr).toMatch(/trains alone\. Use murmur train.*round 15 +loss 0\.0/s);
});
