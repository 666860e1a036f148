import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, expect, it } from 'vitest';
import { encode } from '../../../../src/lib/codec/index.ts';
import { cidOf, DAG_CBOR, WrongBytesError } from '../../../../src/network/chunks/index.ts';
import type { Charter } from '../../../../src/network/membership/index.ts';
import { NotWantedError } from '../../../../src/validator/uploads/upload-store.ts';
import { namesAllUploads } from '../../../../src/validator/uploads/wanted.ts';
import { patient } from '../../../time-limits.ts';
import { contentOf, holder, packed } from './holder.ts';

const MIB = 2 ** 20;

async function holding(...args: Parameters<typeof packed>) {
  const [one, upload] = [await holder(), await packed(...args)];
  one.want({ m: upload });
  await one.take(upload);
  return { one, upload, chunk: `${upload.manifest.files[0]!.chunks[0]}` };
}

describe('a validator', () => {
  it('accepts only the bytes that a Model names', async () => {
    const { one, upload, chunk } = await holding('a');
    const [{ cid }, other] = [upload.source, contentOf('b')];
    await expect(one.take(await packed('b'))).rejects.toThrow(NotWantedError);
    await expect(one.store.put(cid, `${cidOf(other)}`, other)).rejects.toThrow(NotWantedError);
    await expect(one.store.put(cid, chunk, other)).rejects.toThrow(WrongBytesError);
    await expect(one.store.put(cid, cid, other)).rejects.toThrow(WrongBytesError);
    expect(one.blocks.names()).toHaveLength(2);
  });

  it.each([
    ['understates its size', 1, /length is not that in the manifest/],
    ['is above the limit', 4097 * MIB, /larger than 4 GiB/],
  ])('refuses an upload that %s', async (_, bytes, message) => {
    const { store } = await holder();
    const chunk = cidOf(contentOf('a'));
    const block = encode({ v: 1, files: [{ name: 'a', bytes, chunks: Array(Math.ceil(bytes / MIB)).fill(chunk) }] });
    const cid = `${cidOf(block, DAG_CBOR)}`;
    store.follow([{ model: 'm', cid, from: 'validators' }], true);
    await expect(store.put(cid, cid, block).then(() => store.put(cid, `${chunk}`, contentOf('a')))).rejects.toThrow(
      message,
    );
  });

  it('fetches an upload from the peer that has the right bytes', async () => {
    const { one, upload } = await holding('aabc');
    const late = await holder();
    late.peers.push({ readShared: async () => contentOf('x') }, (await holder()).store, one.store);
    late.want({ m: upload });
    expect((await late.read(upload)).equals(contentOf('aabc'))).toBe(true);
  });

  it('repairs a damaged chunk while it reads', async () => {
    const { one, upload, chunk } = await holding('a');
    one.peers.push((await holding('a')).one.store);
    await writeFile(path.join(one.folder, 'blocks', chunk), contentOf('x'));
    expect(await one.read(upload)).toEqual(contentOf('a'));
  });

  it.each([
    ['that only a client may send', 'client', undefined],
    ['that a Model names as shared', 'validators', new Uint8Array(16)],
  ] as const)('does not pass on own data %s', async (_, from, salt) => {
    const { one, upload, chunk } = await holding('a', { salt });
    one.want({ m: upload }, from);
    for (const name of [upload.source.cid, chunk]) expect(await one.store.readShared(name)).toBeUndefined();
  });

  it('does not pass on the manifest of own data as a chunk of others', async () => {
    const { one, upload } = await holding('a', { salt: new Uint8Array(16) });
    const block = encode({ v: 1, files: [{ name: 'a', bytes: upload.block.length, chunks: [upload.cid] }] });
    const cid = `${cidOf(block, DAG_CBOR)}`;
    one.store.follow([{ model: 'other', cid, from: 'validators' }], true);
    await expect(one.store.put(cid, cid, block)).rejects.toThrow(/raw/);
    expect(await one.store.readShared(upload.source.cid)).toBeUndefined();
  });

  it('names the size of volume that an upload needs, and fetches it when it has that', async () => {
    const { one, upload } = await holding('ab');
    const small = await holder();
    small.peers.push(one.store);
    small.volume.size = 2 * MIB;
    small.want({ m: upload });
    await expect(small.read(upload)).rejects.toThrow(/does not fit.*storage.size of the validators to at least 64Mi/);
    expect(small.blocks.usedBytes).toBe(0);
    small.volume.size = 64 * MIB;
    await expect.poll(() => small.store.isWhole(upload.source.cid), { timeout: patient(5000) }).toBe(true);
  });
});

describe('data', () => {
  it('go a minute after their last Model', async () => {
    const { one, upload } = await holding('a');
    one.want({ other: upload });
    expect(await one.after(600)).toBe(2);
    one.want({});
    expect(await one.after(0.9)).toBe(2);
    expect(await one.after(0.1)).toBe(0);
  });

  it('stay until the next export is whole, also over a restart', async () => {
    const { one } = await holding('a');
    await one.after(0);
    await one.close();
    const [again, next] = [await holder(one.folder), await packed('b')];
    again.want({ m: next });
    expect(await again.after(600)).toBe(2);
    await again.take(next);
    expect(await again.after(1)).toBe(2);
    expect(await again.read(next)).toEqual(contentOf('b'));
  });

  it('go when they are removed from their Model', async () => {
    const { one } = await holding('a');
    await one.after(0);
    one.store.follow([], true, ['m']);
    expect(await one.after(1)).toBe(0);
  });

  it('stay with a Model that has lost their field in a rollback', async () => {
    const { one } = await holding('a');
    await one.after(0);
    await one.close();
    const again = await holder(one.folder);
    again.store.follow([], true, ['m']);
    expect(await again.after(600)).toBe(2);
    again.want({});
    expect(await again.after(1)).toBe(0);
  });

  it('of an interrupted upload stay for an hour', async () => {
    const [one, upload] = [await holder(), await packed('ab')];
    one.want({ m: upload });
    await one.take(upload, 1);
    one.want({});
    expect(await one.after(59)).toBe(2);
    expect(await one.after(1)).toBe(0);
  });

  it('give way to an upload that needs their room, unless a Model names them', async () => {
    const { one, upload } = await holding('ab');
    const next = await packed('cd');
    one.volume.size = 3 * MIB;
    one.want({ m: upload, next });
    await expect(one.take(next)).rejects.toThrow(/does not fit/);
    one.want({ next });
    await one.take(next);
    expect(one.blocks.has(upload.cid)).toBe(false);
  });

  const [self, operator] = [{ peerId: 'self' }, { peerId: 'operator', knowsUploads: true }];
  it.each([
    ['stay under an operator that was rolled back', { members: [self, { peerId: 'operator' }] }, 2],
    ['stay while a Model is unreadable', { members: [self, operator], unreadable: [{}] }, 2],
    ['stay on a validator that has left the charter', { members: [operator] }, 2],
    ['go under any other charter without them', { members: [self, operator] }, 0],
  ])('%s', async (_, charter, blocks) => {
    const { one } = await holding('a');
    one.store.follow([], namesAllUploads(charter as unknown as Charter, 'self'));
    expect(await one.after(600)).toBe(blocks);
  });
});
