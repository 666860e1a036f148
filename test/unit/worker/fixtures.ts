import { hash } from 'node:crypto';
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { PretrainedPin } from '../../../src/api/index.ts';
import {
  type BaseLayout,
  encodeBase,
  extentsOf,
  layoutOfFiles,
  readBaseChunk,
} from '../../../src/ml/downloads/index.ts';
import { cidOf, manifestCid } from '../../../src/network/chunks/index.ts';
import { generateIdentity, type WorkerInvitation } from '../../../src/network/membership/index.ts';

export async function scratch(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'murmur-worker-'));
  // A process that is ending may still write its compile cache.
  onTestFinished(() => rm(folder, { recursive: true, force: true, maxRetries: 20 }));
  return folder;
}

export async function invitationOf(changes: Partial<WorkerInvitation> = {}): Promise<WorkerInvitation> {
  const { key: identity, peerId } = await generateIdentity();
  return {
    ...{ network: 'default/default', model: 'digits', modelUid: 'uid', name: 'laptop', identity, hosts: [peerId] },
    until: new Date(Date.now() + 86_400_000),
    addresses: ['/ip4/127.0.0.1/tcp/1'],
    ...changes,
  };
}

export interface ServedBase {
  readonly source: string;
  readonly cid: string;
  readonly pin: PretrainedPin;
  readonly blocks: ReadonlyMap<string, Uint8Array>;
}

/** A tiny model as a host has it. @param forge changes what its manifest says */
export async function servedBase(name: string, forge = (layout: BaseLayout) => layout): Promise<ServedBase> {
  const source = join(import.meta.dirname, '../ml/pretrained/models', name);
  const files = [];
  for (const path of (await readdir(source)).filter((one) => /^(config|tokenizer|model\.)/.test(one)).sort()) {
    const content = await readFile(join(source, path));
    files.push({ path, bytes: content.length, digest: `sha256:${hash('sha256', content)}` });
  }
  const layout = await layoutOfFiles(source, { files });
  const chunks = await Promise.all(extentsOf(layout).map((extents) => readBaseChunk(source, extents)));
  const manifest = encodeBase(
    forge(layout),
    chunks.map((chunk) => cidOf(chunk)),
  );
  const cid = `${manifestCid(manifest)}`;
  const blocks = new Map(chunks.map((chunk) => [`${cidOf(chunk)}`, chunk])).set(cid, manifest);
  return { source, cid, pin: { files }, blocks };
}
