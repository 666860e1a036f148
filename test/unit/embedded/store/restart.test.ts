import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Store } from '../../../../src/embedded/store/index.ts';
import { open } from './cluster.ts';
import { configMaps, definitions, gadgetDefinition } from './kinds.ts';

let folder: string;
let objects: Store;
const file = () => join(folder, 'objects.jsonl');
const at = (name: string) => ({ namespace: 'default', name });
const put = (name: string, value = '') =>
  objects.patch(
    configMaps,
    at(name),
    { type: 'apply', body: { metadata: { name }, data: { value } }, force: true },
    { fieldManager: 'test' },
  );
const everything = () => [configMaps, definitions].map((resource) => objects.list(resource));

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'objects-'));
  objects = await open({ folder });
});
afterEach(async () => {
  await objects.close();
  rmSync(folder, { recursive: true });
});

/** Simulates a kill: the file keeps its current content, and nothing is closed. */
async function kill(options: Parameters<typeof open>[0] = {}): Promise<void> {
  const other = mkdtempSync(join(tmpdir(), 'objects-'));
  copyFileSync(file(), join(other, 'objects.jsonl'));
  await objects.close();
  rmSync(folder, { recursive: true });
  folder = other;
  objects = await open({ folder, ...options });
}

describe('after a kill', () => {
  it('all acknowledged writes exist, with the same versions', async () => {
    for (const name of ['a', 'b', 'c']) put(name);
    put('a', 'changed');
    objects.delete(configMaps, at('b'));
    objects.create(definitions, '', gadgetDefinition);
    const before = everything();
    await kill();
    expect(everything()).toEqual(before);
    expect(objects.resources.find('kube.test', 'v1', 'gadgets')).toBeDefined();
  });

  it('a watch resumes from its last version', async () => {
    const { resourceVersion } = put('a').object.metadata;
    put('b');
    objects.delete(configMaps, at('a'));
    await kill();
    const events = objects.watch(configMaps, { resourceVersion: resourceVersion! }, new AbortController().signal);
    const seen: string[] = [];
    for await (const { type, object } of events) {
      seen.push(`${type} ${(object.metadata as { name: string }).name}`);
      if (seen.length === 2) break;
    }
    expect(seen).toEqual(['ADDED b', 'DELETED a']);
  });

  it('a partly written line is dropped, and the next one is complete', async () => {
    put('a');
    const before = everything();
    appendFileSync(file(), '{"table":"configmaps","object":{"apiVers');
    await kill();
    expect(everything()).toEqual(before);
    put('b');
    const after = everything();
    await kill();
    expect(everything()).toEqual(after);
  });

  it('no write during compaction is lost', async () => {
    for (let count = 0; count < 7; count += 1) put(`m${count}`);
    await kill({ compactBytes: 20_000 });
    for (let count = 0; count < 3_000; count += 1) {
      objects.amend(configMaps, at(`m${count % 7}`), (map) => ({ ...map, data: { count: `${count}` } }));
      if (count % 100 === 0) await new Promise(setImmediate);
    }
    const before = everything();
    const size = statSync(file()).size;
    await kill();
    expect(everything()).toEqual(before);
    expect(size).toBeLessThan(1_500_000);
    expect(readdirSync(folder).sort()).toEqual(['in-use', 'objects.jsonl']);
  });

  it('the file is compacted later, if there was no space for that at first', async () => {
    put('one');
    await kill({ compactBytes: 20_000 });
    const write = async (times: number): Promise<void> => {
      for (let count = 0; count < times; count += 1) {
        objects.amend(configMaps, at('one'), (map) => ({ ...map, data: { count: `${times} ${count}` } }));
        if (count % 100 === 0) await new Promise(setImmediate);
      }
    };
    mkdirSync(`${file()}.new`);
    await write(100);
    rmSync(`${file()}.new`, { recursive: true });
    expect(readFileSync(file(), 'utf8')).toContain('"100 50"');
    await write(3000); // the last thousand changes stay in the file
    expect(readFileSync(file(), 'utf8')).not.toContain('"100 50"');
    const before = everything();
    await kill();
    expect(everything()).toEqual(before);
  });
});

describe('the file', () => {
  it('belongs to one process at a time', async () => {
    await expect(open({ folder })).rejects.toThrow(/^the cluster in .* is in use by another process/);
    await objects.close();
    objects = await open({ folder });
  });

  it('is taken over from a process that was killed', async () => {
    await objects.close();
    const left = "require('node:net').createServer().listen('in-use', () => process.kill(process.pid, 'SIGKILL'))";
    spawnSync(process.execPath, ['-e', left], { cwd: folder });
    expect(readdirSync(folder)).toContain('in-use');
    objects = await open({ folder });
  });

  it('can be read only by its owner, since it contains secrets', () => {
    expect(statSync(file()).mode & 0o777).toBe(0o600);
  });

  it('of a newer version is left unchanged, and the error says what to do', async () => {
    await objects.close();
    const [, ...lines] = readFileSync(file(), 'utf8').split('\n');
    writeFileSync(file(), [JSON.stringify({ format: 2, revision: 1 }), ...lines].join('\n'));
    await expect(open({ folder })).rejects.toThrow(
      /was written by a newer version .* Use that version, or delete the file/,
    );
    writeFileSync(file(), '');
    objects = await open({ folder });
  });

  it('that is damaged is named, with the line', async () => {
    await objects.close();
    const lines = readFileSync(file(), 'utf8').split('\n');
    writeFileSync(file(), [lines[0], 'nonsense', ...lines.slice(2)].join('\n'));
    await expect(open({ folder })).rejects.toThrow(/^line 2 of .*objects.jsonl is damaged/);
    writeFileSync(file(), '');
    objects = await open({ folder });
  });
});
