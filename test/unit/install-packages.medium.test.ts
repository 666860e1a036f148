import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** Stands in for npm, and creates an empty folder for each package of the lockfile. */
const NPM = `#!/bin/sh
case $1 in
  --version) echo 11.0.0 ;;
  config) echo '{"registry":"https://registry.example"}' ;;
  ci) printf x >> "$HOME/runs"; grep -o '"node_modules/[^"]*"' package-lock.json | xargs mkdir -p ;;
esac`;

it('adds the later packages once, and leaves those of the running fleet in place', () => {
  const home = mkdtempSync(join(tmpdir(), 'deps-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  for (const name of ['tools', 'package.json', 'package-lock.json', '.npmrc'])
    cpSync(new URL(`../../${name}`, import.meta.url), join(home, name), { recursive: true });
  mkdirSync(join(home, 'bin'));
  for (const name of ['npm', 'npx']) writeFileSync(join(home, 'bin', name), NPM, { mode: 0o755 });
  const env = { HOME: home, PATH: `${home}/bin:${dirname(process.execPath)}:${process.env.PATH}` };
  const install = (purpose: string): void => {
    const { status, stderr } = spawnSync(join(home, 'tools/deps.sh'), [purpose], { env, encoding: 'utf8' });
    expect(status, stderr).toBe(0);
  };
  const names = ['ws/in-use', 'onnxruntime-node', '@aws-sdk/client-s3'];
  const present = (): readonly string[] => names.filter((name) => existsSync(join(home, 'node_modules', name)));

  install('first');
  writeFileSync(join(home, 'node_modules/ws/in-use'), '');
  expect(present()).toEqual(['ws/in-use']);
  for (const purpose of ['run', 'first', 'run']) install(purpose);
  expect(present()).toEqual(names);
  expect(readFileSync(join(home, 'runs'), 'utf8')).toBe('xx');
});
