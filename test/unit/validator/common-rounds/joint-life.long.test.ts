/** One Model of two owners, of which the first promotes by hand. Each test continues from the one before. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { patients } from '../../ml/learning/wards.ts';
import { Consortium, type Owner } from '../joint/consortium.ts';
import { agreedModel, BRIEFLY, giveRows, type Shown, sleep, startOwners, until, untilFinal, WARDS } from './members.ts';

const MANUAL = { promotion: 'Manual' };
const withRate = (learningRate: string) => ({ ...WARDS, learning: { ...BRIEFLY, optimizer: { learningRate } } });
const [SLOW, FASTER] = [withRate('0.00001'), withRate('0.1')];

let consortium: Consortium;
let [a, b] = [] as unknown as [Owner, Owner];
let generation = 1;
let first: Shown;
let last: Shown;

async function edit(owner: Owner, spec: object, serving: object = {}): Promise<void> {
  consortium.models.set(owner.name, agreedModel(spec, { serving: { version: 'best', ...serving } }, ++generation));
  await consortium.charter(owner);
}

const serves = (owner: Owner, { best }: Shown) =>
  until(`${owner.name} to serve version ${best.age}`, [owner], (shown) => shown.serves === best.cid);
const reportOf = ({ operator, birds }: Owner) => operator.reports.get(birds[0].name)?.models[0];

beforeAll(async () => {
  consortium = new Consortium(agreedModel(SLOW));
  consortium.models.set('a', agreedModel(SLOW, { serving: { version: 'best', gate: MANUAL } }));
  [a, b] = (await startOwners(consortium, [patients(1, 300), patients(2, 300)])) as [Owner, Owner];
});

afterAll(() => consortium[Symbol.asyncDispose]());

test('the first run needs no promotion', async () => {
  [first] = await untilFinal([a, b]);
  for (const owner of [a, b]) await serves(owner, first);
});

test('the run stays final when all restart', async () => {
  for (const { flock, birds } of [a, b]) await flock.stop(birds[0].name);
  for (const owner of [a, b]) await consortium.start(owner, { sleep });
  expect((await untilFinal([a, b]))[0]).toMatchObject({ age: first.age, certified: { cid: first.certified.cid } });
  for (const owner of [a, b]) await serves(owner, first);
});

test('another learning rate trains on, and one owner holds back the version that the other serves', async () => {
  await edit(a, FASTER, { gate: MANUAL });
  await edit(b, FASTER);
  [last] = await untilFinal([a, b], first.certified.age);
  expect(last.best.metrics.loss).toBeLessThan(first.best.metrics.loss);
  await serves(b, last);
  await expect.poll(() => reportOf(a)?.heldBack).toMatchObject({ cid: last.best.cid });
  await serves(a, first);
});

test('each owner promotes and rolls back for itself, without another round', async () => {
  await edit(a, FASTER, { gate: { ...MANUAL, promoted: last.best.age } });
  await edit(b, FASTER, { version: first.best.cid });
  await serves(a, last);
  await serves(b, first);
  expect((await untilFinal([a, b]))[0].age).toBe(last.age);
});

test('new rows of one owner make both train on, and their version must pass the gate of the other', async () => {
  await edit(b, FASTER);
  // These rows are many and easy, so the common loss falls.
  const byWard = patients(3, 30_000)
    .replace(/north,\w+/g, 'north,well')
    .replace(/south,\w+/g, 'south,ill');
  await giveRows(b.birds[0], byWard);
  const [atA, atB] = await untilFinal([a, b], last.certified.age);
  expect(atB.best.metrics.accuracy).toBeGreaterThan(0.7);
  await serves(b, atB);
  await expect.poll(() => reportOf(a)?.heldBack).toMatchObject({ cid: atA.best.cid, state: 'worse' });
  await serves(a, last);
});
