import { Readable } from 'node:stream';
import { pino } from 'pino';
import { beforeEach, describe, expect, it } from 'vitest';
import { ModelSpec, requiredAfter } from '../../../../src/api/index.ts';
import { loadStart } from '../../../../src/ml/learning/index.ts';
import { type BuiltVersion, buildVersion } from '../../../../src/network/chunks/index.ts';
import { modelProblems } from '../../../../src/network/joint/index.ts';
import { Backups, type BackupsOptions } from '../../../../src/validator/backup/backups.ts';
import { serving } from '../../ml/learning/restore/pulled-folders.ts';
import { SPEC } from '../../network/joint/owners.ts';
import { withLocalFields } from '../../network/joint/signed-spec.ts';

const backup = { url: 's3://lake/sepsis' };
const tensors = [{ name: 'w', shape: [2], data: Float32Array.of(1, 2) }];
const zeros = '0'.repeat(64);
const description = { task: 'classification', architecture: {}, classes: 2, columns: 1, scaling: { factor: 1 } };
const provenance = { updates: 0, description, sha256: { spec: zeros, data: zeros, validation: zeros } };

let objects: Map<string, Uint8Array>;
let onPut: (key: string) => unknown;
let time: number;
let chunksRead: number;
beforeEach(() => {
  [objects, onPut, time, chunksRead] = [new Map(), () => undefined, 0, 0];
});

const latest = () => JSON.parse(String(objects.get('latest.json')));
const manifestUrl = `${backup.url}/manifest.cbor`;

const versionOf = (model: string, age: number, weights = tensors): BuiltVersion =>
  buildVersion({ model, network: 'a/b', age, tensors: weights, provenance });

/** What a validator knows besides its best and newest version. */
interface Known {
  readonly serving?: object;
  /** The age of the approved or pinned version. */
  readonly served?: number;
  readonly issuedAt?: number;
  readonly lostAt?: number;
}

/** Gives a function that tells a validator the ages of its best and newest version, and returns its report. */
function validator(
  uid: string,
  { restoredFrom = '', isDoneByOther = false, beside = '', commit = '', weights = tensors } = {},
) {
  const architecture = restoredFrom ? { from: { url: manifestUrl, sha256: restoredFrom } } : {};
  let [best, newest, served]: (BuiltVersion | undefined)[] = [];
  let charter: ReturnType<BackupsOptions['charter']>;
  const backups = new Backups({
    charter: () => charter,
    stored: {
      best: () => best && { cid: best.cid, age: 0, updates: 0 },
      newest: () => newest,
      served: () => served && { cid: served.cid, age: served.manifest.age },
      isLost: () => false,
    },
    read(cid, _signal, use) {
      const version = [best, served].find((one) => one?.cid.equals(cid))!;
      const getChunk = async (_: unknown, index: number) => {
        chunksRead++;
        return version.chunks[index]?.bytes;
      };
      return use({ ...version, getChunk });
    },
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
  return async (age?: number, height = age, { serving, issuedAt = 1, lostAt, ...known }: Known = {}) => {
    [best, newest, served] = [age, height, known.served].map((age) => (age ? versionOf(uid, age, weights) : undefined));
    const spec = ModelSpec.parse({ ...SPEC, architecture, backup, serving });
    const pin = commit ? { pin: { commit, files: [] } } : {};
    const model = { uid, name: 'sepsis', generation: 1, probeSeed: 1, spec, ...pin, ...(lostAt && { lostAt }) };
    charter = { issuedAt, models: beside ? [model, { ...model, uid: beside }] : [model] };
    await backups.update(new AbortController().signal);
    return backups.reportOf(model);
  };
}

const gated = (served: number | undefined, issuedAt = 1): Known => ({
  serving: { version: 'best', gate: {} },
  ...(served && { served }),
  issuedAt,
});
const pinned = (served: number, issuedAt: number, more: object = {}): Known => ({
  serving: { version: String(versionOf('a', served).cid), ...more },
  served,
  issuedAt,
});
const savedAges = () => [...objects.keys()].flatMap((key) => (key.endsWith('.cbor') ? Number.parseInt(key, 10) : []));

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
  expect(await validator('a')(900, 900, { lostAt: 1 })).toMatchObject({ state: 'taken', age: 300 });
});

it('offers the backup as soon as the charter says that the versions are lost', async () => {
  await validator('a')(300);
  const emptied = validator('a');
  expect(await emptied()).toMatchObject({ state: 'saved' });
  expect(await emptied(undefined, undefined, { lostAt: 1 })).toMatchObject({ state: 'taken', age: 300 });
});

it('tells a Model in another cluster the commit of the base', async () => {
  const commit = 'c'.repeat(40);
  await validator('a', { commit })(300);
  expect(await validator('b')()).toMatchObject({ state: 'taken', revision: commit });
});

it('reads a large version one file at a time, and writes files that restore it', async () => {
  const data = Float32Array.from({ length: 2 ** 20 + 5 }, (_, at) => at);
  const weights = [{ name: 'w', shape: [data.length], data }];
  const readAtPut: number[] = [];
  onPut = () => readAtPut.push(chunksRead);
  await validator('a', { weights })(100);
  expect(readAtPut.slice(0, 2)).toEqual([chunksRead - 1, chunksRead]);
  const folder = Object.fromEntries([...objects].map(([key, bytes]) => [key.split('/').at(-1), bytes]));
  const from = { url: 'https://models.test/manifest.cbor', sha256: latest().sha256 };
  const start = await loadStart(from, { fetch: serving(folder) });
  expect('tensors' in start && Buffer.from(start.tensors[0]!.data.buffer).equals(Buffer.from(data.buffer))).toBe(true);
});

describe('with a gate', () => {
  it('saves nothing of a held-back version until it is promoted', async () => {
    const update = validator('a');
    await update(100, 100, gated(100));
    expect(await update(200, 200, gated(100))).toMatchObject({ state: 'saved', age: 100 });
    expect(savedAges()).toEqual([100]);
    expect(await update(200, 200, gated(200, 2))).toMatchObject({ state: 'saved', age: 200 });
  });

  it('writes nothing while a new validator does not know the approved version', async () => {
    await validator('a')(100, 100, gated(100));
    expect(await validator('a')(200, 200, gated(undefined))).toMatchObject({ state: 'saved', age: 100 });
  });

  it('does not let a validator that has missed a promotion go back', async () => {
    await validator('a')(200, 200, gated(200, 2));
    expect(await validator('a')(200, 200, gated(100))).toMatchObject({ age: 200 });
  });
});

describe('after a rollback', () => {
  it('names the pinned version, and the best one again when the pin is removed', async () => {
    const update = validator('a');
    await update(200);
    expect(await update(200, 200, pinned(100, 2))).toMatchObject({ state: 'saved', age: 100 });
    expect(await update(200, 200, { issuedAt: 3 })).toMatchObject({ state: 'saved', age: 200 });
    expect(latest().best).toBeUndefined();
  });

  it('still saves each best version of a Model without a gate, and the pinned one only once', async () => {
    const [update, written] = [validator('a'), [] as number[]];
    onPut = (key) => key.endsWith('.cbor') && written.push(Number.parseInt(key, 10));
    for (const age of [200, 300]) await update(age, age, pinned(100, 2));
    expect(written).toEqual([100, 200, 300]);
    expect(latest()).toMatchObject({ age: 100, best: { age: 300 } });
  });

  it('saves only the pinned version of a Model with a gate', async () => {
    await validator('a')(200, 200, pinned(100, 2, { gate: {} }));
    expect(savedAges()).toEqual([100]);
  });

  it('does not let a validator with an earlier charter undo it, even with a newer version', async () => {
    await validator('a')(200, 200, pinned(100, 2));
    expect(await validator('a')(300)).toMatchObject({ age: 100 });
  });

  it('is written by a validator that was behind, once that has caught up', async () => {
    await validator('a')(200, 300);
    const update = validator('a');
    expect(await update(200, 200, pinned(100, 2))).toMatchObject({ age: 200 });
    time += 30_000;
    expect(await update(200, 300, pinned(100, 2))).toMatchObject({ age: 100 });
  });

  it('does not name the best version while the pinned one has not arrived', async () => {
    await validator('a')(200, 200, pinned(100, 2));
    expect(await validator('a')(300, 300, { serving: pinned(100, 2).serving!, issuedAt: 2 })).toMatchObject({
      age: 100,
    });
  });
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

it('refuses a backup of a Model that is not trained', () => {
  const spec = { task: 'embedding', architecture: { pretrained: { hub: 'acme/base' } }, backup };
  expect(ModelSpec.safeParse(spec).error?.message).toContain('backup cannot be used');
});

it('has validators of release 0.4.0 refuse the backup and the restore of an adapter, but not those of a head', () => {
  const from = { url: manifestUrl, sha256: '1'.repeat(64) };
  const specOf = (more: object) =>
    ModelSpec.parse({
      architecture: { pretrained: { hub: 'acme/base', ...more }, from },
      data: { source: { configMap: { name: 'rows' } } },
      backup,
    });
  expect(requiredAfter('0.4.0', specOf({ lora: { rank: 8 } }))).toEqual(['architecture.from', 'backup']);
  expect(requiredAfter('0.4.0', specOf({}))).toEqual([]);
});
