import { hash } from 'node:crypto';
import { open, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { WriteBehind } from '../../src/lib/disk/index.ts';

/** A validator hashes each byte for the CID of its chunk, and for the digest of its file. */
const HASHES = 2;
const WRITE_BYTES = 2 ** 20;

/** What copies of a file cost on this machine if nothing else is done. */
export interface Floor {
  /** CPU time of SHA-256. */
  readonly hashSeconds: number;
  /** Until all copies are written and synced, each as one file. */
  readonly diskSeconds: number;
}

/** @param folder gets the copies, which are deleted afterwards */
export async function floorOf(file: string, copies: number, folder: string): Promise<Floor> {
  const content = await readFile(file);
  const cpuBefore = process.cpuUsage();
  hash('sha256', content);
  const { user, system } = process.cpuUsage(cpuBefore);
  const paths = Array.from({ length: copies }, (_, at) => join(folder, `copy-${at}`));
  const started = performance.now();
  await Promise.all(paths.map((path) => writeDurably(path, content)));
  const diskSeconds = (performance.now() - started) / 1000;
  await Promise.all(paths.map((path) => rm(path)));
  return { hashSeconds: (HASHES * copies * (user + system)) / 1e6, diskSeconds };
}

async function writeDurably(path: string, content: Uint8Array): Promise<void> {
  await using handle = await open(path, 'w');
  const behind = new WriteBehind(handle);
  for (let at = 0; at < content.length; at += WRITE_BYTES) {
    const part = content.subarray(at, at + WRITE_BYTES);
    await handle.writeFile(part);
    behind.wrote(part.length);
  }
  await behind.sync();
}
