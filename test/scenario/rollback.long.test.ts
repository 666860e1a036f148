/** Runs the commands of docs/tutorials/rollback.md. */
import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { Model } from '../../src/operator/kinds.ts';
import { condition, Home } from './cluster.ts';

const tutorial = readFileSync('docs/tutorials/rollback.md', 'utf8');

test('a bad export is held back, promoted and rolled back, and the next good one answers', async () => {
  const home = await Home.make();
  onTestFinished(() => home.remove());
  const left = (tutorial.match(/(?<=^ +\$ \.\/murmur ).*/gm) ?? []).map((line) => line.split(' '));
  const next = () => home.done(...left.shift()!);
  const model = async () => (await home.find(Model, 'customers'))!;
  const served = async () => (await model()).status!.servedVersion!;

  await next();
  const good = await served();

  const refused = await home.murmur(...left.shift()!);
  expect(refused).toMatchObject({ code: 1, err: expect.stringContaining(`Version ${good.age} still answers`) });
  expect(await served()).toEqual(good);
  expect(condition(await model(), 'Promoted').reason).toBe('HeldBack');
  const bad = (await model()).status!.heldBack!;
  const listed = (await next()).out;
  expect(listed).toMatch(new RegExp(`^${bad.age} +held back.* customers-bad-join.csv`, 'm'));
  expect(listed).toMatch(new RegExp(`^${good.age} +served.* customers.csv`, 'm'));

  await next();
  expect((await next()).err).toContain(bad.cid);

  expect((await next()).out).toContain(`version: ${good.cid}`);
  expect((await served()).cid).toBe(bad.cid);
  await next();
  const { out, err } = await next();
  expect(err).toContain(good.cid);
  expect(out).toMatch(/^2 +yes/m);

  await next();
  const corrected = await served();
  expect(corrected.age).toBeGreaterThan(bad.age);
  expect(Number(corrected.metrics?.accuracy)).toBeGreaterThan(0.8);
  expect(left).toEqual([]);
});
