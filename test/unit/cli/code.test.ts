import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { run } from '../../../src/cli/run.ts';
import { folderWith } from '../client/code/folder.ts';
import { fakeIo } from './fake-io.ts';

async function code(words: readonly string[], env: Readonly<Record<string, string>> = {}, folder = folderWith()) {
  const io = fakeIo({ env, folder });
  return { code: await run(['code', ...words], io), err: io.written.err() };
}

describe('murmur code prepare', () => {
  it('needs no validator without an upload', async () => {
    const folder = folderWith();
    expect(await code(['prepare', '--into', 'pod'], {}, folder)).toEqual({ code: 0, err: '' });
    expect(existsSync(join(folder, 'pod/python/murmuration/__init__.py'))).toBe(true);
  });

  it('keeps the code of an earlier run', async () => {
    const folder = folderWith({ 'code/train.py': 'kept' });
    expect(await code(['prepare', '--into', '.', '--upload'], {}, folder)).toMatchObject({ code: 0 });
    expect(readFileSync(join(folder, 'code/train.py'), 'utf8')).toBe('kept');
  });

  it('says that it belongs in a pod', async () => {
    const end = await code(['prepare', '--into', '.', '--upload']);
    expect(end).toMatchObject({ code: 2, err: expect.stringContaining('MURMURATION_URL is not set') });
  });
});

describe('murmur code relay', () => {
  // No program here connects, so nothing is sent to this address.
  const env = { MURMURATION_URL: 'http://127.0.0.1:4005' };

  it.each([
    ['exit 0', 0],
    ['exit 42', 42],
    ['kill -KILL $$', 137],
  ])('ends silently after `%s` with the exit code %i', async (script, expected) => {
    expect(await code(['relay', '--', '/bin/sh', '-c', script], env)).toEqual({ code: expected, err: '' });
  });

  it('names a program that does not exist', async () => {
    const end = await code(['relay', '--', '/absent/python'], env);
    expect(end).toMatchObject({ code: 1, err: expect.stringContaining('Could not start /absent/python') });
  });
});
