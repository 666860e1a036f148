import { createHash } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LentRows } from '../../../../src/ml/learning/index.ts';
import { encodeRows, seal, USER_PROTOCOL, userAnswer, userQuestion } from '../../../../src/ml/user-protocol/index.ts';
import { generateIdentity } from '../../../../src/network/membership/index.ts';
import { npy, zip } from '../../ml/data/data-files.ts';
import { csv as loansCsv } from '../../ml/learning/restore/loans.ts';
import { pull, started, train } from '../../ml/learning/restore/pulled-folders.ts';
import { directValidators } from './direct-validators.ts';
import {
  ask,
  asked,
  csv,
  mine,
  network,
  openUser,
  type Person,
  partOf,
  person,
  row,
  rowsWith,
  signal,
  type Watched,
} from './fixtures.ts';

it('a user of a table with names writes its columns in any order, and knows some of its classes', async () => {
  const ann = await generateIdentity();
  const ends = ['red,dog', 'blue,cat', 'green,emu'];
  const pets = Array.from({ length: 90 }, (_, i) => `${1_700_000_000 + i},${ends[i % 3]}`);
  const source = { claim: { claimName: 'files', path: 'pets.csv' } };
  await using stage = await directValidators(undefined, [person(ann)], {
    size: 1,
    spec: { data: { source, classes: 3, split: { testRows: 20 }, users: {} } },
    claimed: { 'pets.csv': ['born,colour,kind', ...pets].join('\n') },
  });
  const { overlay } = stage.enter(ann);
  const data = Buffer.from(`kind;BORN;colour\n${'emu;1700000010;green\ncat;1700000011;blue\n'.repeat(10)}`);
  const { sent, own } = await (await openUser(overlay, 'both', { data })).round(signal);
  expect(sent).toMatchObject([{ data: { rows: 20 }, model: { age: expect.any(Number) } }]);
  expect(own?.loss).toBeLessThan(2);
  const unknown = Buffer.from('kind,born,colour,size\ncat,1700000011,blue,3\nemu,1700000011,green,3\n');
  await expect(openUser(overlay, 'both', { data: unknown })).rejects.toThrow(/column "size" in mine\.csv/);
});

it('rows are kept while their Model is unreadable, and deleted with it', async () => {
  const ann = await generateIdentity();
  await using stage = await directValidators({}, [person(ann)], { size: 1 });
  const { overlay } = stage.enter(ann);
  await (await openUser(overlay, 'data')).round(signal);
  const { rows } = stage.birds[0]!;
  const charter = { ...overlay.charter!, models: [] };
  await rows.sweep({
    ...charter,
    unreadable: [{ ...stage.model, rawSpec: {}, message: 'it has a field of a later release' }],
  });
  expect(stage.userRows()[0]).toBeGreaterThan(0);
  await rows.sweep(charter);
  expect(stage.userRows()).toEqual([0]);
});

it('a user of a restored model gets its architecture from the validators', async () => {
  const ann = await generateIdentity();
  const data = loansCsv('income,debt,region,grade');
  const folder = await pull(train(await started({ file: data, architecture: { preset: 'logistic' } })));
  const sha256 = createHash('sha256').update(folder['manifest.cbor']!).digest('hex');
  const at = (path: string) => ({ claim: { claimName: 'files', path } });
  await using stage = await directValidators(undefined, [person(ann)], {
    size: 1,
    spec: {
      architecture: { from: { ...at('manifest.cbor'), sha256 } },
      data: { source: at('loans.csv'), split: { testRows: 20 }, users: {} },
    },
    claimed: { ...folder, 'loans.csv': data },
  });
  const { overlay } = stage.enter(ann);
  const { sent } = await (await openUser(overlay, 'model', { data })).round(signal);
  expect(sent).toMatchObject([{ model: { age: expect.any(Number) } }]);
});

it('a user of a regression sends quantities, and trains with the scaling of the validators', async () => {
  const ann = await generateIdentity();
  const houses = (from: number, rows: number): string =>
    ['area,price', ...Array.from({ length: rows }, (_, i) => `${from + i},${(from + i) * 2000.5}`)].join('\n');
  const source = { claim: { claimName: 'files', path: 'houses.csv' } };
  await using stage = await directValidators(undefined, [person(ann)], {
    size: 1,
    spec: { task: 'regression', data: { source, split: { testRows: 20 }, users: {} } },
    claimed: { 'houses.csv': houses(20, 200) },
  });
  const { overlay } = stage.enter(ann);
  const { sent, own, accuracy } = await (await openUser(overlay, 'both', { data: Buffer.from(houses(200, 10)) })).round(
    signal,
  );
  expect(sent).toMatchObject([{ data: { rows: 10 }, model: { age: expect.any(Number) } }]);
  // Scaled by the user's few, similar rows, the loss would be above 1.
  expect([own!.loss < 0.5, accuracy]).toEqual([true, undefined]);
  expect((await stage.birds[0]!.openRows()).count(stage.model.uid)).toBe(10);
});

it('a user who has only nines gets the number of classes from validators, if the spec leaves it out', async () => {
  const ann = await generateIdentity();
  const spec = { data: { source: { builtin: 'digits' }, users: {} } };
  await using stage = await directValidators(undefined, [person(ann)], { size: 1, spec });
  const { overlay } = stage.enter(ann);
  const { sent } = await (await openUser(overlay, 'both')).round(signal);
  expect(sent).toMatchObject([{ data: { rows: 120 }, model: { age: expect.any(Number) } }]);
});

describe('validators with little room for users', () => {
  let stage: Awaited<ReturnType<typeof directValidators>>;
  let ann: Person;
  let bob: Person;
  let one: string;
  let other: string;
  beforeAll(async () => {
    [ann, bob] = [await generateIdentity(), await generateIdentity()];
    const people = [person(ann), person(bob, { name: 'bob' })];
    stage = await directValidators({ maxRows: 100, maxRowsPerUser: 60 }, people);
    [one, other] = stage.birds.map(({ member }) => member.peerId) as [string, string];
  });
  afterAll(() => stage[Symbol.asyncDispose]());

  /** Rows of the table, sealed to a validator by a user. */
  async function sealed(overlay: Watched, to: string, rows: LentRows) {
    const { uid } = stage.model;
    const offer = userAnswer.offer.decode(await ask(overlay, to, { v: 1, k: 'offer', model: uid }));
    const box = { network, model: uid, validator: to, user: overlay.peerId };
    return { v: 1, k: 'data', model: uid, sealed: await seal(encodeRows(rows), offer, box) } as const;
  }

  it('cannot open a box for another validator or from another user', async () => {
    const [a, b] = [stage.enter(ann), stage.enter(bob)];
    const box = await sealed(a.overlay, one, partOf(mine.slice(0, 5)));
    await expect(ask(a.overlay, other, box)).rejects.toMatchObject({ kind: 'refused', code: 'malformed' });
    await expect(ask(b.overlay, one, box)).rejects.toMatchObject({ kind: 'refused', code: 'malformed' });
    expect(userAnswer.data.decode(await ask(a.overlay, one, box)).rows).toBe(5);
    // The same box again is the same rows.
    expect(userAnswer.data.decode(await ask(a.overlay, one, box)).rows).toBe(5);
    expect(
      userAnswer.forget.decode(await ask(a.overlay, one, { v: 1, k: 'forget', model: stage.model.uid })).rows,
    ).toBe(5);
  });

  it('take rows up to the limit of a user, and refuse more with a reason', async () => {
    const [a, b] = [stage.enter(ann), stage.enter(bob)];
    const first = await (await openUser(a.overlay, 'data', { to: 2 })).round(signal);
    expect(first.sent.map(({ data }) => data?.rows)).toEqual([60, 60]);
    await expect(ask(a.overlay, one, await sealed(a.overlay, one, partOf(mine.slice(0, 1))))).rejects.toMatchObject({
      code: 'quota',
      message: expect.stringContaining('this user already has 60 rows here, the limit is 60'),
    });
    await expect(ask(b.overlay, one, await sealed(b.overlay, one, partOf(mine.slice(0, 41))))).rejects.toMatchObject({
      code: 'full',
      message: expect.stringContaining('this validator already has 60 rows of users, the limit is 100'),
    });
    const second = await (await openUser(b.overlay, 'data', { to: 2 })).round(signal);
    expect(second.sent.map(({ data }) => data?.rows)).toEqual([40, 40]);
    const third = await openUser(b.overlay, 'data', { to: 2, data: csv(asked) });
    for (const { sent } of [await third.round(signal)])
      expect(sent.every(({ refused }) => refused !== undefined)).toBe(true);
    await stage.charter([person(ann)]);
    expect(stage.userRows()).toEqual([60, 60]);
    await stage.charter([person(ann), person(bob, { name: 'bob' })]);
    const leaver = await openUser(a.overlay, 'data');
    await leaver.forget(signal);
    expect(stage.userRows()).toEqual([0, 0]);
  });

  it('take rows from NumPy arrays as from a table', async () => {
    const { overlay } = stage.enter(ann);
    const five = mine.slice(0, 5);
    const arrays = {
      'x.npy': npy([5, 8, 8], five.flatMap(row)),
      'y.npy': npy(
        [5],
        five.map(() => 9),
      ),
    };
    const user = await openUser(overlay, 'data', { data: zip(arrays), file: 'mine.npz' });
    const { rows, sent } = await user.round(signal);
    expect([rows, sent[0]?.data?.rows]).toEqual([5, 5]);
    expect((await user.forget(signal)).map((forgotten) => forgotten.rows).toSorted()).toEqual([0, 5]);
  });

  it('receive no row from a user that shares only its model, and merge the model', async () => {
    const { overlay, sent } = stage.enter(ann);
    const mixed = rowsWith(() => true).slice(0, 200);
    const user = await openUser(overlay, 'model', { data: csv(mixed), to: 2 });
    const { sent: outcome, own } = await user.round(signal);
    expect(outcome.map(({ model, data, refused }) => ({ accepted: model?.accepted, data, refused }))).toEqual([
      { accepted: true, data: undefined, refused: undefined },
      { accepted: true, data: undefined, refused: undefined },
    ]);
    expect(own?.age).toBeGreaterThan(10);
    expect(new Set(sent.map((bytes) => userQuestion.decode(bytes).k))).toEqual(
      new Set(['offer', 'schema', 'weights', 'model']),
    );
    for (const at of mixed) {
      const values = partOf([at]).features;
      const scaled = values.map((value) => value / 16);
      for (const what of [values, scaled])
        expect(sent.some((bytes) => Buffer.from(bytes).includes(Buffer.from(what.buffer).subarray(0, 48)))).toBe(false);
    }
    expect(stage.userRows()).toEqual([0, 0]);
  });

  it('refuse invalid rows, and models of another kind', async () => {
    const { overlay } = stage.enter(ann);
    const far = await sealed(
      overlay,
      one,
      partOf(mine.slice(0, 3), (value) => value * 1e6),
    );
    await expect(ask(overlay, one, far)).rejects.toMatchObject({
      code: 'malformed',
      message: expect.stringMatching(/far outside/),
    });
    const { uid } = stage.model;
    const frame = new Uint8Array(10);
    const answer = userAnswer.model.decode(await ask(overlay, one, { v: 1, k: 'model', model: uid, frame }));
    expect(answer).toMatchObject({ accepted: false, reason: expect.stringContaining('refused') });
    const large = ask(overlay, one, { v: 1, k: 'model', model: uid, frame: new Uint8Array(1_000_000) });
    await expect(large).rejects.toMatchObject({ code: 'malformed' });
    await expect(ask(overlay, one, { v: 1, k: 'offer', model: 'another' })).rejects.toMatchObject({ code: 'not-here' });
    const noise = overlay.request(one, USER_PROTOCOL, Buffer.alloc(100, 7), { timeoutMs: 5000, maxReplyBytes: 100 });
    await expect(noise).rejects.toMatchObject({ code: 'malformed' });
    expect(stage.userRows()).toEqual([0, 0]);
  });

  it('refuse a user that sends too many requests', async () => {
    const { overlay } = stage.enter(bob);
    const codes: string[] = [];
    // Two questions a second are given back meanwhile.
    for (let i = 0; i < 400 && codes.at(-1) !== 'busy'; i++) {
      const asking = ask(overlay, other, { v: 1, k: 'offer', model: stage.model.uid });
      codes.push(
        await asking.then(
          () => 'ok',
          ({ code }) => code,
        ),
      );
    }
    expect(codes.slice(0, 20)).toEqual(Array(20).fill('ok'));
    expect(codes.at(-1)).toBe('busy');
  });

  it('answer no member but users', async () => {
    await stage.charter([person(ann, { role: 'observer' })]);
    const asking = ask(stage.enter(ann).overlay, one, { v: 1, k: 'offer', model: stage.model.uid });
    await expect(asking).rejects.toMatchObject({ code: 'not-allowed' });
  });
});

it('a model that takes nothing from users says so', async () => {
  const ann = await generateIdentity();
  await using stage = await directValidators(undefined, [person(ann)], { size: 1 });
  const { overlay } = stage.enter(ann);
  await expect(openUser(overlay, 'data')).rejects.toThrow(/takes nothing from users\. Set spec.data.users/);
  const [bird] = stage.birds;
  await expect(ask(overlay, bird!.member.peerId, { v: 1, k: 'offer', model: stage.model.uid })).rejects.toMatchObject({
    code: 'not-wanted',
  });
});
