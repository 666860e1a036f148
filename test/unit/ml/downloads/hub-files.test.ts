import { readdir } from 'node:fs/promises';
import { expect, it, onTestFinished } from 'vitest';
import { readTable } from '../../../../src/ml/data/index.ts';
import { watchFiles } from '../../../../src/validator/learn/data/load-files.ts';
import { MockHub } from '../pretrained/mock-hub.ts';
import { folderWith, granted, load, modelAt, secretRef, serve, signal, writeFiles } from './granted.ts';

const ROOT = 'hf://datasets/acme/birds';
const table = (rows: number): string => `size,label\n${'1,a\n2,b\n'.repeat(rows / 2)}`;

async function birds(token = 'word') {
  const folder = await folderWith({
    'README.md': 'Birds',
    'banner.png': '',
    'data/train-00000-of-00002.csv': table(2),
    'data/train-00001-of-00002.csv': table(4),
    'data/test-00000-of-00001.csv': table(8),
    'more #1.csv': table(10),
  });
  const hub = await MockHub.start({ 'datasets/acme/birds': { folder, token: 'word' } });
  onTestFinished(() => hub[Symbol.asyncDispose]());
  const options = await granted([{ url: 'hf://datasets/acme', endpoint: hub.url, secretRef }], { token });
  return { hub, folder, options };
}

it.each([
  ['', 6, 2],
  ['@main/data/', 6, 2],
  ['/data/test-*.csv', 8, 1],
  ['/more #1.csv', 10, 1],
])('reads the path "%s" of a gated data set as %i rows, and downloads %i files', async (path, rows, files) => {
  const { hub, options } = await birds();
  const { data } = await load(ROOT + path, options);
  expect((await readTable(data, 'birds', { format: 'auto' })).rows).toBe(rows);
  expect(hub.requests.filter(({ url }) => url.includes('/resolve/'))).toHaveLength(files);
});

it.each([
  ['s', 'word', /acme\/birdss on .* does not exist.* Check data.source.url/],
  ['@~parquet', 'word', /has no revision refs\/convert\/parquet/],
  ['@refs/pr/1/data', 'word', /has no revision refs\/pr\/1\./],
  ['/dta', 'word', /has no path \/dta/],
  ['/../../other/birds', 'word', /leads out of its repository/],
  ['', 'wrong', /is gated.* the token of the fleet's grant/],
])('names the fix for "%s" with the token %s, and leaves nothing', async (path, token, message) => {
  const options = { ...(await birds(token)).options, scratch: await folderWith() };
  await expect(load(ROOT + path, options)).rejects.toMatchObject({
    reason: 'DataUnreachable',
    message: expect.stringMatching(message),
  });
  expect(await readdir(options.scratch)).toEqual([]);
});

it('sends no token to the CDN, and refuses a file that does not have the listed hash', async () => {
  const cdn = await serve((_, response) => response.end('rows'));
  const sha = 'a'.repeat(40);
  const hub = await serve(({ url = '' }, response) => {
    if (url.includes('/resolve/')) response.writeHead(302, { location: cdn.url });
    response.end(
      JSON.stringify(url.includes('/tree/') ? [{ type: 'file', path: 'a.csv', size: 4, oid: sha }] : { sha }),
    );
  });
  const options = await granted([{ url: ROOT, endpoint: hub.url, secretRef }], { token: 'word' });
  await expect(load(ROOT, options)).rejects.toThrow('does not have the listed hash');
  expect(cdn.requests.map(({ headers }) => headers.authorization)).toEqual([undefined]);
});

it('notices new rows on a branch, also if the hub failed at the start', async () => {
  const { hub, folder, options } = await birds();
  const watch = watchFiles(modelAt(ROOT), options, () => 0);
  hub.faults.status = 500;
  await watch.begin();
  expect(watch.isNeeded).toBe(true);
  hub.faults = {};
  const { digest } = await load(ROOT, options);
  await writeFiles(folder, { 'data/train-00001-of-00002.csv': table(6) });
  expect(await watch.poll(digest, signal)).toBe(300_000);
  await expect(watch.poll(digest, signal)).rejects.toMatchObject({ reason: 'DataChanged' });
});

it('does not poll a commit', async () => {
  const { hub, options } = await birds();
  const watch = watchFiles(modelAt(`${ROOT}@${hub.commit('datasets/acme/birds')}`), options, () => 0);
  await watch.begin();
  expect(watch.isNeeded).toBe(false);
});
