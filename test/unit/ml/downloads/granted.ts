import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { onTestFinished } from 'vitest';
import { GRANTS_VARIABLE, type Grant, TrainingSpec } from '../../../../src/api/index.ts';
import type { TrainingModel } from '../../../../src/network/membership/index.ts';
import { type LoadFilesOptions, loadFiles } from '../../../../src/validator/learn/data/load-files.ts';

export const { signal } = new AbortController();
export const secretRef = { name: 'granted' };

type Files = Readonly<Record<string, string | Uint8Array>>;

export async function writeFiles(folder: string, files: Files): Promise<void> {
  for (const [name, content] of Object.entries(files)) {
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
    await writeFile(path.join(folder, name), content);
  }
}

/** It is deleted after the test. */
export async function folderWith(files: Files = {}): Promise<string> {
  const folder = await mkdtemp(path.join(tmpdir(), 'granted-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFiles(folder, files);
  return folder;
}

/** The options of a validator with these grants. @param secret the data of the Secret that `secretRef` names */
export async function granted(grants: readonly Grant[], secret: Files = {}, folder?: string) {
  const mounts = folder ?? (await folderWith());
  await writeFiles(path.join(mounts, 'secret', secretRef.name), secret);
  const env: Record<string, string> = { [GRANTS_VARIABLE]: JSON.stringify(grants) };
  return { env, mounts };
}

export const modelAt = (url: string, data: object = {}) =>
  ({ spec: TrainingSpec.parse({ data: { source: { url }, ...data } }) }) as TrainingModel;

/** Loads the data at a URL as a validator does. */
export async function load(url: string, options: LoadFilesOptions, data: object = {}) {
  const loaded = await loadFiles(modelAt(url, data), options, signal);
  onTestFinished(() => loaded.release?.());
  return loaded;
}

/** A server on loopback for one test. */
export async function serve(answer: RequestListener) {
  const requests: IncomingMessage[] = [];
  const server = createServer(answer).on('request', (request) => requests.push(request));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}
