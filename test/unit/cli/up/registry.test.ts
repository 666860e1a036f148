import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import type { Io } from '../../../../src/cli/io.ts';
import { readSettings } from '../../../../src/cli/up/settings.ts';

const registryOf = (registry: string, env: object = { CLUSTER: 'current' }) =>
  readSettings({ name: 'murmuration', manifest: 'fleet.yaml', registry }, { env, folder: '/' } as Io).registry;

it.each([
  ['registry.example/team', 'registry.example/team'],
  ['https://registry.example/team/', 'registry.example/team'],
  ['localhost:5000', 'localhost:5000'],
])('takes the registry %s', (given, name) => {
  expect(registryOf(given)).toBe(name);
});

it.each(['team', 'registry.example/Team', 'registry.example/murmuration:1', '--all', ''])(
  'refuses the registry "%s"',
  (given) => {
    expect(() => registryOf(given)).toThrow('is not the address of a registry');
  },
);

it.each([{}, { CLUSTER: 'current', IMAGE: 'mine:1' }])('refuses a registry that would not be used, with %j', (env) => {
  expect(() => registryOf('registry.example', env)).toThrow('A registry is for');
});

it('make passes on the REGISTRY of its command line, but not that of the environment', () => {
  const env = { PATH: process.env.PATH, REGISTRY: 'other.example' };
  const commandOf = (...words: string[]): string =>
    execFileSync('make', ['-n', 'up', ...words], { env, encoding: 'utf8' }).trim();
  expect(commandOf('REGISTRY=registry.example')).toBe("tools/up.sh up --registry 'registry.example'");
  expect(commandOf()).toBe('tools/up.sh up');
});
