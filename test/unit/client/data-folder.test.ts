import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { dataPath, takeFromCache } from '../../../src/client/data-folder.ts';

let env: { HOME: string };
let [cached, kept] = ['', ''];

beforeEach(() => {
  env = { HOME: mkdtempSync(join(tmpdir(), 'data-folder-')) };
  [cached, kept] = [join(env.HOME, '.cache/murmuration/site'), join(env.HOME, '.local/share/murmuration/site')];
  mkdirSync(join(cached, 'objects'), { recursive: true, mode: 0o700 });
  writeFileSync(join(cached, 'objects/key'), 'secret', { mode: 0o600 });
  symlinkSync('objects/key', join(cached, 'link'));
});
afterEach(() => rmSync(env.HOME, { recursive: true }));

const toOtherDisk = () => Promise.reject(Object.assign(new Error('another file system'), { code: 'EXDEV' }));

it('puts new files outside of the cache, unless MURMURATION_CACHE names one folder for all', async () => {
  expect(dataPath('new', env)).toBe(join(env.HOME, '.local/share/murmuration/new'));
  const apart = { ...env, MURMURATION_CACHE: join(cached, '..') };
  expect([dataPath('site', apart), await takeFromCache('site', apart)]).toEqual([cached, cached]);
});

it.each([
  ['on one file system', undefined],
  ['to another file system', toOtherDisk],
])('takes a folder out of the cache whole, %s', async (_, move) => {
  mkdirSync(kept, { recursive: true });
  expect(dataPath('site', env)).toBe(cached);
  await takeFromCache('site', env, move);
  expect([dataPath('site', env), existsSync(cached)]).toEqual([kept, false]);
  expect([readlinkSync(join(kept, 'link')), readFileSync(join(kept, 'link'), 'utf8')]).toEqual([
    'objects/key',
    'secret',
  ]);
  expect([kept, join(kept, 'objects/key')].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
});

it('leaves both alone if there is a folder in each place', async () => {
  mkdirSync(join(kept, 'objects'), { recursive: true });
  expect([await takeFromCache('site', env), existsSync(join(cached, 'link'))]).toEqual([kept, true]);
});
