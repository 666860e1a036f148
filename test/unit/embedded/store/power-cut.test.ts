import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { kubernetesResources } from '../../../../src/embedded/kinds/index.ts';
import type { Store, StoreOptions } from '../../../../src/embedded/store/index.ts';
import { open, seededRandom } from './cluster.ts';
import { CutDisk, type Tear } from './cut-disk.ts';
import { configMaps } from './kinds.ts';

const ledger = { namespace: 'default', name: 'ledger' };
let root: string;
let disk: CutDisk;
let objects: Store;
let cuts = 0;

const folderIn = (top: string): string => join(root, top, 'cluster', 'objects');
const spend = (spent: number) =>
  objects.amend(configMaps, ledger, (map) => ({ ...map, data: { spent: `${spent}`, more: 'x'.repeat(200) } }));

async function start(options: Partial<StoreOptions> = {}): Promise<void> {
  objects = await open({ folder: folderIn('live'), syncs: disk, ...options });
  objects.create(configMaps, 'default', { metadata: { name: 'ledger' }, data: { spent: '0' } });
  objects.sync();
}

/** Cuts the power of a copy, and returns its folder. */
function cut(tear: Tear = () => Buffer.alloc(0), hasNewNames = false): string {
  cuts += 1;
  disk.cut(root, join(root, '..', `cut-${cuts}`), tear, hasNewNames);
  return folderIn(`../cut-${cuts}/live`);
}

async function spentIn(folder: string): Promise<number> {
  const again = await open({ folder, syncs: { file() {}, folder() {} } });
  await again.close();
  return Number((again.get(configMaps, ledger).data as { readonly spent: string }).spent);
}

beforeEach(() => {
  root = mkdtempSync(join(mkdtempSync(join(tmpdir(), 'cut-')), 'disk-'));
  disk = new CutDisk();
});
afterEach(async () => {
  await objects.close();
  disk.close();
  rmSync(join(root, '..'), { recursive: true });
});

describe('a power cut', () => {
  it('leaves what was synced, in folders that were new', async () => {
    await start();
    spend(1);
    objects.sync();
    spend(2);
    expect(await spentIn(cut())).toBe(1);
  });

  it('at any step of writes and compactions, with any part of the unsynced bytes, loses nothing that was synced', async () => {
    await start({ compactBytes: 2000, historyLimit: 4 });
    const random = seededRandom(7);
    const upTo = (bytes: Buffer): number => Math.floor(random() * (bytes.length + 1));
    const tears: readonly Tear[] = [
      () => Buffer.alloc(0),
      (bytes) => bytes.subarray(0, upTo(bytes)),
      (bytes) => Buffer.from(bytes).fill(0, ...[upTo(bytes), upTo(bytes)].sort((a, b) => a - b)),
    ];
    const taken: { readonly folder: string; readonly synced: number }[] = [];
    let [synced, compactions] = [0, 0];
    const take = (): void => {
      for (const tear of tears) taken.push({ folder: cut(tear, random() < 0.5), synced });
    };
    disk.before = (kind) => {
      if (kind === 'folder') compactions += 1;
      take();
    };
    for (let spent = 1; spent <= 40; spent += 1) {
      spend(spent);
      if (random() < 0.7) continue;
      objects.sync();
      synced = spent;
      take();
    }
    disk.before = () => undefined;
    expect(compactions).toBeGreaterThan(2);
    for (const one of taken) expect(await spentIn(one.folder)).toBeGreaterThanOrEqual(one.synced);
  });

  it('does not take back what a killed process had written, once the next one has shown it', async () => {
    await start();
    spend(1);
    disk.before = () => {
      throw new Error('killed');
    };
    await objects.close();
    disk.before = () => undefined;
    objects = await open({ folder: folderIn('live'), syncs: disk });
    expect(await spentIn(cut())).toBe(1);
  });

  it('is not blamed for zeros in a line that was synced', async () => {
    await start();
    spend(1);
    objects.sync();
    spend(2);
    const file = join(
      cut((bytes) => bytes),
      'objects.jsonl',
    );
    writeFileSync(file, readFileSync(file, 'utf8').replace('"spent":"1"', '"spent":"\0"'));
    await expect(spentIn(join(file, '..'))).rejects.toThrow(/^line \d+ of .* is damaged/);
  });
});

describe('a sync', () => {
  it('that has failed is not repeated: the file is written anew', async () => {
    await start();
    spend(1);
    disk.before = () => {
      throw new Error('EIO');
    };
    expect(() => objects.sync()).toThrow(/could not write .*objects.jsonl: EIO/);
    await nextTurn();
    disk.before = () => undefined;
    expect(() => objects.sync()).toThrow('EIO');
    await nextTurn();
    objects.sync();
    expect(await spentIn(cut())).toBe(1);
  });

  it('is needed for everything but statuses, events and leases', async () => {
    objects = await open({ folder: folderIn('live'), syncs: disk, resources: kubernetesResources() });
    const kind = (plural: string, group = '') => objects.resources.find(group, 'v1', plural)!;
    const needsSync = (write: () => unknown): boolean => {
      objects.sync();
      write();
      return !objects.isSynced();
    };
    const create = (plural: string, fields: object, group = '') =>
      needsSync(() => objects.create(kind(plural, group), 'default', { metadata: { name: 'ledger' }, ...fields }));
    const patch = (body: object, options = {}) =>
      needsSync(() => objects.patch(kind('pods'), ledger, { type: 'merge', body }, options));
    expect(create('secrets', {})).toBe(true);
    expect(create('pods', { spec: { containers: [{ name: 'main', image: 'any' }] } })).toBe(true);
    expect(patch({ status: { message: 'later' } }, { subresource: 'status', fieldManager: 'test' })).toBe(false);
    expect(patch({ metadata: { annotations: { signed: 'yes' } } })).toBe(true);
    expect(create('events', { involvedObject: { kind: 'Pod', ...ledger } })).toBe(false);
    expect(create('leases', {}, 'coordination.k8s.io')).toBe(false);
    expect(needsSync(() => objects.delete(kind('secrets'), ledger))).toBe(true);
  });
});
