import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';
import { onTestFinished } from 'vitest';
import { type PackedUpload, type PackOptions, packUpload } from '../../../../src/client/upload/pack.ts';
import { realDisk } from '../../../../src/lib/disk/index.ts';
import { ChunkStore, UPLOAD_CHUNK_BYTES } from '../../../../src/network/chunks/index.ts';
import { uploadOpener } from '../../../../src/validator/uploads/open-upload.ts';
import { Replication } from '../../../../src/validator/uploads/replication.ts';
import { Retention } from '../../../../src/validator/uploads/retention.ts';
import { UploadStore } from '../../../../src/validator/uploads/upload-store.ts';
import type { WantedUpload } from '../../../../src/validator/uploads/wanted.ts';
import { Volume } from '../../../../src/validator/volume/volume.ts';
import { answerBlock } from '../../network/chunks/fixtures.ts';
import { silent } from '../fixtures.ts';

export const { signal } = new AbortController();

export async function temporaryFolder(): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), 'uploads-'));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

/** One chunk for each letter. The last one is short. */
export const contentOf = (letters: string): Buffer =>
  Buffer.concat(
    [...letters].map((letter, at) => Buffer.alloc(at < letters.length - 1 ? UPLOAD_CHUNK_BYTES : 9, letter)),
  );

export async function packed(
  letters: string,
  options?: Partial<PackOptions>,
): Promise<PackedUpload & { path: string }> {
  const file = path.join(await temporaryFolder(), 'rows.csv');
  await writeFile(file, contentOf(letters));
  return { ...(await packUpload(file, { signal, ...options })), path: file };
}

/** The uploads of one validator on a real disk, with a simulated clock and network. @param given the folder of an earlier one */
export async function holder(given?: string) {
  const folder = given ?? (await temporaryFolder());
  let now = 0;
  const blocks = await ChunkStore.open(folder, { cacheBytes: 0, inlineHashBytesPerSecond: 2 ** 40 });
  await blocks.verified;
  const volume = await Volume.open(folder, realDisk, { usedBytes: 0, linkedBytes: 0, allocatedBytes: 0, maxBytes: 0 });
  const retention = await Retention.open(path.join(folder, 'whole'), { disk: realDisk, monotonic: () => now }, silent);
  const store = new UploadStore({ blocks, volume, retention });
  const peers: Pick<UploadStore, 'readShared'>[] = [];
  const sleep = (_ms: number, signal: AbortSignal) => setImmediate(undefined, { signal });
  const replication = new Replication({
    store,
    sources: () => Object.keys(peers),
    network: {
      request: (peer, _, bytes) => answerBlock({ get: (cid) => peers[Number(peer)]!.readShared(`${cid}`) }, bytes),
    },
    sleep,
    random: () => 0.99,
    log: silent,
  });
  const close = () => replication.stop().then(() => blocks.close());
  onTestFinished(close);
  const open = uploadOpener(store, replication, sleep);
  return {
    folder,
    blocks,
    volume,
    store,
    peers,
    open,
    close,
    /** A charter with these uploads, by Model. */
    want(models: Record<string, PackedUpload>, from: WantedUpload['from'] = 'validators'): void {
      store.follow(
        Object.entries(models).map(([model, { source }]) => ({ model, cid: source.cid, from })),
        true,
      );
    },
    async take(upload: PackedUpload, chunks?: number): Promise<void> {
      await store.put(upload.source.cid, upload.source.cid, upload.block);
      for (const { cid, bytes } of (await Readable.from(upload.chunks()).toArray()).slice(0, chunks))
        await store.put(upload.source.cid, `${cid}`, bytes);
    },
    async read({ source }: PackedUpload): Promise<Buffer> {
      const { parts } = await open(source.cid, source.file, { signal, onPart: () => undefined });
      return buffer(parts);
    },
    /** The number of blocks that are left then. */
    async after(minutes: number): Promise<number> {
      await store.sweep();
      now += minutes * 60_000;
      await store.sweep();
      return blocks.names().length;
    },
  };
}
