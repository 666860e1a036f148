import {
  chmodSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type Zippable, zipSync } from 'fflate';
import { describe, expect, it } from 'vitest';
import { ignoringRule, parseIgnoreRules } from '../../../../src/client/code/ignore-rules.ts';
import { packCode } from '../../../../src/client/code/index.ts';
import { unpackCode } from '../../../../src/client/code/unpack.ts';
import { folderWith } from './folder.ts';

const reasons = async (folder: string): Promise<Record<string, string>> =>
  Object.fromEntries((await packCode(folder)).leftOut.map(({ path, why }) => [path, why]));

describe('packing code', () => {
  it('gives the same bytes for the same files, whenever and wherever they were written', async () => {
    const [one, other] = [folderWith({ 'a.py': 'a', 'b/c.py': 'c' }), folderWith({ 'b/c.py': 'c', 'a.py': 'a' })];
    utimesSync(join(other, 'a.py'), 1e9, 1e9);
    chmodSync(join(other, 'a.py'), 0o600);
    expect((await packCode(one)).bytes).toEqual((await packCode(other)).bytes);
  });

  it('keeps contents, names and executable bits through unpacking', async () => {
    const folder = folderWith({ 'run.sh': 'echo', 'größe/empty.py': '', ['__proto__']: 'odd' });
    chmodSync(join(folder, 'run.sh'), 0o700);
    const into = join(folderWith(), 'code');
    expect(await unpackCode((await packCode(folder)).bytes, into)).toBe(3);
    expect(readFileSync(join(into, '__proto__'), 'utf8')).toBe('odd');
    expect(['run.sh', 'größe/empty.py'].map((file) => statSync(join(into, file)).mode & 0o100)).toEqual([0o100, 0]);
  });

  it('leaves out environments, caches and secrets, even if an ignore file asks for them', async () => {
    const key = `-----BEGIN PRIVATE KEY-----\n${'A'.repeat(64)}\n`;
    const folder = folderWith({
      '.murmurationignore': '!*',
      'train.py': 'HEADER = "-----BEGIN PRIVATE KEY-----"',
      'secrets.py': '',
      loss_history: '',
      'any/pyvenv.cfg': '',
      'conda/conda-meta/history': '',
      '.git/config': '',
      'app/__pycache__/a.pyc': '',
      'app/.env.local': 'TOKEN=1',
      'node_modules/a.js': '',
      '.aws/config': '',
      'credentials.json': '',
      'server.pem': key,
      'account.json': JSON.stringify({ private_key: key }),
    });
    expect((await packCode(folder)).files).toEqual(['.murmurationignore', 'loss_history', 'secrets.py', 'train.py']);
    expect(await reasons(folder)).toMatchObject({
      any: 'a virtual environment',
      conda: 'a virtual environment',
      'app/.env.local': 'may hold secrets',
      'account.json': 'holds a private key',
    });
  });

  it('keeps code that shares its folder with a virtual environment', async () => {
    const folder = folderWith({ 'pyvenv.cfg': '', 'bin/python': '', 'lib/a.py': '', 'train.py': '' });
    expect((await packCode(folder)).files).toEqual(['train.py']);
  });

  it('follows the ignore files of the folder and of its repository', async () => {
    const repository = folderWith({
      '.git/HEAD': '',
      '.gitignore': '*.csv\n/app/private\n/scratch',
      'app/.murmurationignore': '!small.csv\n.*ignore',
      'app/big.csv': '',
      'app/small.csv': '',
      'app/private/a': '',
      'app/sub/.gitignore': '/b',
      'app/sub/b': '',
      'app/b': '',
      'scratch/rows.csv': '',
    });
    expect((await packCode(join(repository, 'app'))).files).toEqual(['b', 'small.csv']);
    expect(await reasons(join(repository, 'app'))).toMatchObject({ 'big.csv': 'named in ../.gitignore' });
    expect((await packCode(join(repository, 'scratch'))).files).toEqual(['rows.csv']);
  });

  it('copies the target of a link only if that is sent too', async () => {
    const folder = folderWith({ 'lib/a.py': 'a', '.env': 'TOKEN=1' });
    const outside = join(folderWith({ file: 'private' }), 'file');
    const links = {
      same: 'lib',
      'b.py': 'lib/a.py',
      settings: '.env',
      outside,
      loop: '.',
      gone: 'absent',
      self: 'self',
    };
    for (const [name, target] of Object.entries(links)) symlinkSync(target, join(folder, name));
    expect((await packCode(folder)).files).toEqual(['b.py', 'lib/a.py', 'same/a.py']);
    expect(await reasons(folder)).toMatchObject({
      outside: 'a link that leaves the folder',
      settings: 'a link to something that is not sent',
    });
  });

  it('refuses gigabytes without reading them, and its advice works', async () => {
    const folder = folderWith({ 'train.py': '', 'data/rows.bin': '' });
    truncateSync(join(folder, 'data/rows.bin'), 5 * 2 ** 30);
    await expect(packCode(folder)).rejects.toMatchObject({
      message: expect.stringContaining('largest files are data/rows.bin (5 120 MiB)'),
      fix: expect.stringContaining('.murmurationignore'),
    });
    writeFileSync(join(folder, '.murmurationignore'), 'data/\n');
    expect((await packCode(folder)).files).toEqual(['.murmurationignore', 'train.py']);
  });

  it('says so if there is nothing to send', async () => {
    await expect(packCode(folderWith({ '.env': '' }))).rejects.toThrow('has no files to send');
    await expect(packCode(join(folderWith(), 'absent'))).rejects.toThrow('no such file or directory');
  });
});

it.each([
  ['*.py[cod]', 'a/b.pyo', true],
  ['*.py[!cod]', 'a/b.pyo', false],
  ['run-[0-9]?', 'run-1a', true],
  ['/build', 'a/build', false],
  ['a/b', 'x/a/b', false],
  ['a/**/b', 'a/b', true],
  ['a/**/b', 'a/x/y/b', true],
  ['a/**', 'a', false],
  ['a/**', 'a/x/y', true],
  ['logs/', 'logs', false],
  ['\\#a\r', '#a', true],
  ['#a', '#a', false],
  [`${'*a'.repeat(30)}b`, 'a'.repeat(200), false],
])('the pattern %j and the file %s match: %s', (pattern, path, expected) => {
  expect(ignoringRule(parseIgnoreRules(pattern, '', 0), path.split('/'), false) !== undefined).toBe(expected);
});

describe('unpacking code', () => {
  const text = Buffer.from('text');
  const claiming = (size: number): Uint8Array => {
    const zip = Buffer.from(zipSync({ a: new Uint8Array(100_000) }));
    zip.writeUInt32LE(size, zip.indexOf('PK\x01\x02') + 24);
    return zip;
  };
  const link: Zippable = { a: [text, { os: 3, attrs: 0o120777 * 2 ** 16 }] };

  it.each([
    ['a path that leaves the folder', zipSync({ '../a': text }), 'invalid relative path'],
    ['a link', zipSync(link), 'a is a symbolic link'],
    ['too many bytes', claiming(2 ** 30), 'more than 64.0 MiB'],
    ['more bytes than it claims', claiming(10), 'too many bytes'],
    ['no zip', text, 'Could not unpack the code'],
  ])('refuses an archive with %s', async (_, archive, message) => {
    const folder = folderWith();
    await expect(unpackCode(archive, join(folder, 'code'))).rejects.toThrow(message);
    expect(readdirSync(folder, { recursive: true }).filter((name) => name !== 'code')).toEqual([]);
  });
});
