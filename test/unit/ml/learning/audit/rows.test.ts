import { createHash } from 'node:crypto';
import { closeSync, mkdirSync, mkdtempSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import {
  type Dataset,
  type PartitionSlot,
  partitionRows,
  safe,
  sha256OfData,
} from '../../../../../src/ml/data/index.ts';
import { AuditedRows } from '../../../../../src/ml/learning/audit/audited-rows.ts';
import { permutationOf } from '../../../../../src/ml/learning/audit/permutation.ts';
import { scratch } from '../../data/read-data.ts';

const sha256 = (text: string | Uint8Array): Buffer => createHash('sha256').update(text).digest();
const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);
const sorted = (values: Iterable<number>): number[] => [...values].sort((a, b) => a - b);

describe('a permutation', () => {
  it.each([1, 2, 63, 64, 65, 1000])('has each of %d numbers once', (size) => {
    expect(sorted(upTo(size).map(permutationOf(size, sha256('key'))))).toEqual(upTo(size));
  });

  it('puts all pairs side by side about equally often', () => {
    const counts = new Map<number, number>();
    for (let key = 0; key < 2000; key++) {
      const at = permutationOf(5, sha256(`${key}`));
      counts.set(5 * at(0) + at(1), (counts.get(5 * at(0) + at(1)) ?? 0) + 1);
    }
    expect(counts.size).toBe(20);
    for (const count of counts.values()) expect(Math.abs(count - 100)).toBeLessThan(35);
  });
});

describe('audited rows', () => {
  /** The feature of a row is its number. */
  const table: Dataset = {
    ...{ rows: 50, columns: 1, shape: [1], classes: 3, kind: 'float32' },
    labels: Int32Array.from(upTo(50), (row) => row % 3),
    read: (rows) => Float32Array.from(rows),
    close: () => undefined,
  };
  const rows = Int32Array.from(upTo(47), (i) => (i * 7) % 50);
  const scaling = { offset: Float32Array.of(0), factor: Float32Array.of(1) };
  const audited = (partition: 'iid' | 'byLabel') =>
    new AuditedRows({ model: 'uid', table, watched: table, rows, scaling, partition, batchSize: 1, localSteps: 2 });
  const drawn = (from: AuditedRows, partition: PartitionSlot, count: number): number[] =>
    upTo(count).map(
      (nth) => from.batchesOf({ validator: 'a', run: 1, counter: nth >> 1, partition })(nth % 2).features[0]!,
    );

  it.each(['iid', 'byLabel'] as const)('are those of the part with %s, each once in an epoch', (kind) => {
    for (const index of upTo(4)) {
      const part = partitionRows(rows, table.labels, kind, { index, of: 4 });
      const both = drawn(audited(kind), { index, of: 4 }, 2 * part.length);
      const [first, second] = [both.slice(0, part.length), both.slice(part.length)];
      expect([sorted(first), sorted(second)]).toEqual([sorted(part), sorted(part)]);
      expect(first).not.toEqual(second);
    }
  });

  it('are the same in every release', () => {
    expect(drawn(audited('iid'), { index: 1, of: 4 }, 6)).toEqual([19, 37, 9, 31, 35, 3]);
  });
});

describe.each(['iid', 'byLabel'] as const)('the cached part of a large table, cut %s,', (partition) => {
  const [rows, columns] = [Int32Array.from(upTo(1025)).reverse(), 4096];
  let reads = 0;
  let damage = 0;
  const table: Dataset = {
    ...{ rows: rows.length, columns, shape: [columns], classes: 3, kind: 'float32' },
    labels: rows.map((row) => row % 3),
    read(wanted) {
      reads++;
      const features = new Float32Array(wanted.length * columns);
      for (const [i, row] of wanted.entries()) features[i * columns] = row + damage;
      return features;
    },
    close: () => undefined,
  };
  const scaling = { offset: new Float32Array(columns), factor: new Float32Array(columns).fill(1) };
  const audited = new AuditedRows({
    model: 'uid',
    table,
    watched: table,
    rows,
    scaling,
    partition,
    batchSize: 1,
    localSteps: 5,
  });
  const batches = (index: number, of: number) =>
    audited.batchesOf({ validator: 'a', run: 1, counter: 3, partition: { index, of } });
  const drawn = (index: number, of: number) => upTo(5).map((step) => batches(index, of)(step).features[0]);

  it('is read once, and changes no batch of any part', () => {
    const before = [drawn(1, 16), drawn(2, 16), drawn(1, 17)];
    reads = 0;
    for (const _update of upTo(2)) {
      audited.cache({ index: 1, of: 16 });
      drawn(1, 16);
    }
    expect(reads).toBe(1);
    expect([drawn(1, 16), drawn(2, 16), drawn(1, 17)]).toEqual(before);
    expect(batches(1, 16)(0).isIntact()).toBe(true);
  });

  it('is found to be damaged while the table is intact', () => {
    audited.cache({ index: 3, of: 16 });
    damage = 1;
    drawn(3, 16);
    damage = 0;
    expect(batches(3, 16)(0).isIntact()).toBe(false);
  });
});

describe('the digest of data', () => {
  const folderWith = (files: Record<string, Uint8Array | string>): string => {
    const folder = mkdtempSync(join(scratch, 'digest-'));
    mkdirSync(join(folder, 'cats'));
    for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
    return folder;
  };

  it('is the SHA-256 of a file, in memory or on disk', async () => {
    const bytes = new Uint8Array(1024 * 1024 + 5).fill(7);
    const descriptor = openSync(join(folderWith({ rows: bytes }), 'rows'), 'r');
    const digests = [
      await sha256OfData(bytes, safe`rows`),
      await sha256OfData({ descriptor, size: bytes.length }, safe`rows`),
    ];
    closeSync(descriptor);
    expect(digests).toEqual([sha256(bytes).toString('hex'), sha256(bytes).toString('hex')]);
  });

  it('has the names and contents of a folder, without hidden files', async () => {
    const folders = [{ 'cats/a': 'x' }, { 'cats/a': 'x', '..data': 'y' }, { 'cats/a': 'y' }, { 'cats/b': 'x' }];
    const digests = await Promise.all(
      folders.map((files) => sha256OfData({ folder: folderWith(files) }, safe`images`)),
    );
    expect(digests.map((digest) => digests.indexOf(digest))).toEqual([0, 0, 2, 3]);
  });
});
