import { truncateSync } from 'node:fs';
import { appendFile, mkdir, rm, symlink, truncate, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, it, onTestFinished } from 'vitest';
import { TrainingSpec } from '../../../../src/api/index.ts';
import { dataOf } from '../../../../src/client/evidence/claim-files.ts';
import { FORWARD_FORBIDDEN } from '../../../../src/client/pod/tunnels.ts';
import { type PackedUpload, packUpload } from '../../../../src/client/upload/pack.ts';
import { type SendOptions, sendUpload } from '../../../../src/client/upload/send.ts';
import { memorySource, readAll } from '../../../../src/ml/data/files/byte-source.ts';
import { DEFAULT_DATA_LIMITS, filesIn, loadData, type SourceContext, safe } from '../../../../src/ml/data/index.ts';
import { createServer } from '../../../../src/validator/json-server.ts';
import { serveUploads } from '../../../../src/validator/uploads/routes.ts';
import { contentOf, holder, packed, signal, temporaryFolder } from '../../validator/uploads/holder.ts';

const MIB = 2 ** 20;

const bytesOf = ({ chunks }: PackedUpload) => readAll(Readable.from(chunks()).map(({ bytes }) => bytes));

async function validator(wanted?: PackedUpload, hasRoutes = true) {
  const [one, http] = [await holder(), createServer()];
  if (hasRoutes) serveUploads(http, one.store);
  if (wanted) one.want({ m: wanted });
  onTestFinished(() => http.close());
  return { ...one, port: Number(new URL(await http.listen({ host: '127.0.0.1', port: 0 })).port) };
}

/** Each wait takes a simulated minute. */
function send(
  upload: PackedUpload,
  pods: Record<string, { port: number }>,
  options: Partial<SendOptions> & { signal?: AbortSignal; onWait?: () => void; refusal?: string } = {},
) {
  const items = Object.keys(pods).map((name) => ({
    metadata: { name },
    spec: { network: 'n' },
    status: { podName: name },
  }));
  const connection = {
    client: { list: async () => ({ items }), serverTime: (at: number) => at },
    tunnels: { to: async (pod: string) => pods[pod]!.port, refusal: () => options.refusal },
  } as unknown as SendOptions['connection'];
  let now = 0;
  const wait = async () => {
    now += 60_000;
    options.onWait?.();
  };
  return sendUpload(
    upload,
    { connection, network: 'n', ...options },
    { now: () => now, wait, note: () => undefined, signal: options.signal ?? signal },
  );
}

async function folderWith(files: Record<string, string | Buffer>): Promise<string> {
  const folder = path.join(await temporaryFolder(), 'photos');
  for (const [name, content] of Object.entries(files)) {
    await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
    await writeFile(path.join(folder, name), content);
  }
  return folder;
}

describe('packing', () => {
  const files = { 'cats/1.png': 'cat', 'cats/empty': '', [`vögel/${'long'.repeat(40)}.png`]: 'bird' };

  it('keeps the CIDs that Models name', async () => {
    expect((await packed('ab')).source.cid).toMatchInlineSnapshot(
      `"bafyreidiisckhwdmdirid3tmirrp6vms5bzbworddwmb2hg4naqnh4xhr4"`,
    );
    expect((await packUpload(await folderWith(files), { signal })).source.cid).toMatchInlineSnapshot(
      `"bafyreiasstvflqsazipon7s6znhrai2wnk7xnryvgr3gr74lxkceuhexh4"`,
    );
  });

  it('makes a tar of a folder, without hidden files', async () => {
    const folder = await folderWith({ ...files, '.env': 'secret', '.git/config': 'secret' });
    const tar = await bytesOf(await packUpload(folder, { signal }));
    const found: Record<string, string> = {};
    const context = { limits: DEFAULT_DATA_LIMITS, scratch: folder };
    for await (const entry of filesIn(memorySource(safe`tar`, tar), () => true, context))
      if (!entry.isFolder) found[entry.path] = `${await readAll(entry.bytes())}`;
    expect(found).toEqual(files);
  });

  it('refuses a link out of the folder', async () => {
    const folder = await folderWith(files);
    await symlink((await packed('a')).path, path.join(folder, 'other.csv'));
    await expect(packUpload(folder, { signal })).rejects.toThrow(/other.csv is a link that leads out of/);
  });

  it.each(['big.csv', '.'])('refuses %s above the limit without reading it', async (name) => {
    const folder = await folderWith({ 'big.csv': '' });
    await truncate(path.join(folder, 'big.csv'), 4096 * MIB + 1);
    const options = { signal, onProgress: () => expect.unreachable() };
    await expect(packUpload(path.join(folder, name), options)).rejects.toThrow(/larger than 4 GiB/);
  });

  it.each(['a.csv', '.'])('notices that %s shrinks while it is read', async (name) => {
    const folder = await folderWith({ 'a.csv': contentOf('abcdefgh') });
    const onProgress = () => truncateSync(path.join(folder, 'a.csv'));
    await expect(packUpload(path.join(folder, name), { signal, onProgress })).rejects.toThrow(/has changed/);
  });
});

describe('sending', () => {
  it('waits for the charter, and sends equal chunks once', async () => {
    const [upload, a] = [await packed('aab'), await validator()];
    expect(await send(upload, { a }, { onWait: () => a.want({ m: upload }) })).toEqual({ sentBytes: MIB + 9 });
    expect((await a.read(upload)).equals(contentOf('aab'))).toBe(true);
    expect(await send(upload, { a })).toEqual({ sentBytes: 0 });
  });

  it('resumes after an interruption', async () => {
    const upload = await packed('abcdef');
    const [a, stop] = [await validator(upload), new AbortController()];
    const onProgress = (bytes: number) => bytes > 0 && stop.abort(new Error('Ctrl-C'));
    await expect(send(upload, { a }, { signal: stop.signal, onProgress })).rejects.toThrow('Ctrl-C');
    expect((await send(upload, { a })).sentBytes).toBeLessThan(upload.bytes);
    expect(a.store.isWhole(upload.source.cid)).toBe(true);
  });

  it.each([
    ['edited', (file: string) => writeFile(file, contentOf('x')), /has changed during the upload/],
    ['extended', (file: string) => appendFile(file, 'more'), /has changed during the upload/],
    ['deleted', (file: string) => rm(file), /cannot be read: no such file/],
  ])('stops if the file was %s', async (_, change, message) => {
    const upload = await packed('a');
    await change(upload.path);
    await expect(send(upload, { a: await validator(upload) })).rejects.toThrow(message);
  });

  it('stops before the first chunk if the volume is too small', async () => {
    const upload = await packed('ab');
    const a = await validator(upload);
    a.volume.size = MIB;
    await expect(send(upload, { a }, { onWait: expect.unreachable })).rejects.toThrow(/Set storage.size/);
    expect(a.blocks.usedBytes).toBe(0);
  });

  it('tries another validator, but not with own data', async () => {
    const upload = await packed('a');
    const pods = { a: await validator(), b: await validator(upload) };
    await expect(send(upload, pods, { node: 'a' })).rejects.toThrow(/a: No Model names this upload/);
    expect(await send(upload, pods)).toEqual({ sentBytes: 9 });
  });

  it.each([
    ['validators are too old', {}, /release that takes no uploads/],
    ['port forwards are forbidden', { refusal: FORWARD_FORBIDDEN }, /you need permission/],
  ])('does not wait if %s', async (_, options, message) => {
    const [upload, a] = [await packed('a'), await validator(undefined, false)];
    await expect(send(upload, { a }, { ...options, onWait: expect.unreachable })).rejects.toThrow(message);
  });
});

describe('the source', () => {
  const load = (data: object, context: Partial<SourceContext>) =>
    loadData(TrainingSpec.parse({ data }).data, { dataDir: '', fetch: () => expect.unreachable(), ...context });

  it('has the records and their labels', async () => {
    const folder = await folderWith({ x: 'records', y: 'labels' });
    const upload = await packUpload(path.join(folder, 'x'), { labels: 'y', signal });
    const one = await holder();
    one.want({ m: upload });
    await one.take(upload);
    const withLabels = (file: string) =>
      load({ source: { upload: upload.source }, labels: { file } }, { uploads: one.open });
    expect((await withLabels('y')).file).toEqual({ records: Buffer.from('records'), labels: Buffer.from('labels') });
    await expect(withLabels('z')).rejects.toThrow('The upload has no file z, only x and y.');
  });

  it('does not read own data as shared ones', async () => {
    const [upload, one] = [await packed('a', { salt: new Uint8Array(16) }), await holder()];
    one.want({ m: upload });
    await one.take(upload);
    await expect(load({ source: { upload: upload.source } }, { uploads: one.open })).rejects.toThrow(/own data/);
  });

  it('does not wait for data that the charter no longer names', async () => {
    const loading = load({ source: { upload: (await packed('a')).source } }, { uploads: (await holder()).open });
    await expect(loading).rejects.toMatchObject({ reason: 'DataChanged' });
  });

  it('has the same bytes for whoever checks evidence with the folder', async () => {
    const folder = await folderWith({ 'cats/1.png': 'cat' });
    const upload = await packUpload(folder, { signal });
    await using opened = new AsyncDisposableStack();
    const spec = TrainingSpec.parse({ data: { source: { upload: upload.source } } });
    const data = await dataOf(spec, { given: { data: '.' }, folder, fetch: () => expect.unreachable() }, opened);
    expect(data).toEqual(await bytesOf(upload));
  });

  it('says how to send data that do not arrive', async () => {
    const [upload, one] = [await packed('a'), await holder()];
    one.want({ m: upload });
    const loading = load({ source: { upload: upload.source } }, { uploads: one.open, deadlineMilliseconds: 10 });
    await expect(loading).rejects.toMatchObject({
      reason: 'DataUnreachable',
      message: expect.stringContaining('murmur train'),
    });
  });
});
