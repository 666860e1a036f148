import { Readable } from 'node:stream';
import { pino } from 'pino';
import { beforeEach, expect, it } from 'vitest';
import { ModelSpec } from '../../../../src/api/index.ts';
import { type BuiltVersion, buildVersion } from '../../../../src/network/chunks/index.ts';
import { modelProblems, withLocalFields } from '../../../../src/network/joint/index.ts';
import { Backups } from '../../../../src/validator/backup/backups.ts';
import { SPEC } from '../../network/joint/owners.ts';

const backup = { url: 's3://lake/sepsis' };
const tensors = [{ name: 'w', shape: [2], data: Float32Array.of(1, 2) }];
const zeros = '0'.repeat(64);
const provenance = { updates: 0, description: {}, sha256: { spec: zeros, data: zeros, validation: zeros } };

let objects: Map<string, Uint8Array>;
let onPut: (key: string) => unknown;
let time: number;
beforeEach(() => {
  [objects, onPut, time] = [new Map(), () => undefined, 0];
});

const latest = () => JSON.parse(String(objects.get('latest.json')));
const manifestUrl = `${backup.url}/manifest.cbor`;

/** Gives a function that tells a validator the ages of its best and newest version, and returns its report. */
function validator(uid: string, { restoredFrom = '', isDoneByOther = false, lostAt = 0, beside = '' } = {}) {
  const architecture = restoredFrom ? { from: { url: manifestUrl, sha256: restoredFrom } } : {};
  const spec = ModelSpec.parse({ ...SPEC, architecture, backup });
  const model = { uid, name: 'sepsis', generation: 1, probeSeed: 1, spec, ...(lostAt && { lostAt }) };
  let [best, newest]: (BuiltVersion | undefined)[] = [];
  const backups = new Backups({
    stored: { best: () => best && { cid: best.cid, age: 0, updates: 0 }, newest: () => newest },
    read: async () => ({ ...best!, tensors }),
    open: async () => ({
      get: async (key) => objects.get(key) && Readable.from([objects.get(key)]),
      async put(key, bytes) {
        await onPut(key);
        objects.set(key, bytes);
      },
      async [Symbol.asyncDispose]() {},
    }),
    isDoneByOther: () => isDoneByOther,
    onNews: () => undefined,
    monotonic: () => time,
    log: pino({ level: 'silent' }),
  });
  return async (age?: number, height = age) => {
    [best, newest] = [age, height].map((age) =>
      age ? buildVersion({ model: uid, network: 'a/b', age, tensors, provenance }) : undefined,
    );
    await backups.update(beside ? [model, { ...model, uid: beside }] : [model], new AbortController().signal);
    return backups.reportOf(model);
  };
}

it('writes each best version once, and keeps the earlier ones', async () => {
  const [update, written] = [validator('a'), [] as string[]];
  onPut = (key) => written.push(key.replace(/-[0-9a-f]{64}/, ''));
  for (const [age, height] of [[], [100], [100, 200], [300]]) await update(age, height);
  expect(written).toEqual(
    [100, 300].flatMap((age) => [`${age}/group1-shard1of1.bin`, `${age}/manifest.cbor`, 'latest.json']),
  );
});

it.each(['.bin', '.cbor', '.json'])(
  'keeps naming the last backup if writing a %s fails, and tries again later',
  async (ending) => {
    const update = validator('a');
    await update(100);
    onPut = (key) => key.endsWith(ending) && Promise.reject(new Error('The bucket is full.'));
    expect(await update(200)).toEqual({ state: 'failed', message: 'The bucket is full.' });
    onPut = () => undefined;
    await update(200);
    expect(latest().age).toBe(100);
    time += 30_000;
    expect(await update(200)).toMatchObject({ state: 'saved', age: 200 });
  },
);

it('writes nothing into the backup of another Model, and says so before its first version', async () => {
  await validator('a')(100);
  const before = new Map(objects);
  expect(await validator('b')()).toEqual({ state: 'taken', age: 100, sha256: latest().sha256 });
  await validator('b')(900);
  await validator('c', { restoredFrom: '1'.repeat(64) })(900);
  expect(objects).toEqual(before);
});

it('gives way to a Model that has finished its backup during the upload', async () => {
  onPut = () => {
    onPut = () => undefined;
    return validator('a')(100);
  };
  expect(await validator('b')(900)).toMatchObject({ state: 'taken', age: 100 });
});

it('lets a Model go on with the backup that it was restored from', async () => {
  await validator('a')(900);
  expect(await validator('b', { restoredFrom: latest().sha256 })(100)).toMatchObject({ state: 'saved', age: 100 });
});

it('keeps the backup of a Model that has lost its versions and trains from the start', async () => {
  await validator('a')(300);
  expect(await validator('a', { lostAt: 1 })(900)).toMatchObject({ state: 'taken', age: 300 });
});

it('does not hand the backup of a running Model to a copy of it', async () => {
  await validator('a')(300);
  expect(await validator('b', { restoredFrom: latest().sha256, beside: 'a' })(100)).toMatchObject({ state: 'taken' });
});

it('goes back to an earlier best version, but not for a validator that is behind', async () => {
  await validator('a')(300);
  expect(await validator('a')(200)).toMatchObject({ age: 300 });
  expect(await validator('a')(200, 400)).toMatchObject({ age: 200 });
});

it('fills an emptied bucket again', async () => {
  const update = validator('a');
  await update(100);
  objects.clear();
  time += 600_000;
  await update(100);
  expect(objects.size).toBe(3);
});

it('neither replaces nor quotes a foreign latest.json', async () => {
  objects.set('latest.json', Buffer.from('secret'));
  expect(await validator('a')(100)).toEqual({ state: 'failed', message: expect.not.stringContaining('secret') });
  expect([...objects.values()].join()).toBe('secret');
});

it('leaves the work to a validator that does it', async () => {
  await validator('a', { isDoneByOther: true })(100);
  expect(objects.size).toBe(0);
});

it.each(['agreement', 'job'] as const)('refuses a bucket in the spec of any %s', (place) => {
  const from = { url: manifestUrl, sha256: '1'.repeat(64) };
  expect(modelProblems({ ...SPEC, backup }, place).join()).toContain('backup is not part of');
  expect(modelProblems({ ...SPEC, architecture: { from } }, place).join()).toContain('from.url cannot be s3://');
});

it("takes the backup of an agreed Model only from its owner's spec", () => {
  expect(withLocalFields({ ...SPEC, backup }, {}).backup).toBeUndefined();
  expect(withLocalFields(SPEC, { backup }).backup).toEqual(backup);
});

it('refuses a backup that could not be restored', () => {
  const pretrained = { hub: 'acme/base' };
  const adapter = {
    task: 'generation',
    architecture: { pretrained: { ...pretrained, lora: { rank: 8 } } },
    data: { partition: 'own' },
  };
  for (const spec of [adapter, { task: 'embedding', architecture: { pretrained } }])
    expect(ModelSpec.safeParse({ ...spec, backup }).error?.message).toContain('backup cannot be used');
});
