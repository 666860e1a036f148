import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readTable } from '../../../../src/ml/data/index.ts';
import { grantsOf, openBucket } from '../../../../src/ml/downloads/index.ts';
import { watchFiles } from '../../../../src/validator/learn/data/load-files.ts';
import { freePort } from '../../../free-port.ts';
import { granted, load, modelAt, secretRef, signal } from './granted.ts';
import { CAN_RUN_SEAWEEDFS, type SeaweedFs, startSeaweedFs } from './seaweedfs.ts';

const it = test.runIf(CAN_RUN_SEAWEEDFS);
const PARTS = 'test/unit/ml/data/exports/parts.parquet';
const url = 's3://lake/exports';

let s3: SeaweedFs;
beforeAll(async () => {
  s3 = await startSeaweedFs();
  for (const name of readdirSync(PARTS)) await s3.put({ [`exports/churn/${name}`]: readFileSync(`${PARTS}/${name}`) });
  await s3.put({ 'exports/churn-old/part-00009.snappy.parquet': 'other', 'exports/x': 'rows', 'exports/y': 'labels' });
});
afterAll(() => s3.stop());

it('puts, lists and gets a large object with an unusual key', async () => {
  const grants = grantsOf(await s3.granted([{ url: 's3://lake', write: true }]));
  await using bucket = await openBucket("s3://lake/ä b+(c)'", 'write', grants);
  const [key, bytes] = ['day=1/50% & #?', randomBytes(9 * 2 ** 20)];
  await bucket.put(key, bytes, signal);
  expect(await bucket.list('day', signal)).toMatchObject([{ key, size: bytes.length }]);
  expect(bytes.equals(await buffer((await bucket.get(key, signal))!))).toBe(true);
  expect(await bucket.get('missing', signal)).toBeUndefined();
  await expect(bucket.get(key, signal, '"earlier"')).rejects.toThrow('replaced during the download');
});

it.each([
  ['churn', 180],
  ['churn/', 180],
  ['churn/part-00001.snappy.parquet', 60],
  ['churn/*2.snappy.parquet', 60],
])('reads %s as a table of %i rows', async (path, rows) => {
  const { data } = await load(`${url}/${path}`, await s3.granted([{ url }]));
  expect((await readTable(data, path, { format: 'auto' })).rows).toBe(rows);
});

it('finds the labels beside the records', async () => {
  const { data } = await load(`${url}/x`, await s3.granted([{ url }]), { labels: { file: 'y' } });
  expect(data).toEqual({ records: Buffer.from('rows'), labels: Buffer.from('labels') });
});

it('notices a new export of the same size', async () => {
  const options = await s3.granted([{ url }]);
  await s3.put({ 'exports/daily/0.csv': 'monday' });
  const watch = watchFiles(modelAt(`${url}/daily`), options, () => 0);
  await watch.begin();
  const { digest } = await load(`${url}/daily`, options);
  await s3.put({ 'exports/daily/0.csv': 'friday' });
  expect(await watch.poll(digest, signal)).toBe(60_000);
  await expect(watch.poll(digest, signal)).rejects.toMatchObject({ reason: 'DataChanged' });
});

it.each([
  ['Correct the name of the bucket', 's3://pond/x', { url: 's3://pond' }, {}],
  ['There are no data at s3://lake/exports/chur.', `${url}/chur`, {}, {}],
  ['No grant allows Models to read s3://lake/ready', 's3://lake/ready', {}, {}],
  ['(InvalidAccessKeyId). Correct the keys in the Secret granted', `${url}/x`, {}, { AWS_ACCESS_KEY_ID: 'a' }],
  ['(SignatureDoesNotMatch). Correct the keys', `${url}/x`, {}, { AWS_SECRET_ACCESS_KEY: 'a' }],
  ['has no key AWS_SECRET_ACCESS_KEY', `${url}/x`, {}, { AWS_SECRET_ACCESS_KEY: '' }],
  ['Add secretRef or podIdentity', `${url}/x`, { secretRef: undefined }, {}],
  ['(ECONNREFUSED). Check endpoint', `${url}/x`, { endpoint: `http://127.0.0.1:${await freePort()}` }, {}],
])('says "%s"', async (words, wanted, grant, keys) => {
  const options = await granted([{ url, endpoint: s3.endpoint, secretRef, ...grant }], { ...s3.keys, ...keys });
  const refusal = { reason: 'DataUnreachable', message: expect.stringContaining(words) };
  await expect(load(wanted, options)).rejects.toMatchObject(refusal);
});

it('gives the spec of another owner no access', async () => {
  await expect(load(`${url}/x`, { ...(await s3.granted([{ url }])), reach: 'public' })).rejects.toThrow('No grant');
});
