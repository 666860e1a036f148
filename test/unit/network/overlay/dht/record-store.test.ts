import { Key } from 'interface-datastore/key';
import { describe, expect, it } from 'vitest';
import { RecordStore } from '../../../../../src/network/overlay/dht/record-store.ts';

const named = (name: string) => ({ toString: () => name }) as unknown as Key;
const record = (hash: string, peer: string) => named(`/dht/provider/${hash}/${peer}`);
const value = Uint8Array.of(1);

async function peersOf(store: RecordStore, hash: string): Promise<string[]> {
  const found: string[] = [];
  for await (const { key } of store.query({ prefix: `/dht/provider/${hash}` }))
    found.push(key.toString().split('/').at(-1)!);
  return found;
}

describe('the store for provider records of other peers', () => {
  it('returns the records of a key, without deleted ones', async () => {
    const store = new RecordStore();
    for (const [hash, peer] of [
      ['x', 'anna'],
      ['x', 'bert'],
      ['y', 'anna'],
    ] as const)
      await store.put(record(hash, peer), value);
    expect(await peersOf(store, 'x')).toEqual(['anna', 'bert']);
    await store.delete(record('x', 'anna'));
    expect(await peersOf(store, 'x')).toEqual(['bert']);
    expect(await peersOf(store, 'z')).toEqual([]);
    expect(store.records).toBe(2);
  });

  it('keeps only the bytes of a record, and not the buffers that they are slices of', async () => {
    const store = new RecordStore();
    const name = '/dht/provider/x/anna';
    await store.put(new Key(name), new Uint8Array(1000).subarray(0, 6));
    const [found] = await Array.fromAsync(store.query({ prefix: name }));
    expect([found!.key.uint8Array().buffer.byteLength, found!.value.buffer.byteLength]).toEqual([name.length, 6]);
  });

  it('returns all records for the cleanup', async () => {
    const store = new RecordStore();
    await store.put(record('x', 'anna'), value);
    await store.put(record('y', 'bert'), value);
    const all: string[] = [];
    for await (const { key } of store.query({ prefix: '/dht/provider' })) {
      all.push(key.toString());
      await store.delete(key);
    }
    expect(all).toEqual(['/dht/provider/x/anna', '/dht/provider/y/bert']);
    expect(store.records).toBe(0);
  });

  it('keeps the newest records of a peer; a repeated one counts as new', async () => {
    const store = new RecordStore({ perPeer: 2, total: 100 });
    for (const hash of ['a', 'b', 'a', 'c']) await store.put(record(hash, 'anna'), value);
    expect(await Promise.all(['a', 'b', 'c'].map((hash) => peersOf(store, hash)))).toEqual([['anna'], [], ['anna']]);
  });

  it('drops records of the peer with the most, when there are too many', async () => {
    const store = new RecordStore({ perPeer: 100, total: 4 });
    await store.put(record('a', 'quiet'), value);
    for (let i = 0; i < 50; i++) await store.put(record(`k${i}`, 'loud'), value);
    expect(store.records).toBe(4);
    expect(await peersOf(store, 'a')).toEqual(['quiet']);
    expect(await peersOf(store, 'k49')).toEqual(['loud']);
    expect(await peersOf(store, 'k46')).toEqual([]);
    await store.put(record('b', 'quiet'), value);
    expect(store.records).toBe(4);
    expect(await Promise.all(['a', 'b', 'k47'].map((hash) => peersOf(store, hash)))).toEqual([
      ['quiet'],
      ['quiet'],
      [],
    ]);
  });

  it('stores no values, and no record with a very long key', () => {
    const store = new RecordStore();
    expect(() => store.put(named('/dht/record/abc'), value)).toThrow('provider records only');
    expect(() => store.put(record('x'.repeat(300), 'anna'), value)).toThrow('not a provider record');
    expect(store.records).toBe(0);
  });

  it('stores everything else like the store of libp2p', async () => {
    const store = new RecordStore();
    await store.put(named('/peers/anna'), value);
    expect(await store.get(named('/peers/anna'))).toEqual(value);
    const found: string[] = [];
    for await (const { key } of store.query({ prefix: '/peers' })) found.push(key.toString());
    expect(found).toEqual(['/peers/anna']);
  });
});
