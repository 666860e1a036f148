import { beforeAll, describe, expect, it } from 'vitest';
import { numpyPython, runModule } from '../../code/python.ts';

describe('the Python package', () => {
  let python: string;
  beforeAll(async () => {
    python = await numpyPython();
  });

  it('and its samples are formatted, and pass ruff', async () => {
    const folders = [
      '.',
      '../samples/code',
      '../test/code',
      '../bench/code-serving',
      '../bench/code-speed',
      '../bench/flower',
      '../bench/privacy/code',
      '../bench/quality',
      '../test/unit/ml/pretrained/families',
    ];
    await runModule(python, ['ruff', 'format', '--diff', '--config', 'pyproject.toml', ...folders]);
    await runModule(python, ['ruff', 'check', '--config', 'pyproject.toml', ...folders]);
  });

  it('passes mypy', async () => {
    expect(await runModule(python, ['mypy'])).toMatch(/^Success/);
  });

  it('passes the tests that need only NumPy', async () => {
    const output = await runModule(python, ['pytest', '-q', '--ignore=tests/flower', '--ignore=tests/frameworks']);
    expect(output).toMatch(/^\d+ passed in /m);
  });
});
